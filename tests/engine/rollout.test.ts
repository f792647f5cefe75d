/** What an administrator sees of a change: in the preview, in the order of the work, in the state. */
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { findLabSecrets, labWith, readLabSecrets, type Site, Stack } from "./stack";

const bin = join(__dirname, "..", "..", "bin");
let stack: Stack;

const declare = (changes: Site): void => stack.declare(labWith(changes));

/** When each code cache of the program was written. */
function readCacheTimes(): Record<string, number> {
    const names = readdirSync(bin).filter((name) => /^(index|sdk)\..*\.cache$/.test(name));
    return Object.fromEntries(names.map((name) => [name, statSync(join(bin, name)).mtimeMs]));
}

beforeEach(() => (stack = Stack.deployedLab()));
afterEach(() => stack.remove());

test("a hand-edited file is shown by refresh and mended by up, on that host only; the state has no secret in plain text", () => {
    expect(Object.keys(readLabSecrets()).length).toBeGreaterThan(4);
    expect(findLabSecrets(stack.readState())).toEqual([]);
    stack.editFile("bm3", "/etc/zookeeper/conf/zoo.cfg", "tickTime=1\n");
    const refresh = stack.pulumi("refresh", "-s", "test", "--yes", "--skip-preview", "--diff");
    expect(refresh.text).toContain("bm3: /etc/zookeeper/conf/zoo.cfg has different content");
    expect(findLabSecrets(refresh.text + stack.readState())).toEqual([]);
    expect(stack.deploy("--diff")).toMatch(/- tickTime=1[^]*1 updated\s+39 unchanged/);
    expect(stack.done()).toEqual(["converge zookeeper bm3"]);
});

test("a preview shows changed lines, restarts in their order, and drains; it starts from the code caches of an earlier run", () => {
    const caches = readCacheTimes();
    declare({ "zookeeper syncLimit": 12, "pools build attributes rack": "r9", "pools relval attributes disk": "ssd" });
    const { text } = stack.preview();
    expect(text).toMatch(/- syncLimit=5\n\s+\+ syncLimit=12/);
    expect(text).toContain("bm1: restarts zookeeper.service (/etc/zookeeper/conf/zoo.cfg); turn 1 of 3, a follower");
    expect(text).toContain("bm3: restarts zookeeper.service (/etc/zookeeper/conf/zoo.cfg); turn 2 of 3, a follower");
    expect(text).toContain("bm2: restarts zookeeper.service (/etc/zookeeper/conf/zoo.cfg); turn 3 of 3, the leader");
    expect(text).toContain("bm6: restarts mesos-agent.service in place, tasks keep running (/etc/mesos/agent.env)");
    for (const host of ["bm4", "bm5"])
        expect(text).toContain(`${host}: drains, then restarts as a new agent: attribute rack changes from r1 to r9`);
    expect(text).toContain("6 to update");
    expect(text).not.toMatch(/pulumi-mesos fact|\d+ debug/);
    expect(findLabSecrets(text)).toEqual([]);
    expect(stack.done()).toEqual([]);

    expect(Object.keys(caches)).toHaveLength(2);
    expect(readCacheTimes()).toEqual(caches);
});

test("an up without a preview refuses a server id that moves to another host, and touches nothing", () => {
    declare({ "zookeeper members": { bm1: 2, bm2: 1, bm3: 3 } });
    const { ok, text } = stack.up();
    expect(text).toMatch(/server id \d belongs to bm[12][^]*ZK_ID_MOVED/);
    expect(text).not.toMatch(/\n\s+at .*\.(js|ts):\d+/);
    expect([ok, stack.done()]).toEqual([false, []]);
});

test("destroy takes agents off before masters, and masters before ZooKeeper", () => {
    expect(stack.pulumi("destroy", "-s", "test", "--yes", "--skip-preview").text).toContain("40 deleted");
    const done = stack.done();
    const tiers = done.flatMap((line) => /^remove (?!firewall)(\w+)/.exec(line)?.[1] ?? []);
    expect(tiers).toEqual(["pool", "masters", "zookeeper"].flatMap((tier) => [tier, tier, tier]));
    for (const host of ["bm1", "bm6"])
        expect(done.findLast((line) => line.endsWith(host))).toBe(`remove firewall ${host}`);
});
