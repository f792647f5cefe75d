import type { ZooKeeperClient } from "../../../clients/zookeeper/client";
import { zookeeperOwnerType } from "../../../provider/resources/zookeeperOwner";

const inputs = {
    servers: ["10.0.0.1:2181"],
    path: "/marathon",
    owner: { principal: "marathon", secret: "now" },
    connection: { address: "10.0.0.1", user: "root" },
};
const messages: string[] = [];
const context = { urn: "u", name: "marathon", log: (_: string, line: string) => void messages.push(line) };

function setUp(answers: Partial<ZooKeeperClient> = {}) {
    messages.length = 0;
    const calls: string[] = [];
    const client = {
        takeOwnership: ({ path }: { path: string }, { secret }: { secret: string }) => {
            calls.push(`${path} ${secret}`);
            return Promise.resolve(7);
        },
        isSoleOwner: () => Promise.resolve(true),
        ...answers,
    } as unknown as ZooKeeperClient;
    return { type: zookeeperOwnerType(client), calls };
}

test("a previous password is locked out by a creation and an update, never by a preview", async () => {
    const { type, calls } = setUp();
    await type.create(inputs, true, context);
    await type.update("/marathon", inputs, inputs, true, context);
    expect(calls).toEqual([]);
    expect(await type.create(inputs, false, context)).toEqual({ id: "/marathon", outputs: {} });
    await type.update("/marathon", inputs, inputs, false, context);
    expect(calls).toEqual(["/marathon now", "/marathon now"]);
    expect(messages).toEqual(["marathon: the previous password no longer gives access to 7 nodes of /marathon"]);
});

test("an update also logs in with the previous password, because the build store's nodes are not shared first", async () => {
    const takeOwnership = jest.fn(() => Promise.resolve(1));
    const next = { ...inputs, owner: { ...inputs.owner, secret: "next" } };
    await setUp({ takeOwnership }).type.update("/marathon", inputs, next, false, context);
    expect(takeOwnership).toHaveBeenCalledWith(expect.anything(), next.owner, [inputs.owner]);
});

test("the nodes are deleted only on request, and a ZooKeeper that is down does not stop that run", async () => {
    const removeSubtree = jest.fn(() => Promise.reject(new Error("no session")));
    const { type } = setUp({ removeSubtree });
    for (const deletesNodes of [false, true]) await type.delete("/marathon", { ...inputs, deletesNodes }, {}, context);
    expect([removeSubtree.mock.calls.length, messages]).toEqual([1, ["/marathon stays in ZooKeeper: no session"]]);
});

test("a new address changes nothing, a new password is an update, a new path a replacement", () => {
    const { type } = setUp();
    const diff = (changes: object) => type.diff(inputs, { ...inputs, ...changes }, context);
    expect(diff({ servers: ["x:1"], connection: { address: "y", user: "z" } }).changes).toEqual([]);
    expect(diff({ owner: { principal: "marathon", secret: "next" } })).toEqual({
        changes: [{ path: ["owner", "secret"], kind: "update" }],
        replaces: [],
    });
    expect(diff({ path: "/other" }).replaces).toEqual([["path"]]);
});

test("the error has a fix when ZooKeeper refuses", async () => {
    const { type } = setUp({ takeOwnership: () => Promise.reject(new Error("not allowed")) });
    await expect(type.create(inputs, false, context)).rejects.toThrow(
        /^\/marathon in ZooKeeper cannot be restricted to its owner: not allowed\n {2}fix: /,
    );
});

test("a refresh detects another password, and keeps the state while ZooKeeper is out of reach", async () => {
    const open = setUp({ isSoleOwner: () => Promise.resolve(false) });
    expect(await open.type.read("/marathon", inputs, {}, context)).toMatchObject({
        inputs: { owner: { principal: "marathon", secret: "" } },
    });
    expect(messages).toEqual(["marathon: /marathon is also accessible with a password other than its owner's"]);
    const away = setUp({ isSoleOwner: () => Promise.reject(new Error("no ZooKeeper server gave a session")) });
    expect(await away.type.read("/marathon", inputs, {}, context)).toMatchObject({ inputs });
    expect(messages).toEqual(["marathon: kept as recorded: no ZooKeeper server gave a session"]);
});
