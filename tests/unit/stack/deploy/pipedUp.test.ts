import { withPending } from "../../../../provider/pending";
import { runUp } from "../../../../stack/deploy/pipedUp";
import { capture } from "../../cli/runCommandLine";

const resource = (name: string, more: object = {}) => ({
    urn: `urn:pulumi:s::p::mesos:index:HostConfig::${name}`,
    custom: true,
    created: name,
    modified: "1",
    ...more,
});

/** @param states before and after; undefined cannot be exported */
async function up(states: (object[] | undefined)[], args = ["up", "--yes"], isTerminal = false) {
    const run = jest.fn<Promise<number>, [readonly string[]]>(() => Promise.resolve(7));
    const query = () => {
        const resources = states.shift();
        return Promise.resolve({
            code: resources ? 0 : 1,
            stdout: JSON.stringify({ deployment: { resources } }),
            stderr: "",
        });
    };
    const { stdout } = await capture(async () => expect(await runUp(args, { query, run }, isTerminal)).toBe(7));
    return { stdout, args: run.mock.calls[0]?.[0] };
}

test("a piped up leaves out the outputs, and names what has changed", async () => {
    const before = ["same", "oldName", "zk1", "vm", "gone", "down"].map((name) => resource(name));
    const after = [
        ...["same", "w1", "w2", "w3"].map((name) => resource(name)),
        resource("newName", { created: "oldName" }),
        resource("component", { custom: false }),
        resource("zk1", { modified: "2" }),
        resource("vm", { created: "2" }),
        resource("vm", { delete: true }),
        resource("down", { modified: "2", outputs: withPending({}, { reason: "no route" }) }),
        resource("web", { initErrors: ["late"] }),
    ];
    expect(await up([before, after])).toEqual({
        args: ["up", "--suppress-outputs", "--yes"],
        stdout: `Changes:
    3 created: w[1-3]
    1 updated: zk1
    1 replaced: vm
    1 deleted: gone
    1 pending: down
    1 unfinished: web
`,
    });
});

test("many names fit in one line", async () => {
    const many = Array.from({ length: 99 }, (_, index) => resource(`app${index}-1`));
    expect((await up([[], many])).stdout).toMatch(/^Changes:\n {4}99 created: .{80,90}, …\n$/);
});

test("a state that cannot be read is not taken for an empty one", async () => {
    expect((await up([[resource("a")], undefined])).stdout).toBe("");
});

test.each([
    [["up"], true],
    [["up", "-yj"], false],
])("%j (terminal: %s) prints only what the engine prints", async (args, isTerminal) => {
    expect(await up([[], [resource("a")]], args, isTerminal)).toEqual({ args, stdout: "" });
});
