/** The stack file and the Pulumi commands on it, as an administrator has them. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { declareDistribution, mesosDistribution } from "../../../lab/site";
import { loadStack } from "../../../site/load";
import { checkAnnounced } from "./announced";
import { PREFIX } from "./hosts";
import { copyDir, encryptionSalt, LAB, ROOT } from "./places";
import { Running, type Result, type RunOptions } from "./processes";
import { isProgram, programInput } from "./program";
import { tell } from "./steps";

/** The part of the site's declaration that the tests change. */
export interface Site {
    cluster: string;
    hosts: Record<string, Record<string, unknown>>;
    zookeeper: { members: Record<string, number>; [key: string]: unknown };
    masters: { members: string[]; [key: string]: unknown };
    pools: Record<string, Pool>;
    [key: string]: unknown;
}

export interface Pool {
    hosts: string[];
    attributes: Record<string, string>;
    resources: Record<string, unknown>;
    [key: string]: unknown;
}

const NET = process.env["PULUMI_MESOS_LAB_NET"] ?? "10.213.0";

/** The lab's own declaration, as `npm run lab` writes it on a new machine. */
export function baseSite(): Site {
    const text = readFileSync(join(ROOT, "lab", "Pulumi.lab.yaml"), "utf8")
        .replaceAll("/var/lib/pulumi-mesos/lab/", `${LAB}/`)
        .replaceAll("10.213.0.", `${NET}.`)
        .replaceAll(/\bbm(?=[\d[])/g, PREFIX);
    return (parse(declareDistribution(text)) as { config: { "pulumi-mesos:site": Site } }).config["pulumi-mesos:site"];
}

/** As the lab does for its own pools on a machine without cgroup v1. */
function isolateWithoutCgroups({ pools = {} }: Partial<Site>): void {
    if (existsSync("/sys/fs/cgroup/freezer") || mesosDistribution().flavour === "clusterd") return;
    for (const pool of Object.values(pools))
        Object.assign(pool, { launcher: "posix", isolation: ["posix/cpu", "posix/mem", "disk/du"] });
}

function writeStack(site: Site): void {
    isolateWithoutCgroups(site);
    if (isProgram()) writeFileSync(programInput(), JSON.stringify(site));
    const config = isProgram() ? undefined : { "pulumi-mesos:site": site };
    writeFileSync(join(copyDir(), "Pulumi.lab.yaml"), stringify({ config, encryptionsalt: encryptionSalt() }));
}

/** The site as it is declared now, in either form. */
export const readDeclared = (): unknown =>
    isProgram()
        ? JSON.parse(readFileSync(programInput(), "utf8"))
        : loadStack(join(copyDir(), "Pulumi.lab.yaml")).config;

/** Writes the stack file, or the input of the program, with a change; without one, as it is in the beginning. */
export function declare(change?: (site: Site) => void): Site {
    const site = baseSite();
    change?.(site);
    writeStack(site);
    return site;
}

/** Starts a Pulumi command through `pulumi-mesos`. */
export function startPulumi(args: readonly string[], env: NodeJS.ProcessEnv = {}, timeoutSec?: number): Running {
    tell(`pulumi ${args.join(" ")}`);
    const all = ["cli/pulumi-mesos.mjs", ...args, "--stack", "lab", "--color", "never"];
    return new Running(`pulumi ${args[0] ?? ""}`, process.execPath, all, {
        cwd: copyDir(),
        env: { ...process.env, ...env },
        timeoutSec,
    });
}

export function pulumi(args: readonly string[], env?: NodeJS.ProcessEnv): Promise<Result> {
    return startPulumi(args, env).ended;
}

/** It lasts until the next {@link declare}. */
export async function setSecret(name: string, input: string): Promise<void> {
    const args = ["cli/pulumi-mesos.mjs", "config", "set", "--secret", name, "--stack", "lab"];
    const { code, text } = await new Running("config set", process.execPath, args, { cwd: copyDir(), input }).ended;
    if (code !== 0) throw new Error(`config set: exit status ${code}\n${text}`);
}

export const NOW = ["--yes", "--non-interactive", "--skip-preview", "--suppress-outputs"];

export const startUp = (...more: string[]): Running => startPulumi(["up", ...NOW, ...more]);

/** `pulumi up` that must succeed, and must restart only what its preview has announced. @returns what it wrote after the preview */
export const up = (...more: string[]): Promise<string> => upWith({}, ...more);

/** @returns what it wrote */
async function succeedingUp(running: Running): Promise<string> {
    const { code, text } = await running.ended;
    if (code !== 0) {
        throw new Error(`pulumi up: exit status ${code}\n${text}`);
    }
    // Warnings often explain a later failure.
    const run = text.slice(Math.max(0, text.search(/^Updating \(/m)));
    for (const [warning] of run.matchAll(/^ +warning: (?!in the site of stack).*/gm)) tell(warning);
    return text;
}

/** The same as {@link up}, with further variables or another time limit. */
export async function upWith(
    { env, timeoutSec }: Pick<RunOptions, "env" | "timeoutSec">,
    ...more: string[]
): Promise<string> {
    const flags = more.includes("--expect-no-changes") ? NOW : NOW.filter((flag) => flag !== "--skip-preview");
    return checkAnnounced(await succeedingUp(startPulumi(["up", ...flags, ...more], env, timeoutSec)), tell);
}

/** `pulumi up` with every consent that its refusals ask for. */
export async function upConsenting(...more: string[]): Promise<void> {
    const consents = new Set<string>();
    for (let attempt = 1; ; attempt++) {
        const { code, text } = await pulumi(["up", ...NOW, ...more], { PULUMI_MESOS_CONFIRM: [...consents].join() });
        if (code === 0) return;
        const asked = text.match(/(?<=PULUMI_MESOS_CONFIRM=)[\w:./@,-]+/g) ?? [];
        if (attempt === 5 || asked.every((consent) => consents.has(consent)))
            throw new Error(`pulumi up: exit status ${code}\n${text}`);
        for (const consent of asked) consents.add(consent);
    }
}

/** `pulumi up` that must succeed, without a preview. @returns what it wrote */
export const upAtOnce = (...more: string[]): Promise<string> => succeedingUp(startUp(...more));

/** The same, but it must restart only what an earlier {@link preview} has announced. */
export async function upAsShown(shown: string, ...more: string[]): Promise<string> {
    return checkAnnounced(shown + (await upAtOnce(...more)), tell);
}

/** `pulumi destroy` that must succeed. @returns what it wrote */
export async function destroy(): Promise<string> {
    const { code, text } = await pulumi(["destroy", "--yes", "--non-interactive", "--skip-preview"]);
    forgetOutputs();
    if (code !== 0) {
        throw new Error(`pulumi destroy: exit status ${code}\n${text}`);
    }
    return text;
}

/** `pulumi up` that must fail. @returns what it wrote */
export async function failingUp(...more: string[]): Promise<string> {
    const { code, text } = await startUp(...more).ended;
    if (code === 0) {
        throw new Error(`pulumi up succeeded although it should not:\n${text}`);
    }
    return text;
}

export async function preview(...more: string[]): Promise<string> {
    const { code, text } = await pulumi(["preview", "--non-interactive", "--diff", "--suppress-outputs", ...more]);
    if (code !== 0) {
        throw new Error(`pulumi preview: exit status ${code}\n${text}`);
    }
    return text;
}

/** A preview that must be refused. @returns what it wrote */
export async function refusedPreview(): Promise<string> {
    const { code, text } = await pulumi(["preview", "--non-interactive", "--suppress-outputs"]);
    if (code === 0) {
        throw new Error(`pulumi preview succeeded although it should not:\n${text}`);
    }
    return text;
}

export interface StackOutputs {
    readonly workloads: { readonly notebooks?: Readonly<Record<string, { url: string; token: string }>> };
    readonly operator: { readonly principal: string; readonly secret: string };
    readonly frameworks: Readonly<Record<string, { readonly secret: string }>>;
    /** Certificates of the site's own authority, PEM. */
    readonly authorities: string;
}

let known: StackOutputs | undefined;

/** The stack's outputs with their secrets; they stay the same until the stack is destroyed. */
export async function outputs(): Promise<StackOutputs> {
    if (known === undefined) {
        const { code, text, stdout } = await pulumi(["stack", "output", "--show-secrets", "--json"]);
        if (code !== 0) {
            throw new Error(`pulumi stack output: ${text}`);
        }
        known = JSON.parse(stdout) as StackOutputs;
    }
    return known;
}

export function forgetOutputs(): void {
    known = undefined;
}

export interface StateResource {
    readonly urn: string;
    readonly type: string;
    readonly id?: string;
    readonly outputs?: Readonly<Record<string, unknown>>;
}

/** The state as `pulumi stack export` writes it. */
export async function exportState(
    ...more: string[]
): Promise<{ text: string; resources: readonly StateResource[]; pending: readonly unknown[] }> {
    const { code, text, stdout } = await pulumi(["stack", "export", ...more]);
    if (code !== 0) {
        throw new Error(`pulumi stack export: ${text}`);
    }
    const { deployment } = JSON.parse(stdout) as {
        deployment: { resources?: StateResource[]; pending_operations?: unknown[] };
    };
    return { text: stdout, resources: deployment.resources ?? [], pending: deployment.pending_operations ?? [] };
}
