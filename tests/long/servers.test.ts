/**
 * A site grows from one server to three and to five, as the manual describes it, and goes back to three. Then two of them are lost and
 * replaced. Data, agents and running tasks are kept throughout. The tests build on each other.
 */
import { ChangingSite, consentToReplace } from "../e2e/support/changingSite";
import { agentIds, agents, leaderBy, openSession, zookeeperMode } from "../e2e/support/endpoints";
import { DIARY, expectUninterrupted, Framework, tearDownFrameworks } from "../e2e/support/framework";
import { addressOf, AGENTS, lab, on, powerOn, PREFIX, QUORUM, tryOn } from "../e2e/support/hosts";
import { interruptUp } from "../e2e/support/interrupt";
import { FAILOVER_SEC, healthy } from "../e2e/support/site";
import { siteFetch } from "../e2e/support/siteFetch";
import { declare, destroy, failingUp, refusedPreview, type Site, up, upWith } from "../e2e/support/stack";
import { asProgram, startFrom } from "../e2e/support/startingPoints";
import { eventually, pause } from "../e2e/support/steps";
import { METRONOME_PORT } from "../e2e/support/work";
import { shareRoot } from "../e2e/support/zookeeperRoot";

startFrom(asProgram());

afterEach(tearDownFrameworks);

const NEW = [`${PREFIX}7`, `${PREFIX}8`] as const;
const ALL = [...QUORUM, ...NEW];
const [TASK_HOST] = AGENTS;

interface Size {
    readonly zookeeper: number;
    readonly masters: number;
    readonly quorum?: number;
}

/** The lab's site with so many of the five servers. With a `quorum`, it also has the two new hosts. */
function declareSize({ zookeeper, masters, quorum }: Size, more: Partial<Site> = {}): void {
    declare((site) => {
        (quorum === undefined ? [] : NEW).forEach((host, index) => {
            const zone = ["zone-a", "zone-b"][index];
            site.hosts[host] = { kind: "bareMetal", address: addressOf(host), zone };
        });
        site.zookeeper.members = Object.fromEntries(ALL.slice(0, zookeeper).map((host, index) => [host, index + 1]));
        site.zookeeper["allowEven"] = zookeeper % 2 === 0;
        Object.assign(site.masters, { members: ALL.slice(0, masters), quorum });
        Object.assign(site, more);
    });
}

const five = { quorum: ALL };

async function note(server: string, text?: string): Promise<string> {
    const session = await openSession([server]);
    try {
        if (text !== undefined) {
            await session.createNode("/note", text);
        }
        return (await session.getData("/note")).toString();
    } finally {
        await session.close();
    }
}

test("a site of one server grows to three: ZooKeeper member by member, the masters once that is confirmed", async () => {
    await destroy();
    declareSize({ zookeeper: 1, masters: 1 });
    await up();
    await healthy(AGENTS, { quorum: ["bm1"] });
    const ids = await agentIds();
    await shareRoot(true, ["bm1"]);
    await note("bm1", "kept");
    await shareRoot(false, ["bm1"]);
    const framework = await Framework.subscribe();
    await framework.launch("first", TASK_HOST, DIARY);

    // Two newcomers could outvote the one member that holds the data.
    declareSize({ zookeeper: 3, masters: 1 });
    expect(await failingUp()).toMatch(/bm2, bm3 have no data, but could outvote the others/);
    declareSize({ zookeeper: 2, masters: 1 });
    await up();
    expect(await note("bm2")).toBe("kept");
    declareSize({ zookeeper: 3, masters: 1 });
    await up();
    expect(await note("bm3")).toBe("kept");
    await eventually("the agents are back", async () =>
        Object.keys(await agentIds()).length === AGENTS.length ? true : undefined,
    );
    expect(await agentIds()).toEqual(ids);
    expect(framework.stateOf("first")).toBe("TASK_RUNNING");

    declareSize({ zookeeper: 3, masters: 3 });
    expect(await failingUp()).toMatch(/the registry of a single master cannot be extended/);
    declareSize({ zookeeper: 3, masters: 3 }, { confirm: "lab:data:masters" });
    await up();
    await healthy();
    expect(await agentIds()).toEqual(ids);
    expect((await on("bm1", "ls -d /var/lib/mesos/master/replicated_log.before-*")).trim()).not.toBe("");
    await expectUninterrupted(TASK_HOST, "first");
    await framework.teardown();

    // The consent is taken out again, and nothing is left to do.
    declare();
    await up();
    await up("--refresh", "--expect-no-changes");
});

