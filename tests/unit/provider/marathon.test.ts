import { Connections } from "../../../provider/resources/connections";
import { marathonDefinitionType } from "../../../provider/resources/marathonDefinition";
import { marathonGroupType } from "../../../provider/resources/marathonGroup";
import {
    type CheckResult,
    type Context,
    InitError,
    type ResourceType,
    type State,
} from "../../../provider/resources/resource";
import { createServiceTypes } from "../../../provider/resources/serviceTypes";
import type { Properties } from "../../../provider/wire";
import { DeadServer } from "../../fakes/httpFake";
import { FakeMarathon, type FakeMarathonOptions } from "../../fakes/marathon";

const quick = {
    http: { answerMs: 30_000, failoverMs: 1500, retryMs: 20 },
    locks: { lockMs: 300, retryMs: 20 },
    pollMs: 40,
    restMs: 5,
};

let fake: FakeMarathon;
let server: { urls: string[]; username?: string; password?: string };
let app: ResourceType;
let pod: ResourceType;
let group: ResourceType;
let messages: string[];
const context: Context = {
    urn: "urn:pulumi:test::test::mesos:index:MarathonApp::web",
    name: "web",
    log: (severity, message) => messages.push(`${severity} ${message}`),
};

async function begin(options: FakeMarathonOptions = {}): Promise<void> {
    fake = new FakeMarathon(options);
    server = { urls: [await fake.start()] };
    const connections = new Connections(quick);
    [app, pod, group] = [
        marathonDefinitionType("app", connections),
        marathonDefinitionType("pod", connections),
        marathonGroupType(connections),
    ];
    messages = [];
}

beforeEach(() => begin());
afterEach(() => fake.stop());

const web = { id: "/shop/web", cmd: "serve", instances: 3 };
const ill = { ...web, labels: { TEST_NEVER_HEALTHY: "1" }, healthChecks: [{ protocol: "MESOS_TCP", portIndex: 0 }] };
const inputs = (definition: object, more: object = {}): Properties =>
    ({ server, definition, timeoutSec: 60, ...more }) as unknown as Properties;

/** Like the engine, passes checked inputs to all other functions. */
async function checked(type: ResourceType, given: Properties, before?: Properties): Promise<Properties> {
    const result = (await type.check(given, before, context)) as CheckResult;
    if (result.failures.length > 0) throw new Error(result.failures.map(({ reason }) => reason).join());
    return result.inputs ?? given;
}

async function create(type: ResourceType, definition: object, more: object = {}): Promise<[Properties, State]> {
    const good = await checked(type, inputs(definition, more));
    return [good, await type.create(good, false, context)];
}

