/** The resources of Marathon, Metronome, load balancers and name servers, with Pulumi's mocks. */
import { register, type Registered, siteOf } from "./register";

let all: Registered[];
beforeAll(async () => {
    all = await register({
        ...siteOf("lab/Pulumi.lab.yaml"),
        marathon: { members: ["bm[1-2]"] },
        metronome: { members: ["bm3"], principal: "marathon" },
        loadBalancer: { hosts: ["bm[1-2]"] },
        discovery: { hosts: ["bm3"] },
        monitoring: { hosts: ["bm3"] },
        backup: { recipients: [`age1${"q".repeat(58)}`], to: "/mnt/b", timer: { to: "/mnt/b" } },
    });
});

const one = (name: string): Registered => {
    const found = all.find((resource) => resource.name === name && resource.type === "mesos:index:HostConfig");
    if (found === undefined) throw new Error(`there is no HostConfig ${name}`);
    return found;
};
const filesOf = (name: string): Record<string, { content: string; mode: string; owner: string }> =>
    one(name).inputs["files"] as never;

test("each service has one resource per host in one component, under names that must not change", () => {
    const services = all.filter(({ type, name }) =>
        type === "mesos:index:HostConfig"
            ? !/^(zookeeper|master|agent)-/.test(name)
            : /pulumi-mesos:(marathon|metronome|discovery|backup|monitoring):/.test(type),
    );
    expect(services.map(({ type, name }) => `${type} ${name}`).sort()).toEqual([
        "mesos:index:HostConfig backup-bm1",
        "mesos:index:HostConfig backup-bm2",
        "mesos:index:HostConfig backup-bm3",
        "mesos:index:HostConfig balancer-bm1",
        "mesos:index:HostConfig balancer-bm2",
        ...[1, 2, 3, 4, 5, 6].map((number) => `mesos:index:HostConfig firewall-bm${number}`),
        "mesos:index:HostConfig marathon-bm1",
        "mesos:index:HostConfig marathon-bm2",
        "mesos:index:HostConfig metronome-bm3",
        "mesos:index:HostConfig monitor-bm3",
        "mesos:index:HostConfig names-bm3",
        ...[1, 2, 3, 4, 5, 6].map((number) => `mesos:index:HostConfig node-exporter-bm${number}`),
        "pulumi-mesos:backup:HostBackups backups",
        "pulumi-mesos:discovery:Discovery discovery",
        "pulumi-mesos:discovery:LoadBalancer load-balancer",
        "pulumi-mesos:marathon:MarathonService marathon",
        "pulumi-mesos:marathon:MarathonWork marathon",
        "pulumi-mesos:metronome:MetronomeService metronome",
        "pulumi-mesos:metronome:MetronomeWork metronome",
        "pulumi-mesos:monitoring:Monitoring monitoring",
    ]);
});

test.each([
    ["backup-bm2", ["zookeeper-bm1", "master-bm3"]],
    ["marathon-bm1", ["zookeeper-bm1", "master-bm3"]],
    ["metronome-bm3", ["zookeeper-bm1", "master-bm3"]],
    ["balancer-bm2", ["marathon-bm1", "marathon-bm2"]],
    ["names-bm3", ["zookeeper-bm2", "marathon-bm1", "marathon-bm2"]],
])("%s depends on the services that it uses", (name, needed) => {
    expect(one(name).options.dependsOn).toEqual(expect.arrayContaining(needed));
});

test("hosts with a backup timer get the backup programs", () => {
    const files = filesOf("backup-bm1");
    for (const name of ["mesos_backup.py", "mesos_copies.py"])
        expect(files[`/usr/local/lib/pulumi-mesos/backup/${name}`]?.content).toMatch(
            `@@program:programs/backup/${name} sha256:`,
        );
});

test("hosts get the discovery program, and Marathon's password in a file that only its user can read", () => {
    for (const [name, verb] of [
        ["balancer-bm1", "balance"],
        ["names-bm3", "names"],
    ] as const) {
        const files = filesOf(name);
        expect(files[`/usr/local/lib/pulumi-mesos/${verb}.js`]?.content).toMatch(
            "@@program:bin/host/discovery.js sha256:",
        );
        expect(files[`/etc/pulumi-mesos/${verb}-password`]).toMatchObject({
            content: "value-of-marathon-http",
            mode: "0600",
        });
        const elsewhere = Object.entries(files).filter(([path]) => !path.endsWith("-password"));
        expect(JSON.stringify(elsewhere)).not.toContain("value-of-");
    }
});
