/** `check` of the project that `init --language typescript` writes, with its loader. `package/install` tries it with real installations. */
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { COMMAND_FILE } from "./command";

const root = join(__dirname, "..", "..");
const folder = mkdtempSync(join(tmpdir(), "new-program-"));
afterAll(() => rmSync(folder, { recursive: true }));

function run(...args: readonly string[]): string {
    const { stdout, stderr } = spawnSync(process.execPath, [COMMAND_FILE, ...args], { cwd: folder, encoding: "utf8" });
    return stdout + stderr;
}

let program = "";
beforeAll(() => {
    run("init", "new", "--language", "typescript", "--backups", "none", "--key", "~/.ssh/site");
    mkdirSync(join(folder, "node_modules"));
    symlinkSync(root, join(folder, "node_modules", "pulumi-mesos"));
    for (const name of ["@pulumi", "esbuild"])
        symlinkSync(join(root, "node_modules", name), join(folder, "node_modules", name));
    program = readFileSync(join(folder, "index.ts"), "utf8");
});

/** @param code comes after the program's first line */
function declare(code: string, stackFile = "config: {}\n"): void {
    writeFileSync(join(folder, "index.ts"), program.replace("\n", `\n${code}\n`));
    writeFileSync(join(folder, "Pulumi.new.yaml"), stackFile);
}

test("pipelines that are added later have the program's key", () => {
    declare("");
    run("init", "--ci", "gitlab");
    expect(readFileSync(join(folder, ".gitlab-ci.yml"), "utf8")).toContain('"$SSH_KEY" ~/.ssh/site');
});

test("an exception has its line in the TypeScript file", () => {
    declare('type Unused = 1;\n\nthrow new Error("mine");');
    expect(run("check")).toMatch(/Error: mine\s+at .*index\.ts:4:/);
});

describe("with an environment of Pulumi ESC", () => {
    const stackFile = "environment: [shop/prod]\nconfig: {}\n";
    const config = 'import {Config} from "@pulumi/pulumi";\nconst config = new Config();\n';

    test("secrets that the stack file lacks are unknown", () => {
        const step = 'setup: [{name: "join", script: "true", environment: {TOKEN: "${secret:token}"}}],';
        declare(`${config}config.requireSecret("db");`, stackFile);
        const file = join(folder, "index.ts");
        writeFileSync(file, readFileSync(file, "utf8").replace("resources:", `${step} resources:`));
        expect(run("check")).toContain("no errors");
    });

    test("the error about a plain value says that it is not read", () => {
        declare(`${config}config.require("size");`, stackFile);
        expect(run("check")).toMatch(/:size'\s+fix: only the engine reads the stack's `environment`/);
    });
});
