/** Runs the examples that are Pulumi projects of their own. */
import { spawnSync } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { PROJECT_DIR } from "../common/project";

/** Values of the stack's configuration, by key. */
export type Config = Readonly<Record<string, string>>;

interface Server {
    readonly urls: readonly string[];
    readonly username?: string;
    readonly password?: string;
}

/** The outputs of the lab's stack, with secrets. */
interface Outputs {
    readonly endpoints: { readonly masters: readonly { readonly address: string; readonly port: number }[] };
    readonly operator?: { readonly principal: string; readonly secret: string };
    /** PEM; empty on a site without TLS. */
    readonly authorities?: string;
    readonly workloads?: Partial<Record<"marathon" | "metronome", Server>>;
}

/**
 * The settings with which a program in another language finds the lab's site.
 * @param caFile gets the certificates of the site's authority
 */
export function findServers({ endpoints, operator, authorities = "", workloads }: Outputs, caFile: string): Config {
    const scheme = authorities === "" ? "http" : "https";
    writeFileSync(caFile, authorities);
    const masters: Server = {
        urls: endpoints.masters.map(({ address, port }) => `${scheme}://${address}:${port}`),
        username: operator?.principal,
        password: operator?.secret,
    };
    const config: Record<string, string> = {};
    for (const [name, server] of Object.entries({
        masters,
        marathon: workloads?.marathon,
        metronome: workloads?.metronome,
    })) {
        if (server === undefined) continue;
        const { urls, username = "", password } = server;
        config[`mesos:${name}`] = urls.join(",");
        if (urls.some((url) => url.startsWith("https:"))) config[`mesos:${name}Ca`] = caFile;
        if (password !== undefined) config[`mesos:${name}Credentials`] = `${username}:${password}`;
    }
    return config;
}

/** @param input a secret, which must not be an argument */
function runProgram(folder: string, [program = "", ...args]: readonly string[], input?: string): void {
    const { status } = spawnSync(program, args, { cwd: folder, input, stdio: ["pipe", "inherit", "inherit"] });
    if (status !== 0) throw new Error(`a command failed in ${folder}: ${[program, ...args].join(" ")}`);
}

/** @param servers see {@link findServers} */
export function deployProgram(folder: string, servers: Config): void {
    const mesos = [process.execPath, join(PROJECT_DIR, "cli", "pulumi-mesos.mjs")];
    const isForNode = existsSync(join(folder, "package.json"));
    const languages = join(PROJECT_DIR, "toolchain", "languages.mjs");
    if (isForNode) runProgram(folder, ["npm", "install", "--ignore-scripts", "--no-audit", "--no-fund"]);
    // Only a checkout has it.
    else if (existsSync(languages)) runProgram(folder, [process.execPath, languages]);
    runProgram(folder, [...mesos, "stack", "select", "--create", "--non-interactive", "lab"]);
    for (const [key, value] of Object.entries(isForNode ? {} : servers))
        runProgram(
            folder,
            [...mesos, "config", "set", key.endsWith("Credentials") ? "--secret" : "--plaintext", key],
            value,
        );
    runProgram(folder, [
        ...mesos,
        "up",
        "--refresh",
        "--yes",
        "--skip-preview",
        "--non-interactive",
        "--suppress-outputs",
    ]);
}
