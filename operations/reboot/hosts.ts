/** The hosts of a site with their services as they are deployed, and those that a command line means. */
import type { RecordedResource } from "../../clients/pulumiState";
import { UsageError } from "../../common/errors";
import { groupBy } from "../../common/groupBy";
import { suggestName } from "../../common/nearest";
import { compareNames, formatNames } from "../../common/wording";
import { type HostConfigInputs, parseHostConfig } from "../../provider/host/config";
import { findPending } from "../../provider/pending";
import { expandRange, expandRanges } from "../../site/hostRanges";
import type { HostSpec } from "../../site/plan/types";

export interface DeployedHost {
    readonly name: string;
    readonly services: readonly [HostConfigInputs, ...HostConfigInputs[]];
}

const KEY_FILES = ["privateKeyFile", "knownHostsFile"] as const;

/** The state has the paths of the machine that ran the last `up`. */
function useLocalKeyFiles(
    configs: readonly HostConfigInputs[],
    planned: ReadonlyMap<string, HostSpec>,
): HostConfigInputs[] {
    const paths = new Map<unknown, string | undefined>();
    for (const { host, connection } of configs.filter((config) => planned.has(config.host)))
        for (const key of KEY_FILES) paths.set(connection[key], planned.get(host)?.connection[key]);
    const replacePath = (key: string, value: unknown): unknown =>
        KEY_FILES.some((name) => name === key) ? (paths.get(value) ?? value) : value;
    return JSON.parse(JSON.stringify(configs), replacePath) as HostConfigInputs[];
}

/**
 * @param resources with their secrets
 * @param specs the services in the stack file, which may be ahead of the state. It decides which hosts are offline.
 */
export function listDeployedHosts(
    resources: readonly RecordedResource[],
    cluster: string,
    specs: readonly HostSpec[],
): DeployedHost[] {
    const planned = new Map(specs.map((spec) => [spec.host, spec]));
    const recorded = resources
        .filter(({ type, outputs }) => type === "mesos:index:HostConfig" && findPending(outputs)?.isNew !== true)
        .map(({ inputs = {}, outputs }) => parseHostConfig(findPending(outputs)?.applied ?? inputs))
        .filter((config) => config.cluster === cluster);
    // States of earlier versions name Marathon only with the agents.
    const marathon = recorded.find((config) => config.marathon)?.marathon;
    const configs = recorded.map((config) => ({
        ...config,
        marathon: config.marathon ?? marathon,
        offline: (planned.get(config.host) ?? config).offline,
    }));
    const byHost = groupBy(useLocalKeyFiles(configs, planned), ({ host }) => host);
    return Array.from(byHost, ([name, services]) => ({ name, services })).sort((a, b) => compareNames(a.name, b.name));
}

export function poolOf({ services }: DeployedHost): string | undefined {
    return services.flatMap(({ service }) => (service.kind === "mesosAgent" ? [service.pool] : []))[0];
}

/**
 * @param names pools, hosts, ranges and `@GROUP`
 * @param groups of `hostFiles`, which may also have hosts without services
 * @throws {UsageError} for one that the site does not have
 */
export function selectHosts(
    hosts: readonly DeployedHost[],
    names: readonly string[],
    groups: ReadonlyMap<string, readonly string[]> = new Map(),
): DeployedHost[] {
    const expand = (name: string): string[] => (expandRange(name).fault === undefined ? expandRanges([name]) : [name]);
    const wanted = new Set(names.flatMap(expand));
    const pools = [...new Set(hosts.flatMap((host) => poolOf(host) ?? []))];
    const deployed = new Set(hosts.map(({ name }) => name));
    const used = Array.from(groups, ([name, ranges]) => ({
        name: `@${name}`,
        members: expandRanges(ranges).filter((host) => deployed.has(host)),
    })).filter(({ members }) => members.length > 0);
    const inGroups = new Set(used.flatMap(({ name, members }) => (wanted.has(name) ? members : [])));
    const known = [...pools, ...deployed, ...used.map(({ name }) => name)];
    const unknown = [...wanted].find((name) => !known.includes(name));
    if (unknown !== undefined) {
        const choices = `pools: ${pools.join(", ") || "none"}; hosts: ${formatNames(hosts.map(({ name }) => name))}`;
        const hint = suggestName(unknown, known) ?? choices;
        throw new UsageError(
            `the site has no ${unknown.startsWith("@") ? "deployed host in the group" : "pool or host"} "${unknown}"; ${hint}`,
        );
    }
    return hosts.filter((host) => wanted.has(host.name) || inGroups.has(host.name) || wanted.has(poolOf(host) ?? ""));
}
