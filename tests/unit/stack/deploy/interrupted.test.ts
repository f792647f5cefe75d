/** What a killed run has begun is read again, taken over or removed, and never forgotten. */
import { parseState, type PendingOperation, type RecordedResource } from "../../../../clients/pulumiState";
import type { RunScope } from "../../../../stack/deploy/deployment";
import { clearCreations, listLeftovers, preparePreview, recover } from "../../../../stack/deploy/interrupted";
import { CLEARING_MESSAGE } from "../../../../stack/deploy/lastDeployment";
import { DEPLOYMENT_SEC, UNATTENDED } from "../../../../stack/engine/stackCommands";
import { appOf, begin, captureOutput, contextIn, LOCKED, resourceOf, scriptEngine } from "./engine";

const written = captureOutput();
const STACK_OPTIONS = ["--stack", "s", "--color", "never"];
const own = (type: string, name = type, inputs = {}) => resourceOf(`mesos:index:${type}`, name, { inputs });
const service = (name: string, kind = "mesosAgent", address = "a") =>
    own("HostConfig", name, {
        cluster: "c",
        host: "w1",
        rollout: { tier: "pool" },
        service: { kind },
        connection: { address },
    });
const root = resourceOf("pulumi:pulumi:Stack", "root");
const [web, db] = [appOf("web"), appOf("db")];
const targetsIn = (args: readonly string[] = []) =>
    args.filter((arg) => arg.startsWith("--target=")).map((arg) => arg.split("::").at(-1));

describe("begun updates and deletions", () => {
    test("are read by a refresh of their own, which leaves creations pending", async () => {
        const engine = scriptEngine([web], [...begin("deleting", web), ...begin("creating", db)]);
        expect(await recover(engine.stack)).toMatchObject({
            code: 0,
            stderr: "",
            before: { resources: [web] },
            context: { interrupted: [db.urn] },
        });
        expect(engine.find("refresh")).toMatchObject({
            args: ["refresh", ...UNATTENDED, "--skip-pending-creates", `--target=${web.urn}`, ...STACK_OPTIONS],
            timeoutSec: DEPLOYMENT_SEC,
            showErrors: true,
        });
        expect(contextIn(engine.find("refresh")?.env)).toEqual({ purpose: "recover", interrupted: [web.urn] });
        expect(written.errors).toMatch(/^refreshing .*: web\n$/);
    });

    const WORK = ["MarathonApp", "MarathonPod", "WorkData"];
    const READABLE = [...WORK, "AuthorizedKeys", "HostConfig", "Machine", "MetronomeJob", "MesosQuota"];

    test.each<[RunScope | undefined, string[]]>([
        [undefined, READABLE],
        [{ isRefreshed: false, isTargeted: false }, READABLE],
        [{ isRefreshed: true, isTargeted: true }, READABLE],
        [{ isRefreshed: true, isTargeted: false }, WORK],
    ])("are read unless the run's own refresh covers them: %j", async (scope, names) => {
        const resources = [...READABLE, "GeneratedSecret"].map((type) => own(type));
        const engine = scriptEngine(resources, begin("updating", ...resources));
        await recover(engine.stack, scope);
        expect(targetsIn(engine.find("refresh")?.args)).toEqual(names);
    });

    test("stop the run if the state is locked", async () => {
        const engine = scriptEngine([web], begin("updating", web));
        engine.errors.set("refresh", LOCKED);
        expect(await recover(engine.stack)).toMatchObject({ code: 255, stderr: LOCKED, before: { resources: [web] } });
    });

    test("are only named by a preview, with the creations that nothing stands for", async () => {
        const engine = scriptEngine([web], [...begin("updating", web), ...begin("creating", db)]);
        expect((await preparePreview(engine.stack)).context).toEqual({ interrupted: [db.urn] });
        expect(written.errors).toMatch(/^warning: a run has begun to change db, web;/);
        expect(engine.listNames()).toEqual([]);
    });
});

test("a state that is empty differs from one that cannot be read, and neither stops a run", async () => {
    const engine = scriptEngine([]);
    const ready = { code: 0, stderr: "", context: { interrupted: [] } };
    expect(await recover(engine.stack)).toEqual({ ...ready, before: { resources: [], text: "" } });
    engine.errors.set("export", "denied");
    expect(await recover(engine.stack)).toEqual({ ...ready, before: undefined });
    engine.errors.set("export", "denied");
    expect((await preparePreview(engine.stack)).context).toEqual({ interrupted: [] });
    expect([engine.listNames(), written.errors]).toEqual([[], ""]);
});

