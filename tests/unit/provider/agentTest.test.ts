import type { Ssh } from "../../../clients/ssh/ssh";
import { HostError, HostUnreachableError } from "../../../common/errors";
import { AgentTester } from "../../../provider/rollout/agentTest";
import { agentService, hostConfig } from "../../fakes/host";

jest.mock("../../../clients/scheduler/testTask", () => ({
    LEAST_RESOURCES: {},
    runTestTask: () =>
        Promise.resolve({ kind: "failed", reason: "is still in TASK_STAGING", frameworkId: "F", taskId: "T" }),
}));

function testAgent(runCommand: Ssh["runCommand"]) {
    const masters = {
        findLeader: () => Promise.resolve({ name: "m1", address: "127.0.0.1", port: 5050 }),
        readPath: () => Promise.resolve({ slaves: [] }),
    };
    const plain = hostConfig("a1", agentService);
    const testTasks = { principal: "marathon", roles: ["services"], user: "nobody" };
    const config = { ...plain, rollout: { ...plain.rollout, testTasks } };
    const tester = new AgentTester({ runCommand } as Ssh, () => masters);
    return tester.testAgent({ config, info: jest.fn(), warn: jest.fn() }, { id: "S0", hostname: "a1" });
}

test("a failed test task is reported with the end of its stderr, if that can be read", async () => {
    await expect(testAgent(() => Promise.resolve("no such user\n"))).rejects.toThrow(
        /TASK_STAGING\n.*stderr:\n +no such user\n/,
    );
    await expect(testAgent(() => Promise.reject(new HostError("a1", "test task", "exit status 2")))).rejects.toThrow(
        /TASK_STAGING\n +fix: /,
    );
});

test("a host that is lost during its test task is reported as unreachable", async () => {
    const lost = new HostUnreachableError("a1", "test task", "no route to host");
    await expect(testAgent(() => Promise.reject(lost))).rejects.toBe(lost);
});
