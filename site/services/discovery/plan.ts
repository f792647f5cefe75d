/** Plans load balancers and name servers: programs that follow the apps of Marathon. */
import { isWithinDomain } from "../../../definitions/balancer/labels";
import { parseRange } from "../../../common/ranges";
import type {
    BalancerSettings,
    BalancerTls,
    HaproxyPaths,
    LoadBalancerFile,
    NamesFile,
} from "../../../programs/discovery/settings";
import { renderTemplate } from "../../render/templates";
import type { SiteConfig } from "../../schema";
import { listNeeds } from "../../workloads/workload";
import { type BalancerTlsPlan, listCertificateNames, planBalancerTls } from "./balancerTls";
import { authoritiesValue, certificateFile, certificateName } from "../../plan/certificates";
import type { PlanContext } from "../../plan/context";
import { enabledUnit, jsonFile, managedDirectory, managedFile, programFile } from "../../plan/files";
import { resolveHosts, resolveMembers } from "../../plan/hosts";
import { loginSockets } from "../login/index";
import { makeHostSpec } from "../../plan/makeHostSpec";
import { planMesosDns } from "./mesosDns";
import { planDelayedStop } from "./nameServerStop";
import { frontPageUrl, listBalancedPages } from "../../plan/pages";
import { HAPROXY_DIR } from "../../plan/paths";
import { schedulerServer } from "../../plan/schedulers";
import { secretMark, valueMark } from "../../plan/secrets";
import { planSharedAddress } from "./sharedAddress";
import { nodeCommand } from "../../plan/systems";
import type { HostSpec, ManagedFile, SchedulerPlan, SecretPlan, ServerPlan } from "../../plan/types";
import { zookeeperUrl } from "../../plan/zookeeper";

const oldHaproxy = { el8: "its HAProxy 1.8 cannot be reloaded through its master process; use a newer system" };
const tooOldForPages = { ubuntu20: "its HAProxy 2.0 cannot serve `pages.domain`; use a newer system" };
/** Events within this time are handled together, milliseconds. */
const GATHER_MS = 100;
const NAMES_DIR = "/var/lib/pulumi-mesos-names";

type Verb = "balance" | "names";

export const followerPaths = (verb: Verb) => ({
    program: `/usr/local/lib/pulumi-mesos/${verb}.js`,
    settings: `/etc/pulumi-mesos/${verb}.json`,
    password: `/etc/pulumi-mesos/${verb}-password`,
    authorities: `/etc/pulumi-mesos/${verb}-authorities.pem`,
    unit: `pulumi-mesos-${verb}.service`,
});

const directories = {
    "/etc/pulumi-mesos": managedDirectory(),
    "/usr/local/lib/pulumi-mesos": managedDirectory(),
};

const haproxy: HaproxyPaths = {
    file: `${HAPROXY_DIR}/haproxy.cfg`,
    socket: "/run/haproxy/master.sock",
    program: "/usr/sbin/haproxy",
};

/** The keys of the load balancers' certificates, and the password of an existing Marathon, which hosts need too if they follow it. */
export function discoverySecrets({ marathon, loadBalancer, discovery }: SiteConfig): SecretPlan[] {
    const name = marathon?.existing?.passwordSecret;
    const isFollowed = loadBalancer !== undefined || (discovery !== undefined && discovery.mesosDns === undefined);
    const keys = new Set(Object.values(loadBalancer?.tls?.certificates ?? {}).map(({ keySecret }) => keySecret));
    return [
        ...(name === undefined || !isFollowed ? [] : [{ name, length: 32, given: true }]),
        ...[...keys].map((key) => ({ name: key, length: 0, given: true })),
    ];
}

/**
 * Addresses of the site's agents by name, as Marathon names them: the hosts may not resolve each other's names. Without pools, Marathon's
 * agents are others'.
 */
function agentAddresses({ site, hosts }: PlanContext): Record<string, string> | undefined {
    const agents = Object.values(site.pools).flatMap((pool) => resolveHosts(pool.hosts, hosts));
    return agents.length === 0
        ? undefined
        : Object.fromEntries(agents.map(({ hostname, address }) => [hostname, address]));
}

interface Follower {
    readonly verb: Verb;
    readonly user: string;
    readonly description: string;
    /** It listens on a port below 1024. */
    readonly lowPort: boolean;
    /** Without the connection to Marathon. */
    readonly settings: Omit<LoadBalancerFile, "marathon"> | Omit<NamesFile, "marathon">;
}

