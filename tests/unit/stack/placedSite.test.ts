/** Verbs that only ask a site plan it as it is deployed. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseExport } from "../../../clients/pulumiState";
import { planLocation, requireOutline, requirePlan } from "../../../stack/location";
import { locateDeployed } from "../../../stack/placedSite";

const folder = join(__dirname, "../../released/52f782f/lab");
const location = { stack: "lab", folder, file: join(folder, "Pulumi.lab.yaml") };
const text = readFileSync(join(folder, "stack-export.json"), "utf8");
const resources = parseExport(text);

test("a site that up refuses has the values of its state, in the whole plan and in an outline", async () => {
    expect(planLocation(location, () => resources)).toHaveProperty("issues.0.code", "DEFAULT_CHANGED");
    const deployed = await locateDeployed(location, { exportState: () => Promise.resolve({ text, resources }) });
    for (const { site } of [requirePlan(deployed, () => resources), requireOutline(deployed, () => false)])
        expect(site).toMatchObject({ marathon: { logDefinitions: true }, workloads: { analysis: { tls: false } } });
});

test("it has the defaults if the state cannot be read", async () => {
    const deployed = await locateDeployed(location, { exportState: () => Promise.reject(new Error("no backend")) });
    expect(requirePlan(deployed).site.workloads.analysis?.tls).toBe(true);
});
