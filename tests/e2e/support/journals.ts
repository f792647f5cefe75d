/** The next suite replaces the hosts, so what they know about a failure is saved at once. */
import { mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { addEventHandler } from "jest-circus";
import { tryOn } from "./hosts";
import { LAB } from "./places";
import { tell } from "./steps";

const REPORT = `journalctl -b -o short-precise --since=-20min | grep -v 'HTTP [A-Z]* for '
    find /var/lib /data /build -path '*/runs/*' -name stderr -size +0 -mmin -20 2>/dev/null | xargs -r tail -v -n 15`;

async function saveJournals(): Promise<void> {
    const folder = join(LAB, "logs", basename(expect.getState().testPath ?? "", ".test.ts"));
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder, { recursive: true });
    const save = async (host: string) => writeFileSync(join(folder, `${host}.log`), (await tryOn(host, REPORT)).text);
    await Promise.allSettled(readdirSync(join(LAB, "hosts")).map(save));
    tell(`the hosts' journals are in ${folder}`);
}

/** Only of the first failure: later ones often follow from it. */
export function saveJournalsOnFailure(): void {
    let hasFailed = false;
    addEventHandler(async (event) => {
        if (event.name !== "test_fn_failure" && event.name !== "hook_failure") return;
        // A command prints the cause of its failure last.
        tell(`failed: ${String(event.error).replace(/(?<=^.{1000}).+(?=.{2000}$)/s, "\n[…]\n")}`);
        if (hasFailed) return;
        hasFailed = true;
        await saveJournals();
    });
}
