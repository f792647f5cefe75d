import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseStack } from "../../../site/load";
import { listServices } from "../../../site/plan/services";
import { changed, planOf, textOf, type Tree } from "./sites";

test("ZooKeeper, masters and agents wait for the mounts of their data", () => {
    const { zookeeper, masters, pools } = planOf(
        changed({
            "zookeeper dataLogDir": "/fast/zk",
            "pools work dataDir": "/data/mesos",
            "pools work resources disks": [{ type: "mount", path: "/ssd", sizeMiB: 100 }],
        }),
    );
    const services = { zookeeper: zookeeper.members, "mesos-master": masters.members, "mesos-agent": pools[0]?.agents };
    const lines = Object.entries(services).map(
        ([unit, specs = []]) => textOf(specs, `/etc/systemd/system/${unit}.service.d/mounts.conf`).split("\n")[2],
    );
    expect(lines).toEqual([
        "RequiresMountsFor=/fast/zk /var/lib/zookeeper",
        "RequiresMountsFor=/var/lib/mesos/master",
        "RequiresMountsFor=/data/mesos /data/mesos/agent /ssd",
    ]);
    expect(textOf(zookeeper.members, "/etc/systemd/system/zookeeper.service.d/leftovers.conf")).toMatch(
        / zookeeper \/fast\/zk\n$/,
    );
});

test("in a whole site, every folder that a service's or a task's user owns is waited for, without a restart", () => {
    const { config } = parseStack(readFileSync(join(__dirname, "../../../Pulumi.prod.yaml"), "utf8"));
    expect.hasAssertions();
    for (const { directories, files, units } of listServices(planOf(config as Tree)))
        for (const [folder] of Object.entries(directories).filter(([, { owner }]) => owner !== "root"))
            for (const [unit, { restartOn }] of Object.entries(units)) {
                const dropIn = `/etc/systemd/system/${unit}.d/mounts.conf`;
                expect(files[dropIn]?.content.split(/[=\s]/)).toContain(folder);
                expect(restartOn).not.toContain(dropIn);
            }
});
