/** A principal that leaves the stack file before its framework has ended. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Site, siteOf, Stack } from "./stack";

const lab = siteOf("lab/Pulumi.lab.yaml");
const { marathon } = lab["frameworks"] as Site;

let stack: Stack;

const credentials = (): string => stack.readFile("bm1", "/etc/mesos/credentials.json");

beforeAll(() => {
    stack = new Stack(lab);
    expect(stack.up().ok).toBe(true);
    stack.done();
});
afterAll(() => stack.remove());

test("is accepted until the framework is gone, and then removed", () => {
    const before = credentials();
    const secret = /"principal": "tester",\s*"secret": "(\w+)"/.exec(before)?.[1] ?? "";
    expect(secret).toHaveLength(32);
    writeFileSync(join(stack.hosts, "frameworks"), "tester marathon");
    stack.declare({ ...lab, frameworks: { marathon } });
    const first = stack.up();
    expect(first.text).toContain("the principal tester stays until its framework is gone");
    expect(first.ok).toBe(true);
    expect(credentials()).toBe(before);
    expect(stack.done()).toEqual([]);
    expect(stack.pulumi("stack", "export", "-s", "test").text).not.toContain(secret);

    writeFileSync(join(stack.hosts, "frameworks"), "marathon");
    expect(stack.up().text).toContain("3 updated");
    expect(credentials()).not.toContain("tester");
    expect(stack.up("--expect-no-changes").ok).toBe(true);
});

test("may leave together with a Marathon that has a name of its own, and tasks", () => {
    stack.declare({ ...lab, frameworks: { marathon }, marathon: { members: ["bm2"], frameworkName: "shop" } });
    stack.done();
    expect(stack.up().ok).toBe(true);
    // The masters' state learns the name without an update.
    expect(stack.done().filter((line) => line.includes("masters"))).toEqual([]);
    writeFileSync(join(stack.hosts, "frameworks"), "marathon:shop:9");
    stack.declare({ ...lab, frameworks: {} });
    const { ok, text } = stack.preview();
    expect(text).toContain("the principal marathon stays until its framework is gone");
    expect(ok).toBe(true);
});
