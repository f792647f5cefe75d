/** Two administrators who share no key, and the years of their machines. The tests build on each other. */
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { must } from "../e2e/support/processes";
import { eventually } from "../e2e/support/steps";
import { useCampus } from "../openstack/support/campus";
import { holdings, serverIds } from "../openstack/support/cloud";
import { openSession } from "../openstack/support/mishaps";
import { addressOf, on } from "../openstack/support/site";
import { HYBRID } from "../openstack/support/stack";

const { folder, workAs, tryCommand, run, edit } = useCampus();
const KEY = join(folder, "key");
const CLOUD_USERS = { ann: "lab-one", bob: "lab-one-colleague" };
type User = keyof typeof CLOUD_USERS;
const publicKeyOf = (user: User) => readFileSync(join(folder, `${user}.pub`), "utf8").trim();
const up = (...args: string[]) => run("up", "--yes", "--skip-preview", ...args);

/** Both have their key under the same path, as in their home directories. */
function become(user: User): void {
    workAs(CLOUD_USERS[user]);
    for (const ending of ["", ".pub"]) copyFileSync(join(folder, user + ending), KEY + ending);
}

function logIn(user: User, host: string, command: string, account = "root"): Promise<string> {
    const options = ["StrictHostKeyChecking=no", "UserKnownHostsFile=/dev/null", "IdentitiesOnly=yes", "BatchMode=yes"];
    const args = ["-i", join(folder, user), ...options.flatMap((option) => ["-o", option])];
    return must("ssh", [...args, `${account}@${addressOf(host)}`, command], { timeoutSec: 60 });
}

const askNova = async <T>(host: string, method: string, path: string, body?: object) =>
    (await openSession("lab-one")).askNova<T>(method, `/servers/${(await serverIds())[host]}${path}`, body);
const readProperties = async () => (await askNova<{ metadata: object }>("vm1", "GET", "/metadata")).metadata;
const machine = { kind: "openstack", flavor: "m1.medium", zone: "az1" };
const standIn = (name: string) => ({
    members: ["mesos1"],
    package: { name: `${name}-stand-in` },
    program: `/usr/bin/${name}-stand-in`,
});

test("Ann deploys, and her machines get their properties and cloud-init data", async () => {
    for (const user of Object.keys(CLOUD_USERS))
        await must("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", join(folder, user)]);
    become("ann");
    await on("hy1", `echo '${publicKeyOf("ann")}' >>.ssh/authorized_keys`);
    const cloud = ["--cloud", "campus", "--image", "debian-12.1", "--admins", "10.77.0.1/32,10.214.0.1/32"];
    await run(
        "init",
        "campus",
        ...cloud,
        "--agents",
        addressOf("hy1"),
        "--key",
        KEY,
        "--host-keys",
        join(HYBRID, "known_hosts"),
    );
    expect(readFileSync(join(folder, "Pulumi.campus.yaml"), "utf8")).toContain(publicKeyOf("ann"));
    const app = {
        id: "/web",
        cmd: "echo $MESOS_TASK_ID >index.html; while date >>written; do sleep 0.2; done & exec python3 -m http.server $PORT0",
        cpus: 0.2,
        mem: 64,
        constraints: [["hostname", "IS", "vm1"]],
        portDefinitions: [{ port: 10000 }],
        labels: { HAPROXY_GROUP: "external" },
    };
    writeFileSync(join(folder, "apps", "web.json"), JSON.stringify(app));
    edit({
        distribution: { kind: "apt", package: "mesos" },
        hosts: {
            mesos1: machine,
            vm1: {
                ...machine,
                // The guests are containers, which may lack the capability that ext4 needs to grow.
                dataVolume: { sizeGiB: 1, filesystem: "xfs" },
                metadata: { alias: "web", "wait-for-dns": false },
                userData: "#cloud-config\nwrite_files: [{path: /etc/place, content: Genève}]\n",
            },
            worker1: { kind: "bareMetal", address: addressOf("hy1") },
        },
        "zookeeper.members": { mesos1: 1 },
        "masters.members": ["mesos1"],
        "openstack.failureDomains.az1": { volumeZone: "az1" },
        "firewall.hostNetworks": [`${addressOf("hy1")}/32`],
        "firewall.webClients": [`${addressOf("hy2")}/32`],
        "firewall.ports": { managers: { tcp: [9123], hosts: ["vm1"], from: ["hosts"] } },
        "pools.virtual.hosts": ["vm1"],
        "pools.virtual.dataDir": "/data/mesos",
        "pools.virtual.resources.diskMiB": 512,
        "pools.virtual.systemdSupport": false,
        "pools.work.systemdSupport": false,
        marathon: standIn("marathon"),
        metronome: standIn("metronome"),
        apps: ["apps"],
        loadBalancer: { hosts: ["mesos1"] },
    });
    await run("up", "--yes");
    expect(await readProperties()).toMatchObject({ alias: "web", "wait-for-dns": "false" });
    expect(await logIn("ann", "vm1", "cat /etc/place")).toBe("Genève");
    await run("preview", "--refresh", "--expect-no-changes");
});

