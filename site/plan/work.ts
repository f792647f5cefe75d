/** Plans the site's work: apps, pods and jobs from files and programs, quotas, weights, reservations and maintenance windows. */
import { type Definition, readDefinitions, type SourceFile } from "../../definitions/files";
import { omitDoubtful } from "../../definitions/stackValues";
import { demandOfApp, demandOfJob, demandOfPod, dependenciesOf } from "../../definitions/marathon";
import { type Issue, makeIssue } from "../../common/issue";
import type { JsonObject } from "../../common/json";
import { checkDefinitions } from "../checks/definitions";
import { checkHandOver } from "../checks/definitions/handOver";
import { checkCoverage, checkSavedApps, checkSharedFolder, listAppData } from "../checks/definitions/savedData";
import { findDefinitionPlaceholders } from "../checks/placeholders";
import { checkEmptyFiles } from "../deployed/emptyFiles";
import type { StackState } from "../deployed/state";
import { expandRanges } from "../hostRanges";
import {
    type FromProgram,
    isKnown,
    listReservations,
    listSettings,
    ProgramDefinitions,
    type ProgramWork,
} from "../programWork";
import type { SiteConfig } from "../schema";
import type { DataConfig } from "../services/backup/schema";
import { checkWorkloadTasks } from "../workloads/taskFit";
import { listNeeds, workloads } from "../workloads/workload";
import { type BalancerAccess, findAddressPeers, planBalancerAccess } from "../services/discovery/balancerAccess";
import { agentCapacities } from "./capacities";
import { DockerUsers } from "./dockerUsers";
import { type ImageUser, listPulledImages, type PulledImage } from "./images";
import { planWindows, type WindowPlan } from "./maintenance";
import {
    type GroupPlan,
    marathonFlags,
    type MarathonPlan,
    marathonServer,
    mergeGroups,
    resourceName,
} from "./marathonServer";
import { omitIdleMisfits } from "./rehearsal";
import { planReservations, type ReservationPlan, scalarAmounts } from "./reservations";
import { schedulerServer } from "./schedulers";
import { secretMark, secretsIn } from "./secrets";
import type { ServerPlan, SitePlan } from "./types";
import {
    type CheckedItem,
    type CheckedJobItem,
    checkItems,
    checkJobItems,
    type JobItem,
    planJobs,
    WorkReport,
} from "./workItems";
import { summarizeWork, type WorkSummary } from "./workSummary";

