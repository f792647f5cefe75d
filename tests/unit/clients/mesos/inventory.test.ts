import { isActive, parseAgentState } from "../../../../clients/mesos/inventory";

const executorOf = (id: string) => ({ tasks: [{ id, state: "TASK_RUNNING" }] });

test("the tasks of an ended executor have ended, whatever state the agent lists", () => {
    const { tasks } = parseAgentState({
        id: "S0",
        hostname: "w1",
        frameworks: [
            { id: "f1", name: "one", executors: [executorOf("live")], completed_executors: [executorOf("ended")] },
        ],
        completed_frameworks: [{ id: "f2", name: "two", completed_executors: [executorOf("torn down")] }],
    });
    expect(tasks.map((task) => [task.id, isActive(task)])).toEqual([
        ["live", true],
        ["ended", false],
        ["torn down", false],
    ]);
});
