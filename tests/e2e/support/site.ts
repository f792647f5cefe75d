/** The health of the site as a whole. */
import { agentAnswers, agents, leaderBy, type Mode, zookeeperMode } from "./endpoints";
import { AGENTS, QUORUM } from "./hosts";
import { eventually } from "./steps";

export { AGENTS };

export interface Health {
    readonly zookeeper: Readonly<Record<string, Mode | undefined>>;
    /** The master that all masters take for the leader. */
    readonly leader: string | undefined;
    readonly problems: readonly string[];
}

/** Asks every server itself. */
export async function health(
    expected: readonly string[] = AGENTS,
    quorum: readonly string[] = QUORUM,
): Promise<Health> {
    const [modes, views, registered, answering] = await Promise.all([
        Promise.all(quorum.map(zookeeperMode)),
        Promise.all(quorum.map((host) => leaderBy(host, 2000))),
        agents(),
        Promise.all(expected.map(agentAnswers)),
    ]);
    const zookeeper = Object.fromEntries(quorum.map((host, index) => [host, modes[index]]));
    const [first] = views;
    const leader = first?.leader;
    const active = (registered ?? []).filter((agent) => agent.active);
    const problems = [
        ...quorum.filter((_, index) => modes[index] === undefined).map((host) => `ZooKeeper on ${host} does not serve`),
        ...(modes.filter((mode) => mode === (quorum.length === 1 ? "standalone" : "leader")).length === 1
            ? []
            : ["ZooKeeper has not one leader"]),
        ...quorum
            .filter((_, index) => leader === undefined || views[index]?.leader !== leader)
            .map((host) => `the master on ${host} sees the leader ${views[quorum.indexOf(host)]?.leader ?? "nowhere"}`),
        ...expected
            .filter((_, index) => answering[index] !== true)
            .map((host) => `the agent on ${host} does not answer`),
        ...expected
            .filter((host) => active.filter(({ hostname }) => hostname === host).length !== 1)
            .map((host) => `${host} has not one active agent`),
        ...active
            .filter(({ hostname }) => !expected.includes(hostname))
            .map(({ hostname }) => `${hostname} has an agent although it should not`),
    ];
    return { zookeeper, leader, problems };
}

/**
 * Allows for a new leader that waits in vain for another master's answer: it gives up after a minute
 * (`masters.registryFetchTimeoutSec`), and the next one takes over.
 */
export const FAILOVER_SEC = 120;

export async function healthy(
    expected: readonly string[] = AGENTS,
    { timeoutSec = FAILOVER_SEC, quorum = QUORUM }: { timeoutSec?: number; quorum?: readonly string[] } = {},
): Promise<Health> {
    let last: readonly string[] = [];
    return eventually(
        "the site is healthy",
        async () => {
            const now = await health(expected, quorum);
            last = now.problems;
            return last.length === 0 ? now : undefined;
        },
        { timeoutSec },
        () => `(${last.join("; ")})`,
    );
}
