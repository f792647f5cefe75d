/** Hosts that do not answer: agents stay pending, a quorum refuses, and a lost member is replaced. The tests go on from each other. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ChangeReport } from "../../operations/report/report";
import { type Site, siteOf, Stack } from "../engine/stack";

const lab = siteOf("lab/Pulumi.lab.yaml");
const pools = lab["pools"] as Record<string, object>;
const hosts = lab["hosts"] as Record<string, object>;
const AGENT_ENV = "/etc/mesos/agent.env";

let stack: Stack;
let site: Site = lab;

function change(section: string, changes: object): void {
    site = { ...site, [section]: { ...(site[section] as object), ...changes } };
    stack.declare(site);
}

const changeBuild = (changes: object): void => change("pools", { build: { ...pools["build"], ...changes } });
const markOffline = (offline: string[]): void => change("hosts", { "bm[4-6]": { ...hosts["bm[4-6]"], offline } });
const succeeded = { ok: true, text: expect.any(String) as string };
const readState = (): string => readFileSync(join(stack.dir, "state/.pulumi/stacks/pulumi-mesos/test.json"), "utf8");

function report(...args: string[]): ChangeReport & { status: number | null } {
    const { status, stdout } = stack.tool("report", "--json", "-", ...args);
    return { ...(JSON.parse(stdout) as ChangeReport), status };
}

beforeAll(() => {
    stack = new Stack(lab);
    expect(stack.up()).toEqual(succeeded);
    stack.done();
});
afterAll(() => stack.remove());

describe("an agent that is down", () => {
    test("is named in a warning, and the rest of its pool is changed", () => {
        stack.setDead("bm5", true);
        changeBuild({ gcDelayHours: 48 });
        const { pending, rollout, status } = report();
        expect(pending).toEqual([
            expect.stringContaining("bm5: the change of pool/build stays pending: cannot reach it"),
        ]);
        expect([status, rollout.map(({ waves }) => waves)]).toEqual([0, [[["bm4"]]]]);

        const up = stack.up("--refresh");
        expect(up).toEqual(succeeded);
        expect(up.text).toContain("warning: bm5: the change of pool/build stays pending: cannot reach it");
        expect(stack.done()).toEqual(["converge pool/build bm4"]);
    });

    test("misses a renewal with a warning, and neither its old nor its new secrets are in the state in plain text", () => {
        change("secrets", { generation: 2 });
        const up = stack.up();
        expect(up).toEqual(succeeded);
        expect(up.text).toMatch(/bm5: .* stays pending.*\n.*has not received the new secrets/);
        const secretOf = (host: string) =>
            (JSON.parse(stack.readFile(host, "/etc/mesos/agent-credential.json")) as { secret: string }).secret;
        const secrets = [secretOf("bm4"), secretOf("bm5")];
        expect(new Set(secrets).size).toBe(2);
        expect(secrets.filter((secret) => readState().includes(secret))).toEqual([]);
        expect(stack.pulumi("refresh", "-s", "test", "--yes", "--skip-preview")).toEqual(succeeded);
        expect(secrets.filter((secret) => readState().includes(secret))).toEqual([]);
        expect(stack.up()).toEqual(succeeded);
        stack.done();
    });

    test("catches up when it is back, from the settings that it really has", () => {
        stack.setDead("bm5", false);
        const { text } = stack.preview();
        expect(text).toMatch(/\+ MESOS_GC_DELAY=48hrs/);
        expect(text).toContain("bm5: restarts mesos-agent.service in place");
        expect(report("--look", "no")).toMatchObject({ verdict: "changes", counts: { update: 1 } });
        expect(stack.up()).toEqual(succeeded);
        expect(stack.done()).toEqual(["converge pool/build bm5"]);
        expect(stack.up("--refresh", "--expect-no-changes")).toEqual(succeeded);
    });

    test("takes the steps of several runs at once, and is drained if one of them needs a new id", () => {
        stack.setDead("bm5", true);
        change("secrets", { generation: 3 });
        expect(stack.up()).toEqual(succeeded);
        changeBuild({ gcDelayHours: 48, attributes: { rack: "r9", type: "build" } });
        expect(stack.up()).toEqual(succeeded);
        stack.setDead("bm5", false);
        stack.done();
        expect(stack.up()).toEqual(succeeded);
        expect(stack.done()).toEqual(["deactivate S-bm5", "drain S-bm5", "converge pool/build bm5"]);
    });

    test("is not touched if the change was taken back meanwhile", () => {
        const before = site;
        stack.setDead("bm5", true);
        changeBuild({ gcDelayHours: 12, attributes: { rack: "r9", type: "build" } });
        expect(stack.up()).toEqual(succeeded);
        stack.setDead("bm5", false);
        stack.declare((site = before));
        stack.done();
        expect(stack.up()).toEqual(succeeded);
        expect(stack.done()).toEqual(["converge pool/build bm4"]);
        expect(readState()).not.toContain("__pending");
    });
});

test("more agents than maxUnreachable fail the run, until they are declared offline", () => {
    for (const host of ["bm4", "bm5"]) stack.setDead(host, true);
    changeBuild({ gcDelayHours: 24, attributes: { rack: "r9", type: "build" } });
    for (const { ok, text } of [stack.up("--refresh"), stack.up()]) {
        expect(text).toContain("pool/build: 2 of its hosts do not answer (bm4, bm5), and maxUnreachable is 1");
        expect(ok).toBe(false);
    }
    markOffline(["bm4", "bm5"]);
    expect(stack.tool("preview", "--refresh")).toMatchObject({
        status: 0,
        stdout: expect.stringContaining("it is declared offline") as string,
    });
    expect(stack.up()).toEqual(succeeded);
    expect(stack.up("--refresh").text).toContain("bm4: the change of pool/build stays pending: it is declared offline");

    for (const host of ["bm4", "bm5"]) stack.setDead(host, false);
    expect(stack.up()).toEqual(succeeded);
    expect(stack.done()).toEqual([]);
    markOffline([]);
    expect(stack.up()).toEqual(succeeded);
    expect(stack.readFile("bm4", AGENT_ENV)).toMatch(/MESOS_GC_DELAY=24hrs/);
    expect(stack.up("--refresh", "--expect-no-changes")).toEqual(succeeded);
});

test("a new agent that does not answer is an error, unless it is declared offline", () => {
    const before = site;
    const addHost = (more: object): void => {
        change("hosts", { bm7: { kind: "bareMetal", address: "10.213.0.17", ...more } });
        change("pools", { relval: { ...pools["relval"], hosts: ["bm6", "bm7"] } });
    };
    writeFileSync(join(stack.hosts, "bm7.json.dead"), "");
    addHost({});
    expect(stack.up()).toEqual({
        ok: false,
        text: expect.stringContaining("bm7: preflight: cannot reach it") as string,
    });
    addHost({ offline: true });
    expect(stack.up()).toEqual(succeeded);
    stack.declare((site = before));
    stack.done();
    expect(stack.up()).toEqual(succeeded);
    // The others no longer admit it.
    expect(stack.done().sort()).toEqual([1, 2, 3, 4, 5, 6].map((number) => `converge firewall bm${number}`));
    // Three letters also occur by chance in what is encrypted.
    expect(readState().match(/.{0,80}[-"]bm7\b.{0,80}/)).toBeNull();
});

describe("a master that is down", () => {
    test("does not hold up a refresh", () => {
        stack.setDead("bm3", true);
        expect(stack.up("--refresh", "--expect-no-changes")).toEqual(succeeded);
    });

    test("makes report and up refuse a change of the masters with the same words", () => {
        const before = site;
        change("masters", { maxCompletedFrameworks: 33 });
        const words =
            /bm3: preflight: cannot reach it\s+a quorum is changed only when all of its members can be reached/;
        expect(report()).toMatchObject({ status: 1, verdict: "refused", errors: [expect.stringMatching(words)] });
        expect(stack.up()).toEqual({ ok: false, text: expect.stringMatching(words) as string });
        expect(stack.done()).toEqual([]);
        stack.declare((site = before));
    });

    test("does not hold up another removal limit, without which the others may keep exiting", () => {
        for (const percent of [20, 100]) {
            change("masters", { recoveryAgentRemovalLimitPercent: percent });
            expect(report("--look", "no")).toMatchObject({ status: 0, errors: [] });
            expect(stack.up()).toEqual(succeeded);
            expect(stack.done()).toEqual(["converge masters bm1", "converge masters bm2"]);
            expect(stack.readFile("bm2", "/etc/mesos/master.env")).toContain(`REMOVAL_LIMIT=${percent}%`);
        }
    });

    test("is replaced in one run, after a question, and is locked out", () => {
        const oldUrl = stack.readFile("bm3", "/etc/mesos/zk");
        change("hosts", { bm8: { kind: "bareMetal", address: "10.213.0.18", zone: "zone-c" } });
        change("zookeeper", { members: { bm1: 1, bm2: 2, bm8: 4 }, retiredIds: [3] });
        change("masters", { members: ["bm1", "bm2", "bm8"] });
        const question = stack.preview();
        expect(question.text).toMatch(/needs a short outage[^]*PULUMI_MESOS_CONFIRM=lab/);
        expect(question.ok).toBe(false);

        stack.declare({ ...site, confirm: "lab:outage:zookeeper" });
        const { dangers, rollout } = report();
        expect(dangers).toContainEqual({ kind: "quorum", text: expect.stringContaining("a short outage") as string });
        expect(rollout.find(({ tier }) => tier !== "firewall")).toMatchObject({
            tier: "zookeeper",
            waves: [["bm1", "bm2"]],
        });
        stack.done();
        expect(stack.up()).toEqual(succeeded);
        const done = stack.done();
        const servers = done.filter((line) => /^converge (zookeeper|masters)/.test(line));
        // The two that are left restart together, so either may finish first.
        expect([...servers.slice(0, 2).sort(), ...servers.slice(2)]).toEqual([
            ...["bm1", "bm2", "bm8"].map((host) => `converge zookeeper ${host}`),
            ...["bm8", "bm1", "bm2"].map((host) => `converge masters ${host}`),
        ]);
        expect(done.indexOf("share /mesos")).toBeLessThan(done.indexOf("converge masters bm8"));
        expect(done.at(-1)).toBe("claim /mesos");
        const passwordIn = (url: string) => /:(\w+)@/.exec(url)?.[1];
        expect(passwordIn(stack.readFile("bm8", "/etc/mesos/zk"))).not.toBe(passwordIn(oldUrl));
        expect(readState()).not.toContain(passwordIn(oldUrl));
        expect(stack.up("--refresh", "--expect-no-changes")).toEqual(succeeded);
    });
});
