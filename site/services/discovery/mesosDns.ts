/** Plans name servers that run the package of Mesos-DNS instead of the site's own program. */
import { quoteUnitArgument } from "../../../common/formats/systemd";
import { renderTemplate } from "../../render/templates";
import type { SiteConfig } from "../../schema";
import type { PlanContext } from "../../plan/context";
import { enabledUnit, jsonFile, managedDirectory, managedFile } from "../../plan/files";
import { resolveHosts, resolveMembers } from "../../plan/hosts";
import { launcherPath, maskingLauncher } from "../../plan/launchers";
import { makeHostSpec } from "../../plan/makeHostSpec";
import { mesosClientTls } from "../../plan/mesosTls";
import { planDelayedStop } from "./nameServerStop";
import { mesosCredential, mesosDnsPrincipal, principalSecret } from "../../plan/principals";
import type { HostSpec } from "../../plan/types";
import { zookeeperUrl } from "../../plan/zookeeper";

type DiscoveryConfig = NonNullable<SiteConfig["discovery"]>;

export const mesosDnsConfigPath = "/etc/mesos-dns/config.json";

const paths = {
    dir: "/etc/mesos-dns",
    config: mesosDnsConfigPath,
    authorities: "/etc/mesos-dns/mesos-authorities.pem",
    unit: "/etc/systemd/system/mesos-dns.service",
} as const;

const systemUser = "mesos-dns";

/** Mesos-DNS ignores the case of names. */
export const findMesosDnsSetting = (settings: Readonly<Record<string, unknown>>, name: string): unknown =>
    Object.entries(settings).find(([key]) => key.toLowerCase() === name.toLowerCase())?.[1];

/** By itself, Mesos-DNS exits after 30 s without a leader in ZooKeeper; 0 tells it not to. */
export const ZK_DETECTION = { name: "zkDetectionTimeout", ownSec: 30 } as const;

/** Its own value is left out, so that writing it down restarts nothing. */
function withZkDetection(settings: Readonly<Record<string, unknown>>): Record<string, unknown> {
    const { name, ownSec } = ZK_DETECTION;
    if (findMesosDnsSetting(settings, name) === undefined) return { ...settings, [name]: 0 };
    return Object.fromEntries(Object.entries(settings).filter(([key, value]) => key !== name || value !== ownSec));
}

/** The content of its config.json. */
export function mesosDnsSettings(
    { domain, port, ttlSec, pollSec, mesosDns }: DiscoveryConfig,
    { site, address, servers, masters }: Omit<PlanContext, "hosts"> & { readonly address: string },
): Record<string, unknown> {
    return {
        // Right for container networks, wrong for bridges. No order suits both.
        IPSources: ["netinfo", "mesos", "host"],
        httpon: false,
        ...(mesosDns && withZkDetection(mesosDns.settings)),
        // Anybody may read the leader's node. The list of masters is used until ZooKeeper has answered.
        zk: zookeeperUrl(servers, site.masters.zkPath),
        masters: masters.map((master) => `${master.address}:${master.port}`),
        ...(site.authentication.http && {
            mesosAuthentication: "basic",
            mesosCredentials: mesosCredential(mesosDnsPrincipal),
        }),
        ...(site.masters.tls && { mesosHTTPSOn: true, caCertFile: paths.authorities }),
        domain,
        listener: address,
        port,
        ttl: ttlSec,
        refreshSeconds: pollSec,
        dnson: true,
        // It answers only for its own domain: other servers forward queries to it.
        externalon: false,
        SOAMname: `ns1.${domain}`,
        SOARname: `root.ns1.${domain}`,
    };
}

export function planMesosDns(
    context: PlanContext,
    config: DiscoveryConfig,
    mesosDns: NonNullable<DiscoveryConfig["mesosDns"]>,
): HostSpec[] {
    const { site, hosts } = context;
    const { domain, port, healthTimeoutSec } = config;
    const members = resolveMembers(config.hosts, hosts);
    const tls = mesosClientTls(site);
    const secrets = site.authentication.http ? [principalSecret(mesosDnsPrincipal)] : [];
    const launcher = maskingLauncher("mesos-dns", systemUser, secrets);
    const stop = planDelayedStop("mesos-dns.service", members.length);
    const unit = renderTemplate("program.service", {
        after: " haproxy.service",
        description: `Names of Mesos' tasks, below ${domain}`,
        user: systemUser,
        lowPort: port < 1024,
        command: `${launcherPath("mesos-dns")} ${quoteUnitArgument(mesosDns.program)} -config=${paths.config}`,
    });
    return resolveHosts(config.hosts, hosts).map((host) => {
        const settings = jsonFile(mesosDnsSettings(config, { ...context, address: host.address }));
        const files = {
            ...(tls && { [paths.authorities]: managedFile(tls.ca) }),
            [paths.config]: { ...settings, mode: "0600", owner: systemUser, group: systemUser },
            [paths.unit]: managedFile(unit),
            ...launcher.files,
        };
        return makeHostSpec(host, {
            rollout: { tier: "discovery", healthTimeoutSec },
            packages: [mesosDns.package],
            users: [{ name: systemUser }],
            directories: { [paths.dir]: managedDirectory(), ...launcher.directories, ...stop.directories },
            files: { ...files, ...stop.files },
            units: { "mesos-dns.service": enabledUnit(Object.keys(files)) },
            service: { kind: "nameServer", port, domain, members },
        });
    });
}
