/** The bundle of `npm run site`, run in a copy of the checkout. */
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { compileFunction } from "node:vm";
import { buildSync } from "esbuild";

const repository = join(__dirname, "../../..");
const root = mkdtempSync(join(tmpdir(), "site-cli-"));
const bundle = join(root, "bin", "site.js");

const faulty = readFileSync(join(repository, "lab/Pulumi.lab.yaml"), "utf8")
    .replace("bm3: 3", "bm3: 2")
    .replace("masters:", "masters:\n      quorom: 2");
const lineOf = (text: string) => faulty.slice(0, faulty.indexOf(text)).split("\n").length;

beforeAll(() => {
    buildSync({
        entryPoints: [join(repository, "cli/site.ts")],
        bundle: true,
        platform: "node",
        outfile: bundle,
        loader: { ".j2": "text" },
        logLevel: "error",
    });
    const files = [
        "Pulumi.yaml",
        "Pulumi.prod.yaml",
        "lab/Pulumi.lab.yaml",
        "schema/site.schema.json",
        "docs/reference.md",
        "lab/README.md",
    ];
    mkdirSync(join(root, "ansible-templates"));
    for (const path of files) cpSync(join(repository, path), join(root, path));
    writeFileSync(join(root, "Pulumi.faulty.yaml"), faulty);
});
afterAll(() => rmSync(root, { recursive: true }));

type Program = (...globals: unknown[]) => void;
let program: Program | undefined;

/** Runs the bundle in this process, which saves the half second that a new process takes to load it. */
async function site(...args: string[]) {
    program ??= compileFunction(
        readFileSync(bundle, "utf8"),
        ["require", "module", "exports", "__dirname", "process"],
        {
            filename: bundle,
        },
    ) as Program;
    const output = { stdout: "", stderr: "" };
    const into = (name: keyof typeof output) => ({ value: { write: (text: string) => (output[name] += text) } });
    const fakeProcess = Object.create(process, {
        argv: { value: [process.execPath, bundle, ...args] },
        cwd: { value: () => root },
        exitCode: { value: 0, writable: true },
        stdout: into("stdout"),
        stderr: into("stderr"),
    }) as NodeJS.Process;
    const module = { exports: {} };
    program(createRequire(bundle), module, module.exports, join(root, "bin"), fakeProcess);
    await new Promise(setImmediate);
    return { status: fakeProcess.exitCode, ...output };
}

function runProcess(...args: string[]) {
    const { status, stdout, stderr } = spawnSync(process.execPath, [bundle, ...args], {
        encoding: "utf8",
        cwd: tmpdir(),
    });
    return { status, stdout, stderr };
}

test("check: a sound stack, and what is open to whom", () => {
    expect(runProcess("check", "-s", "lab")).toEqual({
        status: 0,
        stdout: `${join(root, "lab/Pulumi.lab.yaml")}: no errors

open to everybody who can reach the hosts:
  ZooKeeper 2181               passwords for writing, unless other clients already keep nodes there
  ZooKeeper quorum 2888, 3888  no login
  master 5050                  passwords
  agent 5051                   passwords
  tasks 31000-31100            up to each task
`,
        stderr: "",
    });
});

test("check: every fault, with its line", () => {
    const { status, stdout } = runProcess("check", "-s", "faulty");
    const file = join(root, "Pulumi.faulty.yaml");
    expect(status).toBe(1);
    expect(stdout).toBe(
        [
            `${file}:${lineOf("quorom")}`,
            'error KEY_UNKNOWN at masters.quorom: there is no such setting as "quorom"',
            '    fix:     did you mean "quorum"?',
            `${file}:${lineOf("bm3: 2")}`,
            "error ZK_ID_TWICE at zookeeper.members.bm3: bm2 and bm3 have the same server id",
            "    value:   2",
            "",
        ].join("\n"),
    );
});

test("check --json: the same for machines", async () => {
    const { status, stdout } = await site("check", "-s", "faulty", "--json");
    expect(status).toBe(1);
    const { issues } = JSON.parse(stdout) as { issues: { code: string; line: number }[] };
    expect(issues.map(({ code, line }) => [code, line])).toEqual([
        ["KEY_UNKNOWN", lineOf("quorom")],
        ["ZK_ID_TWICE", lineOf("bm3: 2")],
    ]);
});

test("plan, in words and as JSON", async () => {
    expect((await site("plan", "-s", "lab")).stdout).toContain("masters: 3, quorum 2\n");
    expect(JSON.parse(runProcess("plan", "-s", "prod", "--json").stdout)).toMatchObject({ cluster: "alice" });
});

test("picture", async () => {
    expect((await site("picture", "-s", "lab")).stdout).toMatch(/^flowchart TB\n/);
});

test("generate --check finds what is stale, generate mends it", async () => {
    expect(await site("generate", "--check")).toEqual({ status: 0, stdout: "", stderr: "" });
    writeFileSync(join(root, "docs/reference.md"), "old");
    const readme = join(root, "lab/README.md");
    writeFileSync(readme, readFileSync(readme, "utf8").replace("flowchart TB", "a picture drawn by hand"));
    expect(await site("generate", "--check")).toEqual({
        status: 1,
        stdout: "",
        stderr: ["docs/reference.md", "lab/README.md"]
            .map((name) => `${name} is out of date: run \`npm run generated\`\n`)
            .join(""),
    });
    expect(await site("generate")).toEqual({
        status: 0,
        stdout: "wrote docs/reference.md\nwrote lab/README.md\n",
        stderr: "",
    });
    expect(readFileSync(readme, "utf8")).toContain("flowchart TB");
});

test.each([
    [["chek"], '"chek" is none of check, plan, picture, generate'],
    [["check"], "say which stack: -s NAME"],
    [[], "give one of check, plan, picture, generate"],
    [["check", "-s", "nope"], `there is no stack file Pulumi.nope.yaml in ${root}; there are faulty, prod`],
    [["check", "--stakc", "lab"], "Unknown option '--stakc'"],
])("fails on %j with status 2 and the usage", async (args, message) => {
    const { status, stderr } = await site(...args);
    expect(status).toBe(2);
    expect(stderr).toContain(message);
    expect(stderr).toContain("usage: pulumi-mesos check");
});

test("another project's stack `lab` is not the package's template", async () => {
    mkdirSync(join(root, "other"));
    writeFileSync(join(root, "other", "Pulumi.yaml"), "name: other\n");
    const { status, stderr } = await site("check", "-s", "lab", "-C", "other");
    expect(status).toBe(2);
    expect(stderr).toContain(`there is no stack file Pulumi.lab.yaml in ${join(root, "other")}`);
});
