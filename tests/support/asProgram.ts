/** Declares the site of a stack file as the author of a program would: with components, and a resource for each app, job, quota and weight. */
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { parse } from "yaml";
import type * as Mesos from "../../api";
import { expandRange, expandRanges } from "../../site/hostRanges";
import { assignedZone } from "../../site/plan/hosts";

type Fields = Record<string, unknown>;
type Declaration = Mesos.SiteDeclaration;
type Quota = NonNullable<Declaration["quotas"]>[string];

interface HostEntry extends Fields {
    readonly address?: string;
    readonly hostname?: string;
    readonly ssh?: { readonly address?: string };
    readonly zone?: Parameters<typeof assignedZone>[0];
    readonly protect?: boolean | string[];
    readonly offline?: boolean | string[];
}

interface Section extends Fields {
    readonly hosts?: readonly string[];
    readonly members?: readonly string[] | Readonly<Record<string, number>>;
}

export interface ProgramOptions {
    /** The prefix of the resources' names. @default "site" */
    readonly name?: string;
    /** Where the site's relative paths start. @default - the working directory */
    readonly folder?: string;
}

/** One entry for each host of a range. */
function listHosts(entries: object): [string, Fields][] {
    return Object.entries(entries as Record<string, HostEntry>).flatMap(([range, entry]) =>
        expandRange(range).items.map(({ text: name, offset, number }): [string, Fields] => {
            const pick = (paired?: string): string | undefined =>
                paired === "address"
                    ? paired
                    : expandRange(paired ?? "").items.find((item) => item.offset === offset)?.text;
            const mark = (marked?: boolean | string[]): boolean | undefined =>
                Array.isArray(marked) ? marked.includes(name) : marked;
            const { address, hostname, ssh, zone, protect, offline } = entry;
            const own = {
                address: address && pick(address),
                hostname: hostname && pick(hostname),
                ssh: ssh?.address === undefined ? ssh : { ...ssh, address: pick(ssh.address) },
                zone: zone && assignedZone(zone, number),
                protect: mark(protect),
                offline: mark(offline),
            };
            return [name, { ...entry, ...own }];
        }),
    );
}

function listFiles(path: string): string[] {
    if (!statSync(path).isDirectory()) return /\.(json|ya?ml)$/.test(path) ? [path] : [];
    return readdirSync(path)
        .sort()
        .flatMap((name) => listFiles(join(path, name)));
}

/** @returns undefined for a file that only the site can read: it has references to the stack's values, or groups */
function readDefinitions(file: string): Fields[] | undefined {
    const text = readFileSync(file, "utf8");
    if (/\$\{(config|secret|number|boolean):|^---/m.test(text)) return undefined;
    const definitions = [parse(text) as Fields | Fields[] | null].flat();
    const isPlain = (item: Fields | null): item is Fields =>
        item !== null && !["apps", "groups", "pods", "enforceRole"].some((key) => key in item);
    return definitions.every(isPlain) ? definitions : undefined;
}

/** @returns the definitions that become resources, and the folders that stay in the site's field */
function splitFolders(paths: readonly string[] = [], root: string): { definitions: Fields[]; kept?: string[] } {
    const folders = paths.map((path) => {
        const files = existsSync(resolve(root, path))
            ? listFiles(resolve(root, path)).map(readDefinitions)
            : [undefined];
        return { path, definitions: files.every((file) => file !== undefined) ? files.flat() : undefined };
    });
    const kept = folders.filter(({ definitions }) => definitions === undefined).map(({ path }) => path);
    return {
        definitions: folders.flatMap(({ definitions = [] }) => definitions),
        kept: kept.length > 0 ? kept : undefined,
    };
}

const toAmounts = ({ cpus, memMiB, diskMiB, gpus }: Quota["limits"] = {}) => ({
    cpus,
    mem: memMiB,
    disk: diskMiB,
    gpus,
});

/** @param mesos the package, from its source or from its bundle */
export function declareAsProgram(
    mesos: typeof Mesos,
    given: object,
    { name = "site", folder = "." }: ProgramOptions = {},
): Mesos.ComponentSite {
    const declaration = given as Declaration;
    const { hosts: entries = {}, zookeeper, masters, pools = {}, marathon, metronome, ...rest } = declaration;
    const { monitoring, loadBalancer, discovery, quotas = {}, weights = {}, ...settings } = rest;
    const [apps, jobs] = [splitFolders(settings.apps, folder), splitFolders(settings.jobs, folder)];
    const site = new mesos.ComponentSite(name, { ...settings, apps: apps.kept, jobs: jobs.kept });

    const declared = new Map<string, Mesos.DeclaredHost>();
    for (const [host, { kind, protect, ...fields }] of listHosts(entries)) {
        const Host = kind === "openstack" ? mesos.OpenStackHost : mesos.BareMetalHost;
        declared.set(host, new Host(host, { ...fields, site } as never, { protect: protect as boolean | undefined }));
    }
    const toArgs = ({ hosts, members, ...fields }: Section): never => {
        const names = hosts ?? (Array.isArray(members) ? (members as string[]) : members && Object.keys(members));
        return { ...fields, site, hosts: names && expandRanges(names).map((host) => declared.get(host)) } as never;
    };

    new mesos.ZooKeeperEnsemble("zookeeper", toArgs({ ...zookeeper, serverIds: zookeeper.members }));
    const { api } = new mesos.MesosMasters("masters", toArgs(masters));
    for (const [pool, fields] of Object.entries(pools)) new mesos.AgentPool(pool, toArgs(fields));
    if (monitoring !== undefined) new mesos.Monitoring("monitoring", toArgs(monitoring));
    if (loadBalancer !== undefined) new mesos.LoadBalancer("load-balancer", toArgs(loadBalancer));
    if (discovery !== undefined) new mesos.Discovery("discovery", toArgs(discovery));
    for (const [role, { limits, guarantees, force }] of Object.entries(quotas))
        new mesos.MesosQuota(role, {
            ...api,
            role,
            limits: toAmounts(limits),
            guarantees: toAmounts(guarantees),
            force,
        });
    for (const [role, weight] of Object.entries(weights)) new mesos.MesosWeight(role, { ...api, role, weight });

    const ofApps = marathon && new mesos.MarathonService("marathon", toArgs(marathon)).server;
    const ofJobs = metronome && new mesos.MetronomeService("metronome", toArgs(metronome)).server;
    const taken = new Set<string>();
    for (const { schedules = [], ...definition } of [...apps.definitions, ...jobs.definitions]) {
        const id = String(definition["id"]).replace(/^\/(?=.)/, "");
        const resource = taken.has(id) ? `${id}-${taken.size}` : id;
        taken.add(resource);
        if ("run" in definition) {
            const { jobId } = new mesos.MetronomeJob(resource, { server: ofJobs, definition });
            for (const schedule of schedules as Fields[])
                new mesos.MetronomeSchedule(resource, { server: ofJobs, jobId, definition: schedule });
        } else if ("containers" in definition) new mesos.MarathonPod(resource, { server: ofApps, definition });
        else new mesos.MarathonApp(resource, { server: ofApps, definition });
    }
    return site;
}
