/** Whatever replaces a machine, machines take turns, and none is deleted that holds data or cannot be created again. */
import { CONSENT_VARIABLE } from "../../common/consent";
import { Turns } from "../../components/shared/turns";
import { Requests } from "./gate/requests";
import {
    confirming,
    declareSite,
    large,
    listDeleted,
    type Outcome,
    refused,
    Simulation,
    useSimulatedTime,
} from "./gate/simulation";
import { deleteServer } from "./gate/world";

useSimulatedTime();

const site = declareSite();
const instancesOf = (...hosts: string[]) => ({ replaces: hosts.map((host) => `${host}-instance`) });
const failing = (pattern: RegExp) => new Requests((_index, title) => (pattern.test(title) ? "403" : undefined));

let deployed: Simulation;
let simulation: Simulation;
beforeAll(async () => {
    deployed = await Simulation.deploy(site);
});
beforeEach(() => {
    simulation = deployed.fork();
});

function changeServer(host: string, changes: object): void {
    const { world } = simulation;
    world.servers = world.servers.map((server) => (server.name === host ? { ...server, ...changes } : server));
}

describe("turns", () => {
    test("the quorum goes first, then the pool", async () => {
        const outcome = await simulation.up(declareSite({ heads: large, workers: large }));
        expect(outcome).toMatchObject({ errors: [], fewest: { zookeeper: 2, mesosMaster: 2, mesosAgent: 2 } });
        expect(listDeleted(outcome)).toEqual(["m1", "m2", "m3", "w1", "w2", "w3"]);
    });

    test.each(["m2 m3", "m1 m3 w1 w3", "w1 w2 w3"])("--replace %s", async (hosts) => {
        const outcome = await simulation.up(site, instancesOf(...hosts.split(" ")));
        expect(outcome.errors).toEqual([]);
        expect(Math.min(...Object.values(outcome.fewest))).toBe(2);
        expect(listDeleted(outcome).sort().join(" ")).toBe(hosts);
    });

    test.each([
        ["all machines", declareSite({ heads: large, workers: large }), {}],
        ["the quorum", declareSite({ heads: large }), {}],
        ["one member", site, instancesOf("m2")],
    ])("a preview has the dependencies of the run that replaces %s", async (_, declared, options) => {
        const preview = await deployed.fork().up(declared, { ...options, isPreview: true });
        const update = await simulation.up(declared, options);
        expect([preview.errors, update.errors]).toEqual([[], []]);
        expect(preview.dependencies).toEqual(update.dependencies);
    });

    test("a budget that is raised in the same run counts", async () => {
        const outcome = await simulation.up(declareSite({ workers: large, pool: { maxUnavailable: 2 } }));
        expect(outcome).toMatchObject({ errors: [], fewest: { mesosAgent: 1 } });
    });

    test("restarts share the budget with replacements, also of agents beside a master", async () => {
        const hosts = ["m[1-3]", "w[1-3]"];
        const mixed = await Simulation.deploy(declareSite({ pool: { hosts } }));
        const outcome = await mixed.up(declareSite({ heads: large, pool: { hosts, attributes: { rack: "r1" } } }));
        expect(outcome).toMatchObject({ errors: [], fewest: { mesosMaster: 2, mesosAgent: 5 } });
    });

    test.each([
        ["m3", "m1"],
        ["w3", "w1"],
        ["w1", "m1"],
        ["m1", "w1"],
    ])("bastions take turns, with Marathon behind %s and a worker behind %s", async (main, other) => {
        const declare = (flavor: string) => {
            const names = ["m1", "m2", "m3", "w1", "w2", "w3"];
            const bastions = { [other]: "none", w2: other };
            const hosts = names.map((name, index) => [
                name,
                { kind: "openstack", flavor, address: `192.0.2.1${index}`, ssh: { bastion: bastions[name] ?? main } },
            ]);
            const marathon = { existing: { urls: ["http://marathon.example.org:8080"] } };
            return declareSite({
                pool: { hosts: names },
                site: { hosts: Object.fromEntries(hosts) as object, marathon },
            });
        };
        const outcome = await (await Simulation.deploy(declare("small"))).up(declare("large"));
        expect(outcome).toMatchObject({ errors: [], fewest: { zookeeper: 2, mesosMaster: 2, mesosAgent: 5 } });
        expect(listDeleted(outcome)).toHaveLength(6);
    });

    test("a lost member is created before another one is replaced", async () => {
        const { world } = simulation;
        deleteServer(world, world.servers.find(({ name }) => name === "m3")?.id ?? "");
        const outcome = await simulation.up(declareSite({ heads: large }), { refreshes: true });
        expect(outcome).toMatchObject({ errors: [], fewest: { zookeeper: 2, mesosMaster: 2 } });
    });

    test("machines that have no services yet take turns too, and then form their quorum", async () => {
        const unfinished = new Simulation();
        expect((await unfinished.up(site, {}, failing(/preflight/))).errors).not.toEqual([]);
        const { errors, steps } = await unfinished.up(declareSite({ heads: large }));
        expect(errors).toEqual([]);
        expect(steps.filter((step) => step.endsWith("-instance"))).toEqual(
            ["m1", "m2", "m3"].flatMap((host) => [`delete ${host}-instance`, `create ${host}-instance`]),
        );
    });

    test("failed workers are replaced together", async () => {
        simulation.world.dead = ["w1", "w2"];
        for (const host of simulation.world.dead) changeServer(host, { status: "ERROR" });
        const outcome = await simulation.up(site);
        expect([outcome.errors, listDeleted(outcome)]).toEqual([[], ["w1", "w2"]]);
    });

    test.each([
        [{ workers: large }, /maxUnavailable of pool\/work is 1, and this run has taken w1 out of service/],
        [{ heads: large }, /refused for the sake of/],
    ])("without them, the gate stops %j", async (change, reason) => {
        const spy = jest.spyOn(Turns.prototype, "waitForTurn").mockResolvedValue();
        const { errors, fewest } = await simulation.up(declareSite(change));
        spy.mockRestore();
        expect(errors[0]).toMatch(reason);
        expect(Math.min(...Object.values(fewest))).toBeGreaterThanOrEqual(2);
    });
});

