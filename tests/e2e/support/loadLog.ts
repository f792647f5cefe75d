/** Logs the outcome of a load. */
import { tryOn } from "./hosts";
import type { Outcome } from "./load";
import { tell } from "./steps";
import { SERVERS } from "./work";

const JOURNAL = "journalctl -q -o short-precise -n 60 -u haproxy -u pulumi-mesos-balance -u marathon";

/** If a request has failed, also logs the journals, which are gone once the test has ended. */
export async function tellOutcome(outcome: Outcome): Promise<void> {
    tell(`load: ${JSON.stringify(outcome)}`);
    const [first] = outcome.failedAt;
    if (first === undefined) return;
    for (const host of SERVERS)
        tell((await tryOn(host, `${JOURNAL} --until @$(($(date -d ${first} +%s) + 3))`)).stdout);
}
