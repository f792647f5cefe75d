import { spawnSync } from "node:child_process";
import { pathToFileURL } from "node:url";
import { findStateFolder } from "../../clients/pulumiProject";
import { readMembers } from "../../components/autoscale/members";
import { belongsToHosts } from "../../operations/autoscale/guard";
import { elasticSite } from "../unit/site/elasticSite";
import { planOf } from "../unit/site/sites";
import { register, type Registered } from "./register";

jest.mock("node:child_process", () => ({ ...jest.requireActual<object>("node:child_process"), spawnSync: jest.fn() }));

const site = elasticSite({
    "openstack networks storage": { cidr: "10.56.0.0/24" },
    "openstack failureDomains": { a: { network: "n" }, b: { network: "n" }, c: { network: "n" } },
    "hosts vm[1-4] extraNetworks": [{ network: "storage" }],
    "hosts vm[1-4] floatingIp": { pool: "public" },
    "pools burst setup": [{ name: "cvmfs", script: "true" }],
    "frameworks web": { roles: ["web"] },
    "quotas web": { limits: { cpus: 4 } },
});

const answerExport = (result: object) => jest.mocked(spawnSync).mockReturnValue(result as ReturnType<typeof spawnSync>);

async function registerWith(...hosts: string[]): Promise<readonly Registered[]> {
    const resources = hosts.map((host) => ({ urn: `openstack:networking/port:Port::${host}-port` }));
    answerExport({ status: 0, stdout: JSON.stringify({ deployment: { resources } }) });
    return register(site);
}

const urnOf = ({ type, name }: Registered): string => `parent$${type}::${name}`;
const byUrn = (resources: readonly Registered[]) => new Map(resources.map((resource) => [urnOf(resource), resource]));

// The site has no framework, which is a warning.
beforeEach(() => jest.spyOn(console, "warn").mockImplementation());
afterEach(() => jest.restoreAllMocks());

test("a recorded host adds only resources that the autoscaler may change, and nothing else depends on them", async () => {
    const plan = planOf(site);
    const [empty, grown] = [await registerWith(), await registerWith("vm2")];
    const others = grown.filter((resource) => !belongsToHosts(urnOf(resource), plan, ["vm2"]));
    expect(byUrn(others)).toEqual(byUrn(empty));
    expect(grown.length - empty.length).toBe(8);
});

test("a state that cannot be read is not taken for an empty pool", async () => {
    answerExport({ status: 1, stderr: "no route to the bucket" });
    await expect(register(site)).rejects.toThrow(/cannot read the size[^]*no route/);
});

test("the backend must be shared", () => {
    jest.replaceProperty(process, "env", {
        ...process.env,
        PULUMI_BACKEND_URL: pathToFileURL(`${findStateFolder()}/stacks`).href,
    });
    expect(() => readMembers(planOf(site))).toThrow("need a backend that the autoscaler can reach");
});
