/** The plugin changes nothing without the site's lock. */
import { updateRunContext } from "../../../../common/runContext";
import { describeUser } from "../../../../provider/lock/holder";
import { createPluginLock, lockChanges } from "../../../../provider/lock/lockedTypes";
import type { Context, ResourceType } from "../../../../provider/resources/resource";
import { DOWN, heldBy, holderOf, pass, scriptSessions, toHost, watch } from "./sessions";

jest.mock("../../../../clients/ssh/ssh", () => ({ startCommand: jest.fn() }));

const { replies, sessions, signals, listOwned } = scriptSessions();
const server = (host: string, kind = "zookeeper", more = {}) => ({ ...toHost(host), service: { kind }, ...more });

function openPlugin() {
    const [change, log, onLost] = [jest.fn().mockResolvedValue("result"), jest.fn(), jest.fn()];
    const type = { check: () => "checked", create: change, update: change, delete: change };
    const lock = createPluginLock(onLost);
    const types = lockChanges(lock, { HostConfig: type, MarathonApp: type } as unknown as Record<string, ResourceType>);
    const { HostConfig: host, MarathonApp: app } = types as Record<"HostConfig" | "MarathonApp", ResourceType>;
    const context: Context = { urn: "", name: "", log };
    const declare = (inputs = server("m1")) => host.check(inputs, undefined, context);
    return { host, app, context, declare, change, log, onLost };
}

test("the first change locks the hosts of ZooKeeper and the masters, unless they are offline", async () => {
    const { app, context, declare, change } = openPlugin();
    expect(declare()).toBe("checked");
    void declare(server("m2", "mesosMaster"));
    void declare(server("m3", "mesosMaster", { offline: true }));
    void declare(server("w1", "mesosAgent"));
    void app.check(server("app"), undefined, context);
    expect(sessions).toEqual([]);
    change.mockImplementation(listOwned);
    const results = Promise.all([app.create({}, false, context), app.update("id", {}, {}, false, context)]);
    await pass(50);
    expect(await results).toEqual([0, 1].map(() => ["m1", "m2"]));
    expect(sessions).toHaveLength(2);
});

test("beside another command it previews, but changes nothing", async () => {
    process.env["PULUMI_MESOS_LOCK_WAIT"] = "0";
    replies.set("m1", heldBy(holderOf("reboot")));
    const { app, context, declare, change } = openPlugin();
    void declare();
    const changes = [
        app.create({}, false, context),
        app.update("id", {}, {}, false, context),
        app.delete("id", {}, {}, context),
    ].map(watch);
    await pass(50);
    for (const { now } of changes) expect(now).toContain('locked by "reboot"');
    expect(change).not.toHaveBeenCalled();
    expect(await app.create({}, true, context)).toBe("result");
    expect(await app.update("id", {}, {}, true, context)).toBe("result");
});

test("a destroy, which checks nothing, locks the first server that it deletes", async () => {
    const { host, context, change } = openPlugin();
    for (const name of ["m1", "m2"]) void host.delete(name, server(name), {}, context);
    await pass(50);
    expect(listOwned()).toEqual(["m1"]);
    expect(change.mock.calls).toEqual(["m1", "m2"].map((name) => [name, server(name), {}, context]));
});

test("the user is warned if no host keeps the lock", async () => {
    replies.set("m1", DOWN);
    const { app, context, declare, log } = openPlugin();
    void declare();
    void app.create({}, false, context);
    await pass(50);
    expect(log.mock.calls).toEqual([["warning", expect.stringContaining("not locked")]]);
});

describe.each([
    ["a plain pulumi up", undefined, `${describeUser()}/${process.ppid}`, 2000],
    ["a verb", holderOf("reboot", { id: "of-the-verb" }), "of-the-verb", 15_000],
])("the plugin of %s", (_, holder, id, delayMs) => {
    /** One change has ended, and the lock expires during the next. */
    async function loseLock() {
        updateRunContext({ holder: holder && { ...holder } });
        const plugin = openPlugin();
        void plugin.declare();
        void plugin.app.create({}, false, plugin.context);
        await pass(50);
        plugin.change.mockImplementation(() => jest.setSystemTime(3_600_000));
        const answer = watch(plugin.app.create({}, false, plugin.context));
        await pass(0);
        return { ...plugin, answer };
    }

    test("shares the lock with the others of its run", async () => {
        await loseLock();
        const { verb, pid } = holder ?? { verb: "pulumi", pid: process.ppid };
        const sent = sessions[0]?.input[0]?.replaceAll("\\", "");
        for (const field of [`"id":"${id}"`, `"verb":"${verb}"`, `"pid":${pid},`]) expect(sent).toContain(field);
    });

    test("gives the engine no answer once the lock is lost, says why, and kills it", async () => {
        const { answer, log, onLost } = await loseLock();
        expect(onLost).toHaveBeenCalledTimes(1);
        expect(log.mock.calls).toEqual([["info", expect.stringContaining("has expired")]]);
        await pass(delayMs - 1);
        expect(signals).toEqual([]);
        await pass(1);
        expect([answer.now, signals]).toEqual(["waits", [[process.ppid, "SIGKILL"]]]);
    });

    test("kills no other process if the engine has ended", async () => {
        await loseLock();
        jest.replaceProperty(process, "ppid", process.ppid + 1);
        await pass(delayMs);
        expect(signals).toEqual([]);
    });
});
