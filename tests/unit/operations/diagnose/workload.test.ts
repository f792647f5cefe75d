/** Why apps and pods of Marathon do not run. */
import { deploymentSchema, parsePod } from "../../../../clients/marathon/answers";
import { findQueueEntry, parseQueue } from "../../../../clients/marathon/queue";
import type { MesosState } from "../../../../clients/mesos/state";
import type { JsonObject } from "../../../../common/json";
import { type Answer, exitStatusOf, formatAnswer } from "../../../../operations/diagnose/answer";
import { readApp } from "../../../../operations/diagnose/reasons/app";
import { readPod } from "../../../../operations/diagnose/reasons/pod";
import { explainWorkload } from "../../../../operations/diagnose/reasons/appOrPod";
import { liveApp } from "../../../fakes/completeAnswers";
import { app, cluster, lastTaskFailure, now, queue, role, slave, task, unusedOffer, window } from "./answers";

interface Question {
    readonly queue?: JsonObject;
    readonly mesos?: MesosState;
    readonly deployments?: readonly JsonObject[];
    readonly differences?: readonly string[];
}

const idle = cluster({ slaves: [slave("bm4")] });

function ask(
    definition: JsonObject,
    { queue: waiting, mesos = idle, deployments = [], differences = [] }: Question = {},
): Answer {
    const context = {
        deployments: deploymentSchema.array().parse(deployments),
        queue: waiting && findQueueEntry(parseQueue(waiting), "/shop/web"),
        differences,
    };
    return explainWorkload(readApp(liveApp(definition), context), mesos, now);
}

const codesOf = ({ reasons }: Answer): string[] => reasons.map(({ code }) => code);
const running = ["bm1", "bm2", "bm3"].map((host) => task(host));

test("an app with all instances runs as declared", () => {
    const answer = ask(app({ tasks: running }));
    expect(answer).toMatchObject({ state: "asDeclared", reasons: [], notes: [] });
    expect(formatAnswer(answer)).toBe("/shop/web runs 3 of 3 instances, as declared.");
    expect(exitStatusOf(answer)).toBe(0);
});

test("instances wait for free CPUs: the best agent, what would help, and no agents that are too small", () => {
    const slaves = [slave("bm4", { usedCpus: 12.5 }), slave("bm5", { usedCpus: 15 })];
    const answer = ask(app({ tasks: [task("bm4")] }), {
        queue: queue(2, [unusedOffer("bm4", ["InsufficientCpus"]), unusedOffer("bm5", ["InsufficientCpus"], 1)]),
        mesos: cluster({ slaves }),
    });
    expect(formatAnswer(answer)).toBe(`/shop/web runs 1 of 3 instances.

2 instances wait for an agent with 8 CPUs free. The best one, bm4, has 3.5 CPUs.
    bm4: 3.5 of 16 CPUs free; last offer refused at 2026-12-19 11:59:10 UTC
    bm5: 1 of 16 CPUs free; last offer refused at 2026-12-19 11:59:10 UTC
  fix: end other work there or add an agent to pool batch`);
    expect(exitStatusOf(answer)).toBe(1);
});

test("a demand is lowered only if most of it remains, and a larger agent is needed where none is large enough", () => {
    const mesos = cluster({ slaves: [slave("bm4", { cpus: 6 })] });
    const [reason] = ask(app(), { queue: queue(3, []), mesos }).reasons;
    expect(reason?.text).toContain("No agent is large enough, even without other work.");
    expect(reason?.fix).toBe("lower `cpus` to 6 or add a larger agent to pool batch");
});

test("each agent lacks something else", () => {
    const slaves = [slave("bm4", { usedCpus: 12 }), slave("bm5", { usedMem: 65_000 })];
    const answer = ask(app(), { queue: queue(3, []), mesos: cluster({ slaves }) });
    expect(answer.reasons[0]?.text).toBe(
        "3 instances wait for an agent with 8 CPUs and 1 GiB of memory at the same time. Each agent lacks one of them.",
    );
    expect(answer.reasons[0]?.evidence).toEqual(["bm4: 4 of 16 CPUs free", "bm5: 536 MiB of 64 GiB of memory free"]);
});

