/**
 * What a stage's tasks run, on a worker or on the user's own machine. `sh _task.sh` runs one attempt in a sandbox like this:
 *
 *     _task.sh, _shell.sh, _transfer.sh    TASK_FILES
 *     _command.sh                          the stage's `parts`, filled in; and its `scripts` beside it
 *     _steps.sh                            `_task=ID`, then whatever fetches inputs, then the stage's `steps`.
 *                                          With a release, it also sets `_release` to that folder, as seen from job/.
 *     job/                                 the command's folder: the campaign's files, and the inputs under their names
 *
 * The attempt exits with the command's status, or with 74 if that has left no result. Start it in a process group of its own. It writes:
 *
 *     _home/                               the command's $HOME
 *     _out/                                the results, each named ID + the suffix in the stage's `outputs`
 *     _log                                 the command's output, and the reason for a failure
 *     _report                              lines `WORD [VALUE]`, such as `differs`, `memKiB 2048` and `diskKiB 64`; the largest figure counts
 */
import { isUtf8 } from "node:buffer";
import { readFileSync, statSync } from "node:fs";
import { basename, join } from "node:path";
import { quoteForShell } from "../../../common/formats/shell";
import campaignHostScript from "./campaignHost.sh";
import { type GuardedCommand, guardPipes } from "./pipes";
import { compileCommand, insertVariables, listPlaceholders } from "./placeholders";
import processesScript from "./processes.sh";
import type { Work } from "./settings";
import shellScript from "./shell.sh";
import { listStages, resultSuffix, type Stage } from "./stages";
import taskScript from "./task.sh";
import transferScript from "./transfer.sh";

/** Larger files are data. */
const MAX_SCRIPT_BYTES = 2 ** 20;

export const TASK_FILES: Readonly<Record<string, string>> = {
    "_task.sh": [processesScript, campaignHostScript, taskScript].join("\n"),
    "_shell.sh": shellScript,
    "_transfer.sh": transferScript,
};

export interface StageScript extends Omit<Stage, "outputs">, Pick<GuardedCommand, "scripts"> {
    readonly placeholders: readonly string[];
    /**
     * Texts, with the name of a value between each two. All tasks have `output` (`results/` and its name) and `inputs` (names with spaces
     * between them). Jobs have `seed`, `events` and `job`, and other tasks `input`. `release` and `reference` are there if they apply.
     */
    readonly parts: readonly string[];
    /** Run the command, and collect its results. */
    readonly steps: string;
    /** `{output}` comes first. */
    readonly outputs: readonly { readonly file: string; readonly suffix: string }[];
}

/** Defines the values as variables on the command's first line, so that the shell's messages have its line numbers. */
function addVariables([first = "", ...rest]: readonly string[], names: readonly string[]): string[] {
    const variables = names.flatMap((name) => [name, `_${name}`].map((variable) => [variable, name] as const));
    const assignments = variables.flatMap(([variable, name], index) => [
        `${index === 0 ? "" : "' "}${variable}='`,
        name,
    ]);
    return [...assignments, "'; set -- ", "inputs", `; ${first}`, ...rest];
}

/** @param isReport its files usually explain a failure, so they are kept in any case */
function listSteps(
    { verdict, outputs, resources }: Pick<StageScript, "verdict" | "outputs" | "resources">,
    isReport: boolean,
): string[] {
    const main = `results/\${_task}${outputs[0]?.suffix ?? ""}`;
    const pairs = outputs.map(({ file, suffix }) => `"${file.replace("{output}", main)}" "\${_task}${suffix}"`);
    const collect = `_collect ${pairs.join(" ")}`;
    return [
        `_describe_size ${resources.cores} ${resources.memMiB} ${resources.diskMiB} ${resources.gpus}`,
        `_run_command "${main}"`,
        ...(verdict ? [`_read_verdict "${main}"`] : []),
        ...(isReport ? [collect, "_require_success"] : ["_require_success", collect]),
        ...outputs.map(
            ({ file, suffix }, index) =>
                `_require_result ${index === 0 ? "-s" : "-f"} "\${_task}${suffix}" ${quoteForShell(file)}`,
        ),
        "_note_undeclared",
    ];
}

/** Versions up to 1.3 had a folder `logs` beside the command. A command that makes its own would fail on it. */
const expectsLogsFolder = (texts: readonly string[]): boolean =>
    texts.some((text) => /(?<![\w/.-])(?:\.\/)?logs\//.test(text)) &&
    !texts.some((text) => /\bmkdir\b.*\blogs\b/.test(text));

function readScripts({ files }: Work, folder: string): Map<string, string> {
    const scripts = new Map<string, string>();
    for (const name of files.map((file) => basename(file))) {
        const path = join(folder, name);
        const content = statSync(path).size > MAX_SCRIPT_BYTES ? undefined : readFileSync(path);
        if (content !== undefined && isUtf8(content)) scripts.set(name, content.toString());
    }
    return scripts;
}

/** @param folder has the campaign's `files`, by their base names */
export function compileStages(work: Work, folder: string, hasRelease: boolean): StageScript[] {
    const texts = readScripts(work, folder);
    const stages = listStages(work);
    return stages.map((stage) => {
        const { command, verdict, kind, extension } = stage;
        const context = { verdict, readScript: (name: string) => texts.get(name) };
        const { text, scripts } = guardPipes(insertVariables(command, hasRelease), context);
        const placeholders = listPlaceholders(command, hasRelease);
        const names = [
            ...(kind === "job" ? ["output", "seed", "events", "job"] : ["output", "input", "inputs"]),
            ...(hasRelease ? ["release"] : []),
            ...placeholders.filter((name) => name === "reference"),
        ];
        const outputs = ["{output}", ...stage.outputs].map((file) => ({ file, suffix: resultSuffix(file, extension) }));
        const steps = [
            ...(expectsLogsFolder([command, ...texts.values()]) ? ["mkdir job/logs"] : []),
            ...listSteps({ ...stage, outputs }, verdict || (work.kind === "validation" && stage === stages.at(-1))),
        ];
        const parts = addVariables(compileCommand(`${text}\n`, hasRelease), names);
        return { ...stage, placeholders, parts, steps: steps.join("\n"), scripts, outputs };
    });
}
