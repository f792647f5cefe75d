/** The faults of a campaign's settings that the schema cannot express. */
import { basename } from "node:path";
import { listPlaceholders, PLACEHOLDERS } from "./placeholders";
import { MAX_SEED, type Production, seedsOf, type Validation, type Work } from "./settings";
import { listStages, resultSuffix, type Stage } from "./stages";

export interface WorkFault {
    /** E.g. `stages[0].command`. */
    readonly path: string;
    readonly message: string;
    readonly value?: unknown;
    readonly allowed?: string;
}

function commandFaults({ path: stagePath, kind, command }: Stage): WorkFault[] {
    const path = `${stagePath}command`;
    const allowed = PLACEHOLDERS[kind];
    const missing = allowed.filter((name) => name !== "events" && name !== "job" && !command.includes(`{${name}}`));
    const misplaced = listPlaceholders(command).filter((name) => !allowed.includes(name));
    return [
        ...missing.map((name) => ({ path, message: `the command does not use {${name}}`, value: command })),
        ...misplaced.map((name) => ({
            path,
            message: `{${name}} is not a placeholder of this command`,
            value: command,
            allowed: allowed.map((placeholder) => `{${placeholder}}`).join(", "),
        })),
    ];
}

function outputFaults({ path: stagePath, extension, outputs }: Stage): WorkFault[] {
    const suffixes = ["{output}", ...outputs].map((output) => resultSuffix(output, extension));
    return outputs.flatMap((value, index) => {
        const path = `${stagePath}outputs[${index}]`;
        if (value.endsWith("_uploaded"))
            return { path, message: "names that end in _uploaded are reserved for the receipts of uploads", value };
        const isRepeated = suffixes.indexOf(resultSuffix(value, extension)) <= index;
        return isRepeated ? { path, message: "another result of the task would have the same name", value } : [];
    });
}

/** The shell needs no quotes for these names. */
const PLAIN_NAME = /^[A-Za-z0-9][A-Za-z0-9._+-]*$/;
/** Names that the campaign itself uses in a run's folder. */
const RESERVED_NAMES = ["in", "results", "logs", "task.sh", "summary.json", "summary.html", "summary.svg", "check"];

function fileFaults(files: readonly string[]): WorkFault[] {
    const names = files.map((file) => basename(file));
    return names.flatMap((name, index): WorkFault[] => {
        const path = `files[${index}]`;
        if (!PLAIN_NAME.test(name)) {
            const allowed = "letters, digits, . _ + -";
            return [{ path, message: "tasks cannot use a file with this name", value: name, allowed }];
        }
        if (names.indexOf(name) !== index) {
            return [{ path, message: "another file has the same name", value: name }];
        }
        const isReserved = RESERVED_NAMES.includes(name) || name.startsWith("chunk-");
        return isReserved ? [{ path, message: "this name is reserved for the campaign's own files", value: name }] : [];
    });
}

function credentialFaults({ credentials = [], files }: Work): WorkFault[] {
    return credentials.flatMap(({ file, variable }, index): WorkFault[] => {
        if (files.includes(file)) {
            const message = "remove this file from `files`, where each renewal would start a new run";
            return [{ path: `credentials[${index}].file`, message, value: file }];
        }
        if (credentials.findIndex((other) => other.variable === variable) === index) return [];
        return [
            {
                path: `credentials[${index}].variable`,
                message: "another credential uses this variable",
                value: variable,
            },
        ];
    });
}

function productionFaults(work: Production): WorkFault[] {
    const [, lastSeed] = seedsOf(work);
    const message = `the seed of the last job is ${lastSeed}`;
    return lastSeed > MAX_SEED ? [{ path: "seed", message, value: work.seed, allowed: `at most ${MAX_SEED}` }] : [];
}

function validationFaults({ stages, inputs, inputList, inputsFrom }: Validation): WorkFault[] {
    const faults: WorkFault[] = [];
    stages.forEach(({ name }, index) => {
        const path = `stages[${index}].name`;
        if (stages.findIndex((stage) => stage.name === name) !== index)
            faults.push({ path, message: "another stage has the same name", value: name });
        else if (
            stages.some((stage) => stage.kind === "merge" && name === `${stage.name}-1`) &&
            stages[index]?.kind === "each"
        )
            faults.push({ path, message: "its tasks would have the same names as those of a merge", value: name });
    });
    const sources = [inputs[0], inputList, inputsFrom].filter((source) => source !== undefined).length;
    if (sources !== 1) {
        const message = `the validation has ${sources === 0 ? "no inputs" : "several sources of inputs"}`;
        faults.push({ path: "inputs", message, allowed: "exactly one of inputs, inputList and inputsFrom" });
    }
    inputs.forEach((path, index) => {
        if (inputs.indexOf(path) !== index) {
            faults.push({ path: `inputs[${index}]`, message: "this input is listed twice", value: path });
        }
    });
    return faults;
}

function releaseFaults(work: Work): WorkFault[] {
    if (work.release === undefined) {
        const value = work.kind === "validation" ? work.keepRuns : undefined;
        return value === undefined ? [] : [{ path: "keepRuns", message: "has no effect without `release`", value }];
    }
    return listStages(work)
        .filter(({ kind }, index) => kind !== "each" || index === 0)
        .filter(({ command }) => listPlaceholders(command, true).includes("reference"))
        .map(({ path, command }) => ({
            path: `${path}command`,
            message:
                "{reference} stands for a result of the previous stage in the last good run, but this command has no such result",
            value: command,
            allowed: "{reference} in a validation's stages of the kind each, except the first stage",
        }));
}

export const workFaults = (work: Work): WorkFault[] => [
    ...fileFaults(work.files),
    ...credentialFaults(work),
    ...releaseFaults(work),
    ...listStages(work).flatMap((stage) => [...commandFaults(stage), ...outputFaults(stage)]),
    ...(work.kind === "production" ? productionFaults(work) : validationFaults(work)),
];
