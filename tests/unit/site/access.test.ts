/** Users of tasks, the rules around Metronome, and the list of open ports. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { planSite } from "../../../site";
import { hostUses } from "../../../site/checks/hostUses";
import { listenersOf } from "../../../site/checks/ports";
import { parseStack } from "../../../site/load";
import { formatOpenPorts, listOpenPorts } from "../../../site/openPorts";
import { taskUserOf } from "../../../site/plan/taskUsers";
import { planWork } from "../../../site/plan/work";
import { changed, faultsOf, cloudSections, planOf, type Tree, warningsOf } from "./sites";

const readText = (file: string): string => readFileSync(join(__dirname, "../../..", file), "utf8");
const readSite = (file: string): Tree => structuredClone(parseStack(readText(file), "/home/admin").config) as Tree;
const example = (changes: Tree = {}): Tree => changed(changes, readSite("tests/sites/Pulumi.builds.yaml"));
const codes = (issues: readonly { code: string; path: string }[]): string[] =>
    issues.map(({ code, path }) => `${code} ${path}`);

function planned(tree: Tree) {
    const result = planSite(tree);
    if ("issues" in result) throw new Error(JSON.stringify(result.issues));
    return result;
}

const machines = (address: string): Tree => ({ kind: "openstack", address, zone: ["a", "b", "c"], flavor: "m" });
const inCloud = (changes: Tree = {}): Tree =>
    example({
        ...cloudSections(),
        "hosts mesos[1-3]": machines("10.0.0.[1-3]"),
        "hosts build[01-10]": machines("10.0.1.[1-10]"),
        ...changes,
    });

describe("users of tasks", () => {
    function planWith(tree: Tree, user: string) {
        const { site, plan } = planned(tree);
        const task = { cmd: "true", cpus: 0.1, mem: 32, disk: 0, user };
        const apps = [{ path: "app.json", text: JSON.stringify({ id: "/app", ...task }) }];
        const jobs = [{ path: "job.json", text: JSON.stringify({ id: "builds.mine", run: task }) }];
        return planWork(site, plan, { apps, jobs, config: () => undefined, hasSecret: () => false }, (names) => names);
    }

    test("frameworks, builds and store each get one, which pools create and masters allow", () => {
        const { site, plan } = planned(example());
        expect(site.frameworks).toMatchObject({
            marathon: { users: ["task-marathon", "mesos-store"] },
            metronome: { users: ["task-metronome"] },
            builds: { users: ["mesos-build"] },
        });
        for (const { agents } of plan.pools)
            expect(agents[0]?.users.map(({ name }) => name)).toEqual([
                "task-marathon",
                "task-metronome",
                "mesos-build",
                "mesos-store",
            ]);
        expect(plan.warnings).toEqual([]);
    });

    test("every principal gets a valid and different login name", () => {
        const names = ["a.b", "a-b", "A-b", "x".repeat(40), "x".repeat(41)].map(taskUserOf);
        expect(new Set(names.filter((name) => /^[a-z0-9-]{1,32}$/.test(name))).size).toBe(5);
    });

    test.each([
        ["mesos-store", "app.json/user"],
        ["mesos-build", "job.json/run/user"],
    ])("other work as %s is refused", (user, path) => {
        const result = planWith(example(), user);
        expect(codes("issues" in result ? result.issues : [])).toContain(`BUILDS_USER_SHARED ${path}`);
    });

    test.each([
        [{ "frameworks other": { users: ["mesos-build"] } }, "frameworks.other.users"],
        [{ "marathon user": "mesos-store" }, "marathon.user"],
    ])("%j is refused", (changes, path) => {
        expect(codes(faultsOf(example(changes)))).toEqual([`BUILDS_USER_SHARED ${path}`]);
    });

    test("shared users get warnings", () => {
        const old = example({ taskUsers: "shared" });
        expect(planWith(old, "nobody")).toMatchObject({
            work: { workloads: { builds: { items: [{ definition: { user: "nobody" } }] } } },
        });
        expect(codes(warningsOf(old))).toEqual(["USER_NOBODY workloads.builds.user", "USER_NOBODY frameworks"]);
        const users = { "frameworks marathon users": ["root"], "frameworks metronome users": ["root"] };
        const result = planWith(changed({ ...users, "workloads builds user": "root" }, old), "root");
        expect(codes("work" in result ? result.work.warnings : [])).toContain("BUILDS_USER_SHARED app.json/user");
    });
});

describe("Metronome", () => {
    const RULES = "/etc/pulumi-mesos/firewall-builds.nft";
    function setOn(tree: Tree, host: string, name: string): string[] | undefined {
        const rules = planOf(tree).firewalls?.find((spec) => spec.host === host)?.files[RULES];
        const body = new RegExp(`set ${name} {([^}]*)}`).exec(rules?.content ?? "")?.[1];
        return body?.match(/(?<=# look up )\S+|[\d./]+(?=,)/g) ?? undefined;
    }
    const remotesOf = (tree: Tree): string[] =>
        (planOf(tree).openstack?.securityGroups ?? [])
            .flatMap(({ rules }) => rules)
            .filter(({ ports }) => ports[0] === 9000)
            .flatMap(({ remote }) => Object.values<string>(remote));

    test("its hosts admit the site's clients, and agents among these admit only the clients' users", () => {
        const site = example({ loadBalancer: { hosts: ["build01"] }, monitoring: { hosts: ["arm01"] } });
        expect(setOn(site, "mesos2", "metronomeClients")).toEqual([
            "10.0.0.1/32",
            "10.0.0.2/31",
            "10.0.1.1/32",
            "10.0.2.1/32",
        ]);
        expect(["store1", "build01", "arm01", "build02"].map((host) => setOn(site, host, "users"))).toEqual([
            undefined,
            ["root", "haproxy"],
            ["root", "pulumi-mesos"],
            undefined,
        ]);
    });

    test("another agent does not restart Metronome", () => {
        const grown = example({ "pools services hosts": ["store1", "mesos1"] });
        expect(setOn(grown, "mesos2", "agents")).toContain("10.0.0.1/32");
        expect(planOf(grown).schedulers[1]).toEqual(planOf(example()).schedulers[1]);
    });

    test.each([
        [{}, "9000"],
        [{ "metronome tls": false }, "{ 9000, 9942 }"],
    ])("the rules cover every port of its API: %j", (changes, ports) => {
        const rules = planOf(example({ ...changes, "firewall bareMetal": "open" })).firewalls?.map(
            ({ files }) => files[RULES],
        );
        const guarded = rules?.flatMap(
            (file) => file?.content.match(/(?<=tcp dport ).*(?= jump by_user| goto refuse)/g) ?? [],
        );
        expect(new Set(guarded)).toEqual(new Set([ports]));
    });

    test("its security group admits neither the store's host nor all hosts", () => {
        expect(remotesOf(inCloud())).toEqual(["builds-metronome", "10.9.0.0/16", "10.9.0.0/24"]);
        const open = inCloud({ "metronome access": { restricted: false }, "firewall bareMetal": "open" });
        expect(remotesOf(open)).toContain("builds-hosts");
        expect(planOf(open).firewalls).toEqual([]);
    });

    test.each([{ networks: ["10.0.0.300/8"] }, { networks: ["10.0.0.1/8"] }, { users: ["a'b"] }])(
        "access: %j is refused",
        (access) => {
            expect(faultsOf(example({ "metronome access": access }))).toHaveLength(1);
        },
    );
});

describe("open ports", () => {
    test.each(["Pulumi.builds.yaml", "Pulumi.dds.yaml", "Pulumi.workloads.yaml", "services/Pulumi.services.yaml"])(
        "every port of %s is listed, and every service is in the manual's table",
        (file) => {
            const { site, plan } = planned(readSite(`tests/sites/${file}`));
            const list = listOpenPorts(site, plan);
            const used = hostUses(site).flatMap((use) => listenersOf(use).map(({ port }) => String(port)));
            expect(list.flatMap(({ ports }) => ports)).toEqual(expect.arrayContaining(used));
            const table =
                readText("docs/security.md")
                    .match(/^\| \d[^|]*/gm)
                    ?.join()
                    .split(/[\s,|]+/) ?? [];
            expect(list.filter(({ ports }) => !ports.some((port) => table.includes(port)))).toEqual([]);
        },
    );

    test("the list follows security groups and settings", () => {
        const { site, plan } = planned(inCloud({ "marathon authentication": false, "firewall bareMetal": "open" }));
        const list = listOpenPorts(site, plan);
        expect(list.filter(({ service }) => service === "agent").map(({ openTo }) => openTo)).toEqual([
            "everybody who can reach the bare-metal hosts",
            "masters, monitors and administrators",
        ]);
        expect(formatOpenPorts(list)).toMatch(/Marathon 8080 +no login: every client can run apps/);
        expect(formatOpenPorts(list)).toMatch(/10.9.0.0\/16, but not tasks:\n {2}Metronome 9000/);
    });
});
