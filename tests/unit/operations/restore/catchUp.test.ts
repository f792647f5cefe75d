import { formatInstance } from "../../../../clients/marathon/storage/instances";
import { definitionPath, recordPath } from "../../../../clients/marathon/storage/layout";
import type { FoundTask, Inventory } from "../../../../clients/mesos/inventory";
import { jobPath, runPath } from "../../../../clients/metronome/storage";
import type { JsonObject } from "../../../../common/json";
import { type AppPlan, planApps } from "../../../../operations/restore/catchUp/apps";
import type { Evidence } from "../../../../operations/restore/catchUp/evidence";
import { type Framework, identifyFramework } from "../../../../operations/restore/catchUp/frameworks";
import { recordInstances } from "../../../../operations/restore/catchUp/instances";
import { planJobs } from "../../../../operations/restore/catchUp/jobs";
import { compareRegistry, findRemovedAgents } from "../../../../operations/restore/catchUp/registry";
import type { RegistryFacts } from "../../../../operations/rescue/manifest";
import type { SitePlan, WorkPlan } from "../../../../site";

const ROOT = "/scheduler";
const FRAMEWORK = { id: "F1", path: ROOT };
const [OLD, NEW] = ["2027-01-01T00:00:00.000Z", "2027-01-02T00:00:00.000Z"];
const uuid = (n: number) => `0000000${n}-0000-0000-0000-000000000000`;
const instanceId = (n: number) => `db.instance-${uuid(n)}`;
const volumeId = (n: number) => `db#data#${uuid(n)}`;
const agent = (n: number) => ({ id: `S${n}`, hostname: `bm${n}`, attributes: {} });

const db = (version: string, more: JsonObject = {}, path = "data"): JsonObject => ({
    id: "/db",
    cmd: `serve ${version}`,
    container: { type: "MESOS", volumes: [{ containerPath: path, mode: "RW", persistent: { size: 10 } }] },
    ...more,
});

const task = (id: string, more: Partial<FoundTask> = {}): FoundTask => ({
    id,
    framework: { id: "F1", name: "scheduler" },
    role: "services",
    state: "TASK_RUNNING",
    since: NEW,
    ports: [],
    addresses: [],
    ...more,
});

/** Agent `n` with the volume of instance `n`, and its task unless `attempt` is 0. */
function holding(n: number, attempt: number, more: Partial<FoundTask> = {}): Inventory {
    const labels = { marathon_framework_id: "F1", marathon_task_id: instanceId(n) };
    return {
        agent: agent(n),
        tasks: attempt === 0 ? [] : [task(`${instanceId(n)}._app.${attempt}`, more)],
        volumes: [{ id: volumeId(n), role: "services", sizeMiB: 10, labels }],
    };
}

const idle = (n: number): Inventory => ({ agent: agent(n), tasks: [], volumes: [] });

/** The app at its old version, with instance 1 on agent 1. */
function backupNodes(): Map<string, Buffer> {
    const path = definitionPath(ROOT, "app", "/db");
    const record = formatInstance({
        id: instanceId(1),
        version: OLD,
        goal: "Running",
        role: "services",
        agent: agent(1),
        tasks: holding(1, 1).tasks,
        reservation: { id: instanceId(1), volumeIds: [volumeId(1)] },
    });
    return new Map([
        [path, Buffer.from("app")],
        [`${path}/${OLD}`, Buffer.from("app")],
        [recordPath(ROOT, "instance", instanceId(1)), Buffer.from(JSON.stringify(record))],
    ]);
}

const deployed = (definition: JsonObject, version: string) => [
    { urn: "", type: "mesos:index:MarathonApp", id: "/db", inputs: { definition }, outputs: { version } },
];

interface Given extends Partial<Omit<Evidence, "agents" | "work">>, Partial<Evidence["agents"]> {
    readonly declared?: JsonObject;
    readonly jobs?: string[];
}

function evidence({ declared, jobs = [], found = [], empty = [], silent = [], ...rest }: Given): Evidence {
    const work = {
        quotas: [],
        weights: [],
        items: declared === undefined ? [] : [{ name: "db", kind: "app", id: "/db", definition: declared, after: [] }],
        jobs: jobs.map((name) => ({ name, definition: { id: name }, after: [] })),
        workloads: {},
    } as unknown as WorkPlan;
    const former = { resources: [], isComplete: false };
    return { nodes: backupNodes(), resources: [], former, work, agents: { found, empty, silent }, ...rest };
}

