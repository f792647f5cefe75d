import { CrashLoop } from "../../../../clients/marathon/crashLoop";
import type { AppStatus } from "../../../../clients/marathon/status";

test.each([
    ["keeps failing", [1, 2, 3, 4], 0, 3, true],
    ["has failed once and now starts slowly", [1, 1, 1, 1], 0, 3, false],
    ["has a healthy instance", [1, 2, 3, 4], 1, 3, false],
    ["has already lost its old instances", [1, 2, 3, 4], 0, 0, true],
])("an update that %s", (_, marks, healthy, running, isGivenUp) => {
    const log = jest.fn();
    const loop = new CrashLoop("/web", log);
    const lastFailure = { state: "TASK_FAILED", host: "a", message: "exited with status 1" };
    marks.forEach((mark, step) => {
        const status = { running, newest: { running: healthy, healthy }, lastFailure, restartMark: String(mark) };
        loop.observe(status as AppStatus, step * 20_000);
    });
    expect(loop.hasLasted(60)).toBe(isGivenUp);
    expect(log.mock.calls).toEqual([[expect.stringContaining("TASK_FAILED on a: exited with status 1")]]);
});
