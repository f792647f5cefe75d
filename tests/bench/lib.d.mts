/** The types of lib.mjs, for the parts in TypeScript. */

/** Times are in seconds. */
export interface Measured {
    readonly wall: number;
    readonly cpu: number;
    readonly peakMiB: number;
    readonly output: string;
    /** By the names in measure.py. */
    readonly kinds: Readonly<Record<string, { readonly cpu: number; readonly peakMiB: number } | undefined>>;
}

export interface BestRun extends Measured {
    /** The ratio of the second-best run to this one. */
    readonly noise: number;
}

export interface MeasureOptions {
    readonly cwd?: string;
    readonly env?: NodeJS.ProcessEnv;
    readonly timeoutSec?: number;
}

export interface Project {
    readonly dir: string;
    readonly env: NodeJS.ProcessEnv;
    preview(stack: string): Promise<Measured>;
    run(args: readonly string[], options?: { more?: NodeJS.ProcessEnv }): Promise<Measured>;
    pretendUp(stack: string): Promise<Measured>;
}

/** A built checkout, and its own version of these functions. */
export interface Commit {
    readonly projectDir: string;
    readonly project: typeof project;
    readonly bundle: typeof bundle;
}

/** What a part returns to run.mjs. */
export interface PartResult {
    readonly goals: readonly { what: string; value: string; goal: string; met?: boolean }[];
    readonly tables: readonly { title: string; head: string[]; rows: (string | number)[][] }[];
    readonly notes: readonly string[];
}

export const projectDir: string;
export const RELEASE: string;
export function openRelease(): Promise<Commit>;
export function scratch(name: string, parent?: string): string;
export function bundle(entry: string, outfile: string): string;
export function measure(file: string, args: readonly string[], options?: MeasureOptions): Promise<Measured>;
export function takeTurns<Name extends string>(
    rounds: number,
    sides: Record<Name, () => Promise<Measured>>,
    by?: "cpu" | "wall",
): Promise<Record<Name, BestRun>>;
export function project(
    name: string,
    stackFiles: Record<string, string>,
    options?: { main?: string; isOffline?: boolean },
): Promise<Project>;
export function previewUnchanged(site: Project, stack: string): Promise<Measured>;
export function judge(what: string, measured: number, baseline: number, goal: number): PartResult["goals"][number];
export function judgeAgainstRelease(
    subject: string,
    now: BestRun,
    before: BestRun,
    by: "cpu" | "wall",
): PartResult["goals"][number];
export function round(value: number, digits?: number): number;
export function ratio(a: number, b: number): number;
export function note(text: string): void;
