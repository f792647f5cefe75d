/** Interactive analysis: the framework's hosts, a JupyterLab app for each user, and what notebooks and workers need on agents. */
import type { Definition } from "../../definitions/files";
import { BACKEND_TLS, NO_PORT, portLabel } from "../../definitions/balancer/labels";
import { type JsonObject, omitUndefined } from "../../common/json";
import { agentShapes } from "../../site/plan/agents";
import { planBalancerTls } from "../../site/services/discovery/balancerTls";
import { certificateFile, certificateName } from "../../site/plan/certificates";
import type { PlanContext } from "../../site/plan/context";
import { jsonFile, managedDirectory, managedFile } from "../../site/plan/files";
import { expandNames, resolveHosts } from "../../site/plan/hosts";
import { secretMark } from "../../site/plan/secrets";
import type { HostSpec, ManagedFile, SecretPlan, SitePlan } from "../../site/plan/types";
import type { SiteConfig } from "../../site/schema";
import { frameworkPaths, frameworkSettings, planFramework } from "../../site/workloads/frameworkHosts";
import { addEnvironment, addProgram } from "../../site/workloads/hostProgram";
import {
    type AnalysisConfig,
    type Analyst,
    listAnalysts,
    notebookAppId,
    notebookHostName,
    runsWorkers,
} from "./analysts";
import { AGENT_DIR, launchCommand, launchVariables, launchVolumes, usesDefaultEnvironment } from "./program/launch";
import { type ConfigText, type Size, subtractSize, sumSizes } from "./program/settings";
import hostProgram from "./program.json";
import type { AnalysisPlan } from "./types";

const program = hostProgram.name;
const zookeeperSecret = "analysis-zookeeper";
const tokenSecret = (name: string): string => `analysis-${name}-token`;

export function analysisSecrets({ workloads: { analysis } }: SiteConfig): SecretPlan[] {
    if (analysis === undefined) return [];
    return [zookeeperSecret, ...Object.keys(analysis.users).map(tokenSecret)].map((name) => ({ name, length: 32 }));
}

const tokenPath = (dir: string, name: string): string => `${dir}/${name}.token`;

/** @param owner @default each analyst */
function tokenFiles(dir: string, analysts: readonly Analyst[], owner?: string): Record<string, ManagedFile> {
    return Object.fromEntries(
        analysts.map(({ name, user }) => [
            tokenPath(dir, name),
            { ...managedFile(secretMark(tokenSecret(name))), owner: owner ?? user },
        ]),
    );
}

/** What is left for workers beside the notebooks, by the agent's host name. Mesos offers the framework no agents with GPUs. */
export function workerRoom(
    { site, hosts }: Pick<PlanContext, "site" | "hosts">,
    analysis: AnalysisConfig,
): Record<string, Size> {
    const analysts = listAnalysts(site);
    const room: Record<string, Size> = {};
    for (const [, pool] of Object.entries(site.pools).filter(([name]) => runsWorkers(analysis, name))) {
        const names = expandNames(pool.hosts, "");
        agentShapes(pool).forEach(({ resources }, index) => {
            const host = hosts.get(names[index]?.name ?? "");
            if (host === undefined || (resources.gpus ?? 0) > 0) return;
            const notebooks = analysts.filter((analyst) => analyst.host === host.name).map(({ notebook }) => notebook);
            room[host.hostname] = subtractSize(resources, sumSizes(notebooks));
        });
    }
    return room;
}

function analysisSettings(context: PlanContext, analysis: AnalysisConfig, address: string): ConfigText {
    const { site, servers } = context;
    const { clustersPerUser, leaseSec, shareSec, retireSec, startSec, avoid } = analysis;
    const users: ConfigText["users"] = {};
    for (const { name, user, role, weight, limits, maxWorkers, software } of listAnalysts(site)) {
        const tokenFile = tokenPath(frameworkPaths(program).etc, name);
        users[name] = { user, role, weight, limits, maxWorkers, tokenFile, software };
    }
    const agents = workerRoom(context, analysis);
    const settings = { users, agents, clustersPerUser, leaseSec, shareSec, retireSec, startSec, avoid };
    return frameworkSettings(program, site, analysis, { servers, address }, settings);
}

function notebookUrl(site: SiteConfig, analysis: AnalysisConfig, name: string): string {
    const [scheme, port] = analysis.tls
        ? ["https", planBalancerTls(site)?.port]
        : ["http", site.loadBalancer?.httpPort];
    // It leaves out the usual port of the scheme.
    return new URL(`${scheme}://${notebookHostName(analysis, name)}:${port ?? ""}/`).href;
}

export function planAnalysis(context: PlanContext): AnalysisPlan | undefined {
    const { site } = context;
    const { analysis } = site.workloads;
    if (analysis === undefined) return undefined;
    const analysts = listAnalysts(site);
    const framework = planFramework(context, analysis, {
        kind: "analysis",
        program: hostProgram,
        title: "Workers of Dask clusters on Mesos",
        stateOwner: { user: "analysis", secret: zookeeperSecret },
        settings: (address) => analysisSettings(context, analysis, address),
        files: tokenFiles(frameworkPaths(program).etc, analysts, analysis.systemUser),
    });
    const notebooks = analysts.map(({ name }) => ({
        name,
        url: notebookUrl(site, analysis, name),
        secret: tokenSecret(name),
    }));
    return { ...framework, notebooks };
}

