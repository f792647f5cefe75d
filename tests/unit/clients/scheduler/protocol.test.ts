import { parseMasterAddress, type TaskReference } from "../../../../clients/scheduler";
import { backoffMs } from "../../../../clients/scheduler/subscription";
import { initialState, type Input, parseRedirectHost, type State, step } from "../../../../clients/scheduler/protocol";
import { Reconciler } from "../../../../clients/scheduler/reconciler";
import { below, chance, SEEDS } from "./random";

test("pauses double up to their limit, and half of each is random", () => {
    const limits = { baseMs: 100, maxMs: 1000 };
    const pauses = [1, 2, 3, 4, 5, 50, 5000].map((failures) => [
        backoffMs(failures, 0, limits),
        backoffMs(failures, 1, limits),
    ]);
    expect(pauses).toEqual([
        [50, 100],
        [100, 200],
        [200, 400],
        [400, 800],
        [500, 1000],
        [500, 1000],
        [500, 1000],
    ]);
});

test.each([
    ["//m1:5050/api/v1/scheduler", "m1:5050"],
    ["http://10.0.0.1:5050", "10.0.0.1:5050"],
    ["https://m1:5050/", "m1:5050"],
    ["/relative", undefined],
    [undefined, undefined],
])("a redirect to %s names the leader %s", (location, host) => expect(parseRedirectHost(location)).toBe(host));

test("the address of a master is read from its node in ZooKeeper", () => {
    const node =
        '{"address":{"hostname":"bm1","ip":"10.0.0.11","port":5050},"ip":184549386,"pid":"master@10.0.0.11:5050"}';
    expect(parseMasterAddress(node)).toBe("10.0.0.11:5050");
    expect(parseMasterAddress("{}")).toBeUndefined();
});

describe("reconciliation", () => {
    const task = (id: number): TaskReference => ({ task_id: { value: `t${id}` } });

    test("requests at most a thousand tasks per call, and unknown tasks at the end", () => {
        const calls = new Reconciler().start(Array.from({ length: 2500 }, (_, id) => task(id)));
        expect(calls.map((tasks) => tasks.length)).toEqual([1000, 1000, 500, 0]);
    });

    test("repeats requests with growing pauses until every task is answered", () => {
        const reconciler = new Reconciler({ baseMs: 10, maxMs: 30 });
        reconciler.start([task(1), task(2)]);
        expect([1, 2, 3].map(() => reconciler.planRepetition()?.delayMs)).toEqual([10, 20, 30]);
        reconciler.markAnswered("t1");
        expect(reconciler.planRepetition()?.listTasks()).toEqual([[task(2)]]);
        reconciler.markAnswered("t2");
        expect(reconciler.planRepetition()).toBeUndefined();
    });
});

describe("the protocol", () => {
    const options = { name: "f" };
    const inputs: Input[] = [
        { type: "start" },
        { type: "leaderFound", master: "m1:5050" },
        { type: "leaderFound", master: undefined },
        { type: "opened", streamId: "s" },
        { type: "refused", status: 307, body: "", location: "//m2:5050/" },
        { type: "refused", status: 503, body: "" },
        { type: "refused", status: 401, body: "" },
        { type: "event", event: { type: "SUBSCRIBED", subscribed: { framework_id: { value: "id" } } } },
        { type: "event", event: { type: "HEARTBEAT" } },
        { type: "event", event: { type: "OFFERS", offers: { offers: [] } } },
        { type: "lost", reason: "cut" },
        { type: "silent", silenceMs: 1000 },
        { type: "leaderChanged", master: "m2:5050" },
        { type: "leaderChanged", master: undefined },
    ];

    test("never has two connections, is never stuck, and delivers events only while subscribed", () => {
        // One expectation at the end, as 40,000 would take longer than the steps themselves.
        const violations: unknown[] = [];
        for (const seed of SEEDS) {
            const random = chance(seed);
            let state: State = initialState();
            let connections = 0;
            let isSearching = true;
            for (let count = 0; count < 200 && state.phase !== "ended"; count++) {
                const input = inputs[below(random, inputs.length)] ?? { type: "start" };
                if (input.type === "leaderFound" && state.phase === "detached") isSearching = false;
                const [next, effects] = step(state, input, options);
                state = next;
                for (const { type } of effects) {
                    if (type === "connect") connections += 1;
                    if (type === "disconnect" || type === "end") connections = 0;
                    if (type === "findLeader") isSearching = true;
                    if (type === "deliver" && state.phase !== "subscribed") violations.push({ seed, count, type });
                }
                const isConnected = state.phase === "subscribing" || state.phase === "subscribed";
                if (connections !== Number(isConnected)) violations.push({ seed, count, connections });
                if (state.phase === "detached" && !isSearching) violations.push({ seed, count, isSearching });
            }
        }
        expect(violations).toEqual([]);
    });

    test("accepts no input after its end", () => {
        const [ended] = step(initialState(), { type: "stop" }, options);
        for (const input of inputs) expect(step(ended, input, options)).toEqual([ended, []]);
    });
});
