/** Plans a campaign's tasks, their order and their seeds. */
import { basename } from "node:path";
import { sha256Of } from "../../../programs/service/files";
import type { Production, Resources, Validation, Work } from "./settings";

/** A command that creates one file. Paths are relative to the run's folder. */
export interface Task {
    /** E.g. `job-000017`, `reconstruction-00003`, `merge-1-00000`. */
    readonly id: string;
    readonly stage: string;
    readonly inputs: readonly string[];
    readonly output: string;
    /** Values for placeholders in the stage's command. */
    readonly values: Readonly<Record<string, string>>;
    readonly resources: Resources;
}

/** Tasks that one makeflow hands to Work Queue. */
export interface Chunk {
    readonly name: string;
    readonly tasks: readonly Task[];
}

export interface Plan {
    readonly stages: readonly { readonly name: string; readonly command: string }[];
    readonly chunks: readonly Chunk[];
    /** Original paths or URLs of the inputs by their paths in the run's folder. */
    readonly inputs: Readonly<Record<string, string>>;
    /** Results of the campaign: all files of a production, or those of a validation's last stage. */
    readonly results: readonly string[];
}

const formatIndex = (index: number, width: number): string => String(index).padStart(width, "0");

function splitList<T>(items: readonly T[], size: number): T[][] {
    return Array.from({ length: Math.ceil(items.length / size) }, (_, index) =>
        items.slice(index * size, (index + 1) * size),
    );
}

function planProduction(work: Production): Plan {
    const { jobs, eventsPerJob, seed, command, extension, chunk, resources } = work;
    const tasks = Array.from({ length: jobs }, (_, index): Task => {
        const id = `job-${formatIndex(index + 1, 6)}`;
        return {
            id,
            stage: "job",
            inputs: [],
            output: `results/${id}.${extension}`,
            values: { seed: String(seed + index), events: String(eventsPerJob), job: String(index + 1) },
            resources,
        };
    });
    const chunks = splitList(tasks, chunk).map((chunkTasks, index) => ({
        name: `chunk-${formatIndex(index + 1, 4)}`,
        tasks: chunkTasks,
    }));
    return { stages: [{ name: "job", command }], chunks, inputs: {}, results: tasks.map(({ output }) => output) };
}

type StageConfig = Validation["stages"][number];

/** One task for each group of input files. */
const planStep = (
    { name, extension }: StageConfig,
    idPrefix: string,
    groups: readonly (readonly string[])[],
    resources: Resources,
): Task[] =>
    groups.map((inputs, index) => {
        const id = `${idPrefix}-${formatIndex(index + 1, 5)}`;
        return { id, stage: name, inputs, output: `results/${id}.${extension}`, values: {}, resources };
    });

/** Merges in steps of at most `fanIn` files until one is left, so that tasks can run in parallel. */
function planMerge(stage: StageConfig, inputs: readonly string[], resources: Resources): Task[] {
    const tasks: Task[] = [];
    let files = inputs;
    for (let step = 1; step === 1 || files.length > 1; step += 1) {
        const stepTasks = planStep(stage, `${stage.name}-${step}`, splitList(files, stage.fanIn), resources);
        tasks.push(...stepTasks);
        files = stepTasks.map(({ output }) => output);
    }
    return tasks;
}

function planValidation(work: Validation): Plan {
    const names = work.inputs.map((_, index) => `in/${formatIndex(index + 1, 5)}`);
    const tasks: Task[] = [];
    let files: readonly string[] = names;
    for (const stage of work.stages) {
        const resources = stage.resources ?? work.resources;
        if (stage.kind === "each") {
            const groups = files.map((file) => [file]);
            const stageTasks = planStep(stage, stage.name, groups, resources);
            tasks.push(...stageTasks);
            files = stageTasks.map(({ output }) => output);
        } else {
            const stageTasks = planMerge(stage, files, resources);
            tasks.push(...stageTasks);
            files = stageTasks.slice(-1).map(({ output }) => output);
        }
    }
    return {
        stages: work.stages.map(({ name, command }) => ({ name, command })),
        chunks: [{ name: "chunk-0001", tasks }],
        inputs: Object.fromEntries(names.map((name, index) => [name, work.inputs[index] ?? ""])),
        results: files,
    };
}

/** @param work without faults */
export const planCampaign = (work: Work): Plan =>
    work.kind === "production" ? planProduction(work) : planValidation(work);

/**
 * A short digest of everything that affects the results. Runs with the same digest share a folder and continue from what is there. The
 * number of jobs and retries does not affect results. The size of chunks is included because makeflow identifies tasks by their position.
 *
 * The digest must not change between versions: running campaigns would start again.
 * @param fileDigests of the user's files
 */
export function identifyRun(work: Work, fileDigests: readonly string[]): string {
    const settings =
        work.kind === "production"
            ? [work.command, work.eventsPerJob, work.seed, work.extension, work.chunk]
            : [
                  work.inputs,
                  work.stages.map(({ name, kind, command, extension, fanIn }) => [
                      name,
                      kind,
                      command,
                      extension,
                      fanIn,
                  ]),
              ];
    const fileNames = work.files.map((file) => basename(file));
    const target = work.upload === undefined ? [] : [work.upload];
    return sha256Of(JSON.stringify([work.kind, settings, fileNames, fileDigests, ...target])).slice(0, 12);
}