/** Adds users, tokens and software to an agent that runs workers or notebooks. */
export function withAnalysisFiles({ site, hosts }: PlanContext, pool: string, spec: HostSpec): HostSpec {
    const { analysis } = site.workloads;
    if (analysis === undefined) return spec;
    const analysts = listAnalysts(site).filter(({ host }) => runsWorkers(analysis, pool) || host === spec.host);
    if (analysts.length === 0) return spec;
    const { members, port, worker, idleSec } = analysis;
    const servers = resolveHosts(members, hosts).map(({ address }) => `${address}:${port}`);
    // A site with a package of the framework has always had the one of this name on its agents.
    const withProgram = addProgram(spec, hostProgram, analysis.package && { name: program });
    const needsEnvironment = analysts.some(({ software }) => usesDefaultEnvironment(software));
    const agent = needsEnvironment ? addEnvironment(withProgram, hostProgram.environment, site) : withProgram;
    const homes = analysts
        .filter(({ host, createsHome }) => host === spec.host && createsHome)
        .map(({ home, user }) => [home, { ...managedDirectory("root", "0700"), owner: user }] as const);
    const keys = analysts
        .filter(({ host }) => host === spec.host && analysis.backendTls)
        .map(({ name, user }) => {
            const file = certificateFile(certificateName("task", notebookHostName(analysis, name)));
            return [`${AGENT_DIR}/${name}.pem`, { ...file, owner: user }] as const;
        });
    return {
        ...agent,
        users: addMissing(
            spec.users,
            analysts.map(({ user, uid }) => omitUndefined({ name: user, uid })),
        ),
        directories: { ...spec.directories, [AGENT_DIR]: managedDirectory(), ...Object.fromEntries(homes) },
        files: {
            ...agent.files,
            [`${AGENT_DIR}/settings.json`]: jsonFile({ address: spec.connection.address, servers, worker, idleSec }),
            ...tokenFiles(AGENT_DIR, analysts),
            ...Object.fromEntries(keys),
        },
    };
}

function addMissing<T extends { readonly name: string }>(present: readonly T[], wanted: readonly T[]): T[] {
    return [...present, ...wanted.filter(({ name }) => present.every((one) => one.name !== name))];
}

function notebookContainer({ software, home }: Analyst): JsonObject | undefined {
    const { image } = software;
    const mounts = launchVolumes(software);
    if (image !== undefined) mounts.push({ host: home, readOnly: false });
    if (mounts.length === 0) return undefined;
    const volumes = mounts.map(({ host, container = host, readOnly }) => ({
        hostPath: host,
        containerPath: container,
        mode: readOnly ? "RO" : "RW",
    }));
    return omitUndefined({ type: "MESOS", docker: image === undefined ? undefined : { image }, volumes });
}

function notebookDefinition(
    site: SiteConfig,
    analysis: AnalysisConfig,
    analyst: Analyst,
    hostname: string,
): JsonObject {
    const { name, user, home, notebook, software } = analyst;
    const { group = "", idleTimeoutSec = 60 } = site.loadBalancer ?? {};
    const daskPorts = Array.from({ length: analysis.clustersPerUser }, (_, index) => index + 1);
    return omitUndefined({
        id: notebookAppId(name),
        cmd: launchCommand("notebook", software, home),
        cpus: notebook.cpus,
        mem: notebook.memMiB,
        disk: notebook.diskMiB,
        instances: 1,
        user,
        env: {
            SHELL: "/bin/bash",
            ...launchVariables(name, software),
            MESOS_DASK_PING_MS: String(Math.min(20_000, Math.floor((idleTimeoutSec * 1000) / 3))),
        },
        container: notebookContainer(analyst),
        constraints: [["hostname", "LIKE", hostname.replaceAll(".", "\\.")]],
        portDefinitions: [{ port: 0, name: "lab" }, ...daskPorts.map((index) => ({ port: 0, name: `dask${index}` }))],
        labels: {
            HAPROXY_GROUP: group,
            // With a host name for each user, browsers keep the pages and cookies of users apart.
            [portLabel(0, "VHOST")]: notebookHostName(analysis, name),
            // The service port has no TLS.
            ...(analysis.tls && {
                [portLabel(0, "PORT")]: NO_PORT,
                [portLabel(0, "REDIRECT_TO_HTTPS")]: "true",
            }),
            ...(analysis.backendTls && { [portLabel(0, BACKEND_TLS)]: "true" }),
            ...Object.fromEntries(daskPorts.map((index) => [portLabel(index, "ENABLED"), "false"])),
        },
        // Not HTTP: a server whose kernels take all of its CPU time answers slowly, and a restart would end those kernels.
        healthChecks: [
            {
                protocol: "MESOS_TCP",
                portIndex: 0,
                delaySeconds: 2,
                gracePeriodSeconds: 300,
                intervalSeconds: 10,
                timeoutSeconds: 9,
                maxConsecutiveFailures: 12,
            },
        ],
        taskKillGracePeriodSeconds: 20,
        // Two servers must not share a home folder.
        upgradeStrategy: { minimumHealthCapacity: 0, maximumOverCapacity: 0 },
    });
}

/** The JupyterLabs, in the form of definitions that were read from files. */
export function notebookDefinitions(site: SiteConfig, { pools }: Pick<SitePlan, "pools">): Definition[] {
    const { analysis } = site.workloads;
    if (analysis === undefined) return [];
    const agents = pools.flatMap((pool) => pool.agents);
    return listAnalysts(site).map((analyst) => {
        const service = agents.find(({ host }) => host === analyst.host)?.service;
        const hostname = service?.kind === "mesosAgent" ? service.hostname : analyst.host;
        return { kind: "app", definition: notebookDefinition(site, analysis, analyst, hostname), source: analyst.path };
    });
}
