/** Plans the site's work: apps, pods and jobs from files, quotas, weights, reservations and maintenance windows. */
import { type Definition, readDefinitions, type SourceFile } from "../../clients/definitions/files";
import {
    demandOfApp,
    demandOfJob,
    demandOfPod,
    dependenciesOf,
    factsFromFlags,
} from "../../clients/marathon/definitions";
import { type Issue, makeIssue } from "../../common/issue";
import type { JsonObject } from "../../common/json";
import { checkDefinitions } from "../checks/definitions";
import { checkHandOver } from "../checks/definitions/handOver";
import { checkCoverage, checkSavedApps, checkSharedFolder, listAppData } from "../checks/definitions/savedData";
import { findDefinitionPlaceholders } from "../checks/placeholders";
import { checkEmptyFiles } from "../deployed/emptyFiles";
import type { StackState } from "../deployed/state";
import { expandRanges } from "../hostRanges";
import type { SiteConfig } from "../schema";
import type { DataConfig } from "../schema/backup";
import { checkWorkloadTasks } from "../workloads/taskFit";
import { listNeeds, workloads } from "../workloads/workload";
import { type BalancerAccess, findAddressPeers, planBalancerAccess } from "./balancerAccess";
import { agentCapacities } from "./capacities";
import { DockerUsers } from "./dockerUsers";
import { type ImageUser, listPulledImages, type PulledImage } from "./images";
import { planWindows, type WindowPlan } from "./maintenance";
import { DEFAULT_CRASH_LOOP_SEC, listFeatures } from "./marathonDefaults";
import { omitIdleMisfits } from "./rehearsal";
import { planReservations, type ReservationPlan, scalarAmounts } from "./reservations";
import { schedulerRole, schedulerServer } from "./schedulers";
import { secretMark, secretsIn } from "./secrets";
import type { ServerPlan, SitePlan } from "./types";
import {
    type CheckedItem,
    type CheckedJobItem,
    checkItems,
    checkJobItems,
    type JobItem,
    type MarathonFlags,
    planJobs,
    WorkReport,
} from "./workItems";
import { summarizeWork, type WorkSummary } from "./workSummary";

type MarathonConfig = NonNullable<SiteConfig["marathon"]>;

export interface WorkItem {
    /** Name of the resource: the id without its first slash. */
    readonly name: string;
    readonly kind: "app" | "pod";
    readonly id: string;
    /** As declared, with marks of secrets. */
    readonly definition: JsonObject;
    /** Names of the items that it depends on. */
    readonly after: readonly string[];
    /** Pools on which it may run. @default - unknown */
    readonly pools?: readonly string[];
    /** Ids of the stack's apps that may have one of its addresses at the load balancers. @default - it asks for no load balancer */
    readonly addressPeers?: readonly string[];
    /** It keeps running when it leaves the stack. @default false */
    readonly isHandedOver?: true;
}

interface GroupPlan {
    readonly id: string;
    readonly enforceRole?: boolean;
    readonly dependencies: readonly string[];
    /** Ids of the apps and pods in it. */
    readonly members: readonly string[];
}

/** Apps, pods and jobs. */
export interface Work {
    readonly items: readonly WorkItem[];
    readonly jobs: readonly JobItem[];
}

export interface WorkPlan extends Work {
    readonly marathon?: ServerPlan & {
        readonly role?: string;
        readonly features?: readonly string[];
        readonly defaultNetworkName?: string;
        readonly enforcedGroups?: readonly string[];
        readonly timeoutSec: number;
        readonly onFailure: "keep" | "rollBack";
        readonly crashLoopSec?: number;
    };
    readonly metronome?: ServerPlan;
    readonly balancers?: BalancerAccess;
    /** Another stack runs Marathon, so this one records which apps are its own. @default false */
    readonly sharesMarathon?: true;
    readonly groups: readonly GroupPlan[];
    /** The apps and jobs of workloads, by their names. They have components of their own. */
    readonly workloads: Readonly<Record<string, Work | undefined>>;
    readonly quotas: readonly {
        readonly role: string;
        readonly limits: Readonly<Record<string, number>>;
        readonly guarantees: Readonly<Record<string, number>>;
        readonly force: boolean;
    }[];
    readonly weights: readonly { readonly role: string; readonly weight: number }[];
    readonly maintenance: readonly WindowPlan[];
    readonly reservations: readonly ReservationPlan[];
    /** What the Mesos containerizer pulls. */
    readonly images: readonly PulledImage[];
    /** Names of the stack's secrets that definitions and servers use. */
    readonly secrets: readonly string[];
    readonly warnings: readonly Issue[];
    /** Warnings about example values in the files of apps, jobs and scripts. Only `check` shows them. */
    readonly placeholders: readonly Issue[];
    /** Warnings about what no backup covers. They concern the whole site, but only its work tells all its data. */
    readonly backupGaps: readonly Issue[];
    readonly summary: WorkSummary;
}