/** Files of a program that follows Marathon. */
function followerFiles(
    { verb, user, description, lowPort, settings }: Follower,
    { urls, ca, user: login, passwordSecret }: ServerPlan,
): Record<string, ManagedFile> {
    const paths = followerPaths(verb);
    const credentials = login !== undefined &&
        passwordSecret !== undefined && { user: login, passwordFile: paths.password };
    const unit = renderTemplate("program.service", {
        after: " haproxy.service",
        description,
        user,
        lowPort,
        command: `${nodeCommand} ${paths.program} ${verb} ${paths.settings}`,
    });
    return {
        [paths.program]: programFile("bin/host/discovery.js"),
        [paths.settings]: jsonFile({
            marathon: { urls, caFile: ca && paths.authorities, ...credentials },
            ...settings,
        }),
        ...(ca !== undefined && { [paths.authorities]: managedFile(ca) }),
        ...(credentials && { [paths.password]: managedFile(secretMark(passwordSecret), "0600", user) }),
        [`/etc/systemd/system/${paths.unit}`]: managedFile(unit),
    };
}

export const certificatePath = (name: string): string => `/etc/pulumi-mesos/balance-certificate-${name}.pem`;
const certificateList = "/etc/pulumi-mesos/balance-certificates";

const tlsSettings = (tls: BalancerTlsPlan): BalancerTls => ({
    port: tls.port,
    certificates: Object.fromEntries(listCertificateNames(tls).map((name) => [name, certificatePath(name)])),
    list: certificateList,
});

/** HAProxy reads a key and its certificate from one file. */
function certificateFiles(tls: BalancerTlsPlan, host: string): Record<string, ManagedFile> {
    const fileOf = (name: string): ManagedFile => {
        const given = tls.given[name];
        return given === undefined
            ? certificateFile(certificateName("balancer", host), "haproxy")
            : managedFile(`${secretMark(given.keySecret)}\n${given.certificate.trim()}\n`, "0600", "haproxy");
    };
    const names = listCertificateNames(tls);
    return {
        ...Object.fromEntries(names.map((name) => [certificatePath(name), fileOf(name)])),
        [certificateList]: managedFile(names.map((name) => `${certificatePath(name)}\n`).join("")),
    };
}

function planRedirect({ site, hosts }: PlanContext): BalancerSettings["frontPage"] {
    const url = frontPageUrl(site, hosts);
    const domain = site.pages?.domain;
    const names = (site.frontPage?.names ?? []).filter((name) => domain === undefined || !isWithinDomain(name, domain));
    return url === undefined ? undefined : { url, names };
}

const pageClientPaths = {
    certificate: "/etc/pulumi-mesos/balance-pages-client.pem",
    authorities: "/etc/pulumi-mesos/balance-pages-authorities.pem",
};

const pageClientFiles = (host: string): Record<string, ManagedFile> => ({
    [pageClientPaths.certificate]: certificateFile(certificateName("balancer-client", host), "haproxy"),
    [pageClientPaths.authorities]: managedFile(valueMark(authoritiesValue)),
});

const TASK_AUTHORITIES = "/etc/pulumi-mesos/balance-task-authorities.pem";

function planPageRoutes({ site, hosts }: PlanContext): BalancerSettings["pages"] {
    const { domain, login } = site.pages ?? {};
    if (domain === undefined) return undefined;
    return { domain, list: listBalancedPages(site, domain, hosts), ...pageClientPaths, login: login && loginSockets };
}

