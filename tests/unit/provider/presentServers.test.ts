/** Resources follow their server to its present login and address, and notice another server. */
import { CONSENT_VARIABLE } from "../../../common/consent";
import { UnreachableError } from "../../../common/errors";
import { Connections, type ServerName } from "../../../provider/resources/connections";
import { PresentServers } from "../../../provider/resources/presentServers";
import type { Context, ResourceType } from "../../../provider/resources/resource";
import { shareAddress } from "../../../provider/resources/serverAccess";
import { createServiceTypes } from "../../../provider/resources/serviceTypes";
import type { Properties } from "../../../provider/wire";
import { Entrance } from "../../fakes/entrance";
import { FakeMarathon } from "../../fakes/marathon";
import { FakeMaster } from "../../fakes/master";
import { createAgent } from "../../fakes/mesos/mesos";
import { scalar } from "../../fakes/mesos/resources";
import { FakeMetronome } from "../../fakes/metronome";

const quick = { http: { answerMs: 30_000, failoverMs: 100, retryMs: 20 }, pollMs: 20, restMs: 5 };

/** One address of a server. */
interface Address {
    access(): Properties;
    setPassword(password: string): void;
    close(): Promise<void>;
}

let cleanUps: (() => Promise<void>)[] = [];
let warnings: string[];
beforeEach(() => void (warnings = []));
afterEach(async () => {
    jest.restoreAllMocks();
    for (const cleanUp of cleanUps.reverse()) await cleanUp();
    cleanUps = [];
});

async function startMasters(): Promise<() => Promise<Address>> {
    const first = await FakeMaster.start();
    const { mesos } = first;
    await first.stop();
    mesos.agents["a1"] = { ...createAgent("S1"), resources: [scalar("cpus", 4)] };
    const setPassword = (secret: string) => void (mesos.operator = { principal: "ops", secret });
    setPassword("first");
    return async () => {
        const master = await FakeMaster.start(0, mesos);
        const masters = [{ ...master.endpoint }];
        cleanUps.push(() => master.stop());
        return {
            access: () => ({ masters, operator: { ...mesos.operator } }),
            setPassword,
            close: () => master.stop(),
        };
    };
}

/** @returns a function that opens a further address */
async function startServer(name: ServerName): Promise<() => Promise<Address>> {
    if (name === "masters") return startMasters();
    const fake =
        name === "marathon"
            ? new FakeMarathon({ facts: { role: "services", features: [], hasPrincipal: true } })
            : new FakeMetronome();
    await fake.start();
    cleanUps.push(() => fake.stop());
    return async () => {
        const entrance = new Entrance(fake.server, "first");
        const urls = [await entrance.start()];
        cleanUps.push(() => entrance.stop());
        return {
            access: () => ({ server: { urls, username: "ops", password: entrance.password } }),
            setPassword: (password) => void (entrance.password = password),
            close: () => entrance.stop(),
        };
    };
}

const contextOf = (name: string): Context => ({
    urn: `urn:pulumi:test::test::mesos:index:Any::${name}`,
    name,
    log: (severity, message) => void warnings.push(...(severity === "warning" ? [message] : [])),
});
const context = contextOf("one");

/** The plugin of one run. */
function startRun(token: string) {
    const present = new PresentServers();
    const type = createServiceTypes(new Connections(quick), present)[token] as ResourceType;
    const check = async (inputs: Properties, previous?: Properties, where = context): Promise<Properties> => {
        const result = await type.check(inputs, previous, where);
        return (Array.isArray(result) ? undefined : result.inputs) ?? inputs;
    };
    return { type, present, check };
}

const app = { id: "/web", cmd: "serve" };
const job = { id: "nightly", run: { cmd: "run", cpus: 0.1, mem: 32, disk: 0 } };
const pod = {
    id: "/pod",
    containers: [{ name: "c", exec: { command: { shell: "serve" } }, resources: { cpus: 0.1, mem: 32 } }],
};
const KINDS: [string, ServerName, Properties][] = [
    ["MarathonApp", "marathon", { definition: app }],
    ["MarathonPod", "marathon", { definition: pod }],
    ["MarathonGroup", "marathon", { groupId: "/shop" }],
    ["MetronomeJob", "metronome", { definition: job }],
    ["MetronomeSchedule", "metronome", { jobId: job.id, definition: { id: "daily", cron: "0 4 * * *" } }],
    ["MesosQuota", "masters", { role: "web", limits: { cpus: 2 } }],
    ["MesosWeight", "masters", { role: "web", weight: 2 }],
    ["MesosMaintenance", "masters", { machines: [{ hostname: "a1", ip: "10.0.0.1" }], start: "2040-01-01T00:00:00Z" }],
    ["MesosReservation", "masters", { hostname: "a1", role: "web", resources: { cpus: 1 } }],
];

async function prepare(token: string, address: Address): Promise<void> {
    if (token === "MetronomeSchedule") await deploy("MetronomeJob", { definition: job }, address);
}

async function deploy(token: string, declared: Properties, address: Address) {
    await prepare(token, address);
    const { type, check } = startRun(token);
    const recorded = await check({ ...declared, ...address.access() });
    const { id } = await type.create(recorded, false, context);
    const exists = async (at: Address): Promise<boolean> => {
        const found = await startRun(token).type.read(id, { ...recorded, ...at.access() }, {}, context);
        // Mesos keeps the default in place of a deleted weight.
        return found !== undefined && found.inputs?.["weight"] !== 1;
    };
    /** In a run of a site whose server is at this address. */
    const remove = async (server: ServerName, at: Address): Promise<void> => {
        const run = startRun(token);
        await run.present.noteServer({ server, access: at.access(), urns: [context.urn] });
        await run.type.delete(id, recorded, {}, context);
    };
    /** Like the engine. @returns whether it has found a change */
    const redeploy = async (at: Address, preview = false): Promise<boolean> => {
        const run = startRun(token);
        const inputs = await run.check({ ...declared, ...at.access() }, recorded);
        const found = await run.type.findOutsideChanges?.(inputs, { ...context, id }, recorded);
        if (found?.changes.length === 0) return false;
        await run.type.update(id, recorded, inputs, preview, context);
        return true;
    };
    return { id, recorded, exists, remove, redeploy };
}

