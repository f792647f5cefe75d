/** The verbs of `pulumi-mesos` on the lab's stack. */
import type { TaskList } from "../../../operations/observe/tasks/taskList";
import { QUORUM } from "./hosts";
import { copyDir } from "./places";
import { type Result, Running } from "./processes";
import { tell } from "./steps";

export function startVerb(verb: string, ...args: string[]): Running {
    tell(`pulumi-mesos ${verb} ${args.join(" ")}`);
    return new Running(verb, process.execPath, ["cli/pulumi-mesos.mjs", verb, "-s", "lab", ...args], {
        cwd: copyDir(),
        timeoutSec: 900,
    });
}

export const tryVerb = (verb: string, ...args: string[]): Promise<Result> => startVerb(verb, ...args).ended;

/** A verb that must succeed. @returns its standard output */
export async function mustVerb(verb: string, ...args: string[]): Promise<string> {
    const { code, text, stdout } = await tryVerb(verb, ...args);
    if (code !== 0) throw new Error(`pulumi-mesos ${verb} ${args.join(" ")}: exit status ${code}\n${text}`);
    return stdout;
}

export const listRunning = async (name: string): Promise<TaskList["tasks"]> =>
    (JSON.parse(await mustVerb("tasks", name, "--json")) as TaskList).tasks.filter(({ state }) => state === "running");

/** Each everyday verb once, for suites whose site has other certificates or logins than the usual one. It restarts the app. */
export async function expectEverydayVerbs(app: string, job: string): Promise<void> {
    const before = await listRunning(app);
    expect(before[0]?.used.memMiB).toBeGreaterThan(0);
    expect(await mustVerb("logs", app)).not.toBe("");
    expect(await mustVerb("logs", QUORUM[0], "master", "-n", "1")).toContain("mesos-master: ");
    expect(await mustVerb("exec", app, "--", "echo", "inside")).toBe("inside\n");
    expect(await mustVerb("restart", app)).toContain("is restarted");
    const after = await listRunning(app);
    expect(after.filter(({ id }) => before.every((old) => old.id !== id))).toHaveLength(before.length);
    const run: unknown = JSON.parse(await mustVerb("run", job, "--wait", "--json"));
    expect(run).toMatchObject({
        state: "succeeded",
        tasks: [{ state: "finished", stdout: expect.stringMatching(/./) as string }],
    });
}
