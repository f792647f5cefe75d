/** The part of `bulk.ts` that concerns apps, pods and groups: which of their steps can be marked, and the records of new ones. */
import { plainSecret, type RecordedResource } from "../../clients/pulumiState";
import { isResident } from "../../definitions/marathon/defaults";
import { formatValue, isObject, type Json, type JsonObject, omitKeys, UNKNOWN } from "../../common/json";
import { HIDDEN, INTENDED } from "../../provider/intended";
import { type AnyResource, WORK } from "../../site/deployed/resources";
import type { Step } from "../preview/steps";

export const isApp = ({ type }: { readonly type: string }): boolean => /^mesos:index:Marathon(App|Pod)$/.test(type);

export const isGroup = ({ type }: { readonly type: string }): boolean => type === "mesos:index:MarathonGroup";

const definitionOf = ({ after }: Step): JsonObject => WORK.read(after)?.definition ?? {};

/** A refresh reads all of a definition, so it finds whatever a killed run has done. */
export function canMark(step: Step): boolean {
    const { change, facts } = step;
    if (change !== "create") return (isApp(step) || isGroup(step)) && change !== "replace";
    // A revert would delete an app that was only going to be taken over, and the check of volumes would look for those of a new one.
    const isNew = facts.some((fact) => fact.kind === "workEffect" && fact.isNew === true);
    return (
        isApp(step) && isNew && !isResident(definitionOf(step)) && !JSON.stringify(definitionOf(step)).includes(UNKNOWN)
    );
}

/** What tells the apps of one Marathon from others. */
const placeOf = (app: AnyResource & Pick<RecordedResource, "parent">): string =>
    JSON.stringify([app.parent, WORK.read(app)?.server?.urls]);

/** A preview has no passwords, so the record of a new app takes its way to Marathon from one that exists. */
export function findDonors(resources: readonly RecordedResource[]): (step: Step) => RecordedResource | undefined {
    const donors = new Map(resources.filter(isApp).map((resource) => [placeOf(resource), resource]));
    return ({ after }) => after && donors.get(placeOf(after));
}

/** A refresh then encrypts what it finds in these places. */
function keepSecret(value: Json): Json {
    if (typeof value === "string") return value.includes(HIDDEN) ? plainSecret(HIDDEN) : value;
    if (Array.isArray(value)) return value.map(keepSecret);
    if (!isObject(value)) return value;
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, keepSecret(item)]));
}

export function recordIntention(step: Step, donor: RecordedResource): RecordedResource {
    const { urn, type } = step;
    const { parent, provider, dependencies, inputs = {} } = donor;
    const definition = definitionOf(step);
    return {
        urn,
        type,
        parent,
        provider,
        // So that a `destroy` removes it while Marathon still runs.
        dependencies,
        custom: true,
        id: formatValue(definition["id"]),
        inputs: {
            ...omitKeys(inputs, "balancers", "cluster", "volumeApps", "mesos", "agents"),
            definition: keepSecret(definition),
        },
        outputs: { [INTENDED]: "create" },
    };
}
