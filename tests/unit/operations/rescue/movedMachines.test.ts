import { parseExport } from "../../../../clients/pulumiState";
import { followMovedMachines } from "../../../../operations/rescue/cloud/movedMachines";
import type { SitePlan } from "../../../../site";

const resource = (kind: string, inputs: object) => ({ urn: `urn::${kind}`, type: `mesos:index:${kind}`, inputs });
const members = [
    { name: "m1", address: "10.0.0.1" },
    { name: "m2", address: "10.0.0.2" },
];
const services = members.flatMap(({ name: host, address }) =>
    ["zookeeper", "mesosMaster"].map((kind) =>
        resource("HostConfig", {
            host,
            machine: { instance: "old" },
            connection: { address },
            service: { kind, members },
            files: { env: address },
        }),
    ),
);
const app = resource("MarathonApp", {
    server: { urls: ["http://10.0.0.1:8080", "http://10.0.0.11:8080"] },
    definition: { cmd: "ping 10.0.0.1" },
});
const stateWith = (instance: string): string =>
    JSON.stringify({ deployment: { resources: [app, ...services, resource("Machine", { instance })] } });
// m1 has got the address that m2 had.
const plan = {
    instances: [
        { host: "m1", address: "10.0.0.2" },
        { host: "m2", address: "10.0.0.3" },
    ],
} as unknown as SitePlan;

test("clients follow the servers once, while definitions, files and the ensemble stay as recorded", () => {
    const text = followMovedMachines({ plan }, stateWith("new")) ?? "";
    const [work, zookeeper, master] = parseExport(text).map(({ inputs }) => inputs);
    expect(work).toEqual({ ...app.inputs, server: { urls: ["http://10.0.0.2:8080", "http://10.0.0.11:8080"] } });
    expect(zookeeper).toMatchObject({ connection: { address: "10.0.0.2" }, service: { members } });
    expect(master).toMatchObject({
        service: { members: [{ address: "10.0.0.2" }, { address: "10.0.0.3" }] },
        files: { env: "10.0.0.1" },
    });
    expect(followMovedMachines({ plan }, text)).toBeUndefined();
});

test("another address for a machine that still runs is left to the checks of up", () => {
    expect(followMovedMachines({ plan }, stateWith("old"))).toBeUndefined();
});