describe.each(KINDS)("%s", (token, server, declared) => {
    test.each(["password", "address"])("is deleted after its server has changed its %s", async (change) => {
        const open = await startServer(server);
        const first = await open();
        const { exists, remove } = await deploy(token, declared, first);
        const now = change === "address" ? await open() : first;
        await (change === "address" ? first.close() : Promise.resolve(first.setPassword("second")));
        expect(await exists(now)).toBe(true);
        await remove(server, now);
        expect([await exists(now), warnings]).toEqual([false, []]);
    });

    test("is unchanged at a new address of its server, and is created on another server", async () => {
        const open = await startServer(server);
        const [first, alias, other] = [await open(), await open(), await (await startServer(server))()];
        const { exists, redeploy } = await deploy(token, declared, first);
        expect(await redeploy(alias)).toBe(false);
        await prepare(token, other);
        expect([await redeploy(other, true), await exists(other)]).toEqual([true, false]);
        expect(warnings).toEqual([expect.stringMatching(/is created on another server.* It stays on \S*127\.0\.0\.1/)]);
        await redeploy(other);
        expect([await exists(first), await exists(other)]).toEqual([true, true]);
    });
});

describe("an app", () => {
    let first: Address;
    let other: Address;
    beforeEach(async () => {
        [first, other] = [await (await startServer("marathon"))(), await (await startServer("marathon"))()];
    });
    const deployApp = (address: Address, more = {}) =>
        deploy("MarathonApp", { definition: { ...app, ...more }, cluster: "lab" }, address);

    test("outside a site is deleted with the login that another resource of its server has", async () => {
        const { id, recorded, exists } = await deployApp(first);
        first.setPassword("second");
        const { type, check } = startRun("MarathonApp");
        await check({ definition: { ...app, id: "/far" }, ...other.access() }, undefined, contextOf("far"));
        await expect(type.delete(id, recorded, {}, context)).rejects.toThrow(/HTTP 401[^]*fix: declare the server's/);
        await check({ definition: { ...app, id: "/near" }, ...first.access() }, undefined, contextOf("near"));
        await type.delete(id, recorded, {}, context);
        expect(await exists(first)).toBe(false);
    });

    test("whose recorded login is refused does not fail a refresh", async () => {
        const { id, recorded } = await deployApp(first);
        first.setPassword("second");
        await expect(startRun("MarathonApp").type.read(id, recorded, {}, context)).rejects.toThrow(UnreachableError);
    });

    test("that is renamed in the stack while its server gets a second address keeps running", async () => {
        const open = await startServer("marathon");
        const [old, alias] = [await open(), await open()];
        const { id, recorded, exists } = await deployApp(old);
        const { type, present, check } = startRun("MarathonApp");
        await present.noteServer({ server: "marathon", access: alias.access(), urns: [context.urn] });
        const renamed = contextOf("renamed");
        await type.create(await check({ definition: app, ...alias.access() }, undefined, renamed), false, renamed);
        await type.delete(id, recorded, {}, context);
        expect(await exists(alias)).toBe(true);
    });

    test.each(["answers", "is down"])(
        "of somebody else on another server is safe while the former one %s",
        async (state) => {
            const [ours, theirs] = [await deployApp(first), await deployApp(other, { cmd: "theirs" })];
            if (state === "answers")
                await expect(ours.redeploy(other)).rejects.toThrow("exists already, with another cmd");
            else await first.close();
            await ours.remove("marathon", other);
            expect(await theirs.exists(other)).toBe(true);
            if (state === "answers") expect(await ours.exists(first)).toBe(false);
            else expect(warnings).toEqual([expect.stringContaining("/web was not deleted")]);
        },
    );

    test("does not take the address of a server that is down", async () => {
        const { redeploy } = await deployApp(first);
        await other.close();
        expect(await redeploy(other, true)).toBe(true);
        await expect(redeploy(other)).rejects.toThrow(UnreachableError);
    });

    test("with volumes needs a consent to start empty on another server", async () => {
        const volumes = [{ containerPath: "data", mode: "RW", persistent: { size: 10 } }];
        const { redeploy, exists } = await deployApp(first, { container: { type: "MESOS", volumes } });
        await expect(redeploy(other, true)).rejects.toThrow(/would start with empty volumes[^]*lab:empty:\/web/);
        jest.replaceProperty(process, "env", { ...process.env, [CONSENT_VARIABLE]: "lab:empty:/web" });
        await redeploy(other);
        expect(await exists(other)).toBe(true);
    });
});

test.each([
    [["http://a:8080", "http://b:8080"], ["http://b:8080/", "http://c:8080"], true],
    [["http://a:8080"], ["https://a:8443"], true],
    [["http://a:8080"], ["http://a:8081"], false],
    [["https://a/service/one"], ["https://a/service/two"], false],
])("%j and %j are one server: %s", (one, other, isSame) => {
    expect(shareAddress({ server: { urls: one } }, { server: { urls: other } })).toBe(isSame);
});