test("three servers become five, which go on with two lost; then five become three again, a killed run in between", async () => {
    await healthy();
    const ids = await agentIds();
    const framework = await Framework.subscribe();
    await framework.launch("lasting", TASK_HOST, DIARY);
    for (const host of NEW) await lab("add", host);

    // The short way is refused, and the long one told.
    declareSize({ zookeeper: 3, masters: 5, quorum: 3 });
    const refused = await failingUp();
    expect(refused).toMatch(/masters\.quorum: 3 with the present masters; then 5 masters/);
    for (const host of NEW) expect((await tryOn(host, "systemctl cat mesos-master.service")).code).not.toBe(0);
    declareSize({ zookeeper: 5, masters: 3, quorum: 3 });
    expect(await failingUp()).toMatch(/one member more, or one less/);
    declareSize({ zookeeper: 4, masters: 3, quorum: 3 });
    await up();
    declareSize({ zookeeper: 5, masters: 3, quorum: 3 });
    await up();
    declareSize({ zookeeper: 5, masters: 5, quorum: 3 });
    await up();
    await healthy(AGENTS, five);
    await up("--refresh", "--expect-no-changes");
    expect(await agentIds()).toEqual(ids);

    const lost = QUORUM.slice(0, 2);
    for (const host of lost) await lab("power-cut", host);
    const rest = ALL.filter((host) => !lost.includes(host));
    await eventually(
        "the other three agree on a leader, and all agents are back",
        async () => {
            const leaders = new Set(
                (await Promise.all(rest.map((host) => leaderBy(host)))).map(({ leader }) => leader),
            );
            const [leader = ""] = leaders;
            const active = ((await agents()) ?? []).filter((agent) => agent.active);
            return leaders.size === 1 && rest.includes(leader) && active.length === AGENTS.length ? true : undefined;
        },
        { timeoutSec: FAILOVER_SEC },
    );
    expect((await Promise.all(rest.map(zookeeperMode))).filter((mode) => mode === "leader")).toHaveLength(1);
    for (const host of lost) await powerOn(host);
    await healthy(AGENTS, five);
    expect(framework.stateOf("lasting")).toBe("TASK_RUNNING");

    // Back: the engine is killed while the two leave. Their firewalls report a change before that.
    declareSize({ zookeeper: 5, masters: 3, quorum: 3 });
    await interruptUp(new RegExp(` deleting .*(${NEW.join("|")}): `));
    await up("--refresh");
    declareSize({ zookeeper: 5, masters: 3, quorum: 2 });
    await up();
    for (const size of [4, 3]) {
        declareSize({ zookeeper: size, masters: 3, quorum: 2 });
        await up();
    }
    await healthy();
    for (const host of NEW) {
        expect((await tryOn(host, "systemctl cat mesos-master.service zookeeper.service")).code).not.toBe(0);
    }
    expect(await agentIds()).toEqual(ids);
    expect(framework.stateOf("lasting")).toBe("TASK_RUNNING");
    await expectUninterrupted(TASK_HOST, "lasting");
    declare();
    await up();
    for (const host of NEW) await lab("remove", host);
});

describe("a server of three is lost for good", () => {
    const [, MARATHON_HOST, METRONOME_HOST] = QUORUM;
    const site = new ChangingSite();

    beforeAll(async () => {
        await site.start();
        await site.waitUntilWorking();
    });

    async function expectReplaced(lost: string): Promise<void> {
        const [tasks, ids] = [await site.listTasks(), await agentIds()];
        await site.declareSuccessor(lost);
        expect(await refusedPreview()).toMatch(/needs a short outage[^]*PULUMI_MESOS_CONFIRM=lab/);
        const twoLeaders = await site.findTwoLeaders(async () => {
            await upWith({ env: consentToReplace(lost) }, "--refresh");
            await site.waitUntilWorking();
            await powerOn(lost);
            const isMasterRunning = async () =>
                (await on(lost, "systemctl show -P SubState mesos-master")).includes("running") || undefined;
            await eventually("the old master has started", isMasterRunning);
            await pause(20_000);
        });
        expect(twoLeaders).toEqual([]);
        expect(await site.countMasterNodes()).toEqual({ candidates: 3, replicas: 3 });
        expect([await site.listTasks(), await agentIds()]).toEqual([tasks, ids]);
        await up("--refresh", "--expect-no-changes");
        await lab("power-cut", lost);
    }

    test("with a server down, apps are changed, and a change of the masters is refused by the preview as by up", async () => {
        await lab("power-cut", MARATHON_HOST);
        site.declare({ version: "v2" });
        await up("--refresh");
        site.declare({ maxCompletedFrameworks: 33 });
        for (const text of [await refusedPreview(), await failingUp()])
            expect(text).toContain("a quorum is changed only when all of its members can be reached");
        site.declare({ maxCompletedFrameworks: 50 });
    });

    test("it is replaced in one run: no task is lost, and it is locked out when it comes back", () =>
        expectReplaced(MARATHON_HOST));

    test("so is the host of the only Metronome, whose jobs stay", async () => {
        await lab("power-cut", METRONOME_HOST);
        await expectReplaced(METRONOME_HOST);
        const answer = await siteFetch(`https://${addressOf(site.servers[2] ?? "")}:${METRONOME_PORT}/v1/jobs`);
        expect(((await answer.json()) as { id: string }[]).map(({ id }) => id)).toEqual(["e2e-always"]);
        await site.expectConverged();
    });
});