const plan = (given: Given) => planApps(FRAMEWORK, evidence(given))[0] as AppPlan;
const losses = ({ differences }: Pick<AppPlan, "differences">) =>
    differences.filter(({ fix }) => fix !== undefined).map(({ text }) => text);

describe("a declared app", () => {
    test("is not listed if nothing has changed", () => {
        const given = { declared: db("v1"), resources: deployed(db("v1"), OLD), found: [holding(1, 1)] };
        expect(plan(given).differences).toEqual([]);
    });

    test.each([
        ["was updated", db("v2"), deployed(db("v2"), NEW), 2, "state", "v2"],
        [
            "was updated, and has another change that is not deployed",
            db("v3"),
            deployed(db("v2"), NEW),
            2,
            "state",
            "v2",
        ],
        ["only has a change that is not deployed", db("v2"), deployed(db("v1"), OLD), 1, "state", "v1"],
        ["was updated after Pulumi's state was saved", db("v2"), deployed(db("v1"), OLD), 2, "repository", "v2"],
        ["may have been updated, and has no task to tell", db("v2"), deployed(db("v1"), OLD), 0, "repository", "v2"],
        ["is not in Pulumi's state", db("v2"), [], 2, "repository", "v2"],
    ])(
        "never gets a version that is older than its data if it %s",
        (_, declared, resources, attempt, source, version) => {
            const result = plan({ declared, resources, found: [holding(1, attempt)] });
            expect(result.action).toEqual({ source, definition: db(version) });
            expect(result.found.map(({ reservation }) => reservation?.volumeIds)).toEqual([[volumeId(1)]]);
            expect(losses(result)).toEqual([]);
        },
    );

    test("asks before a checkout from the time of the backup starts the old version on newer data", () => {
        const former = { resources: deployed(db("v1"), OLD), isComplete: true };
        const given = { former, resources: deployed(db("v2"), NEW), found: [holding(1, 2)] };
        const stale = plan({ ...given, declared: db("v1") });
        expect(losses(stale)).toEqual([expect.stringMatching(/in cmd; .* would start on newer data$/)]);
        expect(stale.found).toHaveLength(1);

        const newer = plan({ ...given, declared: db("v3") });
        expect(newer.differences.at(-1)).toEqual({
            text: "app /db: the repository differs from what was deployed last, in cmd; the final `up` applies that change",
        });
        const scaled = deployed(db("v1", { instances: 2 }), NEW);
        expect(losses(plan({ ...given, resources: scaled, declared: db("v1") }))).toEqual([]);
    });

    test("asks before it drops a volume that the declaration lacks", () => {
        expect(losses(plan({ declared: db("v2", {}, "other"), found: [holding(1, 2)] }))).toEqual([
            'app /db: its declared volumes differ from those on the agents; LOST: 1 running instance, volume "data" on bm1',
        ]);
    });

    test("asks about a silent agent only if a volume is unaccounted for", () => {
        const silent = ["bm1"];
        expect(losses(plan({ declared: db("v1"), silent }))).toEqual([]);
        expect(plan({ declared: db("v1"), silent }).unseen.map(({ id }) => id)).toEqual([instanceId(1)]);
        expect(losses(plan({ declared: db("v1", { instances: 2 }), silent }))).toEqual([
            expect.stringContaining("may have volumes that are newer than the backup on bm1"),
        ]);
    });

    test("does not wait for the volume of a reinstalled agent", () => {
        const result = plan({ declared: db("v1"), empty: ["bm1"] });
        expect(recordInstances(db("v1"), result)).toEqual([]);
        expect(result.differences.at(-1)?.text).toContain('volume "data" on bm1 is gone with its agent');
    });

    test("keeps all volumes, and starts only as many instances as it declares", () => {
        const definition = db("v2", { instances: 2, version: NEW });
        const found = [holding(1, 7, { state: "TASK_KILLED" }), holding(2, 0), holding(3, 1)];
        const records = recordInstances(definition, plan({ declared: definition, found }));
        expect(records.map(({ goal, version, tasks }) => [tasks[0]?.id, goal, version])).toEqual([
            [`${instanceId(3)}._app.1`, "Running", NEW],
            [`${instanceId(1)}._app.7`, "Running", NEW],
            [`${instanceId(2)}._app.1`, "Stopped", NEW],
        ]);
    });
});

