/** `pulumi-mesos demo`, and what the commands say about a stack file that the engine cannot read. */
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { listTree } from "../../common/listTree";
import { siteOf, Stack } from "./stack";

const root = join(__dirname, "..", "..");
const command = [process.execPath, join(root, "cli", "pulumi-mesos.mjs")];

const folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-test-"));
afterAll(() => rmSync(folder, { recursive: true }));

function makeFolder(name: string): string {
    mkdirSync(join(folder, name));
    return join(folder, name);
}

/** Where it is allowed, a network with nothing but loopback. */
const offline = ["unshare", "--net", "sh", "-ec", 'ip link set lo up; exec "$@"', "sh"];
const canGoOffline = spawnSync("unshare", [...offline.slice(1), "true"]).status === 0;

test("the demo shows the site, a change and a refusal, whatever the user's settings are, and leaves nothing behind", () => {
    const [cwd = "", temporary = "", state = "", backend = ""] = ["cwd", "tmp", "state", "backend"].map(makeFolder);
    const before = readFileSync(join(root, "Pulumi.prod.yaml"), "utf8");
    const args = [...(canGoOffline ? offline : []), ...command, "demo", "--html", join(folder, "demo.html")];
    const { status, stdout, stderr } = spawnSync("env", args, {
        cwd,
        encoding: "utf8",
        timeout: 300_000,
        env: {
            PULUMI_MESOS_ENGINE: "build",
            ...process.env,
            TMPDIR: temporary,
            PULUMI_MESOS_STATE: state,
            PULUMI_HOME: "",
            PULUMI_BACKEND_URL: `file://${backend}`,
            PULUMI_CONFIG_PASSPHRASE_FILE: join(folder, "missing"),
            PULUMI_STACK: "other",
            OS_CLOUD: "missing",
        },
    });
    expect({ status, stderr }).toMatchObject({
        status: 0,
        stderr: expect.stringContaining("nothing was created") as string,
    });
    for (const name of ["alimesos", "/web/pages", "logs.curator", "builds.daily.slc9"]) expect(stdout).toContain(name);
    for (const text of [stdout, readFileSync(join(folder, "demo.html"), "utf8")]) {
        expect(text).toContain("alimesos01 → alimesos03 → alimesos02");
        expect(text).toMatch(/4 agents drained[^]*restarts 2 tasks[^]*MASTER_LOG_LOST/);
        expect(text).not.toMatch(/\\\[|\*\*|CHANGE-ME|does not simulate/);
    }
    expect([cwd, temporary, backend].flatMap((path) => listTree(path))).toEqual([]);
    expect(listTree(state).filter((path) => !/^pulumi-home($|\/plugins)/.test(path))).toEqual([]);
    expect(readFileSync(join(root, "Pulumi.prod.yaml"), "utf8")).toBe(before);
});

describe("a file that the engine cannot read", () => {
    const stack = new Stack(siteOf("lab/Pulumi.lab.yaml"));
    afterAll(() => stack.remove());
    const file = join(stack.dir, "Pulumi.test.yaml");
    const text = readFileSync(file, "utf8");
    const preview = () =>
        spawnSync(process.execPath, [...command.slice(1), "preview", "-s", "test"], {
            cwd: stack.dir,
            env: stack.env(),
            encoding: "utf8",
        });

    test("gets the cause after the engine's message", () => {
        writeFileSync(file, text.replace("cluster: ", "cluster: @"));
        const { status, stderr } = preview();
        expect(status).not.toBe(0);
        expect(stderr).toMatch(/Pulumi.test.yaml:\d+\nerror YAML .*begins with @ needs quotation marks/);
    });

    test("is refused by its size before the engine starts", () => {
        truncateSync(file, 50 * 2 ** 20);
        expect(preview()).toMatchObject({ status: 1, stdout: "", stderr: expect.stringContaining("10 MiB") as string });
    });

    test("may be Pulumi.yaml", () => {
        writeFileSync(join(stack.dir, "Pulumi.yaml"), "name: grid\nruntime:\n\tname: nodejs\n");
        expect(preview().stderr.trim()).toMatch(/^error: .* line 3: the line is indented with a tab\n.*use spaces$/);
    });
});
