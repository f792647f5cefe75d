/** One form for the jobs and the merge of a production, and for the stages of a validation. */
import type { Resources, Work } from "./settings";

export interface Stage {
    readonly name: string;
    /** Begins the paths of its fields in the campaign's settings, e.g. `stages[0].`. */
    readonly path: string;
    readonly kind: "job" | "each" | "merge";
    readonly command: string;
    readonly extension: string;
    /** Besides `{output}`. */
    readonly outputs: readonly string[];
    /** Results of the previous step that one task reads. */
    readonly fanIn: number;
    readonly verdict: boolean;
    readonly resources: Resources;
    readonly timeLimitSec: number | undefined;
}

type DeclaredStage = Pick<Stage, "name" | "path" | "kind" | "command" | "extension" | "fanIn"> & {
    readonly [Field in keyof Stage]?: Stage[Field] | undefined;
};

function listDeclaredStages(work: Work): DeclaredStage[] {
    if (work.kind === "validation") return work.stages.map((stage, index) => ({ ...stage, path: `stages[${index}].` }));
    const { command, extension, outputs, merge } = work;
    const jobs = { name: "job", path: "", kind: "job", command, extension, outputs, fanIn: 1 } as const;
    if (merge === undefined) return [jobs];
    return [jobs, { ...merge, name: "merge", path: "merge.", kind: "merge", extension: merge.extension ?? extension }];
}

export const listStages = (work: Work): Stage[] =>
    listDeclaredStages(work).map((stage) => ({
        ...stage,
        outputs: stage.outputs ?? [],
        fanIn: stage.kind === "merge" ? stage.fanIn : 1,
        verdict: stage.verdict ?? false,
        resources: stage.resources ?? work.resources,
        timeLimitSec: stage.timeLimitSec ?? work.timeLimitSec,
    }));

/** What follows the task's id in the name of a result. */
export const resultSuffix = (output: string, extension: string): string => `.${output.replace("{output}", extension)}`;
