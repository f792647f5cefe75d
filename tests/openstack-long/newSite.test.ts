/** A team's new hybrid site in the cloud's shared network, with the users' own commands. The tests build on each other. */
import { copyFileSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../e2e/support/places";
import { eventually } from "../e2e/support/steps";
import { useCampus } from "../openstack/support/campus";
import { emptyProjects, holdings, listPorts, serverIds } from "../openstack/support/cloud";
import { openSession } from "../openstack/support/mishaps";
import { addressOf, on } from "../openstack/support/site";
import { HYBRID, newKey } from "../openstack/support/stack";

const { folder, workAs, start, tryCommand, run, edit } = useCampus();
const AGE_KEY = join(folder, "age.key");
const SSH_KEY = join(HYBRID, "id_ed25519");

async function expectServed(): Promise<void> {
    await holdings();
    const ask = async () =>
        (await fetch(`http://${addressOf("mesos2")}:10000/`, { signal: AbortSignal.timeout(5000) })).text();
    await eventually(
        "the app is served",
        async () => (await ask().catch(() => "")).startsWith("Hello from") || undefined,
    );
    expect(await run("status")).toContain("mesos3");
}

const countRules = async () => (await holdings()).securityGroups.reduce((sum, { rules }) => sum + rules, 0);

test("init and up give a hybrid site with three masters that serves an app", async () => {
    const cloud = ["--cloud", "campus", "--image", "debian-12.1", "--admins", "10.77.0.1/32,10.214.0.1/32"];
    const hosts = [
        "--agents",
        addressOf("hy1"),
        "--user",
        "root",
        "--key",
        SSH_KEY,
        "--host-keys",
        join(HYBRID, "known_hosts"),
    ];
    await run("init", "campus", ...cloud, ...hosts);
    copyFileSync(join(ROOT, "examples", "services", "apps", "web.yaml"), join(folder, "apps", "web.yaml"));
    edit({
        distribution: { kind: "apt", package: "mesos" },
        "pools.virtual.systemdSupport": false,
        "pools.work.systemdSupport": false,
        marathon: {
            members: ["mesos1"],
            package: { name: "marathon-stand-in" },
            program: "/usr/bin/marathon-stand-in",
        },
        apps: ["apps"],
        loadBalancer: { hosts: ["mesos2"] },
        backup: { recipients: [await newKey(AGE_KEY)] },
    });
    const output = await run("up", "--yes");
    expect(output).not.toContain("240.255.");
    await expectServed();
    await run("preview", "--refresh", "--expect-no-changes");
});

test("the verbs find the hosts at their assigned addresses", async () => {
    expect(await run("tasks")).toContain("/web");
    expect(await run("why", "/web")).toContain("/web");
    expect(await run("ssh", "vm2", "--", "hostname", "-I")).toContain(addressOf("vm2"));
    expect(await run("logs", "mesos3")).toMatch(/zookeeper|master/i);
});

test("a colleague adds a worker, exactly as previewed and without a new rule; a running status sees it", async () => {
    const watch = start("status", "--watch", "5");
    try {
        await watch.says(/^healthy$/m);
        workAs("lab-one-colleague");
        const rules = await countRules();
        edit({
            "hosts.vm3": { kind: "openstack", flavor: "m1.medium", zone: "az3" },
            "pools.virtual.hosts": ["vm[1-3]"],
        });
        expect(await run("preview", "--save-plan", "plan.json")).toContain("OpenStack will assign an address to vm3;");
        await run("up", "--yes", "--skip-preview", "--plan", "plan.json");
        expect(await countRules()).toBe(rules);
        await holdings();
        await watch.says(new RegExp(`vm3 +${addressOf("vm3")} .*active[^]*^healthy$`, "m"));
    } finally {
        process.kill(watch.pid, "SIGINT");
        await watch.ended;
    }
});

test("the colleague replaces the worker's image, but not with somebody else's key pair; the machine keeps its port", async () => {
    const [ids, ports] = [await serverIds(), await listPorts()];
    const keypair = { name: "campus-admin", public_key: readFileSync(`${SSH_KEY}.pub`, "utf8") };
    await (await openSession("lab-one")).askNova("POST", "/os-keypairs", { keypair });
    edit({
        "openstack.images.next": { name: "debian-12.2" },
        ...Object.fromEntries(
            Object.keys(ids).map((host) => [`hosts.${host}.image`, host === "vm3" ? "next" : "base"]),
        ),
        "openstack.keyPairs": { "campus-admin": {} },
    });
    expect((await tryCommand("up", "--yes", "--skip-preview")).text).toContain(
        'this user has no key pair "campus-admin"',
    );
    expect(await serverIds()).toEqual(ids);

    edit({ "openstack.keyPairs": {} });
    await run("up", "--yes");
    const replaced = Object.entries(await serverIds()).filter(([host, id]) => ids[host] !== id);
    expect(replaced.map(([host]) => host)).toEqual(["vm3"]);
    expect(await listPorts()).toEqual(ports);
    await expectServed();
});

test("after the loss of the project and the state, a restore brings the site back at new addresses", async () => {
    const readAgentId = () => on("hy1", "find /var/lib/mesos -path '*/meta/slaves/latest' -printf %l");
    const [agentId, masters] = [await readAgentId(), ["mesos1", "mesos2", "mesos3"].map(addressOf)];
    expect(agentId).not.toBe("");
    await run("backup");
    await run("stack", "rm", "--force", "--yes", "--preserve-config", "campus");
    await emptyProjects();
    await run("restore", "-i", AGE_KEY);
    await expectServed();
    expect(["mesos1", "mesos2", "mesos3"].map(addressOf)).not.toEqual(masters);
    expect(await readAgentId()).toBe(agentId);
    await run("preview", "--refresh", "--expect-no-changes");
});

test("destroy leaves the project empty", async () => {
    await run("destroy", "--yes");
    expect(await holdings()).toMatchObject({ servers: [], ports: [], serverGroups: [] });
});
