/** What is wrong with hosts, agents and frameworks. */
import { explainFramework, type FrameworkFacts } from "../../../../operations/diagnose/reasons/framework";
import { explainForeignAgent, explainHost, type ServiceFacts } from "../../../../operations/diagnose/reasons/host";
import { parseUnits, readUnits } from "../../../../operations/diagnose/unitState";
import type { ServiceStatus } from "../../../../operations/observe/status/model";
import { lastLogLines } from "../../../../provider/host/journal";
import type { HostSpec, Service } from "../../../../site";
import { serviceKinds } from "../../../../site/serviceKinds";
import { cluster, framework, now, role, slave, window } from "./answers";

const spec = (host: string, service: object, unit = "mesos-agent.service"): HostSpec =>
    ({ host, connection: { address: "10.0.0.4" }, units: { [unit]: {} }, service }) as unknown as HostSpec;

const facts = (kind: Service["kind"], status: Partial<ServiceStatus>, units?: ServiceFacts["units"]): ServiceFacts => ({
    spec: spec("bm4", { kind, hostname: "bm4.example.org", port: 5051 }),
    status: { what: serviceKinds()[kind].title, state: "down", ...status },
    units,
});

/** What `systemctl show` and `journalctl` print. */
const unitText = (state: string, restarts = 0): string => `Id=mesos-agent.service
ActiveState=${state}
StateChangeTimestamp=Sat 2026-12-19 03:12:01 UTC
ExecMainStatus=1
NRestarts=${restarts}
-- log --
Incompatible agent info detected.
`;

const mesos = cluster({ slaves: [slave("bm4.example.org", { usedCpus: 12.5 })] });

test("an agent that is not registered, with the state of its unit and its log", () => {
    const status = { trouble: "not registered" };
    const answer = explainHost("bm4", [facts("mesosAgent", status, parseUnits(unitText("failed")))], cluster({}), now);
    expect(answer).toMatchObject({ kind: "agent", state: "wrong", summary: "Agent bm4: agent down." });
    expect(answer.reasons).toEqual([
        {
            code: "service",
            text: "The agent on bm4 is down: not registered. The service mesos-agent failed at 2026-12-19 03:12:01 UTC, exit status 1.",
            evidence: ["Incompatible agent info detected."],
            fix: "the log shows the cause; then `up` starts it again",
        },
    ]);
});

describe("a ZooKeeper that stays active, but does not serve", () => {
    const explain = (error: string, disks: string) => {
        const units = parseUnits(`${unitText("active")}-- errors --\n${error}\n-- time --\n0\n-- disks --\n${disks}`);
        return explainHost("bm4", [facts("zookeeper", { trouble: "does not serve" }, units)], undefined, now).reasons;
    };
    const df = (percent: number): string =>
        `Filesystem 1024-blocks Used Available Capacity Mounted on\n/dev/vda 1500000 1500000 0 ${percent}% /\n`;
    const noSpace = "java.io.IOException: No space left on device";

    test.each([
        ["the disk is full", "", df(100), "No space is left on /."],
        ["it cannot write its next file", noSpace, df(97), "It has run out of disk space."],
    ])("because %s", (_, error, disks, text) => {
        expect(explain(error, disks)).toMatchObject([{ code: "disk", text: expect.stringContaining(text) as string }]);
    });

    test("has its other errors quoted", () => {
        expect(explain("ERROR no quorum", df(10))).toMatchObject([
            { code: "service", evidence: ["ERROR no quorum", expect.any(String)] },
        ]);
    });
});

test("a dead host is one reason", () => {
    const services = (["zookeeper", "mesosAgent"] as const).map((kind) =>
        facts(kind, {}, { error: "No route to host" }),
    );
    expect(explainHost("bm4", services, cluster({}), now).reasons).toMatchObject([
        { code: "host", text: "Nothing on bm4 answers: ZooKeeper, agent. The host does not accept SSH either." },
    ]);
});

test.each<[string, string]>([
    ["inactive", "`up` starts it again"],
    ["activating", "the log shows the cause; then `up` starts it again"],
    ["active", "its log shows why the masters do not accept it; check also the network between bm4 and the masters"],
])("a unit that is %s", (state, fix) => {
    const service = facts("mesosAgent", { trouble: "not registered" }, parseUnits(unitText(state, 12)));
    expect(explainHost("bm4", [service], cluster({}), now).reasons[0]?.fix).toBe(fix);
});

