/** `pulumi-mesos run --try`: runs one job of a campaign on this machine. */
import { statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { isUsageError, UsageError, UserError } from "../../common/errors";
import { formatMiB } from "../../common/wording";
import { loadSite } from "../../stack/location";
import { listDeclaredSites } from "../../stack/program/inspect";
import { locateSite } from "../../stack/recordedSite";
import { type TriedTask, tryWork } from "../../workloads/trials";
import { watchInterruption } from "../interruption";
import type { RunOptions } from "./verb";

const tell = (line: string): void => void process.stderr.write(`${line}\n`);

async function findTarget(name: string, options: RunOptions): Promise<Parameters<typeof tryWork>[0]> {
    const { stack, cwd } = options;
    const readSite = async (folder: string | undefined) => {
        const location = await locateSite({ ...options, cwd: folder }, listDeclaredSites);
        return { ...location, stack: loadSite(location) };
    };
    if (!/\.(?:ya?ml|json)$/i.test(name)) return { name, site: await readSite(cwd) };
    const file = resolve(cwd ?? "", name);
    if (statSync(file, { throwIfNoEntry: false })?.isFile() !== true) throw new UsageError(`there is no file ${file}`);
    try {
        return { file, site: await readSite(dirname(file)) };
    } catch (error) {
        // The file needs no stack, unless one is named.
        if (!isUsageError(error) || stack !== undefined) throw error;
        return { file, site: undefined };
    }
}

const formatSize = (bytes: number): string => (bytes < 2 ** 20 ? `${bytes} bytes` : formatMiB(bytes / 2 ** 20));

function formatTask({
    task,
    state,
    cause,
    sec,
    peakMemMiB,
    peakDiskMiB,
    resources,
    results,
    folder,
}: TriedTask): string {
    const uses = [
        { what: "memory", field: "memMiB", peak: peakMemMiB, declared: resources.memMiB },
        { what: "disk", field: "diskMiB", peak: peakDiskMiB, declared: resources.diskMiB },
    ].flatMap(({ peak, ...use }) => (peak === undefined ? [] : { ...use, peak }));
    const outcome = { done: "is done", differs: "differs from the reference", failed: "has failed" }[state];
    return [
        `${task} ${outcome} after ${sec.toFixed(1)} s${cause === undefined ? "" : ` (${cause})`}`,
        ...uses.map(({ what, peak, declared }) => `${what}: ${peak} of ${declared} MiB`),
        ...results.map(({ path, bytes }) => `${path}: ${formatSize(bytes)}`),
        ...(folder === undefined ? [] : [`its folder is kept: ${folder}`]),
        ...uses
            .filter(({ peak, declared }) => peak > declared)
            .map(
                ({ what, field }) =>
                    `warning: on the site, a task is killed if it uses this much ${what}; raise resources.${field}`,
            ),
    ].join("\n  ");
}

/** Standard output is the job's own, as with `--wait`. @returns the exit status */
export async function tryHere(name: string, options: RunOptions): Promise<number> {
    const { task, input, release, json } = options;
    try {
        const result = await tryWork(await findTarget(name, options), {
            task,
            input,
            release,
            signal: watchInterruption(),
            onOutput: (data) => void (json ? process.stderr : process.stdout).write(data),
            onNote: tell,
            onTask: (tried) => tell(formatTask(tried)),
        });
        if (json) process.stdout.write(`${JSON.stringify({ version: 1, ...result }, undefined, 2)}\n`);
        else tell(`The results and logs are in ${result.folder}.`);
        return result.state === "done" ? 0 : 1;
    } catch (error) {
        if (isUsageError(error) || !(error instanceof UserError)) throw error;
        tell(`error: ${error.message}`);
        return 1;
    }
}
