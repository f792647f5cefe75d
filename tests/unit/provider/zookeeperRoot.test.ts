/** Permissions of ZooKeeper's root. That the real server enforces them is tested on the lab. */
import type { Credential } from "../../../clients/credential";
import { type Acl, digestId, OPEN_ACL } from "../../../clients/zookeeper/acl";
import { toDigest } from "../../../clients/zookeeper/client";
import { ERROR_CODE, ZooKeeperError } from "../../../clients/zookeeper/errors";
import { applyRootPolicy, followsRootPolicy } from "../../../clients/zookeeper/root";
import type { Context } from "../../../provider/resources/resource";
import { zookeeperRootType } from "../../../provider/resources/zookeeperRoot";
import { changed, planOf } from "../site/sites";

const owner = { principal: "mesos", secret: "one" };
const marathon = { principal: "marathon", secret: "two" };
const inputs = {
    servers: [],
    connection: {},
    mode: "auto",
    owner,
    users: [marathon],
    paths: ["/mesos", "/a/marathon"],
};
const entry = (login: Credential, perms: number): Acl => ({ perms, scheme: "digest", id: digestId(toDigest(login)) });
const world = (perms: number): Acl => ({ perms, scheme: "world", id: "anyone" });

function setUp(otherNodes: string[] = [], root = OPEN_ACL, masterNodes = ["log_replicas", "json.info_0000000001"]) {
    const acls = new Map([["/", root]]);
    const warnings: string[] = [];
    const sessionOf = (logins: readonly Credential[]) => ({
        getChildren: (path: string) =>
            Promise.resolve(path === "/" ? ["zookeeper", "mesos", "a", ...otherNodes] : masterNodes),
        getAcl: (path: string) => Promise.resolve([...(acls.get(path) ?? OPEN_ACL)]),
        setAcl(path: string, acl: readonly Acl[]) {
            const ids = ["anyone", ...logins.map(toDigest).map(digestId)];
            if (!(acls.get(path) ?? OPEN_ACL).some(({ id, perms }) => ids.includes(id) && perms >= 16))
                return Promise.reject(new ZooKeeperError(ERROR_CODE.noAuth, path));
            acls.set(path, acl);
            return Promise.resolve();
        },
    });
    const type = zookeeperRootType({
        claimRoot: (_, policy, former = []) => applyRootPolicy(sessionOf([policy.owner, ...former]), policy),
        isRootOwned: (_, policy) => followsRootPolicy(sessionOf([policy.owner]), policy),
        releaseRoot: () => Promise.reject(new Error("no server answers")),
    });
    const context: Context = { urn: "u", name: "root", log: (_, line) => void warnings.push(line) };
    return { type, context, acls, warnings };
}

test("only the owner may change permissions and quotas, and only the site may create top-level nodes", async () => {
    const { type, context, acls, warnings } = setUp();
    await type.create(inputs, true, context);
    expect(acls.get("/")).toEqual(OPEN_ACL);
    await type.create(inputs, false, context);
    expect(acls.get("/")).toEqual([entry(owner, 31), entry(marathon, 13), world(1)]);
    expect(acls.get("/zookeeper/quota")).toEqual([entry(owner, 31), world(1)]);
    expect((await type.read("/", inputs, {}, context))?.inputs).toEqual(inputs);
    expect(warnings).toEqual([]);
});

test("the masters' node is closed if an agent has created it, unless the masters do not log in either", async () => {
    const { type, context, acls } = setUp();
    // As while a cluster is taken over.
    acls.set("/mesos/json.info_0000000001", [world(1), entry(owner, 31)]);
    await type.create(inputs, false, context);
    expect(acls.has("/mesos")).toBe(false);
    acls.set("/mesos/log_replicas", [world(1), entry(owner, 31)]);
    expect((await type.read("/", inputs, {}, context))?.inputs).not.toEqual(inputs);
    await type.update("/", inputs, inputs, false, context);
    expect(acls.get("/mesos")).toEqual([entry(owner, 31), world(1)]);
    expect((await type.read("/", inputs, {}, context))?.inputs).toEqual(inputs);
});

test.each([
    ["before any master", "auto", [], true],
    ["before any master", "exclusive", [], true],
    ["before any master", "shared", [], false],
    ["after a master has only joined the election", "shared", ["json.info_0000000001"], true],
    ["after a master has only joined the log", "shared", ["log_replicas"], true],
    ["with another client's node in it", "auto", ["log_replicas", "other"], false],
])("the masters' node, open %s, in the mode %s", async (_, mode, nodes, isClosed) => {
    const { type, context, acls } = setUp([], OPEN_ACL, nodes);
    for (const name of nodes) acls.set(`/mesos/${name}`, [world(1), entry(owner, 31)]);
    await type.create({ ...inputs, mode }, false, context);
    expect(acls.get("/mesos")).toEqual(isClosed ? [entry(owner, 31), world(1)] : undefined);
});

test("clients that already use the ensemble keep working until the stack file excludes them", async () => {
    const { type, context, acls, warnings } = setUp(["kafka"]);
    await type.create(inputs, false, context);
    expect(acls.get("/")).toContainEqual(world(13));
    expect(warnings).toEqual([expect.stringContaining("others use it: /kafka")]);
    for (const mode of ["exclusive", "auto"]) {
        await type.update("/", inputs, { ...inputs, mode }, false, context);
        expect(acls.get("/")).toContainEqual(world(1));
    }
});

test("new passwords replace the old ones, and a framework that leaves can still delete its node", async () => {
    const { type, context, acls } = setUp();
    const [newOwner, newUser] = [
        { ...owner, secret: "three" },
        { ...marathon, secret: "four" },
    ];
    const renewed = { ...inputs, owner: newOwner, users: [newUser] };
    await type.create(inputs, false, context);
    await type.update("/", inputs, renewed, false, context);
    await type.update("/", renewed, { ...renewed, users: [] }, false, context);
    expect(acls.get("/")).toEqual([entry(newOwner, 31), entry(newUser, 13), world(1)]);
});

test("a root of somebody else is reported and left alone", async () => {
    const { type, context, acls, warnings } = setUp([], [world(1)]);
    await type.create(inputs, false, context);
    expect([...acls]).toEqual([["/", [world(1)]]]);
    expect(warnings).toEqual([expect.stringContaining("belongs to somebody else")]);
});

test("a refresh finds an open root, and an ensemble that is down does not block destroy", async () => {
    const { type, context, warnings } = setUp();
    const seen = await type.read("/", inputs, {}, context);
    expect(type.diff(seen?.inputs ?? {}, inputs, context).changes).toHaveLength(1);
    await type.delete("/", inputs, {}, context);
    expect(warnings.at(-1)).toContain("no server answers");
});

test.each([
    [{}, "auto"],
    [{ marathon: { existing: { urls: ["http://m:8080"] } } }, "shared"],
    [{ "zookeeper root": "unmanaged" }, undefined],
    [{ zookeeper: { existing: { servers: ["z:2181"] } } }, undefined],
])("with %j the planned mode is %s", (changes, mode) => {
    expect(planOf(changed(changes)).zookeeper.root?.mode).toBe(mode);
});
