/** A campaign's settings as the manager takes them: checked, with all defaults, and with compiled commands. */
import { isUtf8 } from "node:buffer";
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { LEAVING, OUT_OF_MEMORY } from "../../../programs/service/jobNotices";
import { credentialCopy } from "./credentials";
import { type GuardedCommand, guardPipes } from "./pipes";
import { compileCommand, insertVariables, listPlaceholders } from "./placeholders";
import { type Assignment, type Campaign, type Production, projectOf, type Work } from "./settings";
import { listStages, resultSuffix, type Stage } from "./stages";

/** Work Queue looks through all its tasks at each step. */
const VALIDATION_WINDOW = 1000;

interface ManagerStage extends Omit<Stage, "outputs">, Pick<GuardedCommand, "scripts"> {
    readonly placeholders: readonly string[];
    readonly parts: readonly string[];
    /** `{output}` comes first. */
    readonly outputs: readonly { readonly file: string; readonly suffix: string }[];
}

export interface ManagerSettings extends Omit<Campaign, "work" | "assignment">, Pick<Work, "kind" | "retries"> {
    readonly assignment: Omit<Assignment, "folder"> | undefined;
    readonly project: string;
    readonly stages: readonly ManagerStage[];
    readonly production: Pick<Production, "jobs" | "seed" | "eventsPerJob" | "maxFailedPercent"> | undefined;
    /** Maximum number of tasks that Work Queue has at a time. */
    readonly window: number;
    /** Their names in the run's folder. */
    readonly files: readonly string[];
    /** Paths by variable. */
    readonly credentials: Readonly<Record<string, string>>;
    readonly onWorkers: Work["requires"]["onWorkers"];
    /** URL of the run's own folder. */
    readonly upload: string | undefined;
    readonly outOfMemoryMark: string;
    readonly leavingNotice: string;
}

function compileStage(stage: Stage, { work, assignment }: Campaign, runFolder: string): ManagerStage {
    const readScript = (name: string): string | undefined => {
        if (!work.files.some((file) => basename(file) === name)) return undefined;
        const content = readFileSync(join(runFolder, name));
        return isUtf8(content) ? content.toString() : undefined;
    };
    const hasRelease = assignment !== undefined;
    const command = insertVariables(stage.command, hasRelease);
    const { text, scripts } = guardPipes(command, { verdict: stage.verdict, readScript });
    return {
        ...stage,
        placeholders: listPlaceholders(stage.command, hasRelease),
        parts: compileCommand(text, hasRelease),
        scripts,
        outputs: ["{output}", ...stage.outputs].map((file) => ({ file, suffix: resultSuffix(file, stage.extension) })),
    };
}

export function toManagerSettings(campaign: Campaign, runFolder: string): ManagerSettings {
    const { work, assignment, ...service } = campaign;
    const { kind, retries, credentials = [], upload } = work;
    return {
        ...service,
        kind,
        retries,
        project: projectOf(campaign),
        stages: listStages(work).map((stage) => compileStage(stage, campaign, runFolder)),
        assignment: assignment && {
            release: assignment.release,
            tarball: assignment.tarball,
            referenceFolder: assignment.referenceFolder,
            doubt: assignment.doubt,
        },
        production: kind === "production" ? { ...work, maxFailedPercent: work.maxFailedPercent ?? 0 } : undefined,
        window: kind === "production" ? work.chunk : VALIDATION_WINDOW,
        files: work.files.map((file) => basename(file)),
        credentials: Object.fromEntries(credentials.map((item) => [item.variable, credentialCopy(campaign, item)])),
        onWorkers: work.requires.onWorkers,
        upload: upload === undefined ? undefined : `${upload.replace(/\/$/, "")}/${basename(runFolder)}`,
        outOfMemoryMark: OUT_OF_MEMORY,
        leavingNotice: LEAVING,
    };
}
