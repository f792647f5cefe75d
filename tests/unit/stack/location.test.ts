/** Verbs that only ask a site plan it as it is deployed. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseExport } from "../../../clients/pulumiState";
import { keepDeployed, planLocation, requirePlan } from "../../../stack/location";

const folder = join(__dirname, "../../released/52f782f/lab");
const location = { stack: "lab", folder, file: join(folder, "Pulumi.lab.yaml") };
const resources = parseExport(readFileSync(join(folder, "stack-export.json"), "utf8"));

test("a site that up refuses has the values of its state, in the whole plan and in an outline", () => {
    expect(planLocation(location, { resources })).toHaveProperty("issues.0.code", "DEFAULT_CHANGED");
    const deployed = keepDeployed(location, resources);
    for (const isWanted of [undefined, () => false])
        expect(requirePlan(deployed, { resources, isWanted }).site).toMatchObject({
            marathon: { logDefinitions: true },
            workloads: { analysis: { tls: false } },
        });
});

test("it has the defaults without a state", () => {
    expect(requirePlan(keepDeployed(location, [])).site.workloads.analysis?.tls).toBe(true);
});
