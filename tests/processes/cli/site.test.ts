/** The bundles of `check`, `plan`, `picture` and `npm run generated`, with a copy of the checkout as their package. */
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Issue } from "../../../common/issue";
import { PACKAGE_VARIABLE } from "../../../common/project";
import type { WorkSummary } from "../../../site/plan/workSummary";
import { bundlePath } from "../../support/bundles";

const repository = join(__dirname, "../../..");
const root = mkdtempSync(join(tmpdir(), "site-cli-"));

const faulty = readFileSync(join(repository, "lab/Pulumi.lab.yaml"), "utf8")
    .replace("bm3: 3", "bm3: 2")
    .replace("masters:", "masters:\n      quorom: 2");
const lineOf = (text: string) => faulty.slice(0, faulty.indexOf(text)).split("\n").length;

beforeAll(() => {
    const files = [
        "Pulumi.yaml",
        "Pulumi.prod.yaml",
        "prod",
        "lab/Pulumi.lab.yaml",
        "schema/site.schema.json",
        "schema/declaration.ts",
        "docs/commands.md",
        "docs/reference.md",
        "lab/README.md",
    ];
    mkdirSync(join(root, "ansible-templates"));
    for (const path of files) cpSync(join(repository, path), join(root, path), { recursive: true });
    // A plan has the digests of the programs that hosts get.
    mkdirSync(join(root, "bin"));
    for (const folder of ["bin/host", "bin/programs", "programs", "workloads"])
        symlinkSync(join(repository, folder), join(root, folder));
    writeFileSync(join(root, "Pulumi.faulty.yaml"), faulty);
});
afterAll(() => rmSync(root, { recursive: true }));

function runBundle(name: string, ...args: string[]) {
    const { status, stdout, stderr } = spawnSync(process.execPath, [bundlePath(name), ...args], {
        encoding: "utf8",
        cwd: tmpdir(),
        env: { ...process.env, [PACKAGE_VARIABLE]: root },
        maxBuffer: 1 << 26,
    });
    return { status, stdout, stderr };
}

const site = (...args: string[]) => runBundle("pulumi-mesos", ...args);

test("check: a sound stack, and what is open to whom", () => {
    expect(site("check", "-s", "lab")).toEqual({
        status: 0,
        stdout: `${join(root, "lab/Pulumi.lab.yaml")}: no errors

Hosts that are single points of failure:
  bm6: pools.relval; give it a second host

Secrets that cross the network in plain text:
  ZooKeeper's passwords, and the definitions of apps and jobs that are kept there; the clients in Mesos, Marathon and Metronome have no TLS

open to the site's hosts, administrators and clients:
  ZooKeeper 2181         passwords for writing, unless other clients already keep nodes there
  master 5050            passwords; TLS
open to ZooKeeper's members:
  ZooKeeper quorum 2888  certificates
open to ZooKeeper's members and monitors:
  ZooKeeper quorum 3888  certificates
open to masters, monitors and administrators:
  agent 5051             passwords; TLS
open to the site's hosts and clients:
  tasks 31000-32000      depends on the task
`,
        stderr: "",
    });
});

