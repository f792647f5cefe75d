/**
 * A site on a network of its own, behind a bastion, with an application credential; and what may happen to its parts.
 *
 * The tests go on from each other.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { copyDir } from "../e2e/support/places";
import { must } from "../e2e/support/processes";
import { eventually, tell } from "../e2e/support/steps";
import {
    emptyProjects,
    expectNoOrphans,
    expectOnlyVolumes,
    holdings,
    openstack,
    serverIds,
} from "../openstack/support/cloud";
import { writeApplicationCredential } from "../openstack/support/credentials";
import { openSession } from "../openstack/support/mishaps";
import { type CloudSite, HYBRID, newKey, Stack } from "../openstack/support/stack";

const cloudsFile = (): string => join(copyDir(), "clouds.yaml");
const inner = new Stack("inner", join(__dirname, "../openstack/Pulumi.inner.yaml"), cloudsFile);
const LEFT = { head1: "10.55.0.11", work1: "10.55.0.21" } as const;

let ids: Record<string, string>;

beforeAll(async () => {
    await emptyProjects();
    await writeApplicationCredential(cloudsFile(), "inner", "lab-two");
    inner.declare();
    await inner.init();
});

beforeEach(() => {
    tell(`▸ ${expect.getState().currentTestName ?? ""}`);
});

/** A shell command on a host of the inner network, by way of the bastion. */
async function on(host: keyof typeof LEFT, command: string): Promise<string> {
    const [gate] = (await holdings()).floatingAddresses;
    const options = ["-o StrictHostKeyChecking=no", "-o UserKnownHostsFile=/dev/null", "-o LogLevel=ERROR"];
    const ssh = ["-i", join(HYBRID, "id_ed25519"), ...options].join(" ");
    const proxy = `ssh ${ssh} -W %h:%p root@${gate?.address ?? ""}`;
    const command2 = ["ssh", ...ssh.split(" "), "-o", `ProxyCommand=${proxy}`, `root@${LEFT[host]}`, command];
    const [program = "", ...args] = command2;
    return must(program, args, { timeoutSec: 60 });
}

/** Waits until the only agent is registered and active. */
async function agent(): Promise<string> {
    const { operator } = await inner.outputs();
    // The password goes by standard input: a process list shows arguments.
    const ask = `curl -sfk -K - https://${LEFT.head1}:5050/slaves <<'E'\nuser = "${operator.principal}:${operator.secret}"\nE\n`;
    let answer = "";
    const findActive = async (): Promise<string | undefined> => {
        answer = await on("head1", ask).catch(String);
        const { slaves = [] } = JSON.parse(answer.startsWith("{") ? answer : "{}") as {
            slaves?: { id: string; active: boolean }[];
        };
        const active = slaves.filter((one) => one.active);
        return active.length === 1 ? active[0]?.id : undefined;
    };
    return eventually("the agent is active", findActive, { timeoutSec: 60 }, () => answer);
}

function another(change: (site: CloudSite) => void): void {
    inner.declare((site) => {
        const { kind, flavor } = site.hosts["work1"] ?? {};
        site.hosts["work2"] = { kind, flavor, address: "10.55.0.22", zone: "az1" };
        site.pools["work"]?.hosts.push("work2");
        change(site);
    });
}

