/** The renewal of the authority waits for hosts that have missed a step. The tests go on from each other. */
import { siteOf, Stack } from "../engine/stack";

const lab = siteOf("lab/Pulumi.lab.yaml");
const hosts = lab["hosts"] as Record<string, object>;
const pools = lab["pools"] as Record<string, object>;
const WAITS = "the renewal of the certificate authority waits for bm6, which missed the previous step";

const siteWith = (generation: number, offline: string[] = []) => ({
    ...lab,
    hosts: { ...hosts, "bm[4-6]": { ...hosts["bm[4-6]"], offline } },
    pools: { ...pools, relval: { ...pools["relval"], healthTimeoutSec: 1 } },
    certificates: { authority: { generation, overlapHours: 0 } },
});

let stack: Stack;

const trustedBy = (host: string): string[] =>
    stack.readFile(host, "/etc/mesos/agent-tls-authorities.pem").match(/BEGIN[^]*?END/g) ?? [];

function up(): string {
    const result = stack.up();
    expect(result).toEqual({ ok: true, text: expect.any(String) as string });
    return result.text;
}

beforeAll(() => {
    stack = new Stack(siteWith(1));
    up();
});
afterAll(() => stack.remove());

test("the new authority does not sign while a host that was down does not trust it", () => {
    stack.setDead("bm6", true);
    stack.declare(siteWith(2));
    up();
    const both = trustedBy("bm4");
    expect([both.length, trustedBy("bm6").length]).toEqual([2, 1]);

    stack.setDead("bm6", false);
    stack.done();
    expect(up()).toContain(WAITS);
    expect(stack.done()).toEqual(["converge pool/relval bm6"]);
    expect(trustedBy("bm6")).toEqual(both);
});

test("the old authority stays trusted while the change of a host is unfinished", () => {
    const [old, next] = trustedBy("bm4");
    stack.setIll("bm6", true);
    expect(stack.up().ok).toBe(false);
    expect(stack.up().text).toMatch(/waits for .*bm6/);
    expect(trustedBy("bm4")).toEqual([next, old]);
});

test("a host that is declared offline is not waited for", () => {
    const [next] = trustedBy("bm4");
    stack.declare(siteWith(2, ["bm6"]));
    expect(up()).not.toContain("authority waits");
    expect(trustedBy("bm4")).toEqual([next]);
});
