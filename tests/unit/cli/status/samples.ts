/** Sample data for table and page, and the status of a plan that is written by hand. */
import { openSsh } from "../../../../clients/ssh/ssh";
import { type SiteAccess, SiteServers } from "../../../../operations/observe/servers";
import {
    sumLoads,
    type Findings,
    type HostStatus,
    type ServiceStatus,
    type SiteStatus,
} from "../../../../operations/observe/status/model";
import { addProblems } from "../../../../operations/observe/status/problems";
import { readHosts } from "../../../../operations/observe/status/readStatus";
import type { SitePlan } from "../../../../site/plan/types";

const agent = (used: number, more: Partial<ServiceStatus> = {}): ServiceStatus => ({
    what: "agent",
    pool: "build <b>",
    state: "active",
    version: "1.11.0",
    load: { cpus: { used, total: 32 }, memMiB: { used: 1024 * used, total: 65536 } },
    ...more,
});
const watcher: ServiceStatus = { what: "node exporter", state: "serving" };
const lost = { trouble: "not registered", state: "down" } as const;

/** A site with three servers and many agents in three zones. */
export function bigSite(agents: number, isWell: boolean): SiteStatus {
    const host = (name: string, number: number, services: readonly ServiceStatus[]): HostStatus => ({
        name,
        address: `10.1.2.${number}`,
        protect: number < 4,
        services: [...services, watcher],
    });
    const servers = [1, 2, 3].map((i) =>
        host(`alimesos0${i}`, i, [
            { what: "ZooKeeper", state: i === 2 ? "leader" : "follower" },
            !isWell && i === 3
                ? { what: "master", state: "down", trouble: "ECONNREFUSED" }
                : { what: "master", state: i === 1 ? "leader" : "follower", version: "1.11.0" },
        ]),
    );
    const workers = Array.from({ length: agents }, (_, i): HostStatus => {
        const [name, number] = [`alibuild${i + 1}`, i + 10];
        if (!isWell && i % 30 === 4)
            return {
                ...host(name, number, []),
                services: [
                    { what: "agent", pool: "build <b>", ...lost },
                    { ...watcher, ...lost },
                ],
            };
        if (i === 7) return host(name, number, [agent(0, { state: "drained" })]);
        return host(name, number, [agent(i % 33, !isWell && i % 9 === 0 ? { version: "1.10.0" } : {})]);
    });
    const all = [...servers, ...workers];
    const status: Findings = {
        version: 1,
        stack: "prod",
        cluster: 'a"lice & <script>document.title="broken"</script>',
        at: "2026-11-26T12:00:00.000Z",
        zones: ["a", "b", "c"].map((name, zone) => ({ name, hosts: all.filter((_, i) => i % 3 === zone) })),
        load: sumLoads(all.flatMap(({ services }) => services.flatMap(({ load }) => load ?? []))),
        tasks: { running: 7, staging: isWell ? 1 : 9 },
        frameworks: 3,
        expiries: [
            { what: "certificate of keystone", until: "2027-01-01T00:00:00.000Z", daysLeft: 36 },
            ...(isWell ? [] : [{ what: "certificate of Marathon", until: "2026-11-29T00:00:00.000Z", daysLeft: 3 }]),
        ],
        backups: [{ part: "zookeeper", at: "2026-11-26T02:30:00.000Z", ageHours: 9.5 }],
        pages: [
            { title: "Marathon on alimesos01", url: "http://10.1.2.1:8080/" },
            { title: "campaign <b>", url: 'http://10.1.2.3:9180/?"' },
        ],
        drift: isWell ? [] : ["zookeeper-alimesos03: /etc/zookeeper/conf/zoo.cfg has different content"],
    };
    return addProblems(status);
}

/** @param plan needs only its services */
export function connectPlan(plan: SitePlan, more: Partial<SiteAccess> = {}): SiteServers {
    const endpoints = plan.masters.members.map(({ host, connection, service }) => ({
        name: host,
        address: connection.address,
        port: "port" in service ? service.port : 0,
    }));
    const access = {
        plan: { ...plan, masters: { ...plan.masters, endpoints } },
        site: { ssh: {}, masters: {} },
        ssh: openSsh,
        ...more,
    };
    return new SiteServers(access as SiteAccess, { marathon: undefined, metronome: undefined });
}

export const NO_FINDINGS: Findings = {
    ...{ version: 1, stack: "prod", cluster: "lab", at: "2026-11-26T12:00:00.000Z", zones: [], load: sumLoads([]) },
    ...{ tasks: undefined, frameworks: undefined, expiries: [], backups: [], pages: [], drift: undefined },
};

export const readHostStatus = async (plan: SitePlan, access?: Partial<SiteAccess>): Promise<SiteStatus> =>
    addProblems({ ...NO_FINDINGS, cluster: plan.cluster, ...(await readHosts(connectPlan(plan, access), plan, [])) });