describe("an app", () => {
    test("is created when all of its instances are healthy, and reports its progress", async () => {
        const [, state] = await create(app, { ...web, healthChecks: [{ protocol: "MESOS_TCP", portIndex: 0 }] });
        expect(state.id).toBe("/shop/web");
        expect(fake.readyInstances("/shop/web")).toHaveLength(3);
        expect(messages).toContain("info /shop/web: 3 of 3 healthy");
    });

    test("is read back as declared", async () => {
        const [good, state] = await create(app, web);
        const read = await app.read(state.id, good, state.outputs, context);
        expect(app.diff(read?.inputs ?? {}, good, context).changes).toEqual([]);
        const again = await checked(app, inputs(web), good);
        expect(app.diff(good, again, context).changes).toEqual([]);
    });

    test("is replaced as a whole, without force, and keeps its ports", async () => {
        const [good] = await create(app, { ...web, env: { A: "1", B: "2" } });
        const port = fake.marathon.specs.get("/shop/web")?.definition["portDefinitions"];
        const next = await checked(app, inputs({ ...web, env: { A: "1" } }), good);
        expect(app.diff(good, next, context).changes).toEqual([{ path: ["definition", "env", "B"], kind: "delete" }]);
        await app.update("/shop/web", good, next, true, context);
        expect(messages).toContain("info /shop/web: restarts 3 tasks: env.B");
        await app.update("/shop/web", good, next, false, context);
        expect(fake.changes.at(-1)).toBe("PUT /v2/apps/shop/web?partialUpdate=false&force=false");
        expect(fake.marathon.specs.get("/shop/web")?.definition).toMatchObject({
            env: { A: "1" },
            portDefinitions: port,
        });
    });

    test("that was edited by hand is corrected", async () => {
        const [good, state] = await create(app, web);
        const spec = fake.marathon.specs.get("/shop/web");
        if (spec !== undefined)
            fake.marathon.specs.set(spec.id, { ...spec, definition: { ...spec.definition, cmd: "rm -rf /" } });
        const read = await app.read(state.id, good, state.outputs, context);
        expect(app.diff(read?.inputs ?? {}, good, context).changes).toEqual([
            { path: ["definition", "cmd"], kind: "update" },
        ]);
        await app.update(state.id, read?.inputs ?? {}, good, false, context);
        expect(fake.marathon.specs.get("/shop/web")?.definition["cmd"]).toBe("serve");
    });

    test("that was deleted by hand can still be deleted", async () => {
        const [good, state] = await create(app, web);
        fake.marathon.specs.clear();
        expect(await app.read(state.id, good, state.outputs, context)).toBeUndefined();
        await app.delete(state.id, good, state.outputs, context);
    });

    test("is deleted without force", async () => {
        const [good, state] = await create(app, web);
        await app.delete(state.id, good, state.outputs, context);
        expect(fake.changes.at(-1)).toBe("DELETE /v2/apps/shop/web?force=false");
        expect(fake.marathon.deployments.size).toBe(0);
    });

    test("is replaced when its id or its volumes change", async () => {
        const good = await checked(app, inputs(web));
        const renamed = await checked(app, inputs({ ...web, id: "/shop/api" }));
        expect(app.diff(good, renamed, context)).toMatchObject({
            replaces: [["definition", "id"]],
            deleteBeforeReplace: false,
        });
        await fake.stop();
        await begin({ facts: { role: "services", features: [] } });
        const volume = {
            container: { type: "MESOS", volumes: [{ containerPath: "d", mode: "RW", persistent: { size: 10 } }] },
        };
        const [plain, resident] = [await checked(app, inputs(web)), await checked(app, inputs({ ...web, ...volume }))];
        expect(app.diff(plain, resident, context)).toMatchObject({ deleteBeforeReplace: true });
    });

    test("that exists already is left alone, unless an interrupted run has created it", async () => {
        await create(app, web);
        const other = await checked(app, inputs({ ...web, cmd: "other" }));
        for (const isPreview of [true, false])
            await expect(app.create(other, isPreview, context)).rejects.toThrow(
                /exists already, with another cmd;.*\n.*capture/,
            );
        const changes = fake.changes.length;
        await create(app, web);
        expect(fake.changes).toHaveLength(changes);
    });

    test.each([
        ["/shop", "rejected"],
        ["/shop/web/main", "rejected"],
        ["/shop/web2", "fulfilled"],
        ["/sho", "fulfilled"],
    ])("with the id %s beside /shop/web is %s by the preview, as by the server", async (id, status) => {
        await create(app, web);
        const other = await checked(app, inputs({ ...web, id }));
        for (const isPreview of [true, false])
            expect(await Promise.allSettled([app.create(other, isPreview, context)])).toMatchObject([{ status }]);
    });

    test("gets the id of a group once that is empty", async () => {
        const [properties, { id, outputs }] = await create(app, web);
        await app.delete(id, properties, outputs, context);
        const renamed = await checked(app, inputs({ ...web, id: "/shop" }));
        for (const isPreview of [true, false]) await app.create(renamed, isPreview, context);
        expect(fake.readyInstances("/shop")).toHaveLength(3);
    });

    test("is refused by the check, with the path of each fault", async () => {
        const { failures } = (await app.check(
            inputs({ ...web, role: "prod", cpus: 0 }),
            undefined,
            context,
        )) as CheckResult;
        expect(failures[0]?.reason).toMatch(/APP_CPUS_ZERO in app \/shop\/web at \/cpus/);
        expect(failures[0]?.reason).toMatch(/APP_ROLE in app \/shop\/web at \/role/);
        expect(fake.changes).toEqual([]);
    });

    test("shows its warnings once", async () => {
        const odd = { ...web, labels: { image: "{{ tag }}" } };
        const good = await checked(app, inputs(odd));
        expect(messages.join()).toMatch(/APP_TEMPLATE/);
        messages = [];
        await checked(app, inputs(odd), good);
        expect(messages).toEqual([]);
    });
});

