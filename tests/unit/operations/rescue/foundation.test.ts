/** Restore and adopt on a site that is built on a program's own resources. */
import { typeOf } from "../../../../clients/pulumiUrn";
import { AdoptingPlugin } from "../../../../operations/adopt/adoptingPlugin";
import { adoptMachines } from "../../../../operations/adopt/adoptMachines";
import { surveyMachines } from "../../../../operations/restore/cloud/recoverMachines";
import { describeBareSite } from "../../../../operations/rescue/programSites";
import { Progress } from "../../../../operations/rescue/progress";
import { findSilentHosts } from "../../../../operations/restore/reachable";
import { addMembers } from "../../../../operations/rescue/site";
import type { SiteStack } from "../../../../stack/siteStack";
import { requirePlan } from "../../../../stack/location";
import { smallSite } from "../../site/sites";

jest.mock("../../../../operations/restore/reachable");

const NETWORK = "urn:pulumi:s::p::openstack:networking/network:Network::shop";
const ROUTER = "urn:pulumi:s::p::openstack:networking/router:Router::shop";
const ENSEMBLE = "urn:pulumi:s::p::pulumi-mesos:zookeeper:ZooKeeperEnsemble::zk";

const resources = [
    { urn: NETWORK, type: typeOf(NETWORK), custom: true },
    { urn: ENSEMBLE, type: typeOf(ENSEMBLE), dependencies: [NETWORK] },
];
const context = {
    site: addMembers(
        requirePlan({
            stack: "s",
            folder: ".",
            file: "",
            recorded: { ...describeBareSite("small"), config: smallSite(), resources },
        }),
    ),
    stack: {
        exportState: () => Promise.resolve({ text: "{}", resources }),
        findMissingSecrets: () => Promise.resolve([]),
        findPlugin: () => Promise.resolve("plugin"),
        adoptMachines: () => Promise.resolve({ code: 0, output: "" }),
    } as unknown as SiteStack,
    progress: new Progress(() => undefined),
};

test.each([
    ["goes on without an agent", "bm4", false],
    ["stops at a master that may be lost", "bm1", true],
])("restore --check %s", async (_what, host, stops) => {
    jest.mocked(findSilentHosts).mockResolvedValue([host]);
    const survey = await surveyMachines(context, { openParts: jest.fn() }, jest.fn());
    expect(survey?.missing !== undefined).toBe(stops);
});

function adoptWithout(urn: string) {
    jest.spyOn(AdoptingPlugin.prototype, "listen").mockImplementationOnce(function (this: AdoptingPlugin) {
        this.missing.push(urn);
        return Promise.resolve(0);
    });
    return adoptMachines(context, jest.fn());
}

test("adopt refuses a missing network, but not another resource of the same name", async () => {
    await expect(adoptWithout(NETWORK)).rejects.toThrow("shop (openstack:networking/network:Network)");
    await expect(adoptWithout(ROUTER)).resolves.toMatchObject({ stack: "s" });
});
