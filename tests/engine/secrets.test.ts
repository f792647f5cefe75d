/** Generated secrets are made anew: what a preview says, in which order hosts change over, and how a run that has stopped continues. */
import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { parseExport } from "../../clients/pulumiState";
import { asString } from "../../common/json";
import { localName } from "../../site/deployed/place";
import { LAB, labWith, readLabSecrets, type Site, Stack } from "./stack";

const MASTERS = ["converge masters bm1", "converge masters bm3", "converge masters bm2"];
const before = readLabSecrets();
let stack: Stack;

const declare = (changes: Site): void => stack.declare(labWith(changes));
/** Private keys belong to `certificates`, which has a generation of its own. */
const passwords = Object.keys(before).filter((name) => before[name]?.includes("PRIVATE KEY") === false);
const listUnchanged = (now: Record<string, string>): string[] => passwords.filter((name) => now[name] === before[name]);

beforeEach(() => (stack = Stack.deployedLab()));
afterEach(() => stack.remove());

test("all at once: masters change before agents, and a run that stops half-way continues with the same new secrets", () => {
    declare({ "secrets generation": 2 });
    const { text } = stack.preview();
    expect(text).toContain("principal-agent: regenerated; when the leading master changes, agents are refused until");
    expect(text).toContain(
        "principal-marathon: regenerated; when the leading master changes, the framework is refused",
    );
    expect(text).toMatch(/bm2: restarts mesos-master\.service \(.*credentials\.json.*\); turn 3 of 3, the leader/);
    expect(text).toMatch(
        /bm4: restarts mesos-agent\.service in place, with all of its pool at once, tasks keep running/,
    );
    expect(text).not.toContain("executor-key: regenerated");
    expect(stack.done()).toEqual([]);

    declare({ "secrets generation": 2, "pools relval healthTimeoutSec": 1 });
    stack.setIll("bm6", true);
    const stopped = stack.up("--diff", "--continue-on-error");
    expect(stopped).toEqual({ ok: false, text: expect.stringContaining("bm6: health:") as string });
    const done = stack.done();
    // ZooKeeper is open to both passwords before each master changes, and to the new one alone after the last.
    const turns = MASTERS.flatMap((line) => ["share /mesos", line]);
    expect(done.filter((line) => !line.includes("pool/"))).toEqual([...turns, "claim /mesos"]);
    const agents = done.slice(done.indexOf(MASTERS[2] ?? "")).filter((line) => line.includes("pool/"));
    expect(agents.map((line) => line.split(" ").pop()).sort()).toEqual(["bm4", "bm5", "bm6"]);
    const renewed = stack.readSecrets();
    expect(listUnchanged(renewed)).toEqual(["executor-key"]);

    declare({ "secrets generation": 2 });
    stack.setIll("bm6", false);
    const shown = text + stopped.text + stack.deploy("--diff");
    expect(stack.done().filter((line) => !line.endsWith("bm6"))).toEqual([]);
    expect(stack.readSecrets()).toEqual(renewed);
    expect([...Object.values(before), ...Object.values(renewed)].filter((one) => shown.includes(one))).toEqual([]);
});

test("the executors' key alone drains the agents; together with the agents' own secret it is refused", () => {
    declare({ secrets: { generation: 2, generations: { "executor-key": 2 } } });
    expect(stack.preview()).toEqual({
        ok: false,
        text: expect.stringContaining("make the two changes in separate runs of up") as string,
    });
    declare({ secrets: { generations: { "executor-key": 2 } } });
    stack.deploy();
    expect(listUnchanged(stack.readSecrets())).toEqual(passwords.filter((name) => name !== "executor-key"));
    const drains = stack.done().filter((line) => line.startsWith("drain"));
    expect(drains.sort()).toEqual(["drain S-bm4", "drain S-bm5", "drain S-bm6"]);
});

/** The settings that `adopt` would make for the running site, as NAME=VALUE. */
function listAdopted(): string[] {
    const resources = parseExport(stack.pulumi("stack", "export", "-s", "test", "--show-secrets").text);
    const select = (type: string) =>
        resources
            .filter((one) => one.type === `mesos:index:${type}`)
            .map((one) => [localName(one), one.outputs ?? {}] as const);
    const certificates = select("Certificate").map(([name, { certificate, key }]) => [name, { certificate, key }]);
    return [
        ...select("GeneratedSecret").map(([name, { value }]) => `${name}=${asString(value)}`),
        `adopted-certificates=${JSON.stringify(Object.fromEntries(certificates))}`,
    ];
}

test("another stack that declares the running site changes no host until it has adopted the secrets", () => {
    const other = new Stack(LAB);
    try {
        other.deploy("--target", "**SiteSecrets**");
        cpSync(stack.hosts, other.hosts, { recursive: true });
        other.done();
        const refusal = "this site runs with secrets that are not in the stack's state";
        expect(other.up()).toEqual({ ok: false, text: expect.stringContaining(refusal) as string });
        expect(other.done()).toEqual([]);
        rmSync(join(other.dir, "state", ".pulumi", "stacks"), { recursive: true });
        other.pulumi("stack", "init", "test");
        expect(other.preview()).toEqual({ ok: false, text: expect.stringContaining(refusal) as string });
        other.pulumi("config", "set-all", "-s", "test", ...listAdopted().flatMap((setting) => ["--secret", setting]));
        expect(other.preview()).toMatchObject({ ok: true });
    } finally {
        other.remove();
    }
});
