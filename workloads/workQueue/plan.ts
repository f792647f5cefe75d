/** Plans the hosts of Work Queue's catalogs and of its framework. */
import { quoteForUnit } from "../../common/formats/systemd";
import { canSetDockerUser } from "../../site/plan/agentContainers";
import type { InstanceContext, PlanContext } from "../../site/plan/context";
import { enabledUnit, jsonFile, managedDirectory, managedFile, unitPath } from "../../site/plan/files";
import { resolveHosts, resolveMembers } from "../../site/plan/hosts";
import { makeHostSpec } from "../../site/plan/makeHostSpec";
import { secretMark } from "../../site/plan/secrets";
import type { HostSpec, ManagedFile, SecretPlan } from "../../site/plan/types";
import { renderTemplate } from "../../site/render/templates";
import type { SiteConfig } from "../../site/schema";
import { frameworkPaths, frameworkSettings, planFramework } from "../../site/workloads/frameworkHosts";
import { listPoolHostnames, planSharing } from "../../site/workloads/sharing";
import { listNeeds } from "../../site/workloads/workload";
import { authoritiesFileOnAgents, passwordFileOnAgents, workQueuePasswordSecret } from "./agentFiles";
import { cctoolsPackage, cctoolsProgram } from "./cctools";
import { HOST_CACHE } from "./hostCache";
import { describeOwnWorkers } from "./ownWorkers";
import type { DeclaredManager } from "./program/records";
import { type ConfigText, usesDocker } from "./program/settings";
import hostProgram from "./program.json";
import type { WorkQueuePlan } from "./types";

export type WorkQueueConfig = NonNullable<SiteConfig["workloads"]["workQueue"]>;

const zookeeperSecret = "workqueue-zookeeper";

export const workQueueSecrets = ({ authentication }: WorkQueueConfig): SecretPlan[] =>
    [zookeeperSecret, ...(authentication ? [workQueuePasswordSecret] : [])].map((name) => ({ name, length: 32 }));

export function catalogAddresses({ catalog }: WorkQueueConfig, hosts: PlanContext["hosts"]): string[] {
    const { existing, port } = catalog;
    return existing ?? resolveHosts(catalog.hosts ?? [], hosts).map(({ address }) => `${address}:${port}`);
}

/** Of the framework's members, without a slash at the end. */
export const workQueueUrls = ({ members, port }: WorkQueueConfig, hosts: PlanContext["hosts"]): string[] =>
    resolveHosts(members, hosts).map(({ address }) => `http://${address}:${port}`);

const program = hostProgram.name;
const passwordFile = `${frameworkPaths(program).etc}/password`;
const managersFile = `${frameworkPaths(program).etc}/managers.json`;

export function workQueueSettings(
    site: SiteConfig,
    config: WorkQueueConfig,
    { catalogs, ...place }: Omit<InstanceContext, "site"> & { readonly catalogs: readonly string[] },
): ConfigText {
    return frameworkSettings(program, site, config, place, {
        catalogs: [...catalogs],
        projects: config.projects,
        roles: Object.keys(config.roles).length === 0 ? undefined : config.roles,
        passwordFile: config.authentication ? passwordFile : undefined,
        passwordFileOnAgents: passwordFileOnAgents(site, config),
        authoritiesFileOnAgents: authoritiesFileOnAgents(site, config),
        pollSec: config.pollSec,
        sizes: config.sizes,
        ceiling: config.ceiling,
        idleSec: config.idleSec,
        lifeSec: config.lifeSec,
        filling: config.filling,
        startSec: config.startSec,
        avoid: config.avoid,
        worker: config.worker,
        vineWorker: config.vineWorker,
        projectWorkers: config.projectWorkers,
        arguments: config.arguments,
        environment: config.environment,
        container: config.container,
        setsDockerUser: usesDocker(config) ? canSetDockerUser(site) : undefined,
        volumes: config.volumes,
        hostCache: HOST_CACHE,
        managersFile,
    });
}

function planCatalogs({ catalog, cctools, systemUser }: WorkQueueConfig, hosts: PlanContext["hosts"]): HostSpec[] {
    const { port, lifetimeSec, healthTimeoutSec } = catalog;
    const members = resolveMembers(catalog.hosts ?? [], hosts);
    const name = "workqueue-catalog";
    const server = quoteForUnit(cctoolsProgram(cctools, "catalog_server"));
    const stateDir = `/var/lib/${name}`;
    return resolveHosts(catalog.hosts ?? [], hosts).map((host) => {
        const unit = renderTemplate("workload.service", {
            title: "Work Queue catalog",
            user: systemUser,
            // By default, a catalog reports itself to public ones: `--update-host` keeps it to itself.
            command: `${server} --port=${port} --lifetime=${lifetimeSec} --update-host=127.0.0.1 --history=${stateDir} --name=${host.address}`,
        });
        return makeHostSpec(host, {
            rollout: { tier: "workQueue/catalog", healthTimeoutSec },
            packages: cctools === undefined ? [{ name: cctoolsPackage }] : [],
            users: [{ name: systemUser }],
            directories: { [stateDir]: managedDirectory(systemUser) },
            files: {
                [unitPath(name)]: managedFile(unit),
                // The catalog never deletes its history and reads only the newest part.
                [`/etc/tmpfiles.d/${name}.conf`]: managedFile(`e ${stateDir} - - - 30d\n`),
            },
            units: { [`${name}.service`]: enabledUnit([unitPath(name)]) },
            service: { kind: "workQueueCatalog", port, members },
        });
    });
}

/** The framework reads these without a restart. */
function planManagerFiles({ site, hosts }: PlanContext, owner: string): Record<string, ManagedFile> {
    const files: Record<string, ManagedFile> = {};
    const managers: Record<string, DeclaredManager> = {};
    for (const { project, host, port, passwordSecret } of listNeeds(site, "managers")) {
        const own = passwordSecret === undefined ? undefined : describeOwnWorkers(site, project);
        managers[project] = { host: hosts.get(host)?.address ?? "", port, own };
        if (own !== undefined) files[own.passwordFile] = managedFile(secretMark(passwordSecret ?? ""), "0600", owner);
    }
    return Object.keys(managers).length === 0 ? {} : { ...files, [managersFile]: jsonFile(managers) };
}

export function planWorkQueue(config: WorkQueueConfig, context: PlanContext): WorkQueuePlan {
    const { site, hosts, servers } = context;
    const catalogs = catalogAddresses(config, hosts);
    const { authentication, systemUser } = config;
    const password = managedFile(secretMark(workQueuePasswordSecret), "0600", systemUser);
    const sharing = planSharing(context, program, config);
    const agents = config.pools && listPoolHostnames(context, config.pools);
    const framework = planFramework(context, config, {
        kind: "workQueue",
        program: hostProgram,
        title: "Workers for Work Queue projects on Mesos",
        stateOwner: { user: "workqueue", secret: zookeeperSecret },
        settings: (address) => ({
            ...workQueueSettings(site, config, { catalogs, servers, address }),
            hosts: agents,
            ...sharing.settings,
        }),
        files: authentication ? { [passwordFile]: password, ...sharing.files } : sharing.files,
        liveFiles: planManagerFiles(context, systemUser),
    });
    return {
        ...framework,
        catalogs: planCatalogs(config, hosts),
        catalogAddresses: catalogs,
        password: authentication ? workQueuePasswordSecret : undefined,
    };
}
