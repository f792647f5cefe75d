/** The project that `init` writes, as a stack file and as a program in TypeScript: the real package, command and engine, on fake hosts. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { Laptop } from "./fleet/network";
import { bundle, judge, type Measured, type PartResult, projectDir, scratch, takeTurns } from "./lib.mjs";

const ROUNDS = Number(process.env["BENCH_ROUNDS"] ?? 3);

const verbs = [
    { args: ["check"], goal: 3, expected: /no errors/ },
    { args: ["preview"], goal: 1.5, expected: /\d+ unchanged/ },
    { args: ["up", "--yes"], goal: 1.5, expected: /\d+ unchanged/ },
];

const npm = (cwd: string, ...args: readonly string[]): string =>
    execFileSync("npm", [...args, "--ignore-scripts", "--silent"], { cwd, encoding: "utf8" }).trim();

type Run = (args: readonly string[]) => Promise<Measured>;

/** @returns runs a verb on the deployed site, and the version of its SDK */
async function deploy(laptop: Laptop, packed: string, options: readonly string[]): Promise<{ run: Run; sdk: string }> {
    const cwd = scratch("program");
    const installed = join(cwd, "node_modules", "pulumi-mesos");
    for (const folder of ["hosts", "state"]) mkdirSync(join(cwd, folder));
    const env = {
        ...process.env,
        FAKE_HOSTS: join(cwd, "hosts"),
        PULUMI_BACKEND_URL: pathToFileURL(join(cwd, "state")).href,
        PULUMI_CONFIG_PASSPHRASE: "bench",
    };
    const run: Run = (args) =>
        laptop.run([process.execPath, join(installed, "cli", "pulumi-mesos.mjs"), ...args], { cwd, env });
    npm(cwd, "install", "--prefix", cwd, packed);
    // The fake hosts have cgroup v1, which the default distribution does not take.
    await run(["init", "bench", "--backups", "none", "--system", "other", ...options]);
    npm(cwd, "install");
    bundle("tests/fakes/plugin.ts", join(installed, "bin", "plugin", "provider.js"));
    await run(["up", "--yes"]);
    const manifest = readFileSync(join(cwd, "node_modules", "@pulumi", "pulumi", "package.json"), "utf8");
    return { run, sdk: (JSON.parse(manifest) as { version: string }).version };
}

export const measurePart = (): Promise<PartResult> =>
    Laptop.use(async (laptop) => {
        const folder = scratch("package");
        const packed = join(folder, npm(projectDir, "pack", "--pack-destination", folder).split("\n").at(-1) ?? "");
        const file = await deploy(laptop, packed, []);
        const program = await deploy(laptop, packed, ["--language", "typescript"]);
        const results = [];
        for (const { args, goal, expected } of verbs) {
            const side = (run: Run) => async (): Promise<Measured> => {
                const measured = await run(args);
                assert.match(measured.output, expected);
                return measured;
            };
            const best = await takeTurns(ROUNDS, { file: side(file.run), program: side(program.run) });
            results.push({ verb: `\`${args[0] ?? ""}\``, goal, ...best });
        }
        return {
            goals: results.map((one) =>
                judge(
                    `${one.verb} of a program: CPU time against a stack file`,
                    one.program.cpu,
                    one.file.cpu,
                    one.goal,
                ),
            ),
            tables: [
                {
                    title: `The site that \`init\` writes: 3 masters and 2 agents (in turns, best of ${ROUNDS})`,
                    head: ["verb", "stack file: CPU s", "program: CPU s", "stack file: peak MiB", "program: peak MiB"],
                    rows: results.map((one) => [
                        one.verb,
                        one.file.cpu,
                        one.program.cpu,
                        one.file.peakMiB,
                        one.program.peakMiB,
                    ]),
                },
            ],
            notes: [
                `Both projects install the packed package with npm. The program has version ${program.sdk} of Pulumi's SDK.`,
                "The site is deployed, and nothing changes. Hosts and masters are faked inside the plugin, so SSH, which would cost both forms the same, is not counted.",
            ],
        };
    });