test("without a leading master, the state of an agent is unknown", () => {
    const status = { state: "unknown", trouble: "no leading master answers" } as const;
    const answer = explainHost("bm4", [facts("mesosAgent", status, parseUnits(unitText("active")))], undefined, now);
    expect(answer.state).toBe("unknown");
    expect(answer.reasons[0]?.text).toBe(
        "The state of the agent on bm4 is unknown: no leading master answers. The service mesos-agent has been running since 2026-12-19 03:12:01 UTC.",
    );
});

test("a host that does not accept SSH either", async () => {
    const refuse = {
        runCommand: () => Promise.reject(new Error("bm4: units: cannot reach it\n  fix: …")),
        fetchHostKeys: () => Promise.resolve([]),
    };
    const units = await readUnits(spec("bm4", {}), refuse);
    expect(units).toEqual({ error: "bm4: units: cannot reach it" });
    const answer = explainHost("bm4", [facts("mesosAgent", { trouble: "not registered" }, units)], cluster({}), now);
    expect(answer.reasons[0]).toMatchObject({ code: "host", evidence: ["bm4: units: cannot reach it"] });
});

test("the units of a service are read with one command", async () => {
    const commands: string[] = [];
    const ssh = {
        runCommand: (_host: string, _connection: unknown, command: string) => {
            commands.push(command);
            return Promise.resolve(unitText("active"));
        },
        fetchHostKeys: () => Promise.resolve([]),
    };
    expect(await readUnits(spec("bm4", {}), ssh)).toMatchObject({ units: [{ name: "mesos-agent", active: "active" }] });
    expect(commands).toEqual([expect.stringContaining(lastLogLines(["mesos-agent.service"], 6))]);
});

test("an active agent, a drained one, and one in maintenance", () => {
    const active = facts("mesosAgent", { state: "active" });
    expect(explainHost("bm4", [active], mesos, now)).toMatchObject({
        state: "asDeclared",
        summary: "Agent bm4 runs as declared: agent active.",
        notes: ["Free: 3.5 of 16 CPUs, 64 GiB of 64 GiB of memory and 781.3 GiB of 781.3 GiB of disk."],
    });
    const declared = facts("mesosAgent", { state: "drained" });
    expect(explainHost("bm4", [declared], mesos, now).state).toBe("asDeclared");
    const drained = facts("mesosAgent", { state: "drained", trouble: "drained, but not declared as drained" });
    expect(explainHost("bm4", [drained], mesos, now).reasons[0]?.code).toBe("drained");
    const slaves = [slave("bm4.example.org")];
    const maintained = cluster({ slaves, windows: [window("bm4.example.org", -1, 2)] });
    expect(explainHost("bm4", [active], maintained, now).reasons[0]?.text).toBe(
        "bm4.example.org is in a maintenance window since 2026-12-19 11:00:00 UTC, until 2026-12-19 13:00:00 UTC. Marathon starts nothing there.",
    );
    const down = cluster({ windows: [window("bm4.example.org", -1)], down: [{ hostname: "bm4.example.org" }] });
    expect(explainHost("bm4", [facts("mesosAgent", {})], down, now).reasons[0]?.code).toBe("maintenance");
});

test("the services that others depend on come first on a host with several", () => {
    const services = [facts("zookeeper", { state: "follower" }), facts("mesosMaster", { trouble: "ECONNREFUSED" })];
    const answer = explainHost("bm4", services, cluster({}), now);
    expect(answer).toMatchObject({ kind: "host", summary: "Host bm4: ZooKeeper follower, master down." });
    expect(answer.reasons.map(({ text }) => text)).toEqual(["The master on bm4 is down: ECONNREFUSED."]);
});

test("an agent that the stack file does not declare", () => {
    const [agent] = cluster({ slaves: [slave("x1", { more: { deactivated: true } })] }).agents;
    if (agent === undefined) throw new Error("no agent");
    expect(explainForeignAgent(agent, mesos, now)).toMatchObject({
        state: "wrong",
        reasons: [{ text: "x1 is deactivated, so it gets no tasks." }],
    });
});

