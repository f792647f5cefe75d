/** Writes makeflow's input, and reads its log. */
import { GRID_SCRIPT, RECEIPT_SUFFIX, URL_SUFFIX } from "./gridScript";
import type { Chunk, Plan, Task } from "./plan";

/** A task's log: the output of its command, and a last line with its host and times. */
export const logPath = ({ id }: Pick<Task, "id">): string => `logs/${id}.log`;

/**
 * The script that all tasks run: `task.sh STAGE LOG OUTPUT NAME=VALUE… [INPUT…]`. Commands are here because makeflow would replace
 * variables and quotes in them. The result of a failed command is deleted, and a command without a result has failed.
 *
 * The text must not change between versions: makeflow would repeat all tasks of running campaigns.
 */
export function formatTaskScript({ stages }: Pick<Plan, "stages">): string {
    const cases = stages.map(
        ({ name, command }) => `${name})\n${command.replace(/\{(inputs|input|output|seed|events|job)\}/g, "$$$1")}\n;;`,
    );
    return `#!/bin/sh
stage=$1 log=$2 output=$3
shift 3
while :; do
    case \${1:-} in
    seed=*) seed=\${1#*=} ;;
    events=*) events=\${1#*=} ;;
    job=*) job=\${1#*=} ;;
    *) break ;;
    esac
    shift
done
input=\${1:-} inputs=$*
mkdir -p "\${log%/*}" "\${output%/*}"
began=$(date +%s.%N)
(
    set -e
    case $stage in
${cases.join("\n")}
    esac
) >"$log" 2>&1
status=$?
if [ $status -eq 0 ] && [ ! -s "$output" ]; then
    echo "the command has ended well, but left no result" >>"$log"
    status=74
fi
printf '\\n{"host":"%s","began":%s,"ended":%s,"status":%s}\\n' "$(hostname)" "$began" "$(date +%s.%N)" "$status" >>"$log"
[ $status -eq 0 ] || rm -f "$output"
exit $status
`;
}

const formatCategory = (stage: string, { cores, memMiB, diskMiB, gpus }: Task["resources"]): string =>
    `CATEGORY=${stage}\nCORES=${cores}\nMEMORY=${memMiB}\nDISK=${diskMiB}\n${gpus > 0 ? `GPUS=${gpus}\n` : ""}`;

/** Files of a campaign whose tasks run through {@link GRID_SCRIPT}, by their paths in the run's folder. */
export interface GridFiles {
    readonly credentials: readonly string[];
    readonly downloads: ReadonlySet<string>;
    readonly uploads: ReadonlySet<string>;
}

/**
 * The text must not change between versions, like that of {@link formatTaskScript}.
 * @param files names of the user's files in the run's folder
 */
export function formatMakeflow({ tasks }: Chunk, files: readonly string[], grid?: GridFiles): string {
    const rules = tasks.map((task, position) => {
        const { stage, inputs, output, values, resources } = task;
        const log = logPath(task);
        // A category applies to all rules that follow.
        const category = stage === tasks[position - 1]?.stage ? "" : formatCategory(stage, resources);
        const assignments = Object.entries(values).map(([name, value]) => `${name}=${value}`);
        const sent = inputs.map((input) => (grid?.downloads.has(input) ? `${input}${URL_SUFFIX}` : input));
        const sources = ["task.sh", ...files, ...sent].join(" ");
        const args = [stage, log, output, ...assignments, ...inputs].join(" ");
        if (grid !== undefined) {
            const isUploaded = grid.uploads.has(output);
            const target = isUploaded ? `${output}${RECEIPT_SUFFIX}` : output;
            const allSources = [sources, GRID_SCRIPT, ...grid.credentials].join(" ");
            return `${category}${target} ${log}: ${allSources}\n\tsh ${GRID_SCRIPT} ${isUploaded ? "upload" : "keep"} ${args}\n`;
        }
        return `${category}${output} ${log}: ${sources}\n\tsh task.sh ${args}\n`;
    });
    return rules.join("\n");
}

/** Indexes are the numbers in makeflow's log. */
const STATES = ["waiting", "running", "complete", "failed", "aborted"] as const;

export interface NodeHistory {
    readonly state: (typeof STATES)[number];
    readonly failures: number;
    /** Time of the first and the last change, microseconds since 1970. */
    readonly firstUs: number;
    readonly lastUs: number;
}

/**
 * Lines have the form `time node state job …`, where the node is the task's position in the makeflow. The last line may be incomplete.
 * @returns histories by node
 */
export function parseMakeflowLog(log: string): Map<number, NodeHistory> {
    const nodes = new Map<number, NodeHistory>();
    for (const line of log.split("\n")) {
        const [, time, node, number] = /^(\d{10,}) (\d+) ([0-4]) /.exec(line) ?? [];
        const state = STATES[Number(number)];
        if (time === undefined || node === undefined || state === undefined) {
            continue;
        }
        const before = nodes.get(Number(node));
        nodes.set(Number(node), {
            state,
            failures: (before?.failures ?? 0) + Number(state === "failed"),
            firstUs: before?.firstUs ?? Number(time),
            lastUs: Number(time),
        });
    }
    return nodes;
}

/**
 * Whether tasks remain, and all of them depend on failed ones. Debian's makeflow then waits forever.
 * @param startUs makeflow's start, microseconds since 1970: it retries earlier failures
 */
export function isBlocked({ tasks }: Chunk, history: ReadonlyMap<number, NodeHistory>, startUs: number): boolean {
    const neverMade = new Set<string>();
    let hasWaiting = false;
    // A task comes after those that it depends on.
    for (const [position, { inputs, output }] of tasks.entries()) {
        const node = history.get(position);
        if (node?.state === "complete") continue;
        if (inputs.some((input) => neverMade.has(input))) hasWaiting = true;
        else if (node?.state !== "failed" || node.lastUs < startUs) return false;
        neverMade.add(output);
    }
    return hasWaiting;
}
