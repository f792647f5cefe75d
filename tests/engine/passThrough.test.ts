/** Pulumi's own commands through `pulumi-mesos`, in a project whose only stack is not selected. */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { Stack } from "./stack";

const command = join(__dirname, "..", "..", "cli", "pulumi-mesos.mjs");
const stack = new Stack({});
afterAll(() => stack.remove());

const pulumiMesos = (...args: string[]) =>
    spawnSync(process.execPath, [command, ...args], { cwd: stack.dir, env: stack.env(), encoding: "utf8" });

test("a value after -- may start with a dash", () => {
    expect(pulumiMesos("config", "set", "opt", "--", "-Xmx1g")).toMatchObject({ status: 0, stderr: "" });
    expect(pulumiMesos("config", "get", "opt").stdout).toBe("-Xmx1g\n");
});

test("help, errors and exit status are Pulumi's", () => {
    expect(pulumiMesos("up", "--help").stdout).toContain("--skip-preview");
    const { status, stderr } = pulumiMesos("whoami", "--nonsense");
    expect(stderr).toContain("unknown flag: --nonsense");
    expect(status).toBe(spawnSync("pulumi", ["whoami", "--nonsense"], { env: stack.env() }).status);
});
