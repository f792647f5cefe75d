import { join } from "node:path";
import { formatIssues, planSite, type SitePlan } from "../../../site";
import { loadStack } from "../../../site/load";
import { listServices } from "../../../site/plan/services";
import { connectMachines } from "../../../stack/connections";
import "../../../workloads";

function planModel(): SitePlan {
    const result = planSite(loadStack(join(__dirname, "../../../Pulumi.prod.yaml")).config);
    if ("issues" in result) throw new Error(formatIssues(result.issues));
    return result.plan;
}

test("without a bastion, every service on a machine gets its host keys, and nothing else changes", () => {
    const plan = planModel();
    const resources = plan.instances.map(({ host, connection }) => ({
        urn: host,
        type: "mesos:index:Machine",
        inputs: { host, connection: { ...connection, address: "192.0.2.1" } },
        outputs: { hostKeys: [`ssh-ed25519 ${host}`] },
    }));
    const connected = connectMachines(plan, resources);

    const machines = plan.instances.map(({ host }) => host);
    const expected = listServices(plan).map((spec) =>
        machines.includes(spec.host)
            ? { ...spec, connection: { ...spec.connection, hostKeys: [`ssh-ed25519 ${spec.host}`] } }
            : spec,
    );
    expect(expected).not.toEqual(listServices(plan));
    expect(listServices(connected)).toEqual(expected);
});
