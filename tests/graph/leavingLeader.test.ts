/** One run replaces a running master, whichever one leads. */
import { confirming, declareSite, Simulation, useSimulatedTime } from "./gate/simulation";
import { listServing } from "./gate/world";

useSimulatedTime();

const heads = { kind: "openstack", flavor: "small", address: "192.0.2.14" };
const before = declareSite({ site: { hosts: { ...declareSite().hosts, m4: heads } } });
const after = {
    ...before,
    ...confirming("outage:zookeeper"),
    zookeeper: { members: { m1: 1, m2: 2, m4: 4 }, retiredIds: [3] },
    masters: { members: ["m1", "m2", "m4"] },
};

let deployed: Simulation;
beforeAll(async () => {
    deployed = await Simulation.deploy(before);
});

test.each(["m1", "m3"])("m3 is replaced while %s leads", async (leader) => {
    const simulation = deployed.fork();
    Object.assign(simulation.world.services[leader]?.["mesosMaster"] ?? {}, { readyAt: 0 });
    const { errors, fewest } = await simulation.up(after);
    expect([errors, listServing(simulation.world, "mesosMaster")]).toEqual([[], ["m1", "m2", "m4"]]);
    expect(fewest.mesosMaster).toBe(2);
    expect(await simulation.up(after)).toMatchObject({ errors: [], steps: [] });
});