describe("the cloud", () => {
    test.each([
        ["re-created", [{ id: "9", name: "small", vcpus: 1, ram: 1024 }]],
        ["withdrawn", []],
    ])("machines stay when their flavor is %s", async (_title, flavors) => {
        simulation.world.flavors = flavors;
        expect(await simulation.up(site, { refreshes: true })).toMatchObject({ errors: [], steps: [] });
        expect(await simulation.up(site)).toMatchObject({ errors: [], steps: [] });
    });

    test("a machine is not deleted while its flavor is withdrawn", async () => {
        simulation.world.flavors = [];
        const reason = /w1.*the machine is not deleted: there is no flavor "small"/;
        expect(await simulation.up(site, instancesOf("w1"))).toMatchObject(refused(reason));
        expect((await simulation.up(site, { ...instancesOf("w1"), isPreview: true })).errors[0]).toMatch(reason);
    });

    test("a refresh still undoes a resize by hand", async () => {
        changeServer("w2", { flavor: { id: "2" } });
        expect(listDeleted(await simulation.up(site, { refreshes: true }))).toEqual(["w2"]);
    });

    test("somebody else's failed server of the same name changes nothing", async () => {
        simulation.world.servers.push({ id: "theirs", name: "w2", status: "ERROR", metadata: {} });
        expect(await simulation.up(site)).toMatchObject({ errors: [], steps: [] });
    });

    test.each(["answers", "fails"])(
        "a machine that Nova's list leaves out stays if a request for it %s",
        async (answer) => {
            changeServer("m2", { status: "ERROR" });
            expect(listDeleted(await simulation.up(site))).toEqual(["m2"]);
            simulation.world.unlisted = ["m2"];
            const requests = answer === "fails" ? failing(/^cloud: server$/) : new Requests();
            expect(await simulation.up(site, {}, requests)).toMatchObject({ errors: [], steps: [] });
            simulation.world.unlisted = [];
            expect(await simulation.up(site)).toMatchObject({ errors: [], steps: [] });
        },
    );

    test("on a cloud that defers deletions, successors get the ports of the deleted machines", async () => {
        const { world } = simulation;
        world.defersDeletions = true;
        changeServer("w2", { status: "ERROR" });
        const outcome = await simulation.up(declareSite({ heads: large }));
        expect(outcome).toMatchObject({ errors: [], fewest: { zookeeper: 2, mesosMaster: 2 } });
        expect(listDeleted(outcome).sort()).toEqual(["m1", "m2", "m3", "w2"]);
        expect(world.servers.map(({ status }) => status)).toEqual(Array(6).fill("ACTIVE"));
    });

    test("if such a cloud forbids forced deletions, the error names the state, and up goes on after the reclaim", async () => {
        const { world } = simulation;
        world.defersDeletions = true;
        const { errors } = await simulation.up(declareSite({ heads: large }), {}, failing(/force/i));
        expect(errors[0]).toMatch(/former server of m1 is SOFT_DELETED.*\n {2}fix: .*server delete --force server-/);
        world.servers = world.servers.filter(({ status }) => status === "ACTIVE");
        expect((await simulation.up(declareSite({ heads: large }))).errors).toEqual([]);
    });

    test("a project that is over its quota keeps its machines", async () => {
        simulation.world.ramQuotaMiB = 6 * 1024 - 1;
        expect(await simulation.up(site, instancesOf("w1"))).toMatchObject(refused(/over its quota/));
    });

    test("unknown quotas stop a replacement unless it is confirmed, but neither previews nor other changes", async () => {
        const change = declareSite({ workers: large });
        expect(await simulation.up(change, {}, failing(/quotas/))).toMatchObject(
            refused(/could not check whether the cloud can create/),
        );
        expect((await simulation.up(change, { isPreview: true }, failing(/./))).errors).toEqual([]);
        expect(
            (await simulation.up(declareSite({ pool: { attributes: { rack: "r1" } } }), {}, failing(/cloud/))).errors,
        ).toEqual([]);
        const confirmed = await simulation.up(
            declareSite({ workers: large, site: confirming("unchecked:project/main") }),
            {},
            failing(/quotas/),
        );
        expect(confirmed).toMatchObject({ errors: [], fewest: { mesosAgent: 2 } });
    });
});

