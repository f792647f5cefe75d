/** The report when Mesos turns TLS on or off. */
import { findDangers } from "../../../../operations/report/dangers";
import type { HostChange } from "../../../../operations/report/hostChanges";
import { isDrained, planRollout } from "../../../../operations/report/rollout";
import { classifyAgentChange } from "../../../../site/change/agentChange";
import type { Preview, Step } from "../../../../stack/preview/steps";
import { agentService, masterService, zookeeperService } from "../../../fakes/host";
import { serviceInputs } from "../../../support/serviceInputs";

type Mode = "offered" | "required" | undefined;
const withMode = <T extends object>(service: T, tlsMode: Mode): T => ({
    ...service,
    ...(tlsMode === undefined ? {} : { tlsMode }),
});

const agent = (host: string, from: Mode, to: Mode): HostChange => ({
    host,
    address: "10.0.0.4",
    tier: "pool/work",
    kind: "mesosAgent",
    action: "changes",
    files: [{ path: "/etc/mesos/agent.env", change: "changed", lines: ["…"] }],
    packages: [],
    restarts: [{ unit: "mesos-agent.service", because: ["/etc/mesos/agent.env"] }],
    agent: classifyAgentChange(withMode(agentService, from), withMode(agentService, to)),
    others: [],
    maxUnavailable: 1,
    healthTimeoutSec: 100,
    drainGraceSec: 30,
    protect: false,
});

const stateOf = (service: object) => ({ type: "mesos:index:HostConfig", inputs: serviceInputs({ service }) });

const master = (name: string, from: Mode, to: Mode): Step =>
    ({
        change: "update",
        urn: `urn:pulumi:s::p::mesos:index:HostConfig::master-${name}`,
        type: "mesos:index:HostConfig",
        name: `master-${name}`,
        paths: [],
        replacing: [],
        messages: [],
        facts: [],
        before: stateOf(withMode(masterService, from)),
        after: stateOf(withMode(masterService, to)),
    }) as unknown as Step;

function dangersFor(from: Mode, to: Mode, more: Partial<HostChange> = {}, logged: object[] = []): string[] {
    const preview = {
        steps: ["m1", "m2"].map((name) => master(name, from, to)),
        errors: [],
        facts: logged,
        violations: [],
        failed: false,
    };
    const facts = {
        preview: preview as unknown as Preview,
        hosts: ["a1", "a2"].map((host) => ({ ...agent(host, from, to), ...more })),
        cloud: [],
        work: [],
    } as unknown as Parameters<typeof findDangers>[0];
    return findDangers(facts).map(({ kind, text }) => `${kind}: ${text}`);
}

test("Marathon starts services elsewhere first", () => {
    expect(dangersFor("offered", "required", { movesServices: true })[1]).toMatch(
        /; services start elsewhere first, other tasks end, ids and reservations stay$/,
    );
});

test("an app that has no room elsewhere is named, and no move is promised for it", () => {
    const stop = { kind: "appStops", message: "/web loses instances\n  fix: add room" };
    expect(dangersFor("offered", "required", { movesServices: true }, [stop]).slice(1)).toEqual([
        expect.stringContaining("services start elsewhere first where there is room"),
        "tasks: /web loses instances",
    ]);
});

test("each step names the clients that are refused and the tasks that end", () => {
    expect(dangersFor("offered", "required")).toEqual([
        "tls: the masters require TLS: frameworks, executors, scripts and browsers that use plain text are refused",
        "tasks: 2 agents drained in batches: a1, a2 (executors that were started before TLS was offered use plain text); their tasks end, ids and reservations stay",
    ]);
    expect(dangersFor(undefined, "offered")).toEqual([
        "tls: the masters offer TLS: clients without it still send their passwords in plain text",
    ]);
    expect(dangersFor("offered", undefined)).toEqual([
        "tls: the masters use only plain text: clients that require TLS cannot connect",
        "tasks: 2 agents drained in batches: a1, a2 (executors use the agent's socket, which exists only with TLS); their tasks end, ids and reservations stay",
    ]);
    expect(dangersFor("required", "required")).toEqual([]);
});

test("the estimate includes the drains", () => {
    const changes = ["a1", "a2"].map((host) => agent(host, "offered", "required"));
    expect(changes.map(isDrained)).toEqual([true, true]);
    expect(planRollout(changes)).toMatchObject([{ note: "1 at a time; drained first, up to 30 s each" }]);
    expect(planRollout(["a1"].map((host) => agent(host, undefined, "offered")))).toMatchObject([
        { note: "1 at a time; tasks keep running" },
    ]);
});

test.each<[string | undefined, string | undefined, RegExp]>([
    [undefined, "accepted", /accept TLS from each other, and still use plain text/],
    ["accepted", "offered", /use TLS with each other, and still accept plain text/],
    ["offered", "required", /require TLS from each other/],
    ["accepted", undefined, /only plain text with each other/],
])("ZooKeeper members, %s → %s: one danger", (from, to, text) => {
    const member = (name: string): Step => {
        const service = (tlsMode: string | undefined) => ({ ...zookeeperService, ...(tlsMode && { tlsMode }) });
        return {
            ...master(name, undefined, undefined),
            before: stateOf(service(from)),
            after: stateOf(service(to)),
        } as unknown as Step;
    };
    const preview = { steps: ["m1", "m2", "m3"].map(member), errors: [], facts: [], violations: [], failed: false };
    const facts = { preview, hosts: [], cloud: [], work: [] };
    const dangers = findDangers(facts as unknown as Parameters<typeof findDangers>[0]);
    expect(dangers).toEqual([{ kind: "tls", text: expect.stringMatching(text) as unknown }]);
});
