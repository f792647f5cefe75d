/** The site of a stack file whose program declares an app with volumes. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { addMachineConnections, addMembers } from "../../../../operations/rescue/site";
import { requirePlan } from "../../../../stack/location";
import { appWithVolume } from "../../../fakes/volumes";
import { siteForTasks } from "../../../support/taskKinds";

const folder = mkdtempSync(join(tmpdir(), "program-data-"));
afterAll(() => rmSync(folder, { recursive: true }));

test("a rescue knows the backups of the app's data from the state", () => {
    const file = join(folder, "Pulumi.test.yaml");
    const backup = { recipients: [`age1${"q".repeat(58)}`], to: "ssh://backup@store.test/srv/backups" };
    writeFileSync(file, JSON.stringify({ config: { "pulumi-mesos:site": siteForTasks({ backup }) } }));
    const site = addMembers(requirePlan({ stack: "test", folder, file }));
    const marathon = "urn:pulumi:test::p::pulumi-mesos:marathon:MarathonService$mesos:index:HostConfig::marathon-bm1";
    const app = {
        urn: "urn:pulumi:test::p::mesos:index:MarathonApp::db",
        type: "mesos:index:MarathonApp",
        inputs: { definition: appWithVolume("/shop/db") },
        propertyDependencies: { server: [marathon] },
    };
    const listHosts = ({ plan }: typeof site) => plan.services.dataBackup.map(({ host }) => host);
    expect(listHosts(addMachineConnections(site, []))).toEqual([]);
    expect(listHosts(addMachineConnections(site, [app]))).toEqual(["bm4", "bm5", "bm6"]);
});
