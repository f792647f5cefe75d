/**
 * An administrator looks after the agents: repairs changes by hand, adds and drains hosts, and changes pools. Tasks keep running or end in
 * order, and no request fails. The tests build on each other.
 */
import {
    agentIds,
    agents,
    anotherMasterLeads,
    ask,
    leadingMaster,
    operatorAuth,
    operatorCall,
} from "../e2e/support/endpoints";
import { DIARY, diary, expectUninterrupted, Framework, tearDownFrameworks } from "../e2e/support/framework";
import { addressOf, AGENTS, invocations, lab, on, tryOn } from "../e2e/support/hosts";
import { healthy } from "../e2e/support/site";
import { declare, preview, pulumi, type Site, up } from "../e2e/support/stack";
import { asProgram, startFrom } from "../e2e/support/startingPoints";
import { eventually } from "../e2e/support/steps";
import { balanced, balancersServe, underLoad, writeWeb } from "../e2e/support/web";
import { type App, askMarathon, declareServices, marathonPassword, type Task } from "../e2e/support/work";

startFrom(asProgram());

const GUEST = "bm7";

afterEach(tearDownFrameworks);

async function expectStillRunning(framework: Framework, task: string, host: string): Promise<void> {
    await expectUninterrupted(host, task);
    await eventually("the leading master counts the task as running", async () =>
        (await framework.runsByMaster(task, await operatorAuth())) ? true : undefined,
    );
}

function extendBuildPool({ pools: { build } }: Site): void {
    if (build === undefined) throw new Error("the site has no pool build");
    build.attributes["os"] = "el9";
    build.resources["diskMiB"] = 2048;
}

function changePools(site: Site): void {
    extendBuildPool(site);
    Object.assign(site.pools["relval"]?.attributes ?? {}, { rack: "r9" });
}

describe("changes by hand", () => {
    test("runs without changes restart nothing, and a refresh shows a change by hand without repairing it", async () => {
        const lives = await invocations();
        await up("--expect-no-changes");
        expect(await pulumi(["refresh", "--yes", "--non-interactive", "--expect-no-changes"])).toMatchObject({
            code: 0,
        });
        await on("bm2", "sed -i s/maxClientCnxns=60/maxClientCnxns=1/ /etc/zookeeper/conf/zoo.cfg");
        const { text } = await pulumi(["refresh", "--preview-only", "--diff", "--non-interactive"]);
        expect(text).toContain("bm2: /etc/zookeeper/conf/zoo.cfg has different content");
        expect(text).toMatch(/maxClientCnxns=1$/m);
        expect(text).not.toMatch(/bm[^2]: \S+ (is|has) /);
        expect(await on("bm2", "cat /etc/zookeeper/conf/zoo.cfg")).toContain("maxClientCnxns=1\n");
        expect(await invocations()).toEqual(lives);
        await on("bm2", "sed -i s/maxClientCnxns=1$/maxClientCnxns=60/ /etc/zookeeper/conf/zoo.cfg");
    });

    test("an agent that a run which was killed, or a hand, has left drained is shown, and takes tasks again", async () => {
        const lives = await invocations();
        const id = (await agentIds())["bm4"] ?? "";
        await operatorCall("DRAIN_AGENT", { drain_agent: { agent_id: { value: id }, mark_gone: false } });
        await eventually("bm4 is drained", async () => ((await agentIds())["bm4"] === undefined ? true : undefined));

        expect(await preview("--refresh")).toContain("bm4: the agent gets no tasks: it was drained");
        const told = await up("--refresh");
        expect(told).toContain("bm4: reactivated: takes tasks again");
        await healthy();
        expect((await agentIds())["bm4"]).toBe(id);
        expect(await invocations()).toEqual(lives);
        await up("--refresh", "--expect-no-changes");
    });

    test("a drain ends although its last task has left with a teardown", async () => {
        const id = (await agentIds())["bm4"] ?? "";
        const framework = await Framework.subscribe();
        await framework.launch("stubborn", "bm4", "trap '' TERM; sleep 300");
        await operatorCall("DRAIN_AGENT", { drain_agent: { agent_id: { value: id }, mark_gone: false } });
        await framework.teardown();

        expect(await up("--refresh")).toContain("bm4: is still being drained");
        await healthy();
    });
});

