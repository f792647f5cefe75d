/** The Java driver and the client of our own frameworks, with a real master and a member of ZooKeeper that is gone. */
import { ZooKeeperMasters } from "../../clients/scheduler";
import { ZooKeeperSession } from "../../clients/zookeeper/session";
import { eventually } from "../e2e/support/steps";
import { FAULTS, startBrokenServer } from "../support/brokenServer";
import { Cluster, type Server } from "./cluster";
import { killSchedulers, Scheduler } from "./scheduler";

const cluster = new Cluster();
let zookeeper: Server;
let master: Server;

beforeAll(async () => {
    zookeeper = await cluster.startZooKeeper();
    master = await cluster.startMaster({ MESOS_ZK: `zk://${zookeeper.address}/mesos` });
});
afterEach(killSchedulers);
afterAll(() => cluster.remove());

test.each(FAULTS)("the leader is found past a member that is %s", async (fault) => {
    const broken = await startBrokenServer(fault);
    const servers = [`127.0.0.1:${broken.port}`, zookeeper.address];
    const findLeader = async (order: string[]): Promise<unknown[]> => {
        const driver = new Scheduler(`zk://${order.join()}/mesos`);
        const session = await ZooKeeperSession.open({ servers: order });
        const masters = new ZooKeeperMasters(session);
        const leader = await eventually("a leader is found", () => masters.findLeader()).finally(() => session.close());
        return [leader, (await driver.next("registered"))[1].port];
    };
    const found = await Promise.all([servers, servers.toReversed()].map(findLeader)).finally(() => broken.stop());
    expect(found).toEqual(Array(2).fill([master.address, master.port]));
});
