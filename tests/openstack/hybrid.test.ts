/**
 * A hybrid site on a real OpenStack: masters and one pool on instances, one pool on registered hosts.
 *
 * The tests go on from each other, as a site's life does: to make it anew for each would take an hour. After each one the lists
 * of what the projects hold are what the state says.
 */
import { tell } from "../e2e/support/steps";
import { emptyProjects, expectNoOrphans, expectOnlyVolumes, holdings, openstack, serverIds } from "./support/cloud";
import { AGENTS, type Health, healthy, on } from "./support/site";
import { declareHybrid, hybrid, slowest } from "./support/stack";

let first: Health;
let ids: Record<string, string>;

beforeAll(async () => {
    await emptyProjects();
    declareHybrid();
    await hybrid.init();
});

beforeEach(() => {
    tell(`▸ ${expect.getState().currentTestName ?? ""}`);
});

test("from nothing to a healthy site with one command, and three runs after it change nothing", async () => {
    tell(slowest(await hybrid.up()));
    first = await healthy();
    const all = await expectNoOrphans(hybrid);
    ids = await serverIds(all);
    expect(Object.keys(ids).sort()).toEqual(["os1", "os2", "os3", "vm1"]);
    const zones = all.servers.map(({ name, zone }) => `${name} ${zone}`);
    expect(zones.sort()).toEqual(["os1 az1", "os2 az2", "os3 az3", "vm1 az1"]);
    expect(await on("os1", "findmnt -no FSTYPE,OPTIONS /data; ls /data")).toMatch(/^ext4 .*\n(.*\n)*zookeeper$/m);

    await hybrid.changesNothing();
    expect(await serverIds()).toEqual(ids);
});

test("what the projects cannot have is refused by preview, and nothing is made", async () => {
    declareHybrid(25, (site) => {
        site.hosts["big1"] = { ...site.hosts["os[1-3]"], address: "10.77.0.90", zone: "az1", flavor: "m1.smal" };
        site.pools["metal"]?.hosts.push("big1");
    });
    const { code, text } = await hybrid.run("preview", "--non-interactive");
    expect(code).not.toBe(0);
    expect(text).toMatch(/project two: .*instances/);
    expect(text).toMatch(/network provider belongs to another project.* big1/);
    expect(text).toMatch(/m1\.smal.*m1\.small/s);
    expect(await serverIds(await expectNoOrphans(hybrid))).toEqual(ids);
});

test("credentials of another project are refused, which would make the machines again", async () => {
    declareHybrid(1, ({ openstack: { projects = {} } }) => {
        projects["two"] = projects["one"];
    });
    const swapped = await hybrid.run("preview", "--non-interactive");
    expect(swapped.text).toMatch(/project two is now lab-one .*but the site's machines are in the project \w{32};/);
    declareHybrid();
    process.env["OS_PROJECT_ID"] = "0123";
    const { text } = await hybrid.run("preview", "--non-interactive");
    delete process.env["OS_PROJECT_ID"];
    expect(text).toMatch(/the OpenStack plugin would use 0123, because OS_PROJECT_ID is 0123; nothing was changed/);
    expect([swapped.text, text].join()).not.toMatch(/Instance \S+ create/);
});

test("the shell's region is ignored, and another one in the stack file is refused", async () => {
    process.env["OS_REGION_NAME"] = "RegionTwo";
    const shown = await hybrid.preview("--expect-no-changes").finally(() => delete process.env["OS_REGION_NAME"]);
    expect(shown).toMatch(/project one: lab-one .*region RegionOne/);
    declareHybrid(1, ({ openstack: { projects = {} } }) => {
        projects["one"] = { cloud: "lab-one", region: "RegionTwo" };
    });
    expect(await hybrid.upFails()).toContain("the site's machines are in RegionOne; nothing was changed");
});

test("Nova's API dies while a host is made: it is said, and the next run goes on without an orphan", async () => {
    declareHybrid(2);
    const running = hybrid.startUp();
    await running.says(/compute:Instance vm2-instance creating/);
    await openstack("kill", "nova-api");
    const { code, text } = await running.ended;
    expect(code).not.toBe(0);
    expect(text).toMatch(/vm2/);
    await openstack("restart", "nova-api");
    await hybrid.up();
    const now = await healthy([...AGENTS, "vm2"]);
    expect(now.agents).toMatchObject(first.agents);
    const { vm2, ...others } = await serverIds(await expectNoOrphans(hybrid));
    expect(vm2).toBeDefined();
    expect(others).toEqual(ids);
});

test("a host that leaves is drained before its machine goes", async () => {
    declareHybrid();
    const text = await hybrid.up();
    const at = (pattern: RegExp): number => text.search(pattern);
    expect(at(/vm2: agent \S+ is marked gone/)).toBeGreaterThan(-1);
    expect(at(/compute:Instance vm2-instance deleting/)).toBeGreaterThan(at(/vm2: agent \S+ is marked gone/));
    const now = await healthy();
    expect(now.agents).toEqual(first.agents);
    expect(await serverIds(await expectNoOrphans(hybrid))).toEqual(ids);
    await hybrid.up("--refresh", "--expect-no-changes");
});

test("destroy leaves nothing but the data volumes", async () => {
    const { volumes } = await holdings();
    await hybrid.destroy();
    await expectOnlyVolumes(volumes);
});
