/** The loss of a host of the model site, as its administrator meets it. */
import type { Answer } from "../../../../operations/diagnose/answer";
import type { SiteStatus } from "../../../../operations/observe/status/model";
import { lab } from "../hosts";
import { eventually, tell } from "../steps";
import { hostOf, mesos, readProduction, setField, tryMesos, until } from "./modelStack";
import { OUTSIDE } from "./overlay";
import { onHost } from "./surroundings";

const NOTICE_SEC = 120;

/** Waits until `status` names the work, such as "store builds", and its host in one problem. */
export async function cutPower(host: string, stopped: readonly string[]): Promise<void> {
    await lab("power-cut", host);
    const cutAt = Date.now();
    let problems: SiteStatus["problemDetails"] = [];
    const isNamed = (work: string): boolean =>
        problems.some(
            (one) => one.hosts?.includes(host) && one.work?.some(({ kind, name }) => `${kind} ${name}` === work),
        );
    const probe = async (): Promise<true | undefined> => {
        ({ problemDetails: problems } = JSON.parse((await tryMesos("status --json")).stdout) as SiteStatus);
        return stopped.every(isNamed) || undefined;
    };
    await eventually("status names the stopped work", probe, { timeoutSec: NOTICE_SEC }, () =>
        JSON.stringify(problems),
    );
    const seconds = Math.round((Date.now() - cutAt) / 1000);
    tell(`status has named the work of ${host} after ${seconds} s`);
    expect(seconds).toBeLessThanOrEqual(NOTICE_SEC);
}

/** Does what `why` prints for each piece of stopped work, and nothing else. */
export async function followAdvice(host: string, spare: string): Promise<void> {
    const { reasons } = JSON.parse((await tryMesos(`why ${host} --json`)).stdout) as Answer;
    const commands = new Set<string>();
    for (const { text, fix = "" } of reasons.filter(({ code }) => code === "stopped")) {
        tell(`${text} fix: ${fix}`);
        const [, path] = /^name another host in `([^`]+)`/.exec(fix) ?? [];
        if (path !== undefined) setField(path, spare);
        // An app that Marathon starts elsewhere by itself has no command.
        for (const [, line = ""] of fix.matchAll(/`pulumi-mesos ([^`]+)`/g)) commands.add(line);
    }
    expect(commands).toContain("up");
    for (const line of commands) await mesos(line === "up" ? "up --yes --suppress-outputs" : line);
}

export async function awaitMoreJobs(): Promise<void> {
    const { done } = (await until("the production answers", readProduction)).tasks;
    await until("the production has finished more jobs", async () =>
        expect((await readProduction()).tasks.done).toBeGreaterThanOrEqual(done + 3),
    );
}

/** Expects the storage to have each result that the production has accepted. @returns their lines of sha256sum */
export async function checkUploads(): Promise<string[]> {
    const { run, tasks } = await readProduction();
    const receipts = await onHost(hostOf("productions.minimum-bias"), `awk 1 ${run}/results/*_uploaded`);
    const accepted = receipts
        .trim()
        .split("\n")
        .map((line) => line.replace(/ \d+ root:\/\/[^/]+\//, "  "));
    const stored = await onHost(OUTSIDE, "find /alice/sim -type f -exec sha256sum {} +");
    expect(accepted.length).toBeGreaterThanOrEqual(tasks.done);
    expect(accepted.filter((line) => !stored.includes(`${line}\n`))).toEqual([]);
    return accepted;
}
