/** Runs one job of a production, or one input of a validation through its stages, on the user's own machine. */
import {
    existsSync,
    mkdirSync,
    mkdtempSync,
    readFileSync,
    realpathSync,
    rmSync,
    symlinkSync,
    writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { basename, join, resolve } from "node:path";
import { UsageError, UserError } from "../../../common/errors";
import { formatIssues } from "../../../common/issue";
import { parseInputList } from "../program/inputList";
import { isStorageUrl, type Validation, type Work } from "../program/settings";
import { listStages, type Stage } from "../program/stages";
import { compileStages } from "../program/stageScript";
import {
    readEnvironment,
    readFromStack,
    readOwnFile,
    readSection,
    type TrialCampaign,
    type TrialStack,
} from "./declaration";
import { runLocalTask, type TaskFile } from "./localTask";
import type { TrialOptions, TrialResult, TriedTask } from "./types";

const GIVE_INPUT = "name a local file with --input";

/** As plan.py names them. */
function nameTask({ name, kind }: Pick<Stage, "name" | "kind">, number: number): string {
    if (kind === "merge") return `${name}-1-00001`;
    return `${name}-${String(number).padStart(kind === "job" ? 6 : 5, "0")}`;
}

/** @returns the number of the job or input, from 1 */
function chooseNumber(work: Work, task: string | undefined): number {
    const [first] = listStages(work);
    if (task === undefined || first === undefined) return 1;
    const number = Number(/\d+$/.exec(task)?.[0]);
    const last = work.kind === "production" ? work.jobs : Infinity;
    if (number >= 1 && number <= last && task === nameTask(first, number)) return number;
    const range = work.kind === "production" ? ` to ${nameTask(first, last)}` : " or another task of the first stage";
    throw new UsageError(`--task is "${task}", but --try can only begin with ${nameTask(first, 1)}${range}`);
}

function findRelease({ work }: TrialCampaign, { release }: TrialOptions): string | undefined {
    if (release === undefined) {
        if (work.release !== undefined && listStages(work).some(({ command }) => command.includes("{release}")))
            throw new UsageError(
                `the commands use {release}: give a folder with a run of ${work.release} as --release`,
            );
        return undefined;
    }
    if (work.release === undefined) throw new UsageError("--release needs a campaign that names a `release`");
    if (!existsSync(join(release, "env.sh")))
        throw new UsageError(`--release is "${release}", but that folder has no env.sh`);
    // Commands get its path without quotes.
    if (/[^\w./+=,@:-]/.test(resolve(release)))
        throw new UsageError(
            `--release is "${resolve(release)}", but the path must not contain characters that need quoting in a shell`,
        );
    return resolve(release);
}

function listInputs({ inputs, inputList }: Validation, { copies }: TrialCampaign): readonly string[] {
    if (inputList === undefined) return inputs;
    const list = copies.get(inputList)?.data ?? (existsSync(inputList) ? readFileSync(inputList) : undefined);
    if (list === undefined)
        throw new UserError(`this machine does not have the list ${inputList}\n  fix: ${GIVE_INPUT}`);
    const {
        inputs: listed,
        faults: [fault],
    } = parseInputList(list.toString());
    if (fault !== undefined) throw new UserError(`${inputList}:${fault.line}: ${fault.message}`);
    return listed;
}

async function findInput(work: Validation, campaign: TrialCampaign, number: number, trial: Trial): Promise<string> {
    const { site, options } = trial;
    if (options.input === undefined && work.inputsFrom !== undefined) {
        if (site === undefined)
            throw new UserError(`its inputs come from the production ${work.inputsFrom}\n  fix: ${GIVE_INPUT}`);
        options.onNote(
            `its input comes from the production ${work.inputsFrom}, so one job of that production runs first`,
        );
        const production = readFromStack(site, `production/${work.inputsFrom}`);
        const release = production.work.release === undefined ? undefined : options.release;
        const { tasks } = await runTrial(production, { site, options: { ...options, task: undefined, release } }, true);
        const last = tasks.at(-1);
        if (last?.state === "done" && last.results[0] !== undefined) return last.results[0].path;
        throw new UserError(
            `the production ${work.inputsFrom} produced no result to use as input\n  fix: correct the production, or ${GIVE_INPUT}`,
        );
    }
    const input = options.input ?? listInputs(work, campaign)[number - 1];
    if (input === undefined) throw new UsageError(`the validation has fewer than ${number} inputs`);
    if (isStorageUrl(input)) return input;
    if (!existsSync(input)) throw new UserError(`this machine does not have the input ${input}\n  fix: ${GIVE_INPUT}`);
    return resolve(input);
}

/** What the site does differently. */
function listNotes({ work, warnings }: TrialCampaign, { site, options }: Trial): string[] {
    const hasImage = readSection(site, "workQueue")["container"] !== undefined;
    const notes: [applies: boolean, text: string][] = [
        [warnings.length > 0, formatIssues(warnings, "warning")],
        [hasImage, "the site's workers run in an image, but this trial runs on your own system"],
        [
            work.release !== undefined && options.release === undefined,
            `this trial uses your own software; --release FOLDER uses a run of ${work.release}`,
        ],
        [
            work.credentials !== undefined,
            `this trial uses your own ${work.credentials?.map(({ variable }) => variable).join(" and ")}`,
        ],
        [work.upload !== undefined, "nothing is uploaded"],
    ];
    return notes.filter(([applies]) => applies).map(([, text]) => text);
}

/** @returns them as tasks get them */
function placeFiles({ work, copies }: TrialCampaign, folder: string): TaskFile[] {
    mkdirSync(folder);
    return work.files.map((file) => {
        const [name, copy] = [basename(file), copies.get(file)];
        if (copy === undefined) symlinkSync(file, join(folder, name));
        else writeFileSync(join(folder, name), copy.data, { mode: copy.mode });
        return { location: join(folder, name), name };
    });
}

interface Trial {
    readonly site: TrialStack | undefined;
    readonly options: TrialOptions;
}

/** @param merges whether a production's merge runs too, on the one result */
async function runTrial(campaign: TrialCampaign, trial: Trial, merges = false): Promise<TrialResult> {
    const { name, work } = campaign;
    const { trustedRedirects } = work;
    const { site, options } = trial;
    if (work.kind === "production" && options.input !== undefined) throw new UsageError("--input needs a validation");
    const number = chooseNumber(work, options.task);
    const release = findRelease(campaign, options);
    listNotes(campaign, trial).forEach((note) => options.onNote(note));
    let inputs: TaskFile[] = [];
    if (work.kind === "validation") {
        const location = await findInput(work, campaign, number, trial);
        inputs = [
            {
                location,
                name: `in/${String(number).padStart(5, "0")}/${basename(location).replace(/[^\w.+=,@:-]/gu, "_")}`,
            },
        ];
    }
    const folder = realpathSync(mkdtempSync(join(tmpdir(), `${work.kind}-${name.replace(/[^\w-]/g, "_")}-`)));
    for (const inner of ["results", "logs"]) mkdirSync(join(folder, inner));
    const files = placeFiles(campaign, join(folder, "files"));
    const environment = readEnvironment(site);
    const job =
        work.kind === "production"
            ? { seed: String(work.seed + number - 1), events: String(work.eventsPerJob), job: String(number) }
            : {};
    const stages = compileStages(work, join(folder, "files"), work.release !== undefined);
    const tasks: TriedTask[] = [];
    let position = number;
    for (const stage of work.kind === "production" && !merges ? stages.slice(0, 1) : stages) {
        if (stage.kind === "merge") position = 1;
        const id = nameTask(stage, position);
        const input = inputs[0]?.name ?? "";
        // As in a validation's first run, there is nothing else to compare with.
        const references = stage.placeholders.includes("reference")
            ? inputs.map((one) => ({ ...one, name: `_reference/${one.name}` }))
            : [];
        const output = `results/${id}${stage.outputs[0]?.suffix ?? ""}`;
        const values = {
            ...job,
            output,
            input,
            inputs: input,
            release: release ?? "",
            reference: `_reference/${input}`,
        };
        const task = await runLocalTask(
            folder,
            { id, stage, values, files: [...files, ...inputs, ...references], release, trustedRedirects, environment },
            options,
        );
        tasks.push(task);
        options.onTask(task);
        if (task.state === "failed") break;
        inputs = task.results.map(({ path }) => ({ location: path, name: `results/${basename(path)}` }));
    }
    rmSync(join(folder, "files"), { recursive: true });
    const { state = "done" } =
        tasks.find((task) => task.state === "failed") ?? tasks.find((task) => task.state === "differs") ?? {};
    return { kind: work.kind, name, state, folder, tasks };
}

/**
 * @param target a campaign's own file, or its name in the stack
 * @param site has the workers' environment, and other campaigns. A file needs none
 * @throws {UserError} if nothing can be run
 */
export function tryCampaign(
    target:
        | { readonly file: string; readonly site: TrialStack | undefined }
        | { readonly name: string; readonly site: TrialStack },
    options: TrialOptions,
): Promise<TrialResult> {
    const campaign = "file" in target ? readOwnFile(target.file) : readFromStack(target.site, target.name);
    return runTrial(campaign, { site: target.site, options });
}