/** The ports on which a machine listens, and those of them that a registered host can reach. */
async function listReachable(from: string, host: string): Promise<{ listening: number[]; open: number[] }> {
    const table = await logIn("ann", host, "ss -Hltn");
    const listening = [...new Set(Array.from(table.matchAll(/:(\d+) /g), ([, port]) => Number(port)))];
    const tries = listening.map(
        (port) => `(timeout 5 bash -c '</dev/tcp/${addressOf(host)}/${port}' && echo ${port}) &`,
    );
    const open = (await on(from, `${tries.join(" ")} wait`)).split("\n").filter(Boolean).map(Number);
    return { listening, open: open.sort((a, b) => a - b) };
}

const readTaskId = async () =>
    (await fetch(`http://${addressOf("mesos1")}:10000/`, { signal: AbortSignal.timeout(10_000) })).text();

test("a client of the web pages reaches nothing else, and a further port admits only its audience", async () => {
    await eventually(
        "the app is served",
        async () => (await readTaskId().catch(() => "")).startsWith("web") || undefined,
    );
    await logIn("ann", "vm1", "systemd-run -q -p RuntimeMaxSec=300 python3 -m http.server -d /mnt 9123");
    const { listening, open } = await listReachable("hy2", "mesos1");
    expect(listening).toEqual(expect.arrayContaining([22, 2181, 5050, 8080, 9000, 10000]));
    // The balancer's pages and its health check, but not even an app's service port.
    expect(open).toEqual([80, 443, 8405]);
    expect((await listReachable("hy1", "vm1")).open).toContain(9123);
    expect((await listReachable("hy2", "vm1")).open).toEqual([]);
});

test("Bob is stopped until Ann adds his key; then he adds a machine that both can enter", async () => {
    become("bob");
    const refused = await tryCommand("up", "--yes", "--skip-preview");
    expect(refused).toMatchObject({
        code: 1,
        text: expect.stringContaining("nothing was changed: cannot take the site's lock") as string,
    });
    become("ann");
    edit({ "ssh.authorizedKeys.bob": publicKeyOf("bob") });
    await up();
    become("bob");
    edit({ "hosts.vm2": machine, "pools.virtual.hosts": ["vm[1-2]"] });
    expect(await up()).not.toContain("not locked");
    await holdings();
    for (const host of ["mesos1", "vm1", "vm2", "hy1"])
        for (const user of ["ann", "bob"] as const) expect(await logIn(user, host, "whoami")).toBe("root\n");
    expect(await logIn("bob", "vm2", "whoami", "debian")).toBe("debian\n");
});

