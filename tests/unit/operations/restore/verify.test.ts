import { HttpError } from "../../../../clients/http/group";
import { waitForApps } from "../../../../operations/restore/verify";
import { liveApp } from "../../../fakes/completeAnswers";

/** @param alive the result of its health check, if there is one */
const task = (slaveId: string, alive?: boolean, state = "TASK_RUNNING") => ({
    slaveId,
    state,
    healthCheckResults: alive === undefined ? [] : [{ alive }],
});

const web = (...tasks: ReturnType<typeof task>[]) => ({
    id: "/web",
    instances: 2,
    healthChecks: [{ path: "/" }],
    tasks,
    tasksRunning: tasks.filter(({ state }) => state === "TASK_RUNNING").length,
    tasksHealthy: tasks.filter(({ healthCheckResults }) => healthCheckResults[0]?.alive === true).length,
    tasksUnhealthy: tasks.filter(({ healthCheckResults }) => healthCheckResults[0]?.alive === false).length,
});

const withoutChecks = (...tasks: ReturnType<typeof task>[]) => ({ ...web(...tasks), healthChecks: [] });

/** Marathon lists these states of one app in turn. A further request fails the test. */
const answerInTurn = (...apps: object[]) => ({
    listApps() {
        expect(apps).not.toEqual([]);
        return Promise.resolve(apps.splice(0, 1).map(liveApp));
    },
});

test.each([
    ["passes its check", web(task("a", true), task("b", true)), []],
    ["needs no check", withoutChecks(task("a"), task("b")), []],
    ["fails its check", web(task("a", true), task("b", false)), ["/web: 1 of 2 instances are healthy"]],
    ["has not passed its check yet", web(task("a", true), task("b")), ["/web: 1 of 2 instances are healthy"]],
])("the problems of an app whose second instance %s", async (_, app, problems) => {
    expect(await waitForApps(answerInTurn(app), 0)).toEqual({ taskCount: 2, problems });
});

test("only the named apps can be problems", async () => {
    expect((await waitForApps(answerInTurn(web()), 60, { only: ["/db"] })).problems).toEqual([]);
});

test("a Marathon that refuses to list its apps is a problem", async () => {
    const listApps = () => Promise.reject(new HttpError(401, "Unauthorized", "refused"));
    const { problems } = await waitForApps({ listApps }, 0);
    expect(problems).toEqual(["Marathon does not list its apps: HTTP 401"]);
});

describe("with a missing agent", () => {
    const check = (...apps: object[]) => waitForApps(answerInTurn(...apps), 60, { missingIds: ["down"] });
    const oneIsMissing = { taskCount: 1, problems: ["/web: 1 of 2 instances are healthy; 1 is on a missing agent"] };

    test.each([
        ["runs", withoutChecks(task("up"), task("down"))],
        ["is healthy", web(task("up", true), task("down", true))],
        ["fails its check", web(task("up", true), task("down", false))],
        ["is being killed", web(task("up", true), task("down", false, "TASK_KILLING"))],
        ["is unreachable", web(task("up", true), task("down", undefined, "TASK_UNREACHABLE"))],
    ])("its instance neither counts nor is waited for, if Marathon says that it %s", async (_, app) => {
        expect(await check(app)).toEqual(oneIsMissing);
    });

    test("the instances on other agents are still waited for", async () => {
        const answers = [web(task("up"), task("down")), web(task("up", true), task("down"))];
        expect(await check(...answers)).toEqual(oneIsMissing);
    });

    test("an instance that has been replaced is no problem", async () => {
        const app = withoutChecks(task("up"), task("up"), task("down"));
        expect(await check(app)).toEqual({ taskCount: 2, problems: [] });
    });
});
