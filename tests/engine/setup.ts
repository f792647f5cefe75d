/**
 * Before the first suite: what all stacks of this tier start from, made once. The fakes' bundles, the engine and its environment, the
 * process that serves all stacks, a stack that was just begun, and one with the lab's site deployed.
 */
import { execFileSync, spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { bundleFakes } from "../support/bundleFakes";
import { type Shared, SHARED } from "./shared";
import { LAB, Stack, TOKEN } from "./stack";

const root = join(__dirname, "..", "..");

/** What `toolchain/pulumi.mjs` finds out at each start: where the engine is, and what its environment has more than this one. */
const PREPARE = `
import { ensureLanguages } from "./toolchain/languages.mjs";
import { loadEngineRunner } from "./toolchain/pulumi.mjs";
// First, because the suites' home links only to the plugins that exist when it is made.
await ensureLanguages();
const { preparePulumi, previewEnv } = await loadEngineRunner();
const { pulumi, env } = await preparePulumi();
const more = Object.entries(env).filter(([name, value]) => process.env[name] !== value);
console.log(JSON.stringify({ pulumi, env: Object.fromEntries(more), previewEnv: previewEnv(["preview"]) }));
`;

export default async function setup(): Promise<void> {
    const dir = mkdtempSync(join(tmpdir(), "pulumi-mesos-engine-"));
    await bundleFakes(dir, ["plugin", "openstackPlugin", "services", "siteNetwork", "warm"]);
    const begun = join(dir, "begun");
    mkdirSync(join(begun, "state"), { recursive: true });
    const backend = { PULUMI_BACKEND_URL: `file://${join(begun, "state")}` };
    const engine = JSON.parse(
        execFileSync(process.execPath, ["--input-type=module", "-e", PREPARE], {
            cwd: root,
            encoding: "utf8",
            // As tests/run.mjs does.
            env: { PULUMI_MESOS_ENGINE: "build", ...process.env, ...backend },
            stdio: ["ignore", "pipe", "inherit"],
        }),
    ) as Pick<Shared, "pulumi" | "env" | "previewEnv">;

    const warm = spawn(process.execPath, [join(dir, "warm.js"), join(dir, "plugin.js")], {
        stdio: ["pipe", "pipe", "inherit"],
    });
    const ports = await new Promise<string>((resolve, reject) => {
        warm.stdout.once("data", (data: Buffer) => resolve(data.toString()));
        warm.once("exit", (code) => reject(new Error(`the stacks' common process ended with ${code ?? "a signal"}`)));
    });
    const { plugin, keys } = JSON.parse(ports) as { plugin: number; keys: number };
    const env = { ...engine.env, VAULT_SERVER_URL: `http://127.0.0.1:${keys}`, VAULT_SERVER_TOKEN: "any" };
    writeFileSync(join(begun, "Pulumi.yaml"), "name: pulumi-mesos\nruntime: nodejs\n");
    execFileSync(engine.pulumi, ["-C", begun, "stack", "init", "test", "--secrets-provider", "hashivault://tests"], {
        env: { ...process.env, ...env, ...backend },
        stdio: ["ignore", "ignore", "inherit"],
    });
    const shared: Shared = { ...engine, env, dir, begun, pluginPort: plugin };
    process.env[SHARED] = JSON.stringify(shared);
    Object.assign(globalThis, { [SHARED]: warm });

    // This also writes the program's code caches, of which a suite says that they are never written again.
    const stack = new Stack(LAB);
    try {
        stack.pulumi("config", "set", "-s", "test", "--secret", "token", TOKEN);
        stack.deploy();
        stack.done();
        writeFileSync(join(dir, "secrets.json"), JSON.stringify(stack.readSecrets()));
        stack.saveAsLab();
    } finally {
        stack.remove();
    }
}
