/** Hosts as they come: with packages of their own, and with Debian's needrestart and ufw. */
import { join } from "node:path";
import { openSsh } from "../../clients/ssh/ssh";
import { realMesos } from "../../lab/site";
import { runOnHost } from "../../provider/host/library";
import { addressOf, fingerprint, invocations, lab, on, PREFIX, QUORUM } from "../e2e/support/hosts";
import { LAB } from "../e2e/support/places";
import { declare, failingUp, preview, refusedPreview, type Site, up } from "../e2e/support/stack";
import { mustVerb, tryVerb } from "../e2e/support/verbs";

const [SERVER] = QUORUM;
const [FIRST, LATER] = [`${PREFIX}7`, `${PREFIX}8`];
const APT = "DEBIAN_FRONTEND=noninteractive apt-get -qy";

beforeAll(async () => {
    for (const host of [FIRST, LATER]) await lab("add", host);
});

function addPool(site: Site, hosts: string[]): void {
    for (const host of hosts) site.hosts[host] = { kind: "bareMetal", address: addressOf(host) };
    Object.assign(site.pools, { stock: { ...site.pools["relval"], hosts } });
}

test("a package that apt would remove from one host stops the run before any host is changed", async () => {
    const control =
        "Package: precious\nVersion: 1\nArchitecture: all\nMaintainer: a\nDescription: a\nConflicts: libsvn1\n";
    await on(FIRST, "cd $(mktemp -d); mkdir -p p/DEBIAN; cat >p/DEBIAN/control; dpkg -b p; dpkg -i p.deb", control);
    const readHosts = () => Promise.all([SERVER, FIRST, LATER].map(fingerprint));
    const before = await readHosts();
    declare((site) => {
        addPool(site, [FIRST, LATER]);
        site.zookeeper["maxClientConnections"] = 77;
    });
    const refusal = new RegExp(
        `${FIRST}: preflight: installing .* would remove precious\\s+fix: .*: (.*)\\s+nothing was changed`,
    );
    expect(await refusedPreview()).toMatch(refusal);
    const text = await failingUp();
    expect(text).toMatch(refusal);
    expect(text).not.toMatch(/^\s+at .*\.js:\d+/m);
    expect(await readHosts()).toEqual(before);
    await on(FIRST, refusal.exec(text)?.[1] ?? "false");
});

(realMesos() === undefined ? test : test.skip)(
    "a later host gets its pool's Mesos, although the repository has a newer one",
    async () => {
        await on(FIRST, `${APT} update && ${APT} install 'mesos=1.10.0*'`);
        declare((site) => addPool(site, [FIRST]));
        await up();
        declare((site) => addPool(site, [FIRST, LATER]));
        await up();
        expect(await on(LATER, "apt-cache policy mesos")).toMatch(/Installed: 1\.10\.0.*\s+Candidate: 1\.11\.0/);
    },
);

test("needrestart restarts other services, but not the quorum's; they are reported, and reboot takes them in turn", async () => {
    await on(SERVER, `${APT} update && ${APT} install needrestart`);
    // As on a host that an earlier release has set up.
    await on(SERVER, "rm /etc/needrestart/conf.d/pulumi-mesos-*");
    const lives = await invocations();
    expect(await up("--refresh")).toContain(`${SERVER}: needrestart may restart zookeeper.service out of turn`);

    await on(SERVER, "systemd-run -q --unit=bystander --setenv=LD_PRELOAD=libstdc++.so.6 sleep 600");
    const readBystander = () => on(SERVER, "systemctl show -p InvocationID bystander");
    const bystander = await readBystander();
    await on(
        SERVER,
        'for file in /usr/lib/*/libstdc++.so.6.*; do cp "$file" "$file.new" && mv "$file.new" "$file"; done',
    );
    expect(await on(SERVER, "needrestart -l -r a 2>&1")).toMatch(/deferred:[^]*mesos-master[^]*zookeeper/);
    expect(await readBystander()).not.toBe(bystander);
    expect(await invocations()).toEqual(lives);

    expect((await tryVerb("status", "--drift")).stdout).toMatch(
        /zookeeper.service needs a restart, because \S+libstdc/,
    );
    await mustVerb("reboot", SERVER, "--if-needed");
    expect(await preview("--refresh")).not.toContain("needs a restart");
});

test("ufw is reported with the commands that open the service's ports", async () => {
    await on(
        LATER,
        `${APT} update && ${APT} install ufw && ufw logging off && ufw allow OpenSSH && ufw allow 5051 && ufw --force enable`,
    );
    declare((site) => {
        addPool(site, [FIRST, LATER]);
        Object.assign(site.pools["stock"] ?? {}, { gcDelayHours: 48 });
    });
    const [, commands = "false"] = /ufw closes ports of the service; .*`setup`: (.*)/.exec(await up()) ?? [];
    expect(commands).toContain("ufw allow 31000:32000/tcp");
    expect(commands).not.toContain("5051");
    await on(LATER, commands);
});

test.each([
    [
        "allow 80,8000:8010/tcp; allow 53/udp comment dns; allow out 99",
        ["22-22/tcp", "80-80/tcp", "8000-8010/tcp", "53-53/udp"],
    ],
    ["deny 81; allow 80:82/tcp; deny 82; allow in on docker0", ["22-22/tcp", "80-80/tcp", "82-82/tcp"]],
    ["allow proto tcp from 10.0.0.0/8 to 10.0.0.1 port 5050", ["22-22/tcp", "5050-5050/tcp"]],
    ["allow from 10.0.0.0/8", ["1-65535/tcp", "1-65535/udp"]],
    ["disable", null],
])("the ports that are open after ufw %s", async (rules, ports) => {
    const steps = ["--force reset", "allow OpenSSH", "--force enable", ...rules.split("; ")];
    await on(LATER, steps.map((step) => `ufw ${step}`).join(" && "));
    const connection = {
        address: addressOf(LATER),
        user: "root",
        privateKeyFile: join(LAB, "id_ed25519"),
        knownHostsFile: join(LAB, "known_hosts"),
    };
    const program = {
        modules: ["host_system"],
        code: "print(json.dumps(read_ufw()))",
        step: "test",
        timeoutSec: 60,
    } as const;
    expect(await runOnHost(openSsh, LATER, connection, program)).toEqual(ports);
});