test("network, router, address from outside, bastion, boot volume, XFS and a second network are made and used", async () => {
    await inner.up();
    await agent();
    await expectNoOrphans(inner);
    ids = await serverIds();
    expect(Object.keys(ids).sort()).toEqual(["gate1", "head1", "work1"]);
    const { servers, volumes, ports, securityGroups, networks } = await holdings();
    expect(networks.map(({ name }) => name).sort()).toEqual(["inner-lan", "inner-storage"]);
    const head = servers.find(({ name }) => name === "head1");
    const boot = volumes.find(({ id }) => id === head?.volumes[0]);
    expect(boot).toMatchObject({ sizeGiB: 3, type: "standard", status: "in-use" });
    expect(head?.image).toBeNull();
    expect(servers.find(({ name }) => name === "work1")?.addresses).toEqual(["10.55.0.21", "10.56.0.21"]);
    expect(await on("work1", "findmnt -no FSTYPE /data; ls /data")).toMatch(/^xfs\n(.*\n)*mesos$/m);
    // cloud-init does this itself if the second network is attached before it starts.
    const useDhcp = "printf '[Match]\\nType=ether\\n[Network]\\nDHCP=ipv4\\n' >/etc/systemd/network/99-all.network";
    await on("work1", `${useDhcp}; networkctl reload`);
    const hasAddress = async (address: string) => (await on("work1", "ip -4 -o addr")).includes(`${address}/24`);
    await eventually("work1 has its second address", async () => (await hasAddress("10.56.0.21")) || undefined);
    expect(await hasAddress("10.55.0.21")).toBe(true);
    expect(await on("work1", "ip -4 route show default")).not.toContain("10.56.0.");
    // Ours on every port, the project's default group on none.
    const common = securityGroups.find(({ name }) => name === "inner-hosts")?.id;
    const byDefault = securityGroups.find(({ name }) => name === "default")?.id;
    for (const port of ports) {
        expect(port.securityGroups).toContain(common);
        expect(port.securityGroups).not.toContain(byDefault);
    }
    await inner.changesNothing();
    expect(await serverIds()).toEqual(ids);
});

test("the balancers' shared address passes Neutron's port security, and moves when its owner stops", async () => {
    const sharedAddress = "10.55.0.250";
    const hosts = ["head1", "work1"] as const;
    // The balancers run without an answer from Marathon.
    inner.declare((site) =>
        Object.assign(site, {
            marathon: { existing: { urls: [`http://${LEFT.head1}:8080`] } },
            loadBalancer: { hosts, sharedAddress },
        }),
    );
    await inner.up();
    const findOwner = (former?: string) =>
        eventually("one balancer has the address", async () => {
            const lists = await Promise.all(hosts.map((host) => on(host, "ip -o -4 address")));
            const owners = hosts.filter((_, index) => lists[index]?.includes(sharedAddress));
            return owners.length === 1 && owners[0] !== former ? owners[0] : undefined;
        });
    const first = await findOwner();
    await inner.up("--refresh", "--expect-no-changes");
    await on(first, "systemctl stop haproxy");
    await findOwner(first);
    expect(await on(first, `curl -sS -m 10 http://${sharedAddress}:8405/healthy`)).toContain("200 OK");
    inner.declare();
    await inner.up();
    for (const host of hosts) expect(await on(host, "ip -o -4 address")).not.toContain(sharedAddress);
});

test("no credential is in the state or in what was shown", async () => {
    const secret = /application_credential_secret: (\S+)/.exec(readFileSync(cloudsFile(), "utf8"))?.[1] ?? "";
    expect(secret.length).toBeGreaterThan(20);
    const { stdout } = await inner.run("stack", "export", "--show-secrets");
    expect(stdout).not.toContain(secret);
    expect((await inner.preview()).includes(secret)).toBe(false);
});

test("Pulumi's state is lost: network, router, bastion and all that is behind it are found again", async () => {
    await inner.forget();
    await inner.rescue("adopt");
    await inner.up();
    expect(await serverIds()).toEqual(ids);
    await expectNoOrphans(inner);
    await inner.up("--refresh", "--expect-no-changes");
});

test("a machine and its port that are deleted behind our back are made again with their address", async () => {
    await openstack("delete", "lab-two", "server", "work1");
    await openstack("delete", "lab-two", "port", "work1");
    await inner.up("--refresh");
    await agent();
    const after = await serverIds();
    expect({ ...after, work1: "" }).toEqual({ ...ids, work1: "" });
    expect(after["work1"]).not.toBe(ids["work1"]);
    ids = after;
    const { servers } = await holdings();
    expect(servers.find(({ name }) => name === "work1")?.addresses).toEqual(["10.55.0.21", "10.56.0.21"]);
    await expectNoOrphans(inner);
    await inner.up("--refresh", "--expect-no-changes");
});

