/** Folders outside the checkout, in which the package is installed and used. */
import { execFile, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { packInto } from "./pack";

export const root = join(__dirname, "..", "..", "..");
// Programs that are started here would not see a variable that a test sets in `process.env`.
export const env = {
    ...process.env,
    // Never asked: a preview of new resources needs no OpenStack.
    OS_AUTH_URL: "http://127.0.0.1:1/v3",
};
export const folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-package-"));
afterAll(() => rmSync(folder, { recursive: true }));

/** @returns standard output */
export function run(cwd: string, program: string, ...args: readonly string[]): string {
    const { status, stdout, stderr } = spawnSync(program, args, { cwd, env, encoding: "utf8", maxBuffer: 1 << 28 });
    if (status !== 0) throw new Error(`${program} ${args.join(" ")}: exit status ${status}\n${stdout}\n${stderr}`);
    return stdout;
}

export const mesos = (cwd: string, ...args: readonly string[]): string => run(cwd, "npx", "pulumi-mesos", ...args);

/** The same, while this process goes on with other work. */
export const startMesos = (cwd: string, ...args: readonly string[]): Promise<string> =>
    new Promise((resolve, reject) => {
        execFile("npx", ["pulumi-mesos", ...args], { cwd, env, maxBuffer: 1 << 28 }, (error, stdout) =>
            error === null ? resolve(stdout) : reject(new Error(`${error.message}\n${stdout}`)),
        );
    });

export function makeFolder(name: string): string {
    const path = join(folder, name);
    mkdirSync(path);
    return path;
}

/** @returns the path of the package */
export const pack = (): string => packInto(folder);

/** A package of npm. Neither npm 12 nor the newest SDK of Pulumi runs on Node.js 20. */
export const NEW_NODE = `node-${process.platform === "darwin" && process.arch === "arm64" ? "bin-" : ""}${process.platform}-${process.arch}@24.24.0`;

const checkMachine = 'import { checkMachine } from "./lab/hosts.mjs"; checkMachine();';
export const canMakeHosts =
    spawnSync(process.execPath, ["--input-type=module", "-e", checkMachine], { cwd: root }).status === 0;

export const NET = process.env["PULUMI_MESOS_LAB_NET"] ?? "10.213.0";
export const PREFIX = process.env["PULUMI_MESOS_LAB_PREFIX"] ?? "bm";
/** Replaces the default lab's addresses and host names with those of this one. */
export const localize = (text: string): string =>
    text.replaceAll("10.213.0.", `${NET}.`).replaceAll(/\bbm(?=[\d[])/g, PREFIX);
