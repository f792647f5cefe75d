/** What a team's reader can do with the generated ACLs, on the real Mesos. */
import { AgentClient } from "../../clients/mesos/agent";
import { HttpMesosClient } from "../../clients/mesos/client";
import { getTaskListing } from "../../clients/mesos/tasks";
import { MastersList } from "../../clients/scheduler";
import { runTestTask, type TestTask } from "../../clients/scheduler/testTask";
import { planSite } from "../../site";
import { agentAcls, masterAcls } from "../../site/plan/principals";
import "../../workloads";
import { changed } from "../unit/site/sites";
import { Cluster, CREDENTIAL } from "./cluster";

const cluster = new Cluster();
afterAll(() => cluster.remove());

const loginOf = (principal: string) => ({ principal, secret: "secret" });

test("a reader finds tasks, reads the output of its users only, and changes nothing", async () => {
    const result = planSite(
        changed({
            authentication: { agents: false },
            frameworks: { tester: { roles: ["a"], users: ["root"] } },
            readers: { shop: { sandboxes: ["root"] }, other: { sandboxes: ["nobody"] } },
        }),
    );
    if ("issues" in result) throw new Error(JSON.stringify(result.issues));
    const credentials = [CREDENTIAL, ...["operator", "shop", "other"].map(loginOf)];
    const file = cluster.writeFile("logins.json", JSON.stringify({ credentials }));
    const http = { MESOS_AUTHENTICATE_HTTP_READONLY: "true", MESOS_AUTHENTICATE_HTTP_READWRITE: "true" };
    const master = await cluster.startMaster({ ...http, MESOS_CREDENTIALS: file, MESOS_ACLS: masterAcls(result.site) });
    const agent = await cluster.startAgent(master.address, {
        ...http,
        MESOS_HTTP_CREDENTIALS: file,
        MESOS_ACLS: agentAcls(result.site),
    });
    const masters = [{ name: "m1", address: "127.0.0.1", port: master.port }];
    const mesos = new HttpMesosClient(masters, loginOf("shop"), { route: {} });
    const { slaves } = (await mesos.readPath("/slaves")) as { slaves: [TestTask["agent"]] };
    const task = { agent: slaves[0], roles: ["a"], user: "root", offerTimeoutSec: 30, taskTimeoutSec: 60 };
    expect(await runTestTask({ masters: new MastersList([master.address]), credential: CREDENTIAL }, task)).toEqual({
        kind: "passed",
    });

    const [listed] = (await getTaskListing(mesos)).tasks;
    if (listed === undefined) throw new Error("the master lists no task to the reader");
    const connect = (reader: string) =>
        new AgentClient({ host: "w1", address: "127.0.0.1", port: agent.port }, loginOf(reader), { route: {} });
    expect((await connect("shop").listTasks()).tasks.map(({ id }) => id)).toEqual([listed.id]);
    expect(await connect("shop").readOutput(listed, "stderr", 0)).toHaveProperty("data");
    await expect(connect("other").readOutput(listed, "stderr", 0)).rejects.toThrow(
        "denies the reader other access (HTTP 403)",
    );
    await expect(
        mesos.callOperatorApi("DEACTIVATE_AGENT", { deactivate_agent: { agent_id: { value: slaves[0].id } } }),
    ).rejects.toThrow(/403/);
    await expect(new HttpMesosClient(masters, loginOf("unknown"), { route: {} }).findLeader()).rejects.toThrow(
        "refuse this stack's login",
    );
});
