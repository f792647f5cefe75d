/** Security groups within Neutron's stock quotas. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { formatIssues, planSite } from "../../site";
import { loadStack } from "../../site/load";
import "../../workloads";
import { ROOT } from "../e2e/support/places";
import { eventually } from "../e2e/support/steps";
import { emptyProjects, expectNoOrphans, holdings, type Holdings, openstack } from "../openstack/support/cloud";
import { openSession } from "../openstack/support/mishaps";
import { addressOf, on } from "../openstack/support/site";
import { hybrid, Stack } from "../openstack/support/stack";

const MODEL = join(ROOT, "Pulumi.prod.yaml");

/** Of the file itself: the test's changes for the lab must not make it easier to fit. */
function countModelRules(): number {
    const planned = planSite(loadStack(MODEL).config);
    if ("issues" in planned) throw new Error(formatIssues(planned.issues));
    return planned.plan.openstack?.securityGroups.flatMap(({ rules }) => rules).length ?? 0;
}

test("the model site's groups, rules and ports fit the stock quotas of two projects", async () => {
    await emptyProjects();
    const model = new Stack("model", MODEL);
    model.declare((site) => {
        site.openstack["projects"] = { mesos: { cloud: "lab-one" }, tests: { cloud: "lab-two" } };
        site.openstack["networks"] = { campus: { name: "provider", cidr: "10.77.0.0/24" } };
        Object.assign(site["firewall"] as object, { hostNetworks: ["10.77.0.0/24"] });
        const zones = Object.keys(site.openstack["failureDomains"] ?? {});
        const failureDomains = Object.fromEntries(zones.map((name, index) => [name, { zone: `az${index + 1}` }]));
        Object.assign(site.openstack, { failureDomains });
        for (const image of Object.values(site.openstack["images"] ?? {}))
            Object.assign(image as object, { id: undefined, name: "debian-12.1" });
        // No machine is created, but every run checks that they would fit. Nova's stock quota is ten.
        const { "alibuild[01-12]": builders, ...others } = site.hosts;
        site.hosts = { ...others, "alibuild[03,09]": { ...builders } };
        Object.assign(site.pools["build"] ?? {}, { hosts: ["alibuild[03,09]"], maxUnavailable: 1 });
        for (const host of Object.values(site.hosts))
            if (host["kind"] === "openstack") Object.assign(host, { flavor: "m1.tiny", dataVolume: undefined });
            else host["address"] = String(host["address"]).replace("198.51.100.", "10.77.0.2");
    });
    await model.init();
    for (const name of [
        "forge-token",
        ...(readFileSync(MODEL, "utf8").match(/backup-s3-[\w-]+/g) ?? []),
        "login-client-secret",
        "robot-certificate",
        "robot-key",
    ])
        await model.setSecret(name, "unused");
    const types = [
        "openstack:Project",
        "CloudProject",
        "providers:openstack",
        "Lookup",
        "SecGroup",
        "SecGroupRule",
        "Port",
    ];
    const { code, text } = await model.startUp(...types.flatMap((type) => ["--target", `**:${type}::**`])).ended;
    if (code !== 0) throw new Error(text);
    const projects = JSON.parse(await openstack("list", "lab-one", "lab-two")) as Holdings[];
    expect(projects.map(({ securityGroups }) => securityGroups.length)).toEqual([10, 4]);
    expect((await model.idsInState()).get("networking/secGroupRule:SecGroupRule")).toHaveLength(countModelRules());
    await expectNoOrphans(model);
});

describe("a site with one virtual master and a registered agent", () => {
    function declareSite({ hostNetworks, ...security }: Record<string, unknown>): void {
        hybrid.declare((site) => {
            site.hosts = {
                os1: { ...site.hosts["os[1-3]"], dataVolume: undefined },
                hy1: { ...site.hosts["hy[1-2]"], address: addressOf("hy1") },
            };
            Object.assign(site.zookeeper, { members: { os1: 1 } });
            Object.assign(site.masters, { members: ["os1"] });
            Object.assign(site, { pools: { metal: { ...site.pools["metal"], hosts: ["hy1"] } } });
            site.openstack["security"] = security;
            Object.assign(site, { firewall: { admins: ["10.77.0.1/32", "10.214.0.1/32"], hostNetworks } });
        });
    }

    const reaches = (from: string, port: number): Promise<boolean> =>
        on(from, `nc -z -w 3 ${addressOf("os1")} ${port}`).then(
            () => true,
            () => false,
        );

    /** The agent's connections to ZooKeeper and the master stay, and new ones succeed all the time. */
    async function changeUnderLoad(security: Record<string, unknown>): Promise<void> {
        const listConnections = () =>
            on("hy1", `ss -Htnp state established dst ${addressOf("os1")} | awk '/mesos/ {print $3, $4}' | sort`);
        const before = await listConnections();
        expect(before).toMatch(/:2181/);
        declareSite(security);
        const run = { isOver: false };
        const update = hybrid.up().finally(() => (run.isOver = true));
        const probe = async (): Promise<void> => {
            const script = `for i in $(seq 20); do nc -z -w 1 ${addressOf("os1")} 5050 || exit; sleep 0.2; done`;
            while (!run.isOver) await on("hy1", script);
            await on("hy1", script);
        };
        const [output] = await Promise.all([update, probe()]);
        expect(output).not.toMatch(/HostConfig (?!firewall-).*updat/);
        expect(await listConnections()).toBe(before);
    }

    beforeAll(async () => {
        await emptyProjects();
        declareSite({});
        await hybrid.init();
        await hybrid.up();
        await holdings();
    });

    afterAll(() => hybrid.destroy());

    test("admits the agent's host, but not its neighbour", async () => {
        expect([await reaches("hy1", 5050), await reaches("hy2", 5050)]).toEqual([true, false]);
    });

    test("changes to the hosts' networks without losing a connection; they get no SSH", async () => {
        await changeUnderLoad({ hostNetworks: ["10.214.0.0/24"] });
        expect([await reaches("hy2", 5050), await reaches("hy2", 22)]).toEqual([true, false]);
    });

    test("changes to address groups without losing a connection", async () => {
        await changeUnderLoad({ addressGroups: true });
        expect((await expectNoOrphans(hybrid)).addressGroups).toHaveLength(2);
        await hybrid.preview("--refresh", "--expect-no-changes");
    });

    test("this release of Neutron then admits everybody, which is why they are not the default", async () => {
        expect(await reaches("hy2", 22)).toBe(true);
    });

    test("runs with a group of its own instead of managed ones", async () => {
        const { askNeutron } = await openSession("lab-one");
        const { security_group: group } = await askNeutron<{ security_group: { id: string } }>(
            "POST",
            "/security-groups",
            { security_group: { name: "own" } },
        );
        for (const source of ["10.77.0.1", addressOf("hy1")]) {
            const rule = { security_group_id: group.id, direction: "ingress", remote_ip_prefix: `${source}/32` };
            await askNeutron("POST", "/security-group-rules", { security_group_rule: rule });
        }
        await changeUnderLoad({ manage: false, groups: [group.id] });
        expect(await holdings()).toMatchObject({ ports: [{ securityGroups: [group.id] }], addressGroups: [] });
        await eventually("the neighbour is locked out", async () => !(await reaches("hy2", 22)) || undefined);
        expect(await hybrid.runVerb("status")).toMatchObject({ code: 0 });
    });
});