test("a constraint is a reason where it excludes agents with room", () => {
    const slaves = [
        slave("bm1"),
        slave("bm2", { rack: "r2", usedCpus: 16 }),
        slave("bm3"),
        slave("bm9", { usedCpus: 16 }),
    ];
    const answer = ask(app({ constraints: [["rack", "GROUP_BY", "2"]], instances: 2, tasks: [task("bm1")] }), {
        queue: queue(1, [unusedOffer("bm1", ["UnfulfilledConstraint"])]),
        mesos: cluster({ slaves }),
    });
    expect(codesOf(answer)).toEqual(["resources", "constraint"]);
    expect(answer.reasons[1]?.text).toBe("The constraint rack GROUP_BY 2 excludes bm1, bm3.");
});

test.each<[string, readonly string[], string]>([
    [
        "UNIQUE",
        ["hostname", "UNIQUE"],
        "1 instance waits for an agent. The constraint hostname UNIQUE excludes bm1, bm2.",
    ],
    [
        "MAX_PER",
        ["rack", "MAX_PER", "2"],
        "1 instance waits for an agent. The constraint rack MAX_PER 2 excludes bm1, bm2.",
    ],
    [
        "LIKE",
        ["rack", "LIKE", "r[7-9]"],
        "1 instance waits for an agent. The constraint rack LIKE r[7-9] excludes bm1, bm2.",
    ],
])("all agents are excluded by %s", (_, constraint, text) => {
    const answer = ask(app({ constraints: [constraint], tasks: [task("bm1"), task("bm2")] }), {
        queue: queue(1, []),
        mesos: cluster({ slaves: [slave("bm1"), slave("bm2")] }),
    });
    expect(answer.reasons.map((reason) => reason.text)).toEqual([text]);
});

test("a used-up quota comes first, but does not hold up the roles below its own", () => {
    const roles = [role("services", { cpus: 40 }, { cpus: 40, mem: 4096 })];
    const mesos = cluster({ slaves: [slave("bm4")], roles });
    expect(codesOf(ask(app({ role: "services/shop" }), { queue: queue(3, []), mesos }))).not.toContain("quota");
    const answer = ask(app(), { queue: queue(3, []), mesos });
    expect(codesOf(answer)).toEqual(["quota"]);
    expect(answer.reasons[0]).toMatchObject({
        text: "The quota of role services is used up: 40 of 40 CPUs.",
        fix: "raise `quotas.services.limits.cpus` in the stack file, or end other work of the role",
    });
    const almost = cluster({ slaves: [slave("bm4")], roles: [role("services", { cpus: 40 }, { cpus: 36 })] });
    expect(ask(app(), { queue: queue(3, []), mesos: almost }).reasons[0]?.text).toBe(
        "The quota of role services has no room for 8 CPUs more: 36 of 40 CPUs are used.",
    );
});

test("resources that are reserved for other roles do not count", () => {
    const mesos = cluster({ slaves: [slave("bm4", { reserved: { builds: 12 } })] });
    const answer = ask(app(), { queue: queue(3, []), mesos });
    expect(answer.reasons[0]?.text).toContain("The best one, bm4, has 4 CPUs.");
    expect(ask(app({ role: "builds" }), { queue: queue(3, []), mesos }).reasons[0]?.code).toBe("offers");
});

test("Marathon knows reasons that Mesos does not: scarce GPUs, reservations, maintenance", () => {
    const reasonFor = (...refusals: string[]): string | undefined =>
        ask(app(), { queue: queue(3, [unusedOffer("bm4", refusals)]) }).reasons[0]?.code;
    expect(reasonFor("DeclinedScarceResources")).toBe("gpus");
    expect(reasonFor("NoCorrespondingReservationFound")).toBe("reservation");
    expect(reasonFor("UnfulfilledConstraint", "AgentMaintenance")).toBe("maintenance");
    const mesos = cluster({ slaves: [slave("bm4")], windows: [window("bm4", -1, 2)] });
    expect(codesOf(ask(app(), { queue: queue(3, []), mesos }))).toEqual(["maintenance"]);
    const later = cluster({ slaves: [slave("bm4")], windows: [window("bm4", 1, 2)] });
    expect(codesOf(ask(app(), { queue: queue(3, []), mesos: later }))).toEqual(["offers"]);
});