describe("a pool grows and shrinks", () => {
    test("a pool goes from two hosts to three and back; the leaving one is drained, the others notice nothing", async () => {
        const ids = await agentIds();
        const lives = await invocations();
        await lab("add", GUEST);
        declare((site) => {
            site.hosts[GUEST] = { kind: "bareMetal", address: addressOf(GUEST), zone: "zone-a" };
            site.pools["build"]?.hosts.push(GUEST);
        });
        await up();
        await healthy([...AGENTS, GUEST]);
        const grown = await agentIds();
        expect(Object.keys(grown).sort()).toEqual([...AGENTS, GUEST]);
        expect(grown).toMatchObject(ids);
        const guest = ((await agents()) ?? []).find(({ hostname }) => hostname === GUEST);
        expect(guest?.attributes).toEqual({ rack: "r1", type: "build" });
        expect(await invocations()).toEqual(lives);

        const framework = await Framework.subscribe();
        await framework.launch("guest", GUEST, DIARY);
        declare();
        expect(await preview()).toMatch(/^\s*- mesos:index:HostConfig: \(delete\)[^+~]*agent-bm7/m);
        expect(framework.stateOf("guest")).toBe("TASK_RUNNING");
        const told = await up();
        expect(told).toMatch(/bm7: drains \(tasks have up to 600 s to end\)/);
        expect(told).toContain(`bm7: agent ${grown[GUEST] ?? ""} is marked gone`);
        await framework.reaches("guest", "TASK_KILLED", 10);
        expect(framework.states.get("guest")?.filter((state) => state !== "TASK_STARTING")).toEqual([
            "TASK_RUNNING",
            "TASK_KILLING",
            "TASK_KILLED",
        ]);
        expect(await diary(GUEST, "guest", "ended")).not.toBe("");
        await framework.teardown();

        expect((await tryOn(GUEST, "systemctl cat mesos-agent.service")).code).not.toBe(0);
        expect((await tryOn(GUEST, "pgrep -x mesos-agent")).stdout).toBe("");
        expect((await tryOn(GUEST, "ls -A /etc/mesos")).stdout).toBe("");
        // Released, not wiped.
        expect(await on(GUEST, "ls /var/lib/mesos/agent")).toContain("meta");

        await healthy();
        expect(await agentIds()).toEqual(ids);
        expect(((await agents()) ?? []).map(({ hostname }) => hostname).sort()).toEqual([...AGENTS]);
        const leader = (await leadingMaster()) ?? "";
        const { body } = await ask(leader, 5050, "/metrics/snapshot", { auth: await operatorAuth() });
        // Gone for good: the masters do not wait for it.
        expect(JSON.parse(body)).toMatchObject({
            "master/slaves_unreachable": 0,
            "master/slaves_active": AGENTS.length,
        });
        expect(await invocations()).toEqual(lives);
        await up("--refresh", "--expect-no-changes");
        await lab("remove", GUEST);
    });

    test("an agent that is declared drained ends its tasks, takes none, and comes back with its id", async () => {
        const ids = await agentIds();
        const lives = await invocations();
        const framework = await Framework.subscribe();
        await framework.launch("moved", "bm6", DIARY);
        declare((site) => {
            Object.assign(site.pools["relval"] ?? {}, { state: "drained" });
        });
        expect(await preview()).toContain("bm6: drains: its tasks have up to 600 s to end, and no new tasks start");
        await up();
        await framework.reaches("moved", "TASK_KILLED", 10);
        await framework.teardown();
        expect(((await agents()) ?? []).find(({ hostname }) => hostname === "bm6")).toMatchObject({ active: false });
        await up("--refresh", "--expect-no-changes");

        declare();
        expect(await preview()).toContain("bm6: takes tasks again (it is currently drained)");
        await up();
        await healthy();
        expect(await agentIds()).toEqual(ids);
        expect(await invocations()).toEqual(lives);
    });
});

