/** Persistent volumes of apps and pods. Marathon deletes them, with their data, together with the app: it can neither rename nor move one. */
import type { MarathonClient } from "../../clients/marathon/client";
import { type App, classifyChange, keepAssignedPorts } from "../../definitions/marathon";
import { isResident } from "../../definitions/marathon/defaults";
import type { OperatorApi } from "../../clients/mesos/client";
import { listMarathonVolumes, listOrphans } from "../../clients/mesos/orphans";
import { stackOf } from "../../clients/pulumiUrn";
import { adviseConsent, type Effect } from "../../common/consent";
import { UserError } from "../../common/errors";
import { asObject, asString, formatValue } from "../../common/json";
import { lookUp } from "../../common/lookup";
import { listItemVolumes } from "../../site/change/volumes/volumeUse";
import { allowsRemoval, allowsRemovalAnywhere, hasConsent, isEmptyApp, refuseLoss } from "../gate/consent";
import { explainOrphanedVolumes } from "../gate/emptyQuorum";
import { findDifferences, type Properties } from "../wire";
import { type CheckFailure, checkThat, refuseUnless, type Context, type ResourceType } from "./resource";

const isConfirmed = ({ cluster, confirmed }: Partial<Properties>, id: string, effect: Effect = "volumes"): boolean =>
    (cluster === undefined && confirmed === true) || hasConsent({ cluster: asString(cluster) }, effect, id);

const formatConfirmation = ({ cluster }: Properties, id: string, effect: Effect = "volumes"): string =>
    cluster === undefined ? "set `confirmed`" : adviseConsent(formatValue(cluster), effect, id);

/** Refuses a change for which Marathon must delete an app with its volumes, unless it is confirmed. */
export function checkVolumeLoss(previous: Properties, wanted: Properties, definition: App): CheckFailure[] {
    const before = asObject(previous["definition"]) as App;
    if (
        !isResident(before) ||
        isEmptyApp(before.id, asString(previous["cluster"])) ||
        isConfirmed({ cluster: previous["cluster"], ...wanted }, before.id)
    )
        return [];
    const { kind, causes } = classifyChange(before, definition);
    return refuseUnless(
        kind !== "replace",
        `${before.id}: the data on its persistent volumes would be lost, because Marathon must delete and recreate it: ${causes.join(", ")}\n  fix: undo the change; or declare a second app, copy the data, and then remove this one; to lose the data, ${formatConfirmation(previous, before.id)}`,
    );
}

/** Refuses to delete an app or pod with volumes. Without `cluster`, the refusal has the stack's name in its place. */
export function withDeletionCheck(type: ResourceType): ResourceType {
    /** URNs that this run declares with `confirmed` and without `cluster`. A replacement deletes with the inputs of the last run. */
    const confirmedUrns = new Set<string>();
    return {
        ...type,
        check(inputs, previous, context) {
            if (inputs["cluster"] === undefined && inputs["confirmed"] === true) confirmedUrns.add(context.urn);
            return type.check(inputs, previous, context);
        },
        async delete(id, inputs, outputs, context) {
            const { definition } = inputs;
            const confirmed = inputs["confirmed"] === true;
            const cluster = asString(inputs["cluster"]) || stackOf(context.urn);
            const isAllowed =
                inputs["cluster"] === undefined
                    ? confirmed || confirmedUrns.has(context.urn) || allowsRemovalAnywhere(id)
                    : isEmptyApp(id, cluster) || allowsRemoval({ cluster }, "volumes", id);
            if (!isAllowed) {
                const refusal = refuseLoss(`${id} is deleted`, listItemVolumes(asObject(definition)), cluster, id);
                if (refusal !== undefined) throw refusal;
            }
            await type.delete(id, inputs, outputs, context);
        },
    };
}

/** For an app or pod that would be created on another server. @throws {UserError} if it has volumes, unless that is confirmed */
export function requireEmptyVolumesAllowed(inputs: Properties, cause: string): void {
    const definition = asObject(inputs["definition"]);
    const id = asString(definition["id"]);
    if (!isResident(definition) || isConfirmed(inputs, id, "empty")) return;
    throw new UserError(
        `${id} would start with empty volumes, because ${cause}; it was not changed\n  fix: keep the former address; or, to leave the data behind, ${formatConfirmation(inputs, id, "empty")}`,
    );
}

/** Recognizes a new app as another one that was renamed: that one is on the server, but no longer declared, and differs only in its id. */
export async function checkRename(
    client: MarathonClient,
    wanted: Properties,
    definition: App,
    normalize: (live: App) => App,
): Promise<CheckFailure[]> {
    const { volumeApps } = wanted;
    if (!isResident(definition) || !Array.isArray(volumeApps)) return [];
    if ((await client.getFacts()) === undefined) return [];
    const former = (await client.listDefinitions("app"))
        .filter(
            (app) =>
                isResident(app) &&
                !isConfirmed(wanted, app.id) &&
                !isEmptyApp(app.id, asString(wanted["cluster"])) &&
                !volumeApps.includes(app.id),
        )
        .map((app) => normalize(app))
        .find((app) => {
            const renamed = { ...keepAssignedPorts(definition, app), id: app.id };
            return findDifferences(app, renamed).length === 0;
        });
    return checkThat(
        former === undefined,
        "definition.id",
        `${definition.id} has the definition of ${former?.id ?? ""}, which is no longer declared: Marathon cannot rename an app, and would delete its persistent volumes with their data\n  fix: keep the id ${former?.id ?? ""}; or declare both, copy the data, and then remove ${former?.id ?? ""}; to lose the data, ${formatConfirmation(wanted, former?.id ?? "")}`,
    );
}

/** Refuses a new app or pod whose volumes belong to an earlier Marathon. They would not be harmed, so a failed lookup only warns. */
export async function checkOrphanedVolumes(
    client: Pick<MarathonClient, "getFacts" | "readInfo">,
    masters: OperatorApi,
    wanted: Properties,
    definition: App,
    context: Pick<Context, "log">,
): Promise<CheckFailure[]> {
    const { cluster } = wanted;
    if (!isResident(definition) || typeof cluster !== "string" || isConfirmed(wanted, definition.id, "empty"))
        return [];
    if ((await client.getFacts()) === undefined) return [];
    const explain = async (): Promise<string | undefined> => {
        const { frameworkId } = await client.readInfo();
        if (frameworkId === undefined) return undefined;
        const volumes = await listMarathonVolumes(masters);
        if (!volumes.some(({ app }) => app === definition.id)) return undefined;
        const orphaned = (await listOrphans(masters)).map(({ id }) => id);
        return explainOrphanedVolumes({ id: definition.id, cluster, frameworkId }, volumes, orphaned);
    };
    const refusal = await lookUp(explain());
    if (refusal.kind === "known") return refuseUnless(refusal.value === undefined, refusal.value ?? "");
    context.log("warning", `${definition.id}: not checked for orphaned volumes: ${refusal.reason}`);
    return [];
}