test("without the masters, the refused offers alone tell the reason", () => {
    const context = {
        deployments: [],
        differences: [],
        queue: findQueueEntry(parseQueue(queue(2, [unusedOffer("bm4", ["InsufficientCpus"])])), "/shop/web"),
    };
    const answer = explainWorkload(readApp(liveApp(app()), context), undefined, now);
    expect(answer.reasons[0]?.text).toBe(
        "2 instances wait for an agent with 8 CPUs free. The best one, bm4, has 3.5 CPUs.",
    );
});

test("failing tasks come before the delay that they cause", () => {
    const delay = { delay: { timeLeftSeconds: 240, overdue: false } };
    const answer = ask(app({ ...lastTaskFailure("Command exited with status 127") }), { queue: queue(3, [], delay) });
    expect(answer.reasons).toEqual([
        {
            code: "failure",
            text: "The last task failed on bm4 at 2026-12-19 11:58:55 UTC: exit status 127, the command was not found. Marathon tries again in 4 min.",
            evidence: ["TASK_FAILED: Command exited with status 127"],
            fix: "check the path, the image, or the `packages` of the agent's pool",
        },
    ]);
});

test("a failure of an older version is no reason; one of a healthy app is a note", () => {
    const old = lastTaskFailure("Command exited with status 1", { version: "2026-12-18T10:00:00.000Z" });
    expect(ask(app({ ...old, tasks: running }))).toMatchObject({ state: "asDeclared", notes: [] });
    const recent = ask(app({ ...lastTaskFailure("Command exited with status 1"), tasks: running }));
    expect(recent.state).toBe("asDeclared");
    expect(recent.notes).toEqual(["Earlier, a task failed on bm4 at 2026-12-19 11:58:55 UTC: exit status 1."]);
});

test("failed health checks, readiness, and tasks that are starting or out of reach", () => {
    const failed = { alive: false, consecutiveFailures: 2, lastFailureCause: "Connection refused" };
    const tasks = [
        task("bm1", { healthCheckResults: [failed] }),
        task("bm2", { state: "TASK_STAGING", startedAt: undefined }),
        task("bm3", { state: "TASK_UNREACHABLE" }),
    ];
    const answer = ask(app({ healthChecks: [{ protocol: "HTTP" }], tasks }));
    expect(answer.summary).toBe("/shop/web runs 1 of 3 instances, 1 of them not healthy.");
    expect(codesOf(answer)).toEqual(["unreachable", "health", "starting"]);
    expect(answer.reasons[1]).toMatchObject({
        text: "1 instance on bm1 fails the health check.",
        evidence: ["Connection refused"],
    });
    const lastResponse = { status: 503, contentType: "text/plain", body: "" };
    const readinessCheckResults = [{ name: "ready", taskId: running[0]?.["id"], ready: false, lastResponse }];
    const unready = ask(app({ tasks: running, readinessCheckResults }));
    expect(unready.reasons[0]).toMatchObject({ code: "readiness", evidence: ["ready: HTTP 503"] });
});

test("a deployment that changes something else first, and a definition that differs", () => {
    const deployment = {
        id: "d1",
        affectedApps: ["/shop/db", "/shop/web"],
        affectedPods: [],
        currentActions: [{ action: "StartApplication", app: "/shop/db", readinessCheckResults: [] }],
        currentStep: 1,
        totalSteps: 2,
    };
    const answer = ask(app(), { deployments: [deployment], differences: ["instances"] });
    expect(answer.reasons.map(({ text }) => text)).toEqual([
        "Deployment d1 is at step 1 of 2, which changes /shop/db first.",
        "Marathon has other values than the stack file: instances.",
    ]);
    expect(answer.reasons[0]?.fix).toBe("ask `why /shop/db`");
});

test("an update that Marathon 1.11 never starts", () => {
    const old = running.map((one) => ({ ...one, version: "2026-12-18T10:00:00.000Z" }));
    const update = {
        id: "d1",
        affectedApps: ["/shop/web"],
        affectedPods: [],
        currentActions: [{ action: "RestartApplication", app: "/shop/web" }],
        currentStep: 1,
        totalSteps: 1,
    };
    const upgradeStrategy = { minimumHealthCapacity: 0.5, maximumOverCapacity: 0 };
    const definition = app({ tasks: old, healthChecks: [{ protocol: "HTTP" }], upgradeStrategy });
    const answer = ask(definition, { deployments: [update] });
    expect(answer.summary).toBe("/shop/web runs 0 of 3 instances, and 3 instances of an older version.");
    expect(codesOf(answer)).toEqual(["update"]);
    expect(codesOf(ask(app({ tasks: old }), { deployments: [update] }))).toEqual(["deployment"]);
});

