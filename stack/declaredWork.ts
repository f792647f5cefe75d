/** Apps, pods and jobs as the site declares them, to find what was never created and what differs. */
import { changedFields } from "../definitions/compare";
import {
    type App,
    classifyChange,
    keepAssignedPorts,
    type MarathonFacts,
    normalizeApp,
    normalizePod,
} from "../definitions/marathon";
import { keepScale } from "../definitions/marathon/autoscaled";
import { normalizeJob } from "../definitions/metronome";
import { fillEncrypted } from "../clients/pulumiState";
import { isObject, type Json, type JsonObject, UNKNOWN } from "../common/json";
import { planSiteWork, type SitePlan, secretsIn, type WorkPlan } from "../site";
import { isFileWork } from "../site/deployed/record";
import { isWork, recordedId } from "../site/deployed/state";
import { listAllWork } from "../site/plan/work";
import type { SiteConfig } from "../site/schema";
import { loadSite, type ValidSite } from "./location";

/** @returns undefined when a definition has errors: `check` shows them */
export function planDeclaredWork(
    location: Omit<ValidSite, "stack" | "site" | "plan">,
    site: SiteConfig,
    plan: SitePlan,
): WorkPlan | undefined {
    // An outline may lack their agents.
    const planned = plan.otherAgents === undefined ? site : { ...site, reservations: {}, maintenance: {} };
    const result = planSiteWork(planned, plan, location.folder, {
        ...loadSite(location).values,
        program: location.program,
    });
    return "work" in result ? result.work : undefined;
}

export const listItems = (work: WorkPlan): WorkPlan["items"] => listAllWork(work).items;
export const listJobs = (work: WorkPlan): WorkPlan["jobs"] => listAllWork(work).jobs;

/** Ids as the servers report them: `/shop/web` in Marathon, `nightly` in Metronome. */
export type WorkIds = Readonly<Record<"apps" | "pods" | "jobs", readonly string[]>>;

/** Everything that the site declares, including members of groups and the apps and jobs of its workloads. */
export function listDeclaredIds(work: WorkPlan): WorkIds {
    const idsOf = (kind: "app" | "pod"): string[] =>
        listItems(work)
            .filter((item) => item.kind === kind)
            .map(({ id }) => id);
    return { apps: idsOf("app"), pods: idsOf("pod"), jobs: listJobs(work).map(({ name }) => name) };
}

/** The ids of a program's own apps and jobs, also on a server that others run, where nothing in the state ties them to a site. */
export const listProgramIds = ({ recorded }: Pick<ValidSite, "recorded">): string[] =>
    (recorded?.resources ?? []).filter((resource) => isWork(resource) && !isFileWork(resource)).map(recordedId);

/** The declared value with the live one in place of secrets, which are not known here. */
function keepSecrets(declared: Json, live: Json | undefined): Json {
    if (typeof declared === "string")
        return declared === UNKNOWN || secretsIn(declared).length > 0 ? (live ?? declared) : declared;
    if (Array.isArray(declared))
        return declared.map((item, index) => keepSecrets(item, Array.isArray(live) ? live[index] : undefined));
    if (!isObject(declared)) return declared;
    const liveObject = isObject(live) ? live : {};
    return Object.fromEntries(Object.entries(declared).map(([key, item]) => [key, keepSecrets(item, liveObject[key])]));
}

/** The fields in which an app or pod differs from its declaration. */
export function findDifferences(
    item: WorkPlan["items"][number] | undefined,
    live: JsonObject,
    facts: MarathonFacts,
): readonly string[] {
    if (item === undefined) return [];
    const normalize = item.kind === "app" ? normalizeApp : normalizePod;
    const normal = normalize(item.definition, facts);
    const current = normalize(fillEncrypted(live, normal), facts);
    const declared = keepSecrets(normal, current) as App;
    return classifyChange(current, keepScale(keepAssignedPorts(declared, current), current)).causes;
}

/** The fields in which a job differs from its declaration, apart from its schedule. */
export function findJobDifferences(item: WorkPlan["jobs"][number] | undefined, live: JsonObject): readonly string[] {
    if (item === undefined) return [];
    const current = normalizeJob(fillEncrypted(live, item.definition));
    return changedFields(current, keepSecrets(normalizeJob(item.definition), current) as JsonObject);
}
