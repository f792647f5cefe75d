/** Rare events of the site's own authority on the real engine: its succession, a key that has leaked, and the end of the site. */
import { siteOf, Stack } from "../engine/stack";

let stack: Stack;

const keysNow = (): string[] => Object.values(stack.readSecrets()).filter((secret) => secret.includes("PRIVATE KEY"));

/** An up as a person runs it, and what it did. */
function up(...args: string[]): { text: string; done: string[] } {
    const { ok, text } = stack.up(...args);
    expect([ok, ok ? "" : text]).toEqual([true, ""]);
    return { text, done: stack.done() };
}

function expectEveryServiceOnce(done: readonly string[]): void {
    const schedulers = ["marathon bm1", "marathon bm2", "discovery bm3"].map((service) => `converge ${service}`);
    const others = [
        ...["zookeeper", "masters"].flatMap((tier) => ["bm1", "bm2", "bm3"].map((host) => `${tier} ${host}`)),
        ...["pool/build bm4", "pool/build bm5", "pool/relval bm6"],
    ].map((service) => `converge ${service}`);
    expect(done.filter((line) => schedulers.includes(line))).toEqual(schedulers);
    expect(done.filter((line) => !schedulers.includes(line)).sort()).toEqual(others.sort());
}

beforeAll(() => {
    stack = new Stack({
        ...siteOf("lab/Pulumi.lab.yaml"),
        frameworks: { marathon: { roles: ["services"] } },
        marathon: { members: ["bm[1-2]"], package: { name: "marathon" } },
        discovery: { hosts: ["bm3"] },
        certificates: { authority: { protect: true } },
    });
    up();
});
afterAll(() => stack.remove());

test("one authority follows another in three runs; each is foretold, and told to everybody who asks", () => {
    stack.setDays(2440);
    up();
    const foretold = stack.preview("--expect-no-changes");
    expect(foretold.ok).toBe(true);
    stack.setDays(2441.5);
    const { text } = stack.preview();
    expect(text).toContain("the new authority signs from now on, and every certificate is renewed");
    expect(text).toContain("another authority signs");
    // What a preview cannot know yet is no fault.
    expect(text).not.toMatch(/error|warning/i);
    expectEveryServiceOnce(up().done);
    stack.setDays(2443);
    expect(stack.preview().text).toContain("the old authority is no longer trusted");
    expectEveryServiceOnce(up().done);
    expect(up("--refresh", "--expect-no-changes").done).toEqual([]);
    expect(stack.pulumi("stack", "output", "-s", "test", "authorities").text.match(/BEGIN/g)).toHaveLength(1);
});

test("a certificate whose key may be known to others is replaced when it is named", () => {
    const urn = /urn:\S+\$mesos:index:Certificate::marathon-bm2/.exec(
        stack.pulumi("stack", "-s", "test", "--show-urns").text,
    )?.[0];
    const before = keysNow();
    expect(up("--replace", urn ?? "").done).toEqual(["converge marathon bm2"]);
    const left = keysNow().filter((key) => before.includes(key));
    // The authority, six hosts with Mesos, three with ZooKeeper and the other Marathon.
    expect(left).toHaveLength(11);
});

test("a protected authority is kept until the stack file lets it go", () => {
    const { ok, text } = stack.pulumi("destroy", "-s", "test", "--yes", "--skip-preview");
    expect(ok).toBe(false);
    expect(text).toMatch(/authority[^]*protect/);
});