test("Marathon gets no offers while it is not connected to Mesos", () => {
    const context = {
        deployments: [],
        differences: [],
        queue: findQueueEntry(parseQueue(queue(3, [])), "/shop/web"),
        frameworkId: "f",
    };
    expect(codesOf(explainWorkload(readApp(liveApp(app()), context), idle, now))).toEqual(["disconnected"]);
});

test("an app that is declared with no instances runs as declared", () => {
    expect(ask(app({ instances: 0 }))).toMatchObject({
        state: "asDeclared",
        summary: "/shop/web runs no instances, as declared.",
    });
});

test("a pod: waiting, unhealthy and ended instances", () => {
    const reference = "/v2/pods/shop/web::versions/2026-12-19T10:00:00.000Z";
    const conditions = [{ name: "healthy", value: "false", reason: "health-reported-by-mesos" }];
    const status = {
        id: "/shop/web",
        spec: {
            id: "/shop/web",
            version: "2026-12-19T10:00:00.000Z",
            containers: [{ name: "c1", resources: { cpus: 7.9, mem: 32, disk: 0, gpus: 0 } }],
            scaling: { kind: "fixed", instances: 2 },
            executorResources: { cpus: 0.1, mem: 32, disk: 10 },
            role: "services",
        },
        status: "DEGRADED",
        instances: [
            {
                id: "pod.instance-1",
                status: "DEGRADED",
                statusSince: "2026-12-19T10:00:06.547Z",
                agentHostname: "bm1",
                containers: [{ name: "c1", status: "TASK_RUNNING", conditions }],
                specReference: reference,
            },
        ],
        terminationHistory: [
            {
                instanceID: "pod.instance-1",
                terminatedAt: "2026-12-19T10:00:05.000Z",
                message: "Memory limit exceeded: Requested: 64MB Maximum Used: 64MB",
                containers: [{ containerId: "c1", lastKnownState: "TASK_FAILED" }],
            },
        ],
    };
    const mesos = cluster({ slaves: [slave("bm1", { usedCpus: 12 })] });
    const waiting = findQueueEntry(parseQueue(queue(1, [], { app: undefined, pod: { id: "/shop/web" } })), "/shop/web");
    const context = { deployments: [], differences: [], queue: waiting };
    const answer = explainWorkload(readPod(parsePod(status), new Set([reference]), context), mesos, now);
    expect(answer.summary).toBe("/shop/web runs 1 of 2 instances, 1 of them not healthy.");
    expect(answer.reasons.map(({ text }) => text)).toEqual([
        "1 instance waits for an agent with 8 CPUs free. The best one, bm1, has 4 CPUs.",
        "The last task failed at 2026-12-19 10:00:05 UTC: out of memory at 64 MiB.",
        "1 instance on bm1 fails the health check.",
    ]);
});

test("a volume that went with a former agent is told from one whose agent is only away", () => {
    const container = { type: "MESOS", volumes: [{ containerPath: "data", mode: "RW", persistent: { size: 10 } }] };
    const askAbout = (host: string): Answer =>
        ask(app({ instances: 1, container, tasks: [{ ...task(host), state: "TASK_UNREACHABLE", slaveId: "former" }] }));
    expect([codesOf(askAbout("bm4")), codesOf(askAbout("bm5"))]).toEqual([["volumeLost"], ["unreachable"]]);
    expect(formatAnswer(askAbout("bm4"))).toContain("wipe the instance");
});

test.each(["bm4", "bm5"])("no wipe is advised while %s lacks a disk, with a new agent or with none", (host) => {
    const definition = app({ instances: 1, tasks: [{ ...task(host), state: "TASK_UNREACHABLE" }] });
    const workload = readApp(liveApp(definition), { deployments: [], differences: [], queue: undefined });
    const instances = workload.instances.map((one) => ({ ...one, volumeAgentId: "former", missingMounts: ["/data"] }));
    expect(explainWorkload({ ...workload, instances }, idle, now).reasons).toMatchObject([
        { code: "mount", evidence: [`${host}: nothing is mounted on /data`] },
    ]);
});