export function planLoadBalancers(context: PlanContext, schedulers: readonly SchedulerPlan[]): HostSpec[] {
    const { site, hosts } = context;
    const config = site.loadBalancer;
    if (config === undefined) return [];
    const { group, httpPort, healthPort, connectTimeoutSec, idleTimeoutSec, drainSec = 0, maxConnections } = config;
    const members = resolveMembers(config.hosts, hosts);
    const tls = planBalancerTls(site);
    const pages = planPageRoutes(context);
    const verifiesTasks = listNeeds(site, "tlsTaskNames").length > 0;
    const commonFiles = followerFiles(
        {
            verb: "balance",
            user: "haproxy",
            description: "Updates HAProxy's configuration from Marathon's apps",
            lowPort: false,
            settings: {
                everyMs: config.pollSec * 1000,
                gatherMs: GATHER_MS,
                agents: agentAddresses(context),
                balancer: {
                    group,
                    httpPort,
                    healthPort,
                    connectTimeoutSec,
                    idleTimeoutSec,
                    drainSec,
                    maxConnections,
                    tls: tls && tlsSettings(tls),
                    frontPage: planRedirect(context),
                    pages,
                    taskAuthorities: verifiesTasks ? TASK_AUTHORITIES : undefined,
                },
                place: haproxy,
                hasPeers: members.length > 1,
                sharedAddress: config.sharedAddress,
            },
        },
        schedulerServer("marathon", site, { schedulers }),
    );
    const { program, settings, unit } = followerPaths("balance");
    const haproxyUnit = "/etc/systemd/system/haproxy.service";
    const shared = planSharedAddress(config, `${nodeCommand} ${program}`);
    const drain = renderTemplate("haproxy-drain.conf", {
        command: `${nodeCommand} ${program} balance ${settings}`,
        isShared: config.sharedAddress !== undefined,
    });
    return resolveHosts(config.hosts, hosts).map((host) => {
        const files = {
            ...commonFiles,
            ...(tls && certificateFiles(tls, host.name)),
            ...(pages && pageClientFiles(host.name)),
            ...(verifiesTasks && { [TASK_AUTHORITIES]: managedFile(valueMark(authoritiesValue)) }),
        };
        return makeHostSpec(host, {
            rollout: { tier: "loadBalancer", healthTimeoutSec: config.healthTimeoutSec },
            preflight: { unsupported: { ...oldHaproxy, ...(pages && tooOldForPages) } },
            packages: [{ name: "haproxy" }, { name: "nodejs" }, ...shared.packages],
            users: [{ name: "haproxy" }],
            directories: {
                ...directories,
                [HAPROXY_DIR]: managedDirectory("haproxy"),
                [`${haproxyUnit}.d`]: managedDirectory(),
            },
            files: {
                ...files,
                ...shared.files,
                // It takes effect without a restart.
                [`${haproxyUnit}.d/drain.conf`]: managedFile(drain),
                [haproxyUnit]: managedFile(
                    renderTemplate("haproxy.service", { ...haproxy, nodeCommand, program, settings }),
                ),
            },
            // All other changes are reloaded, which loses no connection.
            units: {
                [unit]: enabledUnit(Object.keys(files)),
                "haproxy.service": enabledUnit([haproxyUnit]),
                ...shared.units,
            },
            service: { kind: "loadBalancer", port: healthPort, members },
        });
    });
}

export function planNameServers(context: PlanContext, schedulers: readonly SchedulerPlan[]): HostSpec[] {
    const { site, hosts, servers } = context;
    const config = site.discovery;
    if (config === undefined) return [];
    if (config.mesosDns !== undefined) return planMesosDns(context, config, config.mesosDns);
    const { domain, port, ttlSec, pollSec, healthTimeoutSec } = config;
    const members = resolveMembers(config.hosts, hosts);
    const user = "pulumi-mesos";
    const stop = planDelayedStop(followerPaths("names").unit, members.length);
    const lastTaskPorts = Object.values(site.pools).flatMap(({ resources }) =>
        resources.ports.slice(-1).map((range) => parseRange(range)[1]),
    );
    return resolveHosts(config.hosts, hosts).map((host) => {
        const files = followerFiles(
            {
                verb: "names",
                user,
                description: `Names of Marathon's apps, below ${domain}`,
                lowPort: port < 1024,
                settings: {
                    everyMs: pollSec * 1000,
                    gatherMs: GATHER_MS,
                    agents: agentAddresses(context),
                    names: { domain, framework: "marathon", ttlSec },
                    // Not on every address: the system's own resolver may listen on 127.0.0.53.
                    listen: { address: host.address, port },
                    // Anybody may read the leader's node.
                    masters: zookeeperUrl(servers, site.masters.zkPath),
                    savedFile: `${NAMES_DIR}/apps.json`,
                    probePorts: [...new Set(lastTaskPorts)],
                },
            },
            schedulerServer("marathon", site, { schedulers }),
        );
        return makeHostSpec(host, {
            rollout: { tier: "discovery", healthTimeoutSec },
            packages: [{ name: "nodejs" }],
            users: [{ name: user }],
            directories: { ...directories, [NAMES_DIR]: managedDirectory(user, "0700"), ...stop.directories },
            files: { ...files, ...stop.files },
            units: { [followerPaths("names").unit]: enabledUnit(Object.keys(files)) },
            service: { kind: "nameServer", port, domain, members },
        });
    });
}
