/** A suite of its own, so that the others run while it waits: a master's heartbeats are 15 seconds apart. */
import { Cluster } from "./cluster";
import { killSchedulers, Scheduler } from "./scheduler";

const cluster = new Cluster();

afterAll(async () => {
    await killSchedulers();
    await cluster.remove();
});

test("a master without heartbeats is given up until it answers again; an idle one is kept", async () => {
    const options = { javaOptions: ["-Dmesos.driver.missedHeartbeats=1"] };
    const idle = new Scheduler((await cluster.startMaster()).address, options);
    await idle.next("registered");
    const master = await cluster.startMaster();
    const scheduler = new Scheduler(master.address, options);
    await scheduler.next("registered");

    master.process.kill("SIGSTOP");
    await scheduler.next("disconnected");
    await scheduler.logs(/its heartbeats have stopped/);
    master.process.kill("SIGCONT");
    expect(await scheduler.next("reregistered")).toMatchObject([{ port: master.port }]);
    expect(idle.pending).toEqual([]);
});