export interface WorkSources {
    readonly apps: readonly SourceFile[];
    readonly jobs: readonly SourceFile[];
    /** Those of a program's own resources. @default - none */
    readonly definitions?: readonly Definition[];
    config(name: string): string | undefined;
    /** See `StackValues`. */
    readonly numberText?: (name: string) => string | undefined;
    hasSecret(name: string): boolean;
    /** @default - nothing is deployed */
    readonly state?: StackState;
}

type Groups = ReadonlyMap<string, Omit<GroupPlan, "members">>;

/** Groups from files and from the stack file, whose settings win. */
function mergeGroups({ marathon }: SiteConfig, fromFiles: ReturnType<typeof readDefinitions>["groups"]): Groups {
    const declared = Object.entries(marathon?.groups ?? {}).map(([id, group]) => ({ id, ...group }));
    return new Map(
        [...fromFiles, ...declared].map(({ id, enforceRole, dependencies = [] }) => [
            id,
            { id, enforceRole, dependencies },
        ]),
    );
}

/** Resources are named by ids without the first slash. */
const resourceName = (id: string): string => id.slice(1);

const enforcedGroups = (groups: Groups): string[] =>
    [...groups.values()].filter(({ enforceRole }) => enforceRole === true).map(({ id }) => resourceName(id));

/** Marathon's flags as far as the stack file states them. The plan itself sets those of the site's own Marathon. */
function declaredFlags(site: SiteConfig): Partial<Pick<MarathonConfig, "role" | "features" | "defaultNetworkName">> {
    const { marathon } = site;
    if (marathon?.members === undefined) return marathon ?? {};
    return { ...marathon, role: schedulerRole(site, marathon), features: listFeatures(marathon) };
}

function listImageUsers(site: SiteConfig, items: readonly CheckedItem[], jobs: readonly CheckedJobItem[]): ImageUser[] {
    return [
        ...items.map(({ kind, source, definition, pools }) =>
            kind === "app"
                ? { path: `${source}/container/docker/image`, demand: demandOfApp(definition), pools }
                : { path: `${source}/containers`, demand: demandOfPod(definition), pools },
        ),
        ...jobs.map(({ source, definition, pools }) => ({
            path: `${source}/run/ucr/image/id`,
            demand: demandOfJob(definition, "*"),
            pools,
        })),
        ...listNeeds(site, "tasks"),
    ];
}

function marathonFlags(site: SiteConfig, groups: Groups): MarathonFlags {
    const flags = declaredFlags(site);
    return {
        facts: { ...factsFromFlags(flags), enforcedGroups: enforcedGroups(groups) },
        isRoleKnown: flags.role !== undefined,
        areFeaturesKnown: flags.features !== undefined,
    };
}

function marathonServer(site: SiteConfig, plan: SitePlan, groups: Groups): WorkPlan["marathon"] {
    const { marathon } = site;
    if (marathon === undefined) return undefined;
    const { role, features, defaultNetworkName } = declaredFlags(site);
    const enforced = enforcedGroups(groups);
    return {
        ...schedulerServer("marathon", site, plan),
        role,
        features,
        defaultNetworkName,
        enforcedGroups: enforced.length === 0 ? undefined : enforced,
        timeoutSec: marathon.timeoutSec,
        onFailure: marathon.onFailure ?? "rollBack",
        crashLoopSec: marathon.crashLoopSec ?? (marathon.onFailure === "keep" ? undefined : DEFAULT_CRASH_LOOP_SEC),
    };
}

