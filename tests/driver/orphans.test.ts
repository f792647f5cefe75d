/** `restore discard` on a real master and agent. */
import { HttpMesosClient } from "../../clients/mesos/client";
import { listOrphans, listReservations } from "../../clients/mesos/orphans";
import { discardOrphans } from "../../operations/work/discardOrphans";
import { Cluster, CREDENTIAL } from "./cluster";

const cluster = new Cluster();
afterAll(() => cluster.remove());

test("with its consent, one lost Marathon's volumes and reservations go, and another's stay", async () => {
    const { port } = await cluster.startMaster({ MESOS_AUTHENTICATE_HTTP_READWRITE: "true" });
    await cluster.startAgent(`127.0.0.1:${port}`);
    const masters = new HttpMesosClient([{ name: "m", address: "127.0.0.1", port }], CREDENTIAL, {});
    const agent = { agent_id: { value: (await masters.listAgents())[0]?.id } };
    const { principal } = CREDENTIAL;
    for (const id of ["lost", "other"]) {
        const labels = { labels: [{ key: "marathon_framework_id", value: id }] };
        const reservations = [{ type: "DYNAMIC", role: "services", principal, labels }];
        const resources = ["disk", "cpus"].map((name) => ({
            name,
            type: "SCALAR",
            scalar: { value: 2 },
            reservations,
        }));
        const disk = { persistence: { id, principal }, volume: { container_path: "data", mode: "RW" } };
        await masters.callOperatorApi("RESERVE_RESOURCES", { reserve_resources: { ...agent, resources } });
        await masters.callOperatorApi("CREATE_VOLUMES", {
            create_volumes: { ...agent, volumes: [{ ...resources[0], disk }] },
        });
    }
    const discard = (id: string, confirm: string) => discardOrphans(masters, id, { cluster: "site", confirm });
    await expect(discard("los", "site:forget:los")).rejects.toThrow("allowed: lost, other");
    await expect(discard("lost", "site")).rejects.toThrow(/nothing was changed.*volume lost.*site:forget:lost/s);
    await discard("lost", "site:forget:lost");
    expect(await listReservations(masters, "lost")).toEqual([]);
    expect(await listOrphans(masters)).toMatchObject([{ id: "other", volumes: [{ id: "other" }] }]);
});
