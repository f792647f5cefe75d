import { changed, faultsOf, planOf, textOf, warningsOf } from "./sites";

const archive = { source: "https://example.org/a.tgz", sha256: "a".repeat(64) };
const armored = "-----BEGIN PGP PUBLIC KEY BLOCK-----\n\nmQ==\n-----END PGP PUBLIC KEY BLOCK-----\n";
const agentsOf = (changes: Record<string, unknown>) => planOf(changed(changes)).pools[0]?.agents ?? [];
const marathon = { frameworks: { marathon: {} }, marathon: { members: ["bm1"] } };

test("a host's distribution wins over its pool's, and that over the site's", () => {
    const { pools, masters } = planOf(
        changed({
            "hosts bm7": { kind: "bareMetal", address: "10.0.0.7", distribution: { kind: "apt", package: "of-host" } },
            "pools work hosts": ["bm3", "bm7"],
            "pools work distribution": { kind: "dnf", package: "of-pool" },
        }),
    );
    expect(pools[0]?.agents.map(({ packages }) => packages[0]?.name)).toEqual(["of-pool", "of-host"]);
    expect(masters.members.map(({ packages }) => packages[0]?.name)).toEqual(["mesos", "mesos", "of-pool"]);
});

test("the key signs every apt line", () => {
    const repository = "deb https://a.example.org ./\ndeb [arch=amd64] https://b.example.org stable main";
    const agents = agentsOf({ distribution: { kind: "apt", repository, key: "https://a.example.org/key" } });
    expect(textOf(agents, "/etc/apt/sources.list.d/mesos.list")).toBe(
        "deb [signed-by=/etc/apt/keyrings/mesos.gpg] https://a.example.org ./\ndeb [arch=amd64 signed-by=/etc/apt/keyrings/mesos.gpg] https://b.example.org stable main\n",
    );
    expect(agents[0]?.repositoryKey).toEqual({ url: "https://a.example.org/key", path: "/etc/apt/keyrings/mesos.gpg" });
});

test("dnf checks signatures with the key of the stack file", () => {
    const agents = agentsOf({
        distribution: { kind: "dnf", repository: "https://example.org/$releasever", key: armored },
    });
    expect(textOf(agents, "/etc/yum.repos.d/mesos.repo")).toContain(
        "gpgcheck=1\ngpgkey=file:///etc/pki/rpm-gpg/RPM-GPG-KEY-mesos",
    );
    expect(textOf(agents, "/etc/pki/rpm-gpg/RPM-GPG-KEY-mesos")).toBe(armored);
});

test("an unsigned repository gets a warning, and a key that would not be used is refused", () => {
    const distribution = { kind: "apt", repository: "deb [trusted=yes] http://example.org ./" };
    expect(warningsOf(changed({ distribution }))).toMatchObject([{ code: "REPOSITORY_UNSIGNED" }]);
    expect(faultsOf(changed({ "pools work distribution": { ...distribution, key: armored } }))).toMatchObject([
        { code: "REPOSITORY_KEY", path: "pools.work.distribution.repository" },
    ]);
    expect(faultsOf(changed({ "distribution key": "http://example.org/key" }))).toMatchObject([
        { path: "distribution.key" },
    ]);
});

test("the flavour clusterd sets all that its package needs, and runs Marathon", () => {
    const clusterd = { "distribution flavour": "clusterd" };
    const agents = agentsOf(clusterd);
    expect(agents[0]?.packages).toEqual([
        { name: "aventer-mesos", provides: "mesos" },
        { name: "libsasl2-modules" },
        { name: "curl", isTool: true },
    ]);
    expect(textOf(agents, "/etc/mesos/agent.env")).toContain("MESOS_SYSTEMD_ENABLE_SUPPORT=false");
    expect(textOf(agents, "/etc/systemd/system/mesos-agent.service")).toContain(" /usr/bin/mesos-agent");
    expect(warningsOf(changed({ ...clusterd, ...marathon })).map(({ code }) => code)).not.toContain("JAVA_BINDINGS");
});

test("Metronome's release archive comes with Java and the option that it needs", () => {
    const { schedulers } = planOf(
        changed({ frameworks: { metronome: {} }, metronome: { members: ["bm1"], tarball: archive } }),
    );
    const members = schedulers[0]?.members ?? [];
    expect(members[0]?.artifacts).toMatchObject([
        { ...archive, prefix: "/opt/pulumi-mesos/metronome", hasTopFolder: true },
    ]);
    expect(members[0]?.packages[0]).toEqual({ name: "openjdk-17-jre-headless" });
    expect(textOf(members, "/etc/systemd/system/metronome.service")).toContain(
        "/opt/pulumi-mesos/metronome/bin/metronome",
    );
    expect(textOf(members, "/etc/metronome/metronome.env")).toContain("--add-opens");
});

test.each([
    ["address", "10.0.0.4"],
    ["node[04-06].example.org", "node04.example.org"],
])("with the hostname %s, an agent registers as %s, which Marathon's hosts must resolve", (hostname, registered) => {
    const { pools, schedulers } = planOf(changed({ "hosts bm[4-6] hostname": hostname, ...marathon }));
    expect(textOf(pools[0]?.agents ?? [], "/etc/mesos/agent.env")).toContain(`MESOS_HOSTNAME=${registered}\n`);
    expect(schedulers[0]?.members[0]?.preflight.names).toEqual([registered]);
});

test.each(["one.example.org", "a b[4-6]", "bm[1-3]"])("the hostname %s of three hosts is refused once", (hostname) => {
    expect(faultsOf(changed({ "hosts bm[4-6] hostname": hostname }))).toMatchObject([{ code: "HOSTNAME" }]);
});