test("check: every fault, with its line", () => {
    const { status, stdout } = site("check", "-s", "faulty");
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

test("check --json: the same for machines", () => {
    const { status, stdout } = site("check", "-s", "faulty", "--json");
    expect(status).toBe(1);
    const { issues } = JSON.parse(stdout) as { issues: { code: string; line: number }[] };
    expect(issues.map(({ code, line }) => [code, line])).toEqual([
        ["KEY_UNKNOWN", lineOf("quorom")],
        ["ZK_ID_TWICE", lineOf("bm3: 2")],
    ]);
});

test("plan", () => {
    expect(site("plan", "-s", "lab").stdout).toMatch(/masters: 3, quorum 2\n.*\nvirtual machines: 0\n/s);
});

test("plan lists apps and jobs after the hosts, with those of workloads", () => {
    const { stdout } = site("plan", "-s", "prod");
    expect(stdout).toMatch(/^virtual machines: 21\napps: 4\n/m);
    expect(stdout).toMatch(/^ {2}\/web\/pages +2 instances +cpus:0.1 mem:128 disk:0$/m);
    expect(stdout).toMatch(/^ {2}\/builds\/store +1 instance /m);
    expect(stdout).toMatch(/^ {2}eos.certificate +0 8 \* \* 1-5 Europe\/Zurich +cpus:0.1 /m);
    const { apps, jobs, ...plan } = JSON.parse(site("plan", "-s", "prod", "--json").stdout) as WorkSummary;
    expect(plan).toMatchObject({ cluster: "alice" });
    expect(apps.at(-1)).toEqual({
        id: "/web/pages",
        kind: "app",
        instances: 2,
        cpus: 0.1,
        memMiB: 128,
        diskMiB: 0,
        gpus: 0,
    });
    expect(jobs.at(-1)?.schedule).toEqual({ cron: "0 8 * * 1-5", timezone: "Europe/Zurich", enabled: true });
});

test("check names the placeholders of the example site, each kind once in a file, and nothing else", () => {
    const { status, stdout } = site("check", "-s", "prod", "--json");
    const { warnings } = JSON.parse(stdout) as { warnings: Issue[] };
    expect(status).toBe(0);
    expect(warnings.filter(({ code }) => code !== "PLACEHOLDER")).toEqual([]);
    expect(warnings.filter(({ file }) => file?.endsWith("Pulumi.prod.yaml")).map(({ path }) => path)).toEqual([
        'config["pulumi-mesos:forge-token"]',
        "distribution.source",
        "distribution.sha256",
        "openstack.projects.mesos.authUrl",
        "openstack.networks.campus.id",
        "openstack.networks.campus.cidr",
        "backup.recipients[0]",
    ]);
    expect(warnings).toContainEqual(expect.objectContaining({ file: "prod/apps/pages.json", line: 3 }));
    expect(warnings).toContainEqual(expect.objectContaining({ file: "prod/setup/agent.sh", line: 3 }));
});

test("picture", () => {
    expect(site("picture", "-s", "lab").stdout).toMatch(/^flowchart TB\n/);
});

test("generate --check finds what is stale, generate mends it", () => {
    expect(runBundle("generate", "--check")).toEqual({ status: 0, stdout: "", stderr: "" });
    for (const name of ["reference", "commands"]) writeFileSync(join(root, "docs", `${name}.md`), "old");
    const readme = join(root, "lab/README.md");
    writeFileSync(readme, readFileSync(readme, "utf8").replace("flowchart TB", "a picture drawn by hand"));
    expect(runBundle("generate", "--check")).toEqual({
        status: 1,
        stdout: "",
        stderr: ["docs/reference.md", "docs/commands.md", "lab/README.md"]
            .map((name) => `${name} is out of date: run \`npm run generated\`\n`)
            .join(""),
    });
    expect(runBundle("generate")).toEqual({
        status: 0,
        stdout: "wrote docs/reference.md\nwrote docs/commands.md\nwrote lab/README.md\n",
        stderr: "",
    });
    expect(readFileSync(readme, "utf8")).toContain("flowchart TB");
});

test.each([
    [["check"], "say which stack: -s NAME"],
    [["check", "-s", "nope"], `there is no stack file Pulumi.nope.yaml in ${root}; there are faulty, prod`],
    [["check", "--stakc", "lab"], "unknown option '--stakc'"],
])("fails on %j with status 2 and the usage", (args, message) => {
    const { status, stderr } = site(...args);
    expect(status).toBe(2);
    expect(stderr).toContain(message);
    expect(stderr).toContain("Usage: pulumi-mesos check");
});

test("another project's stack `lab` is not the package's template", () => {
    mkdirSync(join(root, "other"));
    writeFileSync(join(root, "other", "Pulumi.yaml"), "name: other\n");
    const { status, stderr } = site("check", "-s", "lab", "-C", join(root, "other"));
    expect(status).toBe(2);
    expect(stderr).toContain(`there is no stack file Pulumi.lab.yaml in ${join(root, "other")}`);
});
