/** What the verbs have in common whose code is in lab/ or toolchain/. */
import { UsageError } from "../common/errors";
import { importSteps } from "../common/importModule";
import { cwdOption, Verb, type VerbDetails } from "./verb";

export const exitStatuses = { 0: "success", 1: "a step has failed" };

export const unbundledVerb = (name: string, details: Omit<VerbDetails, "exitStatuses"> & Partial<VerbDetails>) =>
    new Verb(name, { exitStatuses, errorStatus: 1, hasColors: false, ...details }).addOption(cwdOption());

/** Runs `work` in the folder of `--cwd`. Its result, if any, is the exit status. */
export async function runIn({ cwd }: { readonly cwd?: string }, work: () => Promise<unknown>): Promise<void> {
    try {
        if (cwd !== undefined) process.chdir(cwd);
    } catch (error) {
        throw new UsageError(`--cwd is "${cwd ?? ""}": ${(error as Error).message}`);
    }
    await (await importSteps()).main(work);
}