const scheduler: FrameworkFacts = {
    title: "Work Queue",
    frameworkName: "workqueue",
    principal: "workqueue",
    roles: ["builds"],
    services: [],
    waiting: [],
    wantsOffers: false,
};
const fullRole = role("builds", { cpus: 40 }, { cpus: 40 });

test("a framework that is registered, and what it reports itself", () => {
    const registered = cluster({ frameworks: [framework("workqueue", ["builds"])], roles: [fullRole] });
    expect(explainFramework(scheduler, registered, now)).toMatchObject({
        state: "asDeclared",
        summary: "Work Queue runs as declared.",
        notes: ["The quota of role builds is used up: 40 of 40 CPUs. It is shared by workqueue."],
    });
    const status = { leads: true, troubles: ["bm5 is avoided until 12:30: 3 workers failed"] };
    expect(explainFramework({ ...scheduler, status }, registered, now).reasons).toEqual([
        { code: "reported", text: "Work Queue reports: bm5 is avoided until 12:30: 3 workers failed." },
    ]);
});

test("workers that are missing because the role's quota is used up", () => {
    const demand = {
        instances: 4,
        role: "builds",
        cpus: 4,
        memMiB: 2048,
        diskMiB: 0,
        gpus: 0,
        constraints: [],
        hostPorts: [],
    };
    const registered = cluster({
        frameworks: [framework("workqueue", ["builds"])],
        roles: [fullRole],
        slaves: [slave("bm4")],
    });
    const waiting = [{ noun: "worker", count: 4, placedOn: [], demand }];
    expect(explainFramework({ ...scheduler, waiting }, registered, now).reasons.map(({ code }) => code)).toEqual([
        "quota",
    ]);
});

test("a framework that is disconnected, or has never registered", () => {
    const gone = { active: false, connected: false, unregistered_time: { nanoseconds: (now - 3_600_000) * 1e6 } };
    const disconnected = cluster({ frameworks: [framework("workqueue", ["builds"], gone)] });
    expect(explainFramework(scheduler, disconnected, now).reasons[0]?.text).toBe(
        "Work Queue is registered with Mesos, but disconnected since 2026-12-19 11:00:00 UTC.",
    );
    expect(explainFramework(scheduler, cluster({}), now).reasons[0]?.text).toBe(
        "Work Queue is not registered with Mesos.",
    );
    const unknown = { ...scheduler, title: "tester", frameworkName: undefined, principal: "tester" };
    expect(explainFramework(unknown, cluster({}), now).reasons[0]?.text).toBe(
        "No framework of the principal tester is registered with Mesos.",
    );
});

test.each([
    [2, /crash loop.*No snapshot found.*runbooks\/masters\.md#repair/],
    [3600, /has been running since.*INFO.*pulumi-mesos logs/],
])("a ZooKeeper that was restarted often, and last %d s ago", (ageSec, expected) => {
    const report = parseUnits(`Id=zookeeper.service
ActiveState=active
NRestarts=7
ExecMainStartTimestamp=Sat 2026-12-19 03:12:01 UTC
-- log --
INFO  Reading configuration
-- errors --
ERROR Unable to load database on disk
java.io.IOException: No snapshot found, but there are log entries.
-- time --
${Date.parse("2026-12-19T03:12:01Z") / 1000 + ageSec}
`);
    expect(JSON.stringify(explainHost("bm4", [facts("zookeeper", {}, report)], undefined, now).reasons)).toMatch(
        expected,
    );
});

test("a missing mount is named in place of the unit's log", () => {
    const service = facts("mesosAgent", {}, { ...parseUnits(unitText("inactive")), missingMounts: ["/data"] });
    expect(explainHost("bm4", [service], cluster({}), now).reasons).toMatchObject([
        { code: "mount", text: "The agent on bm4 is down. Nothing is mounted on /data, where it keeps data." },
    ]);
});

test("an outage that has returned is quoted after the recovery from the previous one", () => {
    const log = ["connection lost", "connected again", "connection lost"];
    const service = facts("mesosAgent", {}, { ...parseUnits(unitText("active")), log });
    expect(explainHost("bm4", [service], cluster({}), now).reasons).toMatchObject([
        { evidence: ["connected again", "connection lost"] },
    ]);
});
