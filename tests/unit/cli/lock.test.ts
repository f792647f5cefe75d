/** Which command lines take the site's lock, and on which hosts. */
import { PROJECT_DIR } from "../../../common/project";
import type { SitePlan } from "../../../site";
import { completeConnections } from "../../../stack/connections";
import { locateStack, requirePlan } from "../../../stack/location";
import { listLockHosts } from "../../../stack/lock/hosts";
import { elasticSite } from "../site/elasticSite";
import { planOf } from "../site/sites";
import { pulumiMesos } from "./runCommandLine";

const mockLocked = jest.fn<undefined, [string, { stack?: string }]>();
jest.mock("../../../cli/lock/command", () => ({ runLocked: mockLocked }));
jest.mock("../../../cli/passThrough", () => ({ runPulumiVerb: jest.fn() }));
jest.mock("../../../cli/reboot/command", () => ({ runReboot: () => 0 }));
jest.mock("../../../cli/rescue/command", () => ({ runRescue: () => 0 }));

test.each([
    ["up -ys prod", ["prod"]],
    ["stack rm prod --force", ["prod"]],
    ["stack -s prod import", ["prod"]],
    ["restore -s prod state", ["prod"]],
    ["up --help", []],
    ["destroy --preview-only", []],
    ["preview", []],
    ["cancel", []],
    ["stack export", []],
    ["reboot --all --dry-run", []],
    ["restore --check", []],
    ["backup list", []],
])("%s locks %j", async (line, stacks) => {
    mockLocked.mockClear();
    expect(await pulumiMesos(...line.split(" "))).toMatchObject({ status: 0 });
    expect(mockLocked.mock.calls.map(([, { stack }]) => stack)).toEqual(stacks);
});

const listNames = (plan: SitePlan): string[] => listLockHosts(plan).map(({ host }) => host);

function withRecordedMachines(plan: SitePlan): SitePlan {
    const machines = plan.instances.map(({ host, connection }) => ({
        urn: host,
        type: "mesos:index:Machine",
        inputs: { host, connection },
        outputs: { hostKeys: ["ssh-ed25519 AAAA"] },
    }));
    return completeConnections(plan, machines);
}

test("the servers and two other hosts keep the lock; virtual machines only once their keys are known", () => {
    const { plan } = requirePlan(locateStack({ stack: "prod", cwd: PROJECT_DIR }));
    const servers = new Set([...plan.zookeeper.members, ...plan.masters.members].map(({ host }) => host));
    const names = listNames(withRecordedMachines(plan));
    expect(new Set(names.slice(0, -2))).toEqual(servers);
    expect(plan.instances.filter(({ host }) => listNames(plan).includes(host))).toEqual([]);
});

test("hosts of elastic pools never keep it", () => {
    expect(listNames(withRecordedMachines(planOf(elasticSite())))).not.toContain("vm1");
});