describe("tasks during changes", () => {
    test("a checkpointed task keeps running through a change of the leading master and a restart of its agent", async () => {
        const ids = await agentIds();
        const framework = await Framework.subscribe();
        await framework.launch("lasting", "bm4", DIARY);
        const old = await eventually("a master leads", leadingMaster);
        await on(old, "systemctl stop mesos-master");
        await anotherMasterLeads(old);
        await on(old, "systemctl start mesos-master");
        await healthy();
        await on("bm4", "systemctl restart mesos-agent");
        await healthy();
        expect(await agentIds()).toEqual(ids);
        await eventually("the framework is at the new leader", () => framework.masters.length > 1 || undefined);
        await expectStillRunning(framework, "lasting", "bm4");
    });

    test("an additive change of a pool keeps agent ids and running tasks", async () => {
        const ids = await agentIds();
        const lives = await invocations();
        const framework = await Framework.subscribe();
        await framework.launch("additive", "bm5", DIARY);
        declare(extendBuildPool);
        expect(await preview()).toMatch(/bm5: restarts mesos-agent\.service in place, tasks keep running/);
        await up();
        await healthy();
        expect(await agentIds()).toEqual(ids);
        const now = await invocations();
        expect(Object.keys(now).filter((unit) => now[unit] !== lives[unit])).toEqual([
            "bm4/mesos-agent",
            "bm5/mesos-agent",
        ]);
        const list = (await agents()) ?? [];
        expect(list.find(({ hostname }) => hostname === "bm5")?.attributes).toEqual({
            rack: "r1",
            type: "build",
            os: "el9",
        });
        await expectStillRunning(framework, "additive", "bm5");
    });

    test("any other change drains the agent: its task ends in order, and one new agent takes its place", async () => {
        const ids = await agentIds();
        const framework = await Framework.subscribe();
        await framework.launch("drained", "bm6", DIARY);
        declare(changePools);
        expect(await preview()).toMatch(/bm6: drains, then restarts as a new agent: .*rack/);
        await up();
        await healthy();
        expect(framework.states.get("drained")?.filter((state) => state !== "TASK_STARTING")).toEqual([
            "TASK_RUNNING",
            "TASK_KILLING",
            "TASK_KILLED",
        ]);
        expect(await diary("bm6", "drained", "ended")).not.toBe("");
        const now = await agentIds();
        expect(now["bm6"]).not.toBe(ids["bm6"]);
        expect({ ...now, bm6: "" }).toEqual({ ...ids, bm6: "" });
        const here = ((await agents()) ?? []).filter(({ hostname, active }) => hostname === "bm6" && active);
        expect(here.map(({ attributes }) => attributes["rack"])).toEqual(["r9"]);
    });
});

describe("while clients use an app", () => {
    const INSTANCES = 4;

    function declareWeb(change: (site: Site) => void = () => undefined): void {
        writeWeb(INSTANCES);
        declareServices({}, (site) => {
            Object.assign(site, balanced);
            changePools(site);
            change(site);
        });
    }

    const web = async (): Promise<App & { readonly tasks: readonly Task[] }> =>
        ((await askMarathon("/v2/apps/e2e/web")).body as { app: App & { tasks: Task[] } }).app;

    const hostsOfWeb = async (): Promise<string[]> => [...new Set((await web()).tasks.map(({ host }) => host))].sort();

    /** `pulumi up` under a load of requests. @returns what it wrote */
    async function upUnderLoad(): Promise<string> {
        const over = new AbortController();
        let fewest = INSTANCES;
        const watch = (async () => {
            while (!over.signal.aborted) {
                fewest = Math.min(fewest, (await web()).tasksHealthy);
                await new Promise((resolve) => setTimeout(resolve, 250));
            }
        })();
        let text = "";
        const outcome = await underLoad(async () => (text = await up()));
        over.abort();
        await watch;
        expect(outcome.failed).toEqual({});
        expect(fewest).toBe(INSTANCES);
        expect((await web()).instances).toBe(INSTANCES);
        return text;
    }

    test("of an agent that is declared drained, what it runs serves elsewhere first", async () => {
        declareWeb();
        await up();
        await marathonPassword();
        await balancersServe();
        const [drained = ""] = await hostsOfWeb();
        declareWeb((site) => {
            for (const pool of Object.values(site.pools)) {
                if (pool.hosts.join().includes(drained)) pool["overrides"] = { [drained]: { state: "drained" } };
            }
        });
        expect(await preview()).toMatch(
            /drains: services start elsewhere first, other tasks have up to \d+ s to end, and no new tasks start/,
        );
        expect(await upUnderLoad()).toMatch(/\/e2e\/web: \d instances? moved/);
        expect(await hostsOfWeb()).not.toContain(drained);

        declareWeb();
        await upUnderLoad();
        await healthy();
    });

    test("agents that need new ids are emptied one after the other", async () => {
        const ids = await agentIds();
        declareWeb((site) => {
            for (const pool of Object.values(site.pools)) pool.attributes["rack"] = "r8";
        });
        await upUnderLoad();
        await healthy();
        const now = await agentIds();
        expect(AGENTS.filter((host) => now[host] === ids[host])).toEqual([]);
    });
});
