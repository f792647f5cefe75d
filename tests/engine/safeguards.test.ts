/** What `pulumi-mesos up` adds to the real engine. */
import { spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { hostTest } from "../support/hostTest";
import { until } from "../support/until";
import { Command, COMMAND_FILE, HOSTLESS_SITE } from "./command";
import { Stack } from "./stack";

/** With each kind of value, which the history must give back as it is. */
const site = {
    ...HOSTLESS_SITE,
    vars: { whole: 3, fraction: 0.5, digits: "3", flag: true, list: [], map: {}, none: null },
};
const stack = new Stack(site);
const pathOf = (name: string): string => join(stack.dir, name);
const startUp = (cwd = stack.dir, env: NodeJS.ProcessEnv = {}): Command =>
    new Command(["up", "--yes", "--skip-preview"], cwd, { ...stack.env(), ...env });
const ROLLBACK = { PULUMI_MESOS_CONFIRM: "beta:rollback:checkout" };
const PROGRAM = `new pulumi.CustomResource("mesos:index:GeneratedSecret", "word", { length: 32 });`;

beforeAll(async () => {
    stack.useBareProgram(PROGRAM);
    await startUp().succeed();
});
afterAll(() => stack.remove());

test("an unattended up from another folder needs a consent, and clears a pending creation whose resource exists", async () => {
    const file = pathOf("state/.pulumi/stacks/pulumi-mesos/test.json");
    const state = JSON.parse(readFileSync(file, "utf8")) as { checkpoint: { latest: { resources: object[] } } };
    const { latest } = state.checkpoint;
    Object.assign(latest, { pending_operations: [{ type: "creating", resource: latest.resources.at(-1) }] });
    writeFileSync(file, JSON.stringify(state));
    stack.declare({ ...site, cluster: "beta" });
    mkdirSync(pathOf("copy"));
    for (const name of ["Pulumi.yaml", "Pulumi.test.yaml", "program.js", "mesos-plugin"])
        cpSync(pathOf(name), pathOf(`copy/${name}`), { recursive: true });

    const refusal = expect.stringContaining("beta:rollback:checkout") as string;
    expect(await startUp(pathOf("copy")).ended).toEqual({ status: 1, text: refusal });
    const text = await startUp(pathOf("copy"), ROLLBACK).succeed();
    expect(text).toMatch(/may undo it\n +last deployed at .* by \S+@\S+ in .*\n.*\n +change cluster\n +fix/);
    expect(text).toContain("cleared the pending creation of word");
    expect(readFileSync(file, "utf8")).not.toContain("pending_operations");
});

hostTest("script")("in a terminal, the first folder is now asked", () => {
    const line = `"${process.execPath}" "${COMMAND_FILE}" up -s test`;
    const options = { cwd: stack.dir, env: stack.env(), input: "n\n", encoding: "utf8", timeout: 120_000 } as const;
    const { status, stdout } = spawnSync("script", ["-qec", line, "/dev/null"], options);
    expect(stdout).toMatch(/Continue with this checkout\?[^]*nothing was changed/);
    expect(status).toBe(1);
});

test.each([
    ["the process group", -1],
    ["the command alone", 1],
])("one SIGINT to %s is one for the engine", async (_, sign) => {
    const mark = pathOf("started");
    rmSync(mark, { force: true });
    // It ignores the cancellation for a while, as a rollout does.
    stack.useBareProgram(`${PROGRAM} process.on("SIGINT", () => setTimeout(process.exit, 1000));
        require("fs").writeFileSync(${JSON.stringify(mark)}, ""); setTimeout(() => {}, 60000);`);
    const up = startUp(stack.dir, ROLLBACK);
    await until(() => existsSync(mark), 300_000);
    process.kill(sign * up.pid, "SIGINT");
    expect((await up.ended).text.match(/received; (cancelling|terminating)/g)).toEqual(["received; cancelling"]);
});
