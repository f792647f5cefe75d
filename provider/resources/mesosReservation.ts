/** Resources that an agent keeps for a role, and persistent volumes on them: reserved by the operator, one resource per role and agent. */
import { UserError } from "../../common/errors";
import { asNumber, type Json, asObject, omitUndefined, formatValue } from "../../common/json";
import { mergeRanges, formatRanges, type NumberRange } from "../../common/ranges";
import { findDifferences, type Properties } from "../wire";
import { MASTERS_PROPERTIES, mastersOf, type OperatorDependencies } from "./mesosOperator";
import { explainLoss, mayLoseVolumes, ReservationChange, type ReservationInputs } from "./reservationChange";
import { isEmpty, type Labels, SCALARS } from "./reservedResources";
import { type CheckFailure, checkThat, diffProperties, type ResourceType } from "./resource";

/** "31000-31009". A value that is no range becomes an empty range, which the check refuses. */
function parseRange(text: Json): NumberRange {
    const [, low, high] = /^(\d{1,5})-(\d{1,5})$/.exec(formatValue(text)) ?? [];
    return [Number(low ?? 1), Number(high ?? 0)];
}

const listRanges = (ports: readonly NumberRange[]): string[] => ports.map((range) => formatRanges([range]));

function parseInputs(properties: Properties): ReservationInputs {
    const { hostname, role, resources, ports, labels, volumes, cluster, confirmed } = properties;
    return {
        hostname: formatValue(hostname),
        role: formatValue(role),
        resources: asObject(resources),
        ports: Array.isArray(ports) ? ports.map(parseRange) : [],
        labels: asObject(labels) as Labels,
        volumes: asObject(volumes) as unknown as ReservationInputs["volumes"],
        cluster: formatValue(cluster),
        confirmed: cluster === undefined && confirmed === true,
    };
}

/** Volumes whose data a change would lose. */
function findLostVolumes(before: ReservationInputs, after: ReservationInputs): string[] {
    const isMoved =
        before.hostname !== after.hostname ||
        before.role !== after.role ||
        findDifferences(before.labels, after.labels).length > 0;
    return Object.entries(before.volumes)
        .filter(([id, { containerPath }]) => isMoved || after.volumes[id]?.containerPath !== containerPath)
        .map(([id]) => id);
}

const describeReservation = ({ resources, ports, labels, volumes }: ReservationInputs): string =>
    [
        ...Object.entries(resources).map(([name, amount]) => `${name} ${amount}`),
        ...(ports.length === 0 ? [] : [`ports ${formatRanges(ports)}`]),
        ...Object.entries(labels).map(([key, value]) => `label ${key}=${value}`),
        ...Object.entries(volumes).map(([id, { sizeMiB }]) => `volume ${id} of ${sizeMiB} MiB`),
    ].join(", ");

function checkVolumes({ volumes, resources }: ReservationInputs): CheckFailure[] {
    const totalMiB = Object.values(volumes).reduce((total, { sizeMiB }) => total + asNumber(sizeMiB), 0);
    const diskMiB = resources.disk ?? 0;
    return [
        ...Object.entries(volumes).flatMap(([id, { sizeMiB, containerPath }]) => {
            const property = `volumes.${id}`;
            const isInside = !/^$|^\/|(^|\/)\.\.?(\/|$)/.test(containerPath);
            return [
                ...checkThat(/^[A-Za-z0-9][A-Za-z0-9._-]*$/.test(id), property, `"${id}" is not a valid volume id`),
                ...checkThat(typeof sizeMiB === "number" && sizeMiB >= 1, property, "needs sizeMiB of 1 or more"),
                ...checkThat(
                    typeof containerPath === "string" && isInside,
                    property,
                    "needs containerPath: a path in the task's folder, without . and ..",
                ),
            ];
        }),
        ...checkThat(
            totalMiB <= diskMiB,
            "resources.disk",
            `${diskMiB} is less than the sum of the volumes, ${totalMiB}`,
        ),
    ];
}

function checkResources({ resources, ports }: ReservationInputs): CheckFailure[] {
    return [
        ...Object.entries(resources).flatMap(([name, amount]) => {
            const property = `resources.${name}`;
            if (!(SCALARS as readonly string[]).includes(name))
                return [{ property, reason: `only ${SCALARS.join(", ")} can be reserved` }];
            return checkThat(typeof amount === "number" && amount >= 0.001, property, "must be a number above 0");
        }),
        ...checkThat(Object.keys(resources).length + ports.length > 0, "resources", "must have at least one resource"),
        ...ports.flatMap(([low, high], index) =>
            checkThat(
                low >= 1 && low <= high && high <= 65_535,
                `ports[${index}]`,
                "must be a range of ports: LOW-HIGH, e.g. 31000-31009",
            ),
        ),
    ];
}

