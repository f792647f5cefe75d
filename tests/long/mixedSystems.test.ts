/** One site on Debian 12 and 13, and on hosts that stand in for Ubuntu and EL (lab/README.md says how). */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { agentIds, agents, fourLetterWord } from "../e2e/support/endpoints";
import { addressOf, fingerprint, lab, on, PREFIX, QUORUM, tryOn } from "../e2e/support/hosts";
import { LAB } from "../e2e/support/places";
import { must } from "../e2e/support/processes";
import {
    describeFile,
    KEY_URL,
    PACKAGES_URL,
    publishNode,
    publishScheduler,
    publishZooKeeper,
    type Release,
    serveKey,
} from "../e2e/support/releases";
import { forgetStack, succeeds } from "../e2e/support/rescue";
import { declare, destroy, failingUp, preview, type Site, up } from "../e2e/support/stack";
import { asProgram, startFrom } from "../e2e/support/startingPoints";
import { eventually } from "../e2e/support/steps";
import { expectWatched, writeWeb } from "../e2e/support/web";

startFrom(asProgram());

const [DEBIAN12] = QUORUM;
const [DEBIAN13, UBUNTU20, UBUNTU24, EL8, EL9, EL10] = [7, 8, 9, 10, 11, 12].map((n) => `${PREFIX}${n}`) as [
    string,
    string,
    string,
    string,
    string,
    string,
];
const systems = {
    [DEBIAN13]: "debian13",
    [UBUNTU20]: "ubuntu20",
    [UBUNTU24]: "ubuntu24",
    [EL8]: "el8",
    [EL9]: "el9",
    [EL10]: "el10",
};
const GATEWAYS = [DEBIAN13, UBUNTU20, EL9];
let releases: Record<"node" | "marathon" | "metronome" | "zookeeper", Release>;
let recipient: string;

function declareMixed(change: (site: Site) => unknown = () => undefined): void {
    const key = readFileSync(join(LAB, "repository", "key.asc"), "utf8");
    const dnf = { kind: "dnf", repository: `${PACKAGES_URL}/rpm/mesos`, key, version: "1.11.0" };
    declare((site) => {
        const pool = site.pools["build"];
        site.hosts = Object.fromEntries(
            [DEBIAN12, ...Object.keys(systems)].map((host) => [
                host,
                { kind: "bareMetal", address: addressOf(host), zone: host },
            ]),
        );
        Object.assign(site.hosts[EL8] ?? {}, { distribution: dnf });
        const rpm = describeFile(join(LAB, "repository", "rpm", "mesos", "mesos-1.11.0-1.x86_64.rpm"));
        Object.assign(site.hosts[EL10] ?? {}, { distribution: { kind: "package", ...rpm } });
        Object.assign(site, {
            nodejs: releases.node,
            // Ubuntu 20.04 has ZooKeeper 3.4, which has no TLS.
            zookeeper: { ...site.zookeeper, members: { [DEBIAN12]: 1, [DEBIAN13]: 2, [UBUNTU20]: 3 }, tls: false },
            masters: { ...site.masters, members: [DEBIAN12] },
            pools: {
                debian: {
                    ...pool,
                    hosts: [DEBIAN13],
                    distribution: {
                        kind: "package",
                        ...describeFile(join(LAB, "repository", "mesos_1.11.0-1~lab1_amd64.deb")),
                    },
                },
                ubuntu: {
                    ...pool,
                    hosts: [UBUNTU24],
                    distribution: { kind: "apt", repository: `deb ${PACKAGES_URL} ./`, key: KEY_URL },
                },
                el: { ...pool, hosts: [EL9, EL10], distribution: dnf },
            },
            marathon: { members: [DEBIAN13, EL10], tarball: releases.marathon },
            metronome: { members: [EL8], tarball: releases.metronome, principal: "marathon" },
            loadBalancer: { hosts: GATEWAYS, httpPort: 8088 },
            discovery: { hosts: [...GATEWAYS, EL8] },
            monitoring: { hosts: GATEWAYS, everySec: 5 },
            backup: { recipients: [recipient], timer: { at: ["02:30"], to: "/srv/backups" } },
            apps: ["e2e-apps"],
            jobs: ["e2e-jobs"],
        });
        change(site);
    });
}

async function expectServed(): Promise<void> {
    for (const host of GATEWAYS)
        await eventually(`the balancer on ${host} serves the app`, async () => {
            const { stdout } = await tryOn(
                DEBIAN12,
                `curl -s -m 3 -H 'Host: web.example.org' http://${addressOf(host)}:8088/`,
            );
            return stdout === "here\n" || undefined;
        });
}

beforeAll(async () => {
    releases = {
        node: await publishNode(),
        marathon: await publishScheduler("marathon"),
        metronome: await publishScheduler("metronome"),
        zookeeper: await publishZooKeeper(),
    };
    recipient = /age1\w+/.exec(await must("age-keygen", []))?.[0] ?? "";
    await destroy();
    await on(DEBIAN12, "rm -rf /var/lib/mesos/master");
});

