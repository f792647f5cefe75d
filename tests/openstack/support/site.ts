/** The hybrid site's health, asked of every server itself. */
import { join } from "node:path";
import { must } from "../../e2e/support/processes";
import { siteFetch } from "../../e2e/support/siteFetch";
import { eventually } from "../../e2e/support/steps";
import { assignedAddresses, holdings } from "./cloud";
import { HYBRID, hybrid } from "./stack";

export const QUORUM = ["os1", "os2", "os3"] as const;
/** A registered host and an instance: pools of two would only take longer. */
export const AGENTS = ["hy1", "vm1"] as const;

/** Registered hosts are where lab/Pulumi.lab-openstack.yaml has them, and machines where the cloud had put them at the last look. */
export function addressOf(host: string): string {
    const address = host.startsWith("hy") ? `10.214.0.${10 + Number(host.slice(2))}` : assignedAddresses.get(host);
    if (address === undefined) throw new Error(`no port of ${host} has been listed yet`);
    return address;
}

/** A shell command as root on a host. @returns its standard output */
export async function on(host: string, command: string): Promise<string> {
    if (!host.startsWith("hy") && !assignedAddresses.has(host)) await holdings();
    const options = ["StrictHostKeyChecking=no", "UserKnownHostsFile=/dev/null", "LogLevel=ERROR", "ConnectTimeout=5"];
    const args = ["-i", join(HYBRID, "id_ed25519"), ...options.flatMap((option) => ["-o", option])];
    return must("ssh", [...args, `root@${addressOf(host)}`, command], { timeoutSec: 60 });
}

async function zookeeperMode(host: string): Promise<string> {
    const text = await on(host, `echo srvr | nc -w 2 ${addressOf(host)} 2181`).catch(() => "");
    return /^Mode: (\w+)$/m.exec(text)?.[1] ?? "silent";
}

/** The leader by a master's own word; "" when it does not answer or knows none. */
async function leaderBy(host: string): Promise<string> {
    const answer = await siteFetch(`https://${addressOf(host)}:5050/redirect`, {
        signal: AbortSignal.timeout(2000),
    }).catch(() => undefined);
    return /^(?:https?:)?\/\/([^/:]+)/.exec(answer?.headers.get("location") ?? "")?.[1] ?? "";
}

export interface Agent {
    readonly id: string;
    readonly hostname: string;
    readonly active: boolean;
}

async function agents(leader: string): Promise<Agent[]> {
    const { operator } = await hybrid.outputs();
    const answer = await siteFetch(`https://${addressOf(leader)}:5050/api/v1`, {
        method: "POST",
        headers: {
            "Content-Type": "application/json",
            Accept: "application/json",
            Authorization: `Basic ${Buffer.from(`${operator.principal}:${operator.secret}`).toString("base64")}`,
        },
        body: '{"type": "GET_AGENTS"}',
        signal: AbortSignal.timeout(5000),
    });
    interface ApiAgent {
        readonly active: boolean;
        readonly agent_info: { readonly id: { readonly value: string }; readonly hostname: string };
    }
    const { get_agents: list } = (await answer.json()) as { get_agents: { agents?: ApiAgent[] } };
    return (list.agents ?? []).map(({ active, agent_info: { id, hostname } }) => ({ id: id.value, hostname, active }));
}

export interface Health {
    readonly leader: string;
    /** Active agents' ids by host. */
    readonly agents: Readonly<Record<string, string>>;
}

/** Waits until one ensemble serves, one master leads, and exactly these hosts have an active agent. */
export async function healthy(
    expected: readonly string[] = AGENTS,
    timeoutSec = 90,
    quorum: readonly string[] = QUORUM,
): Promise<Health> {
    await holdings();
    let last = "";
    return eventually(
        "the site is healthy",
        async () => {
            const modes = await Promise.all(quorum.map(zookeeperMode));
            const leaders = [...new Set(await Promise.all(quorum.map(leaderBy)))];
            const [leader = ""] = leaders;
            const list = leader === "" ? [] : await agents(leader).catch(() => []);
            const active = list.filter((agent) => agent.active);
            last = JSON.stringify({ modes, leaders, agents: active.map(({ hostname }) => hostname).sort() });
            const isWell =
                [...modes].sort().join() === (quorum.length === 1 ? "standalone" : "follower,follower,leader") &&
                leaders.length === 1 &&
                leader !== "" &&
                active
                    .map(({ hostname }) => hostname)
                    .sort()
                    .join() === [...expected].sort().join();
            return isWell
                ? { leader, agents: Object.fromEntries(active.map(({ hostname, id }) => [hostname, id])) }
                : undefined;
        },
        { timeoutSec },
        () => last,
    );
}