describe("a deployment that does not finish", () => {
    test("of a new app is explained, and the app is in the state", async () => {
        const work = create(app, { ...web, cpus: 99 }, { timeoutSec: 0.2 });
        await expect(work).rejects.toThrow(InitError);
        await expect(work).rejects.toThrow(
            /\/shop\/web: 0 of 3 instances are healthy after 0\.2 s; 3 wait for an agent: InsufficientCpus \((\d+) of \1 offers\)/,
        );
    });

    test("reports the last failure", async () => {
        await expect(create(app, { ...web, labels: { TEST_CRASHES: "1" } }, { timeoutSec: 0.3 })).rejects.toThrow(
            "last failed task: TASK_FAILED on w1: Command exited with status 7",
        );
    });

    test("names the user of a container that fails, and how to keep the image's", async () => {
        const container = {
            type: "DOCKER",
            docker: { image: "nginx:1", parameters: [{ key: "user", value: "mesos-task-user" }] },
        };
        const failing = { ...web, container, labels: { TEST_CRASHES: "1" } };
        const advice = /\n {2}the container runs as task-marathon; .*value: image-user/;
        await expect(create(app, failing, { timeoutSec: 0.3, onFailure: "rollBack" })).rejects.toThrow(advice);
        const [good] = await create(app, web);
        const bad = await checked(app, inputs(failing, { timeoutSec: 0.3, onFailure: "rollBack" }), good);
        await expect(app.update("/shop/web", good, bad, false, context)).rejects.toThrow(advice);
    });

    test("reports tasks that run but are not healthy", async () => {
        await expect(create(app, ill, { timeoutSec: 0.3 })).rejects.toThrow(
            "3 run, but have not passed a health check yet",
        );
    });

    test("is rolled back if wanted", async () => {
        const [good] = await create(app, web);
        const bad = await checked(app, inputs(ill, { timeoutSec: 0.3, onFailure: "rollBack" }), good);
        await expect(app.update("/shop/web", good, bad, false, context)).rejects.toThrow(
            "rolled back to the previous version",
        );
        expect(fake.marathon.specs.get("/shop/web")?.definition["cmd"]).toBe("serve");
        expect(fake.readyInstances("/shop/web")).toHaveLength(3);
        expect(fake.marathon.deployments.size).toBe(0);
    });

    test("of a new app that is rolled back leaves nothing in the state", async () => {
        const work = create(app, ill, { timeoutSec: 0.3, onFailure: "rollBack" });
        await expect(work).rejects.not.toThrow(InitError);
        expect(fake.marathon.specs.size).toBe(0);
    });

    test("that was cancelled by somebody else is an error", async () => {
        const [good] = await create(app, web);
        const bad = await checked(app, inputs(ill, { timeoutSec: 5 }), good);
        const work = app.update("/shop/web", good, bad, false, context);
        const stop = (async () => {
            while (fake.marathon.deployments.size === 0) await new Promise((resolve) => setTimeout(resolve, 5));
            const [id] = fake.marathon.deployments.keys();
            await fetch(`${server.urls[0]}/v2/deployments/${id}`, { method: "DELETE" });
        })();
        await expect(work).rejects.toThrow(/differs from the declaration \(.*\): the deployment was cancelled/);
        await stop;
    });
});