test("Bob cannot remove his own key; Ann does, and he can no longer log in", async () => {
    edit({ "ssh.authorizedKeys": { admin: publicKeyOf("ann") } });
    expect((await tryCommand("preview")).text).toContain("would lock itself out");
    become("ann");
    await up();
    for (const host of ["mesos1", "vm1", "vm2", "hy1"]) {
        await expect(logIn("bob", host, "true")).rejects.toThrow("Permission denied");
        await logIn("ann", host, "true");
    }
    await expect(logIn("bob", "vm2", "true", "debian")).rejects.toThrow("Permission denied");
    // The lab's own key was there before.
    await on("hy1", "true");
});

test("a volume grows under a running app, and properties change in place", async () => {
    const readSizeMiB = async () => Number(await logIn("ann", "vm1", "df -m --output=size /data | tail -1"));
    const [task, ids] = [await readTaskId(), await serverIds()];
    expect(await readSizeMiB()).toBeLessThan(1024);
    edit({ "hosts.vm1.dataVolume.sizeGiB": 2, "hosts.vm1.metadata": { alias: "shop" } });
    expect(await run("up", "--yes")).toContain("2 updated");
    expect(await readSizeMiB()).toBeGreaterThan(1900);
    expect([await readTaskId(), await serverIds()]).toEqual([task, ids]);
    expect(await logIn("ann", "vm1", "touch /run/now; sleep 3; find /data -name written -newer /run/now")).toContain(
        "written",
    );
    const properties = await readProperties();
    expect(properties).toMatchObject({ alias: "shop" });
    expect(properties).not.toHaveProperty("wait-for-dns");
});

test("a rule and a property that were set by hand are drift, and the rule is taken over once it is declared", async () => {
    const { askNeutron } = await openSession("lab-one");
    const network = `${addressOf("hy2")}/32`;
    const rule = {
        security_group_id: (await holdings()).securityGroups.find(({ name }) => name === "campus-hosts")?.id,
        description: "emergency",
        direction: "ingress",
        protocol: "tcp",
        port_range_min: 22,
        port_range_max: 22,
        remote_ip_prefix: network,
    };
    const created = await askNeutron<{ security_group_rule: { id: string } }>("POST", "/security-group-rules", {
        security_group_rule: rule,
    });
    const { id } = created.security_group_rule;
    await askNova("vm1", "POST", "/metadata", { metadata: { alias: "other", owner: "cloud" } });
    const { text } = await tryCommand("status", "--drift");
    expect(text).toContain(`campus-hosts: the undeclared rule ${id} admits 22/tcp from ${network}`);
    expect(text).toContain('its property alias is "other"');

    edit({ "firewall.admins": ["10.77.0.1/32", "10.214.0.1/32", network] });
    await run("preview", "--refresh", "--save-plan", "plan.json");
    expect(await up("--refresh", "--plan", "plan.json")).not.toContain("undeclared rule");
    expect(await run("stack", "export", "-s", "campus")).toContain(id);
    expect(await readProperties()).toMatchObject({ alias: "shop", owner: "cloud" });
    await run("preview", "--refresh", "--expect-no-changes");
});

test("status and why name a stopped machine", async () => {
    await askNova("mesos1", "POST", "/action", { "os-stop": null });
    const isStopped = async () => (await holdings()).servers.some(({ status }) => status === "SHUTOFF") || undefined;
    await eventually("the machine has stopped", isStopped, { timeoutSec: 180 });
    for (const command of [["status"], ["why", "mesos1"]]) {
        const { text } = await tryCommand(...command);
        expect(text).toMatch(/Nova reports mesos1 as SHUTOFF[^]*openstack server start mesos1/);
        expect(text).not.toContain("VPN");
    }
    await askNova("mesos1", "POST", "/action", { "os-start": null });
    await eventually("the site is healthy", async () => (await tryCommand("status")).code === 0 || undefined, {
        timeoutSec: 300,
        everyMs: 10_000,
    });
});

test("destroy takes the site's keys off the registered host", async () => {
    await run("destroy", "--yes");
    expect(await logIn("ann", "hy1", "cat .ssh/authorized_keys")).not.toContain("pulumi-mesos:");
});
