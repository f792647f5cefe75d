import { waitForApps } from "../../../../operations/restore/verify";

const answer = (status: number, body: unknown) => ({
    requestJson: () => Promise.resolve({ status, body, headers: {} }),
});
const app = (id: string, tasksUnhealthy: number) => ({ id, instances: 3, tasksRunning: 3, tasksUnhealthy });

test("apps without all healthy instances are problems", async () => {
    expect(await waitForApps(answer(200, { apps: [app("/a", 0), app("/b", 2)] }), 0)).toEqual({
        taskCount: 6,
        problems: ["/b: 1 of 3 instances are healthy"],
    });
});

test("a Marathon that refuses to list its apps is a problem", async () => {
    const { problems } = await waitForApps(answer(401, "Unauthorized"), 0);
    expect(problems).toEqual(["Marathon does not list its apps: HTTP 401"]);
});

describe("with a missing agent", () => {
    const task = (slaveId: string, alive?: boolean, state = "TASK_RUNNING") => ({
        slaveId,
        state,
        healthCheckResults: alive === undefined ? [] : [{ alive }],
    });
    const web = (...tasks: ReturnType<typeof task>[]) => ({
        id: "/web",
        instances: 2,
        tasks,
        tasksRunning: tasks.filter(({ state }) => state === "TASK_RUNNING").length,
        tasksUnhealthy: tasks.filter(({ healthCheckResults }) => healthCheckResults[0]?.alive === false).length,
    });

    /** Marathon gives these answers in turn. A further request fails the test. */
    async function check(...apps: object[]) {
        const requestJson = (_method: string, path: string) => {
            expect(path).toContain("embed=apps.tasks");
            expect(apps).not.toEqual([]);
            return Promise.resolve({ status: 200, body: { apps: [apps.shift()] }, headers: {} });
        };
        return waitForApps({ requestJson }, 60, { missingIds: ["down"] });
    }

    const oneIsMissing = { taskCount: 1, problems: ["/web: 1 of 2 instances are healthy; 1 is on a missing agent"] };

    test.each([
        ["runs", task("down")],
        ["was healthy", task("down", true)],
        ["fails its check", task("down", false)],
        ["is being killed", task("down", false, "TASK_KILLING")],
        ["is unreachable", task("down", undefined, "TASK_UNREACHABLE")],
    ])("its instance neither counts nor is waited for, if Marathon says that it %s", async (_, stranded) => {
        expect(await check(web(task("up", true), stranded))).toEqual(oneIsMissing);
    });

    test("the instances on other agents are still waited for", async () => {
        const answers = [web(task("up", false), task("down")), web(task("up", true), task("down"))];
        expect(await check(...answers)).toEqual(oneIsMissing);
    });

    test("an instance that has been replaced is no problem", async () => {
        expect(await check(web(task("up"), task("up"), task("down")))).toEqual({ taskCount: 2, problems: [] });
    });
});
