/** How a quorum's members were restarted: what every rolling change is held to. */
import { type History, lastRestart, type Tier } from "./history";
import { on, QUORUM } from "./hosts";
import { tell } from "./steps";

/** In the lab's stack file zkSessionTimeoutSec is left at its default. */
const SESSION_MS = 10_000;

/** With TLS, the next leader may give up on the registry and restart once more (docs/runbooks/tls.md). No other exit is excused. */
async function lastRequestedRestart(host: string, tier: Tier): ReturnType<typeof lastRestart> {
    const exits = Number(await on(host, `systemctl show --value -p NRestarts ${tier}`));
    if (exits === 0) return lastRestart(host, tier);
    const journal = await on(
        host,
        `journalctl -u ${tier} -o short-unix | grep -E '(Stopping|Started) ${tier}|Recovery failed'`,
    );
    const lines = journal.split("\n");
    const [stopping = "", started = "", ...later] = lines.slice(
        lines.map((line) => line.includes("Stopping")).lastIndexOf(true),
    );
    const timeouts = later.filter((line) => line.includes("Failed to perform fetch"));
    for (const line of timeouts) tell(line);
    expect(timeouts.length).toBeGreaterThanOrEqual(exits);
    return { host, down: parseFloat(stopping) * 1000, up: parseFloat(started) * 1000 };
}

/** How the members of a tier were restarted, from systemd's timestamps and the polled history. */
export async function expectRolled(history: History, tier: Tier): Promise<void> {
    const restarts = (await Promise.all(QUORUM.map((host) => lastRequestedRestart(host, tier)))).sort(
        (a, b) => a.down - b.down,
    );
    for (const [index, { host, down, up: started }] of restarts.entries()) {
        expect(started).toBeGreaterThan(down);
        const { roles } = history.before(tier, down);
        // Everybody served before this one went down: never two at once, always a quorum.
        expect([host, Object.values(roles).filter(Boolean).length]).toEqual([host, QUORUM.length]);
        // Who leads at that moment goes only when the others are done.
        expect([host, roles[host]]).toEqual([host, index === restarts.length - 1 ? "leader" : "follower"]);
        const next = restarts[index + 1];
        if (next !== undefined) {
            expect(history.servedAgain(tier, host, started)).toBeLessThan(next.down);
        }
    }
    const leader = restarts[restarts.length - 1];
    expect(history.fewestServing(tier, leader?.down)).toBeGreaterThanOrEqual(QUORUM.length - 1);
    // Only while the others elect a new one is there none.
    expect(history.longestWithoutLeader(tier)).toBeLessThan(SESSION_MS + 5000);
}