describe("an app that is not declared", () => {
    const ours = { resources: deployed(db("v1"), OLD), isComplete: true };
    const others = { resources: [], isComplete: true };

    test.each<[string, Given, object]>([
        ["stays removed", { former: ours, found: [idle(1)] }, { source: "none" }],
        ["stays removed with an old state", { ...ours, former: ours, found: [idle(1)] }, { source: "none" }],
        ["is suspended if nothing says who removed it", { found: [idle(1)] }, { source: "backup", instances: 0 }],
        ["does not start on its volume", { former: ours, found: [holding(1, 0)] }, { source: "backup", instances: 0 }],
        [
            "keeps running",
            { former: others, found: [holding(1, 2), holding(2, 1)] },
            { source: "backup", instances: 2 },
        ],
        ["returns after the loss of its agents", { former: others, empty: ["bm1"] }, { source: "backup" }],
    ])("%s", (_, given, action) => {
        expect(plan(given).action).toEqual(action);
        expect(losses(plan(given))).toEqual([]);
    });

    test("is a loss if nothing has its definition", () => {
        expect(losses(plan({ nodes: new Map(), found: [holding(1, 0)] }))).toEqual([
            'app /db: neither in the backup nor in the repository; LOST: volume "data" on bm1',
        ]);
    });

    test("is ignored if it belongs to another Marathon", () => {
        const given = evidence({ nodes: new Map(), found: [holding(1, 1)] });
        expect(planApps({ ...FRAMEWORK, id: "F2" }, given)).toEqual([]);
    });
});

test("jobs: new runs continue, ended ones are dropped, and removed jobs do not start", () => {
    const paths = ["ours", "unknown", "qa.build"].map((id) => jobPath(ROOT, id));
    paths.push(runPath(ROOT, { jobId: "qa.build", runId: "1" }));
    const given = evidence({
        nodes: new Map(paths.map((path) => [path, Buffer.from("data")])),
        jobs: ["qa.build"],
        former: { resources: [{ urn: "", type: "mesos:index:MetronomeJob", id: "ours" }], isComplete: false },
        found: [{ ...idle(1), tasks: [task(`qa_build_2.${uuid(1)}`), task(`manual_3.${uuid(2)}`)] }],
    });
    const result = planJobs(FRAMEWORK, given);
    expect(result).toMatchObject({ removed: ["ours"], paused: ["unknown"], runs: [{ jobId: "qa.build", runId: "2" }] });
    expect(result.runs[0]?.instance.id).toBe(`qa_build_2.marathon-${uuid(1)}`);
    expect(losses(result)).toEqual([expect.stringMatching(/^job manual: .* LOST: its active run 3$/)]);
});

describe("a framework", () => {
    const dds = { kind: "dds", title: "DDS", name: "scheduler", path: ROOT } as Framework;
    const found = [{ ...idle(1), tasks: [task("r-4.ab.cd")] }];
    const stored = new Map([[`${ROOT}/framework-id`, Buffer.from("F0")]]);

    test("gets the id under which its tasks run", () => {
        expect(identifyFramework(dds, evidence({ nodes: stored })).id).toBe("F0");
        expect(identifyFramework(dds, evidence({ nodes: stored, found })).id).toBe("F1");
        expect(identifyFramework(dds, evidence({ nodes: new Map(), found })).id).toBe("F1");
    });

    test("names the DDS sessions that end", () => {
        expect(identifyFramework(dds, evidence({ found })).differences.at(-1)?.text).toMatch(/^DDS session r-4: /);
    });
});

test("agents that were added, removed or drained are named", () => {
    const recorded = (hostname: string, drained = false) => ({
        urn: "",
        type: "mesos:index:HostConfig",
        inputs: { host: hostname, rollout: { tier: "agents" }, service: { kind: "mesosAgent", hostname, drained } },
    });
    const states = {
        former: { resources: [recorded("bm1", true), recorded("bm2")], isComplete: true },
        resources: [recorded("bm1")],
    };
    const empty = findRemovedAgents(states, { pools: [] } as unknown as SitePlan);
    const facts = {
        agents: [agent(1), agent(2)],
        unreachable: [],
        quotas: [],
        weights: {},
    } as unknown as RegistryFacts;
    const differences = compareRegistry(facts, evidence({ ...states, empty, found: [holding(1, 1), idle(3)] }));
    expect(differences.map(({ text }) => text.split(";")[0])).toEqual([
        "agent bm1: drained at the time of the backup",
        "agent bm2: reinstalled or removed",
        "agent bm3: new since the backup",
    ]);
});