function checkInputs(inputs: ReservationInputs): CheckFailure[] {
    const { hostname, role, labels } = inputs;
    return [
        ...checkVolumes(inputs),
        ...checkThat(hostname !== "", "hostname", "must be the agent's host name"),
        ...checkThat(
            !/^\*?$|\s|^[.-]|\/\/|^\/|\/$/.test(role),
            "role",
            `"${role}" is not a role that resources can be reserved for`,
        ),
        ...checkResources(inputs),
        ...Object.entries(labels).flatMap(([key, value]) =>
            checkThat(key !== "" && typeof value === "string", `labels.${key}`, "must be text, with a name"),
        ),
    ];
}

/** Id: `HOSTNAME/ROLE`. */
function parseId(id: string): { hostname: string; role: string } {
    const slash = id.indexOf("/");
    const role = id.slice(slash + 1);
    if (slash < 1 || role === "")
        throw new UserError(`"${id}" is not the id of a reservation\n  fix: HOSTNAME/ROLE, e.g. pm4/services`);
    return { hostname: id.slice(0, slash), role };
}

export function mesosReservationType({ connectMasters }: OperatorDependencies): ResourceType {
    function openChange(properties: Properties, inputs = parseInputs(properties)): ReservationChange {
        const masters = mastersOf(properties);
        return new ReservationChange(connectMasters(masters), masters?.operator?.principal, inputs);
    }

    return {
        check(properties, previous) {
            const inputs = parseInputs(properties);
            const before = parseInputs(previous ?? {});
            const lost = findLostVolumes(before, inputs);
            const isAllowed = lost.length === 0 || mayLoseVolumes(inputs, before);
            const failures = [...checkInputs(inputs), ...checkThat(isAllowed, "volumes", explainLoss(lost, before))];
            if (failures.length > 0 || inputs.ports.length === 0) return failures;
            // As the master reports them: sorted and joined.
            return { failures, inputs: { ...properties, ports: listRanges(mergeRanges(inputs.ports)) } };
        },

        diff(before, after) {
            const ignored = [...MASTERS_PROPERTIES, "cluster", "confirmed"];
            const { changes, replaces } = diffProperties(before, after, ignored, ["hostname", "role", "labels"]);
            // The agent may not have room for both.
            return { changes, replaces, deleteBeforeReplace: replaces.length > 0 };
        },

        async create(properties, preview, context) {
            const inputs = parseInputs(properties);
            const { hostname, role } = inputs;
            if (preview) context.log("info", `${hostname}: reserves for ${role}: ${describeReservation(inputs)}`);
            else await openChange(properties).applyInputs([]);
            return { id: `${hostname}/${role}`, outputs: {} };
        },

        async update(id, before, properties, preview, context) {
            const inputs = parseInputs(properties);
            const declaredBefore = parseInputs(before);
            const lost = findLostVolumes(declaredBefore, inputs);
            const { hostname, role } = inputs;
            if (!preview) await openChange(properties).applyInputs(Object.keys(declaredBefore.volumes));
            else if (lost.length > 0) context.log("warning", `${hostname}: the data on ${lost.join(", ")} is lost`);
            else context.log("info", `${hostname}: will be reserved for ${role}: ${describeReservation(inputs)}`);
            return { id, outputs: {} };
        },

        async read(id, properties, _outputs, context) {
            const { hostname, role } = parseId(id);
            const declared = parseInputs(properties);
            const isImport = properties["hostname"] === undefined;
            const found = await openChange(properties, { ...declared, hostname, role }).readReservation(
                isImport ? "any" : declared.labels,
            );
            if (found === undefined) {
                if (isImport) throw new UserError(`agent ${hostname} is not registered`);
                context.log("warning", `agent ${hostname} is not registered: its reservation is kept as recorded`);
                return { id, outputs: {}, inputs: properties };
            }
            const { total, labels } = found;
            if (isEmpty(total)) return undefined;
            const volumes = Object.entries(found.volumes)
                .filter(([name, { isOurs }]) => declared.volumes[name] !== undefined || (isImport && isOurs))
                .map(([name, { sizeMiB, containerPath }]) => [name, { sizeMiB, containerPath }] as const);
            const hasPorts = total.ports.length > 0 || properties["ports"] !== undefined;
            const hasVolumes = volumes.length > 0 || properties["volumes"] !== undefined;
            const inputs = omitUndefined({
                ...properties,
                hostname,
                role,
                resources: total.scalars,
                ports: hasPorts ? listRanges(total.ports) : undefined,
                labels: Object.keys(labels).length > 0 ? labels : properties["labels"],
                volumes: hasVolumes ? Object.fromEntries(volumes) : undefined,
            });
            return { id, outputs: {}, inputs };
        },

        async delete(_id, properties, _outputs, context) {
            const { hostname, role } = parseInputs(properties);
            const change = openChange(properties);
            if ((await change.readReservation()) !== undefined) await change.removeReservation();
            else
                context.log(
                    "warning",
                    `agent ${hostname} is not registered: if it comes back, it still has its reservation for ${role}`,
                );
        },
    };
}