export interface WorkItem extends FromProgram {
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

/** Apps, pods and jobs. */
export interface Work {
    readonly items: readonly WorkItem[];
    readonly jobs: readonly JobItem[];
}

export interface WorkPlan extends Work {
    readonly marathon?: MarathonPlan;
    readonly metronome?: ServerPlan;
    readonly balancers?: BalancerAccess;
    /** Another stack runs Marathon, so this one records which apps are its own. @default false */
    readonly sharesMarathon?: true;
    readonly groups: readonly GroupPlan[];
    /** The apps and jobs of workloads, by their names. They have components of their own. */
    readonly workloads: Readonly<Record<string, Work | undefined>>;
    readonly quotas: readonly (FromProgram & {
        readonly role: string;
        readonly limits: Readonly<Record<string, number>>;
        readonly guarantees: Readonly<Record<string, number>>;
        readonly force: boolean;
    })[];
    readonly weights: readonly (FromProgram & { readonly role: string; readonly weight: number })[];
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
    /** @default - none */
    readonly program?: ProgramWork;
    config(name: string): string | undefined;
    /** See `StackValues`. */
    readonly numberText?: (name: string) => string | undefined;
    hasSecret(name: string): boolean;
    /** See `StackValues`. */
    readonly isPartial?: boolean;
    /** @default - nothing is deployed */
    readonly state?: StackState;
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

function planItems(
    site: SiteConfig,
    items: readonly (CheckedItem & FromProgram)[],
    state: StackState | undefined,
): WorkItem[] {
    const apps = items.filter(({ kind }) => kind === "app").map(({ definition }) => definition);
    const peers = findAddressPeers(apps, state);
    const ids = items.map(({ definition }) => definition.id);
    return items.map(({ kind, definition, given, pools, origin }) => ({
        origin,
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

/** What these apps and jobs keep on agents. {@link planWork} reports their faults. */
export function findAppData(
    site: SiteConfig,
    plan: SitePlan,
    files: readonly SourceFile[],
    { config, program = [], state }: Pick<WorkSources, "config" | "program" | "state">,
): DataConfig[] {
    const values = { config, hasSecret: () => true, secretMark };
    const read = readDefinitions(files, values, marathonFlags(site, mergeGroups(site, program)).facts);
    const definitions = [
        ...read.definitions,
        ...new ProgramDefinitions(program, state, read.definitions).definitions,
    ].filter(({ definition }) => JSON.stringify(definition).includes('"volumes"'));
    if (definitions.length === 0) return [];
    const { reservations } = planReservations(site, plan, expandRanges);
    const agents = agentCapacities(site, plan, [...reservations, ...listReservations(program)]);
    const [flags, ignored] = [marathonFlags(site, mergeGroups(site, program, read.groups)), new WorkReport()];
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
    const { state, program = [] } = sources;
    const generated = plan.secrets.filter(({ given }) => given !== true).map(({ name }) => name);
    const values = {
        config: (name: string) => sources.config(name),
        numberText: (name: string) => sources.numberText?.(name),
        hasSecret: (name: string) => generated.includes(name) || sources.hasSecret(name),
        isPartial: sources.isPartial,
        secretMark,
    };
    const files = readDefinitions(
        [...sources.apps, ...sources.jobs],
        values,
        marathonFlags(site, mergeGroups(site, program)).facts,
    );
    for (const finding of files.findings) report.addFindings(finding.path, [{ ...finding, path: "/" }]);
    const groups = mergeGroups(site, program, files.groups);
    const inProgram = new ProgramDefinitions(program, state, files.definitions);
    for (const { source } of inProgram.definitions)
        files.sources.add(source, { file: source, findPosition: () => undefined });
    const locate = (issues: readonly Issue[]): Issue[] => inProgram.filterIssues(files.sources.locate(issues));
    const ofWorkloads = workloads
        .list()
        .map(({ name, listDefinitions }) => [name, listDefinitions?.(site, plan) ?? []] as const);
    const definitions = [...files.definitions, ...inProgram.definitions, ...ofWorkloads.flatMap(([, own]) => own)];
    const { reservations, issues: reservationIssues } = planReservations(site, plan, expand);
    report.issues.push(...reservationIssues);
    // An outline has too few agents to tell what fits.
    const reserved = [...reservations, ...listReservations(program)];
    const agents = plan.otherAgents === undefined ? agentCapacities(site, plan, reserved) : [];
    const items = checkItems(
        definitions,
        marathonFlags(site, groups),
        agents,
        report,
        hasOtherAgents(site, "marathon"),
    );
    const checkedJobs = checkJobItems(definitions, agents, report, hasOtherAgents(site, "metronome"));
    report.warnings.push(...checkWorkloadTasks(site, agents), ...checkSavedApps(site, items));
    const dockerUsers = new DockerUsers(site, state, report);
    const complete = <T extends CheckedItem | CheckedJobItem>(item: T) => ({
        ...item,
        origin: inProgram.findOrigin(item.source),
        given: inProgram.isDeployed(item.source)
            ? item.given
            : dockerUsers.apply(item.definition.id, item.given, item.source),
    });
    const jobs = planJobs(checkedJobs.map(complete));
    const balancers = planBalancerAccess(site, plan);
    const plannedItems = planItems(site, items.map(complete), balancers && state);
    const ids = [...items, ...checkedJobs].map(({ definition }) => definition.id);
    checkEmptyFiles(files.emptyFiles, ids, state, report);
    checkDefinitions({ site, items, jobs: checkedJobs, state }, report);
    const { windows, issues: windowIssues } = planWindows(site, plan, expand);
    report.issues.push(
        ...checkServer(site, "marathon", "app", items.length),
        ...checkServer(site, "metronome", "job", jobs.length),
        ...checkHandOver(site, items),
        ...checkSharedFolder(site),
        ...windowIssues,
    );
    const warnings = locate(report.warnings);
    const issues = omitDoubtful(locate(omitIdleMisfits(site, report.issues, [...items, ...checkedJobs])), warnings);
    if (issues.length > 0) return { issues };
    const passwords = [site.marathon, site.metronome].flatMap((server) => server?.existing?.passwordSecret ?? []);
    // Workloads list their data themselves.
    const foreign = new Set(ofWorkloads.flatMap(([, own]) => own.map(({ source }) => source)));
    const own = withJobs(items, checkedJobs).filter(({ source }) => !foreign.has(source));
    const texts = JSON.stringify([items.map(({ given }) => given), jobs]);
    const findOrigin = (section: string, role: string): number | undefined =>
        listSettings(program).find((one) => one.section === section && one.role === role)?.origin;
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
                origin: findOrigin("quotas", role),
            })),
            weights: Object.entries(site.weights).map(([role, weight]) => ({
                role,
                weight,
                origin: findOrigin("weights", role),
            })),
            maintenance: windows,
            reservations,
            images: listPulledImages(site, listImageUsers(site, items, checkedJobs), agents)
                .filter(isKnown)
                .map((image) => files.sources.addPlace(image)),
            secrets: [...new Set([...secretsIn(texts), ...passwords])].sort(),
            warnings,
            placeholders: files.sources.locate(files.definitions.flatMap(findDefinitionPlaceholders)),
            backupGaps: checkCoverage(site, listAppData(plan, own, agents)),
            summary: summarizeWork(items, checkedJobs),
        },
    };
}
