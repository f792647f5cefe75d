/** Machines are lost and replaced while the site serves. Then Pulumi's state is lost, and finally every machine. The tests build on each other. */
import { join } from "node:path";
import { copyDir } from "../e2e/support/places";
import { eventually, tell } from "../e2e/support/steps";
import {
    emptyProjects,
    expectNoOrphans,
    expectOnlyVolumes,
    holdings,
    listPorts,
    openstack,
    serverIds,
} from "../openstack/support/cloud";
import { addressOf, AGENTS, type Health, healthy, on, QUORUM } from "../openstack/support/site";
import { declareHybrid, hybrid, newKey } from "../openstack/support/stack";

const key = (): string => join(copyDir(), "rescue.key");

let recipient: string;
let first: Health;
let ids: Record<string, string>;

/** When each service has begun, by host: nothing may restart. */
async function begun(
    hosts: readonly string[] = [...QUORUM, ...AGENTS],
    units = "'mesos-*.service' zookeeper.service",
): Promise<Record<string, string>> {
    const ask = `systemctl show -p Id -p ExecMainStartTimestampMonotonic ${units}`;
    return Object.fromEntries(await Promise.all(hosts.map(async (host) => [host, await on(host, ask)] as const)));
}

function declareSite(image?: object): void {
    declareHybrid(1, (site) => {
        Object.assign(site, { quotas: { tests: { limits: { cpus: 1 } } }, backup: { recipients: [recipient] } });
        if (image !== undefined) site.openstack["images"] = { debian: image };
    });
}

beforeAll(async () => {
    await emptyProjects();
    recipient = await newKey(key());
    declareSite();
    await hybrid.init();
    await hybrid.up();
    first = await healthy();
    ids = await serverIds();
});

beforeEach(() => {
    tell(`▸ ${expect.getState().currentTestName ?? ""}`);
});

test("a master's machine that is deleted behind our back is made again, it alone, with its name, address and id", async () => {
    const { leader } = await healthy();
    const lost = QUORUM.find((host) => host !== leader) ?? "os1";
    const data = (await holdings()).servers.find(({ name }) => name === lost)?.volumes;
    const address = addressOf(lost);
    await openstack("delete", "lab-one", "server", lost);
    await hybrid.up("--refresh");
    const now = await healthy(AGENTS, 180);
    expect(now.agents).toEqual(first.agents);
    const all = await expectNoOrphans(hybrid);
    const after = await serverIds(all);
    expect(after[lost]).not.toBe(ids[lost]);
    expect({ ...after, [lost]: "" }).toEqual({ ...ids, [lost]: "" });
    const server = all.servers.find(({ name }) => name === lost);
    expect(server?.addresses).toEqual([address]);
    expect(server?.volumes).toEqual(data);
    expect((await on(lost, "cat /data/zookeeper/myid")).trim()).toBe(lost.slice(2));
    ids = after;
    await hybrid.up("--refresh", "--expect-no-changes");
});

test("a new image generation replaces the machines one by one, and the quorum stays", async () => {
    const ports = await listPorts();
    declareSite({ name: "debian-12.2", generation: 2 });
    const shown = await hybrid.preview();
    expect(shown.match(/compute\/instance:Instance: \(replace\)/g)).toHaveLength(4);
    const running = hybrid.startUp();
    // Two of three members must serve, all through; how long not, seconds.
    let [longest, quorumAt, over] = [0, Date.now(), false];
    void running.ended.finally(() => (over = true));
    await eventually(
        "the run is over",
        async () => {
            // Asked from a host that stays: one that goes would keep the question waiting.
            const asked = QUORUM.map((host) => `echo srvr | timeout 3 nc -w 3 ${addressOf(host)} 2181 & `).join("");
            const answer = await on("hy1", `${asked} wait`).catch(() => "");
            if ((answer.match(/^Mode: (leader|follower)$/gm)?.length ?? 0) >= 2) {
                longest = Math.max(longest, (Date.now() - quorumAt) / 1000);
                quorumAt = Date.now();
            }
            return over ? true : undefined;
        },
        { timeoutSec: 1100, everyMs: 500 },
    );
    tell(`longest time between two looks that found a quorum: ${longest.toFixed(1)} s`);
    const { code, text } = await running.ended;
    if (code !== 0) {
        throw new Error(text);
    }
    await healthy(AGENTS, 180);
    // Elections on a busy machine, and looks that wait for a member which is gone. Without a quorum it would be the time that a
    // machine takes to be made anew, which is more.
    expect(longest).toBeGreaterThan(0);
    expect(longest).toBeLessThan(30);
    const after = await serverIds(await expectNoOrphans(hybrid));
    expect(Object.keys(after).sort()).toEqual(Object.keys(ids).sort());
    expect(Object.values(after).filter((id) => Object.values(ids).includes(id))).toEqual([]);
    expect(await listPorts()).toEqual(ports);
    ids = after;
    await hybrid.up("--refresh", "--expect-no-changes");
});

test("Pulumi's state and one machine are lost: the others are found without a restart, and the next run makes that one", async () => {
    const survivors = [...QUORUM, "hy1"];
    const [before, { agents }] = [await begun(survivors), await healthy()];
    const ensemble = await begun(QUORUM, "zookeeper.service");
    await hybrid.forget();
    await openstack("delete", "lab-two", "server", "vm1");
    expect(await hybrid.rescue("adopt")).toMatch(/vm1-instance is not in the cloud: the next up creates it/);
    expect(await serverIds()).toEqual({ ...ids, vm1: undefined });
    expect(await begun(survivors)).toEqual(before);
    // The authority was lost with the state, so Mesos restarts to trust a new one.
    await hybrid.up();
    const { vm1, ...others } = await serverIds();
    expect({ ...others, vm1: ids["vm1"] }).toEqual(ids);
    expect(vm1).not.toBe(ids["vm1"]);
    expect((await healthy()).agents["hy1"]).toBe(agents["hy1"]);
    await expectNoOrphans(hybrid);
    await hybrid.up("--refresh", "--expect-no-changes");
    expect(await begun(QUORUM, "zookeeper.service")).toEqual(ensemble);
});

test("Pulumi's state is lost, and there is a backup: it is taken, and nothing restarts", async () => {
    await hybrid.rescue("backup");
    const [before, machines] = [await begun(), await serverIds()];
    await hybrid.forget();
    await hybrid.rescue("restore", "-i", key());
    expect(await begun()).toEqual(before);
    expect(await serverIds()).toEqual(machines);
});

test("all machines are lost, their volumes are not: what is on them counts, not the backup", async () => {
    const { volumes } = await holdings();
    for (const host of QUORUM) await openstack("delete", "lab-one", "server", host);
    await openstack("delete", "lab-two", "server", "vm1");
    const said = await hybrid.rescue("restore");
    expect(said).toMatch(/zookeeper: left alone, a quorum of members has data: os1, os2, os3/);
    expect(said).toMatch(/lost agents: marked as gone: vm1/);
    const now = await healthy();
    expect(now.agents["hy1"]).toBe(first.agents["hy1"]);
    expect((await holdings()).volumes.map(({ id }) => id).sort()).toEqual(volumes.map(({ id }) => id).sort());
    await expectNoOrphans(hybrid);
});

test("the machines can be destroyed as if nothing had happened", async () => {
    const { volumes } = await holdings();
    await hybrid.destroy();
    await expectOnlyVolumes(volumes);
});