// The first time, this builds three more trees.
beforeAll(async () => {
    for (const [host, os] of Object.entries(systems)) await lab("add", host, "--os", os);
    // This host knows no repository but the stack file's. The agent adds that repository, too late for the firewall's package.
    await on(UBUNTU24, "apt-get update && apt-get install -y --no-install-recommends nftables");
    await on(UBUNTU24, "rm /etc/apt/sources.list /etc/apt/keyrings/lab.asc");
    await serveKey(UBUNTU24);
}, 1_800_000);

test("an up builds the site, and the next one has nothing to do", async () => {
    writeWeb(4);
    // The node exporter needs the repository that the agent brings.
    declareMixed((site) => delete site["monitoring"]);
    await up();
    declareMixed();
    await up();
    expect(Object.keys(await agentIds()).sort()).toEqual([DEBIAN13, UBUNTU24, EL9, EL10].sort());
    expect(await fourLetterWord(UBUNTU20, "srvr", 5000)).toMatch(/version: 3\.4\.13[^]*Mode: /);
    await expectServed();
    for (const host of GATEWAYS) await expectWatched(host);
    await up("--refresh", "--expect-no-changes");
}, 1_200_000);

test("a removed package, a removed Node.js and a crash loop are drift", async () => {
    declareMixed();
    await on(EL9, "rpm -e node-exporter");
    await on(UBUNTU20, "rm /opt/pulumi-mesos/node/bin/node");
    await on(EL10, "echo MESOS_HOOKS=missing >>/etc/mesos/agent.env; systemctl restart mesos-agent");
    const text = await up("--refresh");
    expect(text).toContain(`${EL9}: package prometheus-node-exporter is not installed`);
    expect(text).toContain(`${UBUNTU20}: Node.js 18 or newer is not installed`);
    expect(text).toContain(`${EL10}: mesos-agent.service is in a crash loop`);
    await up("--refresh", "--expect-no-changes");
});

test("Docker on a host without it is named by the preview and refused before that host changes", async () => {
    const before = await fingerprint(UBUNTU24);
    declareMixed((site) => Object.assign(site.pools["ubuntu"] ?? {}, { containerizers: ["docker", "mesos"] }));
    expect(await preview()).toContain("the host has no Docker");
    expect(await failingUp()).toMatch(/preflight: .*the host has no Docker/);
    expect(await fingerprint(UBUNTU24)).toBe(before);
    // For Docker, the masters have already begun to accept plain text.
    declareMixed();
    expect(await failingUp()).toMatch(/DEFAULT_CHANGED at masters.tls[^]*tls: \{ mode: "required" \}/);
    declareMixed((site) => Object.assign(site.masters, { tls: { mode: "required" } }));
    await up();
});

test("dnf goes back to a pinned version, and an agent registers under its address", async () => {
    declareMixed((site) => {
        const distribution = { ...(site.pools["el"]?.["distribution"] as object), version: "1.10.0" };
        Object.assign(site.hosts[EL9] ?? {}, { distribution });
        Object.assign(site.hosts[UBUNTU24] ?? {}, { hostname: "address" });
    });
    expect(await up()).toContain(`${UBUNTU24}: drained`);
    expect(await on(EL9, "rpm -q mesos")).toMatch(/^mesos-1\.10\.0/);
    expect((await agents())?.filter(({ active }) => active).map(({ hostname }) => hostname)).toContain(
        addressOf(UBUNTU24),
    );
    await expectServed();
});

test("a new stack adopts the site, and a destroy leaves no service", async () => {
    const ids = await agentIds();
    await forgetStack();
    await succeeds("adopt");
    // The authority was lost with the state, so the servers and their clients must trust a new one.
    expect((await up()).replaceAll(/.*authorities(-\w+)?\.pem.*/g, "")).not.toMatch(/restarted|installs/);
    expect(await agentIds()).toEqual(ids);
    await destroy();
    for (const host of Object.keys(systems))
        expect(
            await on(
                host,
                "systemctl list-units --plain --no-legend --state=active 'mesos*' 'zookeeper*' 'pulumi-mesos*'",
            ),
        ).toBe("");
});

test("ZooKeeper from a release archive on EL, and masters on five systems, run and are backed up", async () => {
    const members = [EL8, EL9, EL10, DEBIAN13, UBUNTU24];
    declareMixed((site) => {
        for (const name of ["marathon", "metronome", "loadBalancer", "discovery", "monitoring", "apps", "jobs"])
            Reflect.deleteProperty(site, name);
        Object.assign(site.zookeeper, { members: { [EL8]: 1, [EL9]: 2, [EL10]: 3 }, tarball: releases.zookeeper });
        delete site.zookeeper["tls"];
        site.masters.members = members;
        site.pools["el"]?.hosts.push(EL8);
    });
    await up();
    await up("--refresh", "--expect-no-changes");
    const files = await Promise.all(
        members.map((host) => on(host, "systemctl start mesos-backup.service && (find /srv/backups -type f || true)")),
    );
    expect(files.join("")).toMatch(/zookeeper\S*\.age/);
    expect(files.join("")).toMatch(/registry\S*\.age/);
});
