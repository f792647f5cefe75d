/**
 * `requires.onWorkers`. Each CVMFS client sees a new release only when its own catalog has expired. So a probe waits for the release on one
 * worker, and then each task waits for its own host. Both are running tasks: nothing fails, and no worker ends early.
 */
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { quoteForShell } from "../../../common/formats/shell";
import { writeText } from "../../../programs/service/files";
import type { Work } from "./settings";

export type WorkerPaths = NonNullable<Work["requires"]["onWorkers"]>;

/** Named like a chunk, because the user's files cannot be. */
export const PROBE = { name: "chunk-probe" };
const SCRIPT = `${PROBE.name}.sh`;
const RESULT = `${PROBE.name}.result`;

/** Shell code that sets `$missing` to a message if a path has not appeared in time. */
const formatWait = (
    paths: readonly string[],
    limitSec: number,
    setting: keyof WorkerPaths,
): string => `missing= deadline=$(($(date +%s) + ${limitSec}))
for path in ${paths.map(quoteForShell).join(" ")}; do
    until [ -e "$path" ]; do
        if [ "$(date +%s)" -ge $deadline ]; then
            missing="$path is not visible on $(uname -n) after ${limitSec} s (requires.onWorkers.${setting})"
            break 2
        fi
        sleep 1
    done
done
`;

/** Part of the script around each task, which has set `$log` and `$began`. */
export const formatTaskWait = ({
    paths,
    lagSec,
}: WorkerPaths): string => `${formatWait(paths, lagSec, "lagSec")}if [ -n "$missing" ]; then
    printf '%s\\n{"host":"%s","began":%s,"ended":%s,"status":75}\\n' "$missing" "$(hostname)" "$began" "$(date +%s.%N)" >"$log"
    exit 75
fi
`;

/** Writes the probe's makeflow into a run's folder, and forgets earlier probes. */
export function prepareProbe({ paths, waitSec }: WorkerPaths, folder: string): void {
    const log = `${PROBE.name}.log`;
    for (const name of [RESULT, log, `${PROBE.name}.makeflow.makeflowlog`]) rmSync(join(folder, name), { force: true });
    const script = `${formatWait(paths, waitSec, "waitSec")}printf '%s\\n' "$missing" >${RESULT}\nuname -n >${log}\n`;
    writeText(join(folder, SCRIPT), script);
    const rule = `${RESULT} ${log}: ${SCRIPT}\n\tsh ${SCRIPT}\n`;
    writeText(join(folder, `${PROBE.name}.makeflow`), `CATEGORY=probe\nCORES=1\nMEMORY=16\nDISK=1\n${rule}`);
}

/** @returns the probe's complaints; undefined if it has not finished */
export function readProbe(folder: string): string[] | undefined {
    const file = join(folder, RESULT);
    return existsSync(file) ? readFileSync(file, "utf8").split("\n").filter(Boolean) : undefined;
}