test("a file system that is not ours is left as it is, whatever was declared", async () => {
    const off = "systemctl stop mesos-agent && umount /data && mkfs.ext4 -qF -L precious";
    const device = (await on("work1", "findmnt -no SOURCE /data")).trim();
    await on("work1", `${off} ${device}`);
    const said = await inner.upFails("--refresh");
    expect(said).toMatch(
        /work1: preflight: the data volume \S+ contains other data, so it will not be formatted: it holds ext4, labelled precious/,
    );
    expect(await on("work1", `blkid -o value -s LABEL ${device}`)).toBe("precious\n");
    // What is on it is nobody's any more: said by hand, and only then.
    await on("work1", `wipefs -qa ${device}`);
    await inner.up("--refresh");
    expect(await on("work1", "findmnt -no FSTYPE /data")).toBe("xfs\n");
    await agent();
    await inner.up("--refresh", "--expect-no-changes");
});

test("an instance that no compute host has room for ends the run with Nova's own words, and is made when it fits", async () => {
    another((site) => Object.assign(site.hosts["work2"] ?? {}, { flavor: "m1.nowhere" }));
    expect(await inner.upFails()).toMatch(/work2: Nova reports: No valid host was found/);
    another(() => undefined);
    await inner.up();
    await expectNoOrphans(inner);
    const { work2, ...others } = await serverIds();
    expect(work2).toBeDefined();
    expect(others).toEqual(ids);
    inner.declare();
    await inner.up();
    await expectNoOrphans(inner);
    expect(await serverIds()).toEqual(ids);
});

test("another image makes the bastion anew first, and what is behind it through the new one", async () => {
    inner.declare((site) => {
        site.openstack["images"] = { debian: { name: "debian-12.2", generation: 2 } };
        // The only ZooKeeper has no data volume.
        site["confirm"] = "inner:data:head1,inner:empty:cluster";
    });
    const said = await inner.up();
    expect(said).toMatch(/replaced in this order, .*: gate1, head1, work1/);
    await agent();
    const after = await serverIds();
    expect(Object.values(after).filter((id) => Object.values(ids).includes(id))).toEqual([]);
    await expectNoOrphans(inner);
    await inner.up("--refresh", "--expect-no-changes");
});

test("everything is lost, Pulumi's state as well: one command brings it back from the backup, through the new bastion", async () => {
    const key = join(copyDir(), "rescue.key");
    const recipient = await newKey(key);
    inner.declare((site) => {
        site.openstack["images"] = { debian: { name: "debian-12.2", generation: 2 } };
        site["backup"] = { recipients: [recipient] };
    });
    await inner.rescue("backup");
    await inner.forget();
    await openstack("empty", "lab-two");
    await inner.rescue("restore", "-i", key, "--check");
    expect((await holdings()).servers).toEqual([]);
    // Only the registry of before can tell who it was.
    expect(await inner.rescue("restore", "-i", key)).toMatch(/lost agents: marked as gone: work1/);
    await agent();
    await expectNoOrphans(inner);
    await inner.up("--refresh", "--expect-no-changes");
});

test("the second network can get a router later", async () => {
    inner.declare((site) => {
        site.openstack["images"] = { debian: { name: "debian-12.2", generation: 2 } };
        Object.assign(site.openstack["networks"] ?? {}, {
            storage: { cidr: "10.56.0.0/24", router: { external: "provider" } },
        });
    });
    await inner.up();
    const { askNeutron } = await openSession("lab-two");
    expect(await askNeutron("GET", "/subnets?name=inner-storage")).toMatchObject({
        subnets: [{ gateway_ip: "10.56.0.1" }],
    });
    await inner.up("--expect-no-changes");
});

test("destroy leaves nothing but the data volume", async () => {
    const volumes = (await holdings()).volumes.filter(({ name }) => name !== "");
    await inner.destroy();
    await expectOnlyVolumes(volumes);
});
