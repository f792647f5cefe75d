/** The modules of toolchain/ and lab/ that verbs call. They are not bundled, because they find their files from their own location. */
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { PROJECT_DIR } from "./project";

export interface ProgramResult {
    readonly code: number;
    readonly stdout: string;
    readonly stderr: string;
}

export interface Steps {
    /** An error that is shown without a stack trace. */
    readonly Failure: new (message: string) => Error;
    /** Writes a line with the time to standard error. */
    readonly say: (line: string) => void;
    readonly run: (
        program: string,
        args: readonly string[],
        options: { readonly env: NodeJS.ProcessEnv; readonly allowFailure: true; readonly timeout?: number },
    ) => Promise<ProgramResult>;
    /** Sets the exit status to the result of `work`, if that is a number. If `work` throws, it prints the error and sets 1. */
    readonly main: (work: () => Promise<unknown>) => Promise<void>;
}

/** @param file path from the package's folder */
export const importModule = <Module>(file: string): Promise<Module> =>
    import(pathToFileURL(join(PROJECT_DIR, file)).href) as Promise<Module>;

export const importSteps = (): Promise<Steps> => importModule("toolchain/steps.mjs");
