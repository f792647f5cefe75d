/** The apps, jobs, quotas and weights that a program declares as resources of its own, beside its site. */
import type { Definition } from "../../clients/definitions/files";
import type { RecordedResource } from "../../clients/pulumiState";
import { asNumber, asObject, asString, type JsonObject, objectsIn, omitKeys, UNKNOWN } from "../../common/json";
import { UNREAD_SECRET } from "../../components/site/inspector";
import { nameOf } from "../../provider/urn";
import type { WorkPlan } from "../../site";
import { listServerSources, selectSiteResources } from "../../site/deployed/record";
import { recordedDefinition } from "../../site/deployed/state";
import type { RecordedSite } from "../location";
import { isPartOfSite } from "./targets";

const KINDS = { MarathonApp: "app", MarathonPod: "pod", MetronomeJob: "job" } as const;

function listOwn({ name, resources }: RecordedSite, type: string): RecordedResource[] {
    return selectSiteResources(name, resources).filter(
        (resource) =>
            resource.type === `mesos:index:${type}` &&
            !isPartOfSite(resource.urn) &&
            listServerSources(resource).some(isPartOfSite),
    );
}

const isKnown = (value: unknown): boolean =>
    [UNKNOWN, UNREAD_SECRET.slice(1, -1)].every((mark) => !JSON.stringify(value ?? UNKNOWN).includes(mark));

/** @param complete gets a definition with unknown values; returns undefined to leave it out */
function listDefinitions(
    site: RecordedSite,
    complete: (resource: RecordedResource, source: string) => JsonObject | undefined,
): Definition[] {
    const allSchedules = listOwn(site, "MetronomeSchedule");
    return Object.entries(KINDS).flatMap(([type, kind]) =>
        listOwn(site, type).flatMap((resource) => {
            const source = `${type} "${nameOf(resource.urn)}"`;
            const definition = isKnown(resource.inputs?.["definition"])
                ? recordedDefinition(resource)
                : complete(resource, source);
            if (definition === undefined) return [];
            const schedules = allSchedules
                .filter(
                    ({ inputs, propertyDependencies }) =>
                        inputs?.["jobId"] === definition["id"] ||
                        propertyDependencies?.["jobId"]?.includes(resource.urn),
                )
                .map(recordedDefinition)
                .filter(isKnown);
            return {
                kind,
                source,
                definition: kind === "job" && schedules.length > 0 ? { ...definition, schedules } : definition,
            };
        }),
    );
}

/** For checks, to which the values of variables, labels and commands do not matter. @returns also the titles of those that cannot be checked */
export function listCheckedWork(site: RecordedSite): { definitions: Definition[]; unknown: string[] } {
    const unknown: string[] = [];
    const dropTexts = (key: string, value: unknown): unknown =>
        key === "cmd" || (["env", "environment", "labels", "args"].includes(key) && typeof value === "object")
            ? ""
            : value;
    const definitions = listDefinitions(site, (resource, source) => {
        if (isKnown(JSON.stringify(resource.inputs?.["definition"], dropTexts))) return recordedDefinition(resource);
        unknown.push(source);
        return undefined;
    });
    return { definitions, unknown };
}

/** @param state has the definitions that only the engine can complete */
export function addOwnWork(work: WorkPlan, site: RecordedSite, state: readonly RecordedResource[]): WorkPlan {
    const definitions = listDefinitions(site, ({ urn, type }) => {
        const recorded = state.find((one) => one.type === type && nameOf(one.urn) === nameOf(urn));
        return recorded && recordedDefinition(recorded);
    });
    const items = definitions.flatMap(({ kind, definition }) => {
        const name = asString(definition["id"]).replace(/^\//, "");
        return kind === "job"
            ? []
            : { kind, name, id: `/${name}`, definition: { ...definition, id: `/${name}` }, after: [] };
    });
    const jobs = definitions
        .filter(({ kind }) => kind === "job")
        .map(({ definition }) => ({
            name: asString(definition["id"]),
            definition: omitKeys(definition, "schedules"),
            schedule: objectsIn(definition["schedules"])[0],
            after: objectsIn(definition["dependencies"]).map(({ id }) => asString(id)),
        }));
    const quotas = listOwn(site, "MesosQuota").map(({ inputs = {} }) => ({
        role: asString(inputs["role"]),
        limits: asObject(inputs["limits"]) as Record<string, number>,
        guarantees: asObject(inputs["guarantees"]) as Record<string, number>,
        force: inputs["force"] === true,
    }));
    const weights = listOwn(site, "MesosWeight").map(({ inputs = {} }) => ({
        role: asString(inputs["role"]),
        weight: asNumber(inputs["weight"]),
    }));
    return {
        ...work,
        items: [...work.items, ...items],
        jobs: [...work.jobs, ...jobs],
        quotas: [...work.quotas, ...quotas],
        weights: [...work.weights, ...weights],
    };
}
