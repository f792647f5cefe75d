/** The Java driver and the client of our own frameworks, with a real master and a member of ZooKeeper that is gone. */
import { HttpMesosClient } from "../../clients/mesos/client";
import { ZooKeeperMasters } from "../../clients/scheduler";
import { ZooKeeperSession } from "../../clients/zookeeper/session";
import { eventually } from "../e2e/support/steps";
import { FAULTS, startBrokenServer } from "../support/brokenServer";
import { Cluster, CREDENTIAL, type Server } from "./cluster";
import { killSchedulers, Scheduler } from "./scheduler";

const cluster = new Cluster();
let zookeeper: Server;
let master: Server;

beforeAll(async () => {
    zookeeper = await cluster.startZooKeeper();
    master = await cluster.startMaster({
        MESOS_ZK: `zk://${zookeeper.address}/mesos`,
        MESOS_ZK_SESSION_TIMEOUT: "10secs",
    });
});
afterAll(async () => {
    await killSchedulers();
    await cluster.remove();
});

// At the same time, because each may wait for a time limit of its client.
test.concurrent.each(FAULTS)("the leader is found past a member that is %s", async (fault) => {
    const broken = await startBrokenServer(fault);
    const servers = [`127.0.0.1:${broken.port}`, zookeeper.address];
    const findLeader = async (order: string[]): Promise<unknown> => {
        const session = await ZooKeeperSession.open({ servers: order });
        const masters = new ZooKeeperMasters(session);
        return eventually("a leader is found", () => masters.findLeader()).finally(() => session.close());
    };
    // One order is enough for the driver: ZooKeeper's own client shuffles the servers.
    const driver = new Scheduler(`zk://${servers.join()}/mesos`);
    const found = Promise.all([driver.next("registered"), findLeader(servers), findLeader(servers.toReversed())]);
    const [[, { port }], ...leaders] = await found.finally(() => broken.stop());
    expect([port, ...leaders]).toEqual([master.port, master.address, master.address]);
});

test("a master that cannot reach ZooKeeper differs from a standby", async () => {
    const broken = await startBrokenServer("silent");
    const standby = await cluster.startMaster({ MESOS_ZK: `zk://${zookeeper.address}/mesos` });
    const cutOff = await cluster.startMaster({ MESOS_ZK: `zk://127.0.0.1:${broken.port}/mesos` }, /Joining the ZK/);
    const masters = [master, standby, cutOff].map(({ port }) => ({ name: `${port}`, address: "127.0.0.1", port }));
    const client = new HttpMesosClient(masters, CREDENTIAL, { route: {} });
    const healths = await Promise.all(masters.map((one) => client.getHealth(one))).finally(() => broken.stop());
    expect(healths.map((health) => [health?.elected, health?.knowsNoLeader])).toEqual([
        [true, undefined],
        [false, undefined],
        [false, true],
    ]);
});