function checkServer(site: SiteConfig, kind: "marathon" | "metronome", what: string, count: number): Issue[] {
    if (count === 0 || site[kind] !== undefined) return [];
    const declared = count === 1 ? `1 ${what} is` : `${count} ${what}s are`;
    return [
        makeIssue("SERVER_MISSING", kind, `${declared} declared, but no server for ${what}s`, {
            fix: `${kind}: { members: [HOST, HOST] } to run it here, or ${kind}: { existing: { urls: ["http://…"] } }`,
        }),
    ];
}

/** Whether a server may use agents that the stack file does not declare. */
const hasOtherAgents = (site: SiteConfig, kind: "marathon" | "metronome"): boolean =>
    site[kind]?.existing !== undefined || site.masters.existing !== undefined;

function planItems(site: SiteConfig, items: readonly CheckedItem[], state: StackState | undefined): WorkItem[] {
    const apps = items.filter(({ kind }) => kind === "app").map(({ definition }) => definition);
    const peers = findAddressPeers(apps, state);
    const ids = items.map(({ definition }) => definition.id);
    return items.map(({ kind, definition, given, pools }) => ({
        name: resourceName(definition.id),
        kind,
        id: definition.id,
        definition: given,
        pools,
        addressPeers: peers.get(definition.id),
        isHandedOver: site.marathon?.handOver?.includes(definition.id) || undefined,
        // A dependency on a group is one on everything in it.
        after: dependenciesOf(definition, definition.id).flatMap((needed) =>
            ids.filter((id) => id === needed || id.startsWith(`${needed}/`)).map(resourceName),
        ),
    }));
}

/** @param definitions those of workloads, by their names */
function separateWorkloads(
    { items, jobs }: Work,
    definitions: readonly (readonly [string, readonly Definition[]])[],
): Pick<WorkPlan, "items" | "jobs" | "workloads"> {
    const owners = new Map(definitions.flatMap(([name, own]) => own.map(({ definition }) => [definition["id"], name])));
    const workOf = (owner: string | undefined): Work => ({
        items: items.filter(({ id }) => owners.get(id) === owner),
        jobs: jobs.filter(({ name }) => owners.get(name) === owner),
    });
    const byOwner = [...new Set(owners.values())].map((name) => [name, workOf(name)] as const);
    return { ...workOf(undefined), workloads: Object.fromEntries(byOwner) };
}

/** Everything that the site has in Marathon and Metronome, including what its workloads have there. */
export function listAllWork(work: WorkPlan): Work {
    const parts = [work, ...Object.values(work.workloads)];
    return { items: parts.flatMap((part) => part?.items ?? []), jobs: parts.flatMap((part) => part?.jobs ?? []) };
}

const withJobs = (items: readonly CheckedItem[], jobs: readonly CheckedJobItem[]) => [
    ...items,
    ...jobs.map((job) => ({ ...job, kind: "job" as const })),
];

/** What the apps and jobs in these files keep on agents. {@link planWork} reports their faults. */
export function findAppData(
    site: SiteConfig,
    plan: SitePlan,
    files: readonly SourceFile[],
    config: WorkSources["config"],
): DataConfig[] {
    const values = { config, hasSecret: () => true, secretMark };
    const read = readDefinitions(files, values, marathonFlags(site, mergeGroups(site, [])).facts);
    const definitions = read.definitions.filter(({ definition }) => JSON.stringify(definition).includes('"volumes"'));
    if (definitions.length === 0) return [];
    const agents = agentCapacities(site, plan, planReservations(site, plan, expandRanges).reservations);
    const [flags, ignored] = [marathonFlags(site, mergeGroups(site, read.groups)), new WorkReport()];
    const items = checkItems(definitions, flags, agents, ignored, false);
    return listAppData(plan, withJobs(items, checkJobItems(definitions, agents, ignored, false)), agents);
}

/**
 * @param expand names of hosts out of ranges such as `w[1-3]`
 * @returns the plan, or every fault at once
 */