describe("data", () => {
    test.each(["runs", "is not listed"])(
        "a volume stops --replace and its preview while its agent %s",
        async (state) => {
            simulation.world.volumes = ["w1"];
            if (state !== "runs") simulation.world.agents["w1"] = undefined;
            const preview = await simulation.up(site, { ...instancesOf("w1"), isPreview: true });
            expect(preview).toMatchObject({
                errors: [expect.stringContaining("/db")],
                facts: [{ kind: "volumeLoss", isConfirmed: false }],
            });
            expect(await simulation.up(site, instancesOf("w1"))).toMatchObject(
                refused(/the machine of w1 is replaced/),
            );
            expect(
                listDeleted(await simulation.up(declareSite({ site: confirming("volumes:w1") }), instancesOf("w1"))),
            ).toEqual(["w1"]);
        },
    );

    test("--replace of services themselves removes none of them", async () => {
        const replaces = ["zookeeper-m1", "zookeeper-m2", "zookeeper-m3", "agent-w1"];
        const outcome = await simulation.up(site, { replaces });
        expect(outcome).toMatchObject({ errors: [], fewest: { zookeeper: 3, mesosAgent: 3 } });
        expect(outcome.steps).toHaveLength(2 * replaces.length);
    });

    test("nor does the run that follows an interrupted --replace", async () => {
        const replaces = ["zookeeper-m1", "agent-w1"];
        expect((await simulation.up(site, { replaces }, failing(/w1: preflight/))).errors).not.toEqual([]);
        expect(await simulation.up(site)).toMatchObject({
            errors: [],
            steps: expect.arrayContaining(["delete zookeeper-m1"]) as string[],
            fewest: { zookeeper: 3 },
        });
    });

    test("a stopped agent's machine stays while its disk cannot be read", async () => {
        simulation.world.agents["w1"] = undefined;
        const outcome = await simulation.up(site, instancesOf("w1"), failing(/w1: persistent volumes/));
        expect(outcome).toMatchObject(refused(/could not check whether the agent has persistent volumes/));
    });

    test("an agent stays while the masters cannot list its volumes", async () => {
        const outcome = await simulation.up(
            declareSite({ pool: { hosts: ["w[1-2]"] } }),
            {},
            failing(/masters: agents/),
        );
        expect(outcome).toMatchObject(refused(/w3.*could not check whether the agent has persistent volumes: 403/));
    });

    test("a machine keeps all its services when one quorum cannot spare it, also after an earlier confirmation", async () => {
        await simulation.up(declareSite({ site: confirming("quorum:m1") }));
        Object.assign(simulation.world.services["m3"] ?? {}, { zookeeper: undefined });
        expect(await simulation.up(site, instancesOf("m1"))).toMatchObject(
            refused(/for the sake of the ZooKeeper ensemble/),
        );
    });

    const single = { zookeeper: { members: { m1: 1 } }, masters: { members: ["m1"] } };

    test("the only member's machine is replaced only with a confirmation", async () => {
        const alone = await Simulation.deploy(declareSite({ site: single }));
        const change = declareSite({ site: single, heads: large });
        expect(await alone.up(change, { isPreview: true })).toMatchObject({
            errors: [expect.stringMatching(/only copy of ZooKeeper's data/)],
            facts: [{ kind: "dataLoss" }],
        });
        expect(await alone.up(change)).toMatchObject(refused(/only copy/));
        expect((await alone.up({ ...change, ...confirming("data:m1,sim:empty:cluster") })).errors).toEqual([]);
    });

    test.each([
        ["/var/lib", /^$/],
        ["/var/lib/zookeeper", /only copy of the masters' registry/],
    ])("a data volume at %s keeps what is on it", async (mount, reason) => {
        const heads = { dataVolume: { sizeGiB: 1, mount } };
        const alone = await Simulation.deploy(declareSite({ site: single, heads }));
        const { errors } = await alone.up(declareSite({ site: single, heads: { ...heads, ...large } }), {
            isPreview: true,
        });
        expect(errors.join()).toMatch(reason);
    });
});

describe("consents", () => {
    afterEach(() => Reflect.deleteProperty(process.env, CONSENT_VARIABLE));

    test.each(["file", "variable"])("in the %s, one allows its own effect on its own thing", async (place) => {
        const zookeeper = { members: { m1: 1, m2: 2, m3: 3 }, electionPort: 3999 };
        const run = (consents: string, options = {}): Promise<Outcome> => {
            if (place === "variable") process.env[CONSENT_VARIABLE] = consents;
            return simulation.up(
                declareSite({ site: { zookeeper, confirm: place === "file" ? consents : undefined } }),
                options,
            );
        };
        simulation.world.volumes = ["w1"];
        expect((await run("sim:outage:masters")).errors[0]).toContain("`confirm: sim:outage:zookeeper`");
        expect((await run("sim:outage:zookeeper")).errors).toEqual([]);
        expect((await run("sim:outage:zookeeper,sim:volumes:w2", instancesOf("w1"))).errors[0]).toContain(
            "`confirm: sim:volumes:w1`",
        );
        expect(simulation.world.volumes).toEqual(["w1"]);
        expect(listDeleted(await run("sim:volumes:w1", instancesOf("w1")))).toEqual(["w1"]);
    });

    test("a dead machine that the masters do not list may have volumes", async () => {
        Object.assign(simulation.world, { dead: ["w1"], agents: { ...simulation.world.agents, w1: undefined } });
        expect(await simulation.up(site, instancesOf("w1"))).toMatchObject(
            refused(/could not check[^]*sim:volumes:w1/),
        );
        expect(
            listDeleted(await simulation.up(declareSite({ site: { confirm: "sim:volumes:w1" } }), instancesOf("w1"))),
        ).toEqual(["w1"]);
    });
});