describe("locks and leaders", () => {
    /** Starts a deployment that never ends. */
    const lockApp = (): Promise<Response> =>
        fetch(`${server.urls[0]}/v2/apps/shop/web?partialUpdate=false`, {
            method: "PUT",
            headers: { "Content-Type": "application/json" },
            body: JSON.stringify(ill),
        });

    test("a lock is waited for", async () => {
        const [good] = await create(app, web);
        await lockApp();
        const patient = marathonDefinitionType(
            "app",
            new Connections({ ...quick, locks: { lockMs: 60_000, retryMs: 20 } }),
        );
        const next = await checked(patient, inputs({ ...web, cmd: "v2" }, { timeoutSec: 60 }), good);
        const work = patient.update("/shop/web", good, next, false, context);
        while (!messages.some((line) => /waits for deployment [0-9a-f-]{36}/.test(line)))
            await new Promise((resolve) => setTimeout(resolve, 5));
        const [id] = fake.marathon.deployments.keys();
        await fetch(`${server.urls[0]}/v2/deployments/${id}`, { method: "DELETE" });
        await work;
        expect(fake.marathon.specs.get("/shop/web")?.definition["cmd"]).toBe("v2");
    }, 60_000);

    test("the error of a lock that stays explains how to cancel it", async () => {
        const [good] = await create(app, web);
        await lockApp();
        const next = await checked(app, inputs({ ...web, cmd: "v2" }), good);
        await expect(app.update("/shop/web", good, next, false, context)).rejects.toThrow(
            /locked by deployment ([0-9a-f-]{36}); nothing was changed\n {2}fix: .*\n +curl --noproxy '\*' -X DELETE 'http:\S+\/v2\/deployments\/\1\?force=true'/,
        );
    });

    test("a change of leader is waited for", async () => {
        const good = await checked(app, inputs(web));
        fake.leaderless = true;
        setTimeout(() => (fake.leaderless = false), 200);
        await app.create(good, false, context);
        expect(fake.readyInstances("/shop/web")).toHaveLength(3);
    });

    test("another server is used when one is down", async () => {
        const dead = new DeadServer();
        server.urls.unshift(await dead.start());
        await create(app, web);
        await dead.stop();
        expect(fake.marathon.specs.size).toBe(1);
    });

    test("the server is polled when it sends no events", async () => {
        fake.deaf = true;
        await create(app, web);
        expect(fake.readyInstances("/shop/web")).toHaveLength(3);
    });

    test("credentials are sent, and never logged", async () => {
        await fake.stop();
        await begin({ credentials: "ops:geheim" });
        await expect(create(app, web)).rejects.toThrow(/did not accept these \(HTTP 401\)/);
        server = { ...server, username: "ops", password: "falsch" };
        await expect(create(app, web)).rejects.not.toThrow(/falsch/);
        server = { ...server, password: "geheim" };
        await create(app, web);
        expect(messages.join()).not.toMatch(/geheim/);
    });
});

test("a hundred apps share a few requests", async () => {
    const all = await Promise.all(
        Array.from({ length: 100 }, (_, index) => create(app, { ...web, id: `/many/app-${index}` })),
    );
    expect(fake.marathon.specs.size).toBe(100);
    const before = fake.requests;
    await Promise.all(all.map(([good, state]) => app.read(state.id, good, state.outputs, context)));
    expect(fake.requests - before).toBeLessThan(5);
}, 60_000);

describe("a pod", () => {
    const worker = {
        id: "/worker",
        containers: [{ name: "main", resources: { cpus: 0.1, mem: 32 }, exec: { command: { shell: "work" } } }],
    };

    test("has the same life cycle as an app", async () => {
        const [good, state] = await create(pod, worker);
        expect(fake.readyInstances("/worker")).toHaveLength(1);
        const read = await pod.read(state.id, good, state.outputs, context);
        expect(pod.diff(read?.inputs ?? {}, good, context).changes).toEqual([]);
        const more = await checked(pod, inputs({ ...worker, scaling: { kind: "fixed", instances: 3 } }), good);
        await pod.update(state.id, good, more, true, context);
        expect(messages).toContain("info /worker: scales 1 → 3");
        await pod.update(state.id, good, more, false, context);
        expect(fake.readyInstances("/worker")).toHaveLength(3);
        await pod.delete(state.id, more, state.outputs, context);
        expect(fake.marathon.specs.size).toBe(0);
    });
});