export function planWork(
    site: SiteConfig,
    plan: SitePlan,
    sources: WorkSources,
    expand: (names: readonly string[]) => readonly string[],
): { readonly work: WorkPlan } | { readonly issues: readonly Issue[] } {
    const report = new WorkReport();
    const { state } = sources;
    const generated = plan.secrets.filter(({ given }) => given !== true).map(({ name }) => name);
    const values = {
        config: (name: string) => sources.config(name),
        numberText: (name: string) => sources.numberText?.(name),
        hasSecret: (name: string) => generated.includes(name) || sources.hasSecret(name),
        secretMark,
    };
    const files = readDefinitions(
        [...sources.apps, ...sources.jobs],
        values,
        marathonFlags(site, mergeGroups(site, [])).facts,
    );
    for (const finding of files.findings) report.addFindings(finding.path, [{ ...finding, path: "/" }]);
    const groups = mergeGroups(site, files.groups);
    const ofWorkloads = workloads
        .list()
        .map(({ name, listDefinitions }) => [name, listDefinitions?.(site, plan) ?? []] as const);
    const definitions = [
        ...files.definitions,
        ...(sources.definitions ?? []),
        ...ofWorkloads.flatMap(([, own]) => own),
    ];
    const { reservations, issues: reservationIssues } = planReservations(site, plan, expand);
    report.issues.push(...reservationIssues);
    // An outline has too few agents to tell what fits.
    const agents = plan.otherAgents === undefined ? agentCapacities(site, plan, reservations) : [];
    const items = checkItems(
        definitions,
        marathonFlags(site, groups),
        agents,
        report,
        hasOtherAgents(site, "marathon"),
    );
    const checkedJobs = checkJobItems(definitions, agents, report, hasOtherAgents(site, "metronome"));
    report.warnings.push(...checkWorkloadTasks(site, agents), ...checkSavedApps(site, items));
    const ownSources = new Set(sources.definitions?.map(({ source }) => source));
    const dockerUsers = new DockerUsers(site, state, ownSources, report);
    const withUser = <T extends CheckedItem | CheckedJobItem>(item: T): T => ({
        ...item,
        given: dockerUsers.apply(item.definition.id, item.given, item.source),
    });
    const jobs = planJobs(checkedJobs.map(withUser));
    const balancers = planBalancerAccess(site, plan);
    const plannedItems = planItems(site, items.map(withUser), balancers && state);
    const ids = [...items, ...checkedJobs].map(({ definition }) => definition.id);
    checkEmptyFiles(files.emptyFiles, ids, state, report);
    checkDefinitions({ site, items, jobs: checkedJobs }, report);
    const { windows, issues: windowIssues } = planWindows(site, plan, expand);
    report.issues.push(
        ...checkServer(site, "marathon", "app", items.length),
        ...checkServer(site, "metronome", "job", jobs.length),
        ...checkHandOver(site, items),
        ...checkSharedFolder(site),
        ...windowIssues,
    );
    const issues = omitIdleMisfits(site, report.issues, [...items, ...checkedJobs]);
    if (issues.length > 0) return { issues: files.sources.locate(issues) };
    const passwords = [site.marathon, site.metronome].flatMap((server) => server?.existing?.passwordSecret ?? []);
    // Workloads list their data themselves.
    const foreign = new Set(ofWorkloads.flatMap(([, own]) => own.map(({ source }) => source)));
    const own = withJobs(items, checkedJobs).filter(({ source }) => !foreign.has(source));
    const texts = JSON.stringify([items.map(({ given }) => given), jobs]);
    return {
        work: {
            ...separateWorkloads({ items: plannedItems, jobs }, ofWorkloads),
            marathon: marathonServer(site, plan, groups),
            metronome: site.metronome && schedulerServer("metronome", site, plan),
            balancers,
            sharesMarathon: site.marathon?.existing && true,
            groups: [...groups.values()].map((group) => ({
                ...group,
                members: items.map(({ definition }) => definition.id).filter((id) => id.startsWith(`${group.id}/`)),
            })),
            quotas: Object.entries(site.quotas).map(([role, { limits, guarantees, force }]) => ({
                role,
                limits: scalarAmounts(limits),
                guarantees: scalarAmounts(guarantees),
                force,
            })),
            weights: Object.entries(site.weights).map(([role, weight]) => ({ role, weight })),
            maintenance: windows,
            reservations,
            images: listPulledImages(site, listImageUsers(site, items, checkedJobs), agents).map((image) =>
                files.sources.addPlace(image),
            ),
            secrets: [...new Set([...secretsIn(texts), ...passwords])].sort(),
            warnings: files.sources.locate(report.warnings),
            placeholders: files.sources.locate(files.definitions.flatMap(findDefinitionPlaceholders)),
            backupGaps: checkCoverage(site, listAppData(plan, own, agents)),
            summary: summarizeWork(items, checkedJobs),
        },
    };
}