test.each<[string, RecordedResource, RecordedResource, boolean]>([
    ["another app", web, db, true],
    ["the same URN", web, appOf("web", "/moved"), false],
    ["the same app under another name", web, appOf("renamed", "/web"), false],
    ["a job with the same id", web, own("MetronomeJob", "job", web.inputs), true],
    ["the same service under another name", service("old"), service("new"), false],
    ["another service on its host", service("old"), service("new", "zookeeper"), true],
    ["the same service on another host", service("old"), service("new", "mesosAgent", "b"), true],
    ["anything, if its id cannot be foreseen", own("MesosReservation", "r", { role: "x" }), root, false],
])("a begun creation beside %s", (_, begun, recorded, isLeftover) => {
    const state = { resources: [recorded], pending: begin("creating", begun, begun) };
    expect(listLeftovers(state)).toEqual(isLeftover ? [begun] : []);
});

describe("begun creations after a whole run", () => {
    async function clear(resources: RecordedResource[], pending: PendingOperation[]) {
        const engine = scriptEngine([root, ...resources], pending);
        const text = JSON.stringify({ deployment: engine.state });
        // A site's view of the state may lack the others' resources.
        const hasChanged = await clearCreations(engine.stack, { text, pending, resources: [] });
        return { ...engine, hasChanged, imported: parseState(String(engine.find("import")?.input ?? "{}")) };
    }

    const instance = resourceOf("openstack:compute/instance:Instance", "vm");
    const port = resourceOf("openstack:networking/port:Port", "port");
    const volume = resourceOf("openstack:blockstorage/volume:Volume", "disk");

    test("need nothing if there are none", async () => {
        const { hasChanged, listNames } = await clear([web], begin("updating", web));
        expect([hasChanged, listNames()]).toEqual([false, []]);
    });

    test("are forgotten if the run has made them, or if a second attempt does no harm", async () => {
        const harmless = [resourceOf("command:local:Command", "setup"), resourceOf("pulumi:providers:mesos", "p")];
        const made = [web, instance, port];
        const { hasChanged, listNames, find } = await clear(made, begin("creating", ...made, ...harmless));
        expect([hasChanged, listNames()]).toEqual([false, ["refresh"]]);
        expect(find("refresh")).toMatchObject({
            args: ["refresh", ...UNATTENDED, "--clear-pending-creates", "--target=**pulumi:pulumi:Stack::*"].concat(
                STACK_OPTIONS,
            ),
            timeoutSec: DEPLOYMENT_SEC,
        });
    });

    test.each([
        ["a machine that the state lacks", instance, []],
        ["a volume, of which there may be two", volume, [volume]],
    ])("stay on record with %s", async (_, begun, recorded) => {
        const { hasChanged, listNames } = await clear([web, ...recorded], begin("creating", web, begun));
        expect([hasChanged, listNames()]).toEqual([false, []]);
    });

    test("that are no longer declared are recorded with the plugin's ids, and then deleted", async () => {
        const leftovers = [
            service("agent"),
            own("MesosQuota", "quota", { role: "a" }),
            own("MesosWeight", "weight", { role: "b" }),
            db,
            own("MarathonPod", "pod", { definition: { id: "/pod" } }),
            own("MetronomeJob", "job", { definition: { id: "job" } }),
        ];
        process.env["PULUMI_MESOS_CONFIRM"] = "c:volumes:/db";
        const { hasChanged, listNames, find, imported } = await clear([web], begin("creating", web, ...leftovers));
        expect([hasChanged, listNames()]).toEqual([true, ["import", "destroy"]]);
        const ids = ["pool/w1", "a", "b", "/db", "/pod", "job"];
        expect(imported).toEqual({
            resources: [root, web, ...leftovers.map((resource, index) => ({ ...resource, id: ids[index] }))],
            pending: [],
        });
        const targets = leftovers.map(({ urn }) => `--target=${urn}`);
        expect(find("destroy")).toMatchObject({
            args: ["destroy", ...UNATTENDED, `--message=${CLEARING_MESSAGE}`, ...targets, ...STACK_OPTIONS],
            timeoutSec: DEPLOYMENT_SEC,
            showOutput: true,
        });
        expect(contextIn(find("destroy")?.env)).toEqual({
            interrupted: leftovers.map(({ urn }) => urn),
            consents: ["c:volumes:/db", "c:forget:w1"],
        });
        expect(written.errors).not.toContain("warning");
    });

    test("keep only a parent and a provider that the state has, and name what may be left in the cloud", async () => {
        const provider = resourceOf("pulumi:providers:mesos", "p", { id: "1" });
        const linked = { parent: root.urn, provider: `${provider.urn}::1` };
        const begun = [{ ...web, ...linked }, { ...db, parent: "gone", provider: `${provider.urn}::0` }, volume];
        const { imported } = await clear([provider], begin("creating", ...begun));
        expect(imported.resources.slice(2)).toEqual([
            { ...web, ...linked, id: "/web" },
            { ...db, id: "/db" },
        ]);
        expect(written.errors).toMatch(/^warning: .* in the cloud: disk\n/);
    });
});