describe("a group", () => {
    const shop = (more: object): Properties => ({ server, groupId: "/shop", ...more });

    test("has settings, and its members are never touched", async () => {
        await create(app, web);
        await group.create(shop({ enforceRole: true }), false, context);
        expect(fake.marathon.groups.get("/shop")).toMatchObject({ enforceRole: true });
        await group.delete("/shop", shop({}), {}, context);
        expect(fake.marathon.specs.size).toBe(1);
        expect(messages.join()).toMatch(/not deleted, because it is not empty: \/shop\/web/);
    });

    test("that enforces its role passes it to its apps, before and after the group exists", async () => {
        const enforcing = { server: { ...server, enforcedGroups: ["shop"] } };
        const before = await checked(app, inputs(web, enforcing));
        expect(before["definition"]).toMatchObject({ role: "shop" });
        expect((await checked(app, inputs(web)))["definition"]).toMatchObject({ role: "*" });
        fake.marathon.groups.set("/shop", { id: "/shop", version: "", dependencies: [], enforceRole: true });
        const later = marathonDefinitionType("app", new Connections(quick));
        expect((await checked(later, inputs(web)))["definition"]).toMatchObject({ role: "shop" });
    });

    test("has its dependencies in any order and spelling, and can lose the last one", async () => {
        const declared = shop({ dependencies: ["/a", "/b", "/c", "/d", "../e"] });
        await group.create(declared, false, context);
        expect((await group.read("/shop", declared, {}, context))?.inputs).toEqual(declared);
        const other = shop({ dependencies: ["/a"] });
        expect((await group.read("/shop", other, {}, context))?.inputs?.["dependencies"]).toHaveLength(5);
        await group.update("/shop", declared, shop({}), false, context);
        expect((await group.read("/shop", shop({}), {}, context))?.inputs).toEqual(shop({}));
    });

    test("that is the root is refused", async () => {
        expect(await group.check(shop({ groupId: "/" }), undefined, context)).toHaveLength(1);
        await expect(group.delete("/", shop({ groupId: "/" }), {}, context)).rejects.toThrow(/never deleted/);
        expect(fake.changes).toEqual([]);
    });
});

test("an import needs only the plugin's configuration", async () => {
    await create(app, web);
    const connections = new Connections(quick);
    const bare = marathonDefinitionType("app", connections);
    await expect(bare.read("/shop/web", {}, {}, context)).rejects.toThrow(/pulumi-mesos config set mesos:marathon/);
    connections.configure({ marathon: server.urls.join() });
    const read = await bare.read("/shop/web", {}, {}, context);
    const declared = await checked(app, inputs(web));
    expect(bare.diff(read?.inputs ?? {}, declared, context).changes).toEqual([]);
});

describe("an import records its server in the state, with passwords as secrets", () => {
    const connections = new Connections(quick);
    beforeEach(() =>
        connections.configure({
            marathon: server.urls.join(),
            marathonCredentials: "me:mine:all",
            metronome: "http://10.0.0.3:9000",
            masters: "http://10.0.0.1:5050,http://10.0.0.2",
            mastersCredentials: "operator:geheim",
        }),
    );

    test("an app's server", async () => {
        await create(app, web);
        const state = await createServiceTypes(connections)["MarathonApp"]?.read("/shop/web", {}, {}, context);
        expect(state).toMatchObject({
            inputs: {
                server: { urls: server.urls, username: "me", password: "mine:all" },
                definition: { cmd: web.cmd },
            },
            secretInputs: [["server", "password"]],
        });
        // The next refresh has only the state.
        const later = createServiceTypes(new Connections(quick))["MarathonApp"];
        const again = await later?.read("/shop/web", state?.inputs ?? {}, {}, context);
        expect(again?.inputs).toEqual(state?.inputs);
        expect(again?.secretInputs).toBeUndefined();
    });

    test("the masters, and Metronome", () => {
        expect(connections.configuredInputs("masters")).toEqual({
            inputs: {
                masters: [
                    { name: "10.0.0.1", address: "10.0.0.1", port: 5050 },
                    { name: "10.0.0.2", address: "10.0.0.2", port: 5050 },
                ],
                operator: { principal: "operator", secret: "geheim" },
            },
            secrets: [["operator", "secret"]],
        });
        expect(connections.configuredInputs("metronome").inputs).toEqual({
            server: { urls: ["http://10.0.0.3:9000"] },
        });
    });
});
