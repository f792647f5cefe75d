/** Notices a service that ends again after each start, long before its health check times out. */
import type { Ssh } from "../../clients/ssh/ssh";
import { type Clock, realClock } from "../../common/clock";
import type { HostConfigInputs } from "../host/config";
import { healthError } from "./strategy";

/** Most services are healthy before the first look. */
const INTERVAL_MS = 5000;
/** A few restarts are normal: masters and schedulers end themselves when they lose their leader or ZooKeeper. */
const MAX_RESTARTS = 5;

/** @returns a function to call while waiting for the service, which throws when systemd has restarted it too often since the first look */
export function watchRestarts(ssh: Ssh, config: HostConfigInputs, clock: Clock = realClock): () => Promise<void> {
    const units = Object.keys(config.units);
    const command = `systemctl show --property NRestarts ${units.join(" ")}`;
    let nextLookMs = clock.now() + INTERVAL_MS;
    let first: readonly number[] | undefined;
    return async () => {
        if (clock.now() < nextLookMs) return;
        const options = { step: "health", stdin: "", timeoutSec: 20 };
        // The health check itself reports a host that does not answer.
        const answer = await ssh.runCommand(config.host, config.connection, command, options).catch(() => "");
        nextLookMs = clock.now() + INTERVAL_MS;
        const counts = Array.from(answer.matchAll(/^NRestarts=(\d+)$/gm), ([, count]) => Number(count));
        if (counts.length !== units.length) return;
        first ??= counts;
        for (const [index, unit] of units.entries()) {
            const restarts = (counts[index] ?? 0) - (first[index] ?? 0);
            if (restarts >= MAX_RESTARTS)
                throw healthError(config, `${unit} exits after each start, and was restarted ${restarts} times`);
        }
    };
}
