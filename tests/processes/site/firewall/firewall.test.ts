/** The planned rules in the real nftables, between a master, an agent with a container, and everybody else. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { buildSync } from "esbuild";
import { hasSshd } from "../../../support/sshd";
import { changed, planOf, type Tree } from "../../../unit/site/sites";
import { hasNamespaces, Machine } from "./network";

jest.setTimeout(120_000);

const [MASTER, AGENT, OTHER_AGENT, CONTAINER] = ["10.0.0.1", "10.0.0.4", "10.0.0.5", "172.17.0.2"];
const [STRANGER, ADMIN, CLIENT, BROWSER] = ["10.0.0.77", "10.0.9.1", "10.0.8.1", "10.0.7.1"];
const [MASTER6, AGENT6, OTHER6, STRANGER6] = ["fd00::1", "fd00::4", "fd00::5", "fd00::77"];
const [SSH, NOT_OURS, APPS, METRONOME] = [10_022, 5432, 80, 9000];
const MASTER_PORTS = [
    53,
    APPS,
    2181,
    2888,
    3888,
    5050,
    5051,
    NOT_OURS,
    8080,
    8405,
    METRONOME,
    9090,
    9100,
    9942,
    10_000,
    SSH,
];
const AGENT_PORTS = [5051, NOT_OURS, 9100, SSH, 31_000];
/** Forwarded to the container, like a port that Docker publishes. */
const [PUBLISHED, PUBLISHED_BY_OTHERS] = [31_001, 8000];
const NETWORKS = { admins: ["10.0.9.0/24"], clients: ["10.0.8.0/24"], webClients: ["10.0.7.0/24"] };

function planRules(host: string, changes: Tree = {}): string {
    const site = changed({
        ssh: { port: SSH },
        "zookeeper members": { bm1: 1 },
        "masters members": ["bm1"],
        frameworks: { marathon: { roles: ["services"] }, metronome: { roles: ["jobs"] } },
        marathon: { members: ["bm1"] },
        // Only without TLS does it have a second port.
        metronome: { members: ["bm1"], tls: false },
        loadBalancer: { hosts: ["bm1"] },
        discovery: { hosts: ["bm1"] },
        monitoring: { hosts: ["bm1"] },
        ...changes,
    });
    const spec = planOf(site).firewalls?.find((one) => one.host === host);
    return spec?.files["/etc/pulumi-mesos/firewall-small.nft"]?.content ?? "";
}

(hasNamespaces ? describe : describe.skip)("the hosts' own rules", () => {
    let folder: string;
    let master: Machine, agent: Machine, container: Machine, outside: Machine;

    beforeAll(async () => {
        folder = mkdtempSync("/tmp/firewall-");
        const create = (name: string): Promise<Machine> => Machine.create(join(folder, name));
        [master, agent, container, outside] = await Promise.all([create("m"), create("a"), create("c"), create("o")]);
        outside.connect("port1", master, [`${MASTER}/16`, `${MASTER6}/64`]);
        outside.connect("port2", agent, [`${AGENT}/16`, `${AGENT6}/64`]);
        const addresses = [
            ...[OTHER_AGENT, STRANGER, ADMIN, CLIENT, BROWSER].map((address) => `${address}/16`),
            ...[OTHER6, STRANGER6].map((address) => `${address}/64`),
        ];
        outside.shell(`ip link add lan up type bridge; ip link set port1 master lan; ip link set port2 master lan
            ${addresses.map((address) => `ip address add ${address} dev lan`).join("\n")}`);
        agent.connect("docker0", container, [`${CONTAINER}/16`]);
        container.shell("ip route add 10.0.0.0/16 via 172.17.0.1");
        const publish = `fib daddr type local th dport { ${PUBLISHED}, ${PUBLISHED_BY_OTHERS} } dnat to ${CONTAINER}:80`;
        agent.shell(`ip address add 172.17.0.1/16 dev docker0; echo 1 >/proc/sys/net/ipv4/ip_forward
            /usr/sbin/nft 'add table ip docker
                add chain ip docker in { type nat hook prerouting priority -100; }
                add rule ip docker in meta l4proto { tcp, udp } ${publish}
                add chain ip docker out { type nat hook postrouting priority 100; }
                add rule ip docker out ip saddr ${CONTAINER} masquerade'`);
        await Promise.all([master.listen(MASTER_PORTS), agent.listen(AGENT_PORTS), container.listen([80])]);
    });

    afterAll(() => {
        for (const machine of [master, agent, container, outside]) machine.stop();
        rmSync(folder, { recursive: true });
    });

    function deploy(changes: Tree = {}): void {
        master.loadRules(planRules("bm1", changes));
        agent.loadRules(planRules("bm4", changes));
    }

    beforeEach(() => [master, agent].forEach(({ recordFile }) => rmSync(recordFile, { force: true })));

    function scan(from: Machine, source: string, address: string, ports: readonly number[], suffix = ""): number[] {
        const open = from.listOpen(ports.map((port) => `${source}>${address}:${port}${suffix}`));
        return open.map((text) => Number.parseInt(text.slice(text.lastIndexOf(":") + 1), 10));
    }
    const scanMaster = (source: string, address = MASTER) => scan(outside, source, address, MASTER_PORTS);
    const scanAgent = (source: string) =>
        scan(outside, source, AGENT, [...AGENT_PORTS, PUBLISHED, PUBLISHED_BY_OTHERS]);
    /** On the master's host, no agent has the port 5051. */
    const ALWAYS = [5051, NOT_OURS, SSH];
    const sorted = (...ports: readonly number[]): number[] => ports.toSorted((a, b) => a - b);
    const OF_SITE = sorted(...ALWAYS, 53, APPS, 2181, 5050, 8080, 8405, 10_000);

    test("without a setting, a stranger reaches only SSH, the apps, and ports that are not the site's", () => {
        deploy();
        expect(scanMaster(STRANGER)).toEqual([APPS, ...ALWAYS]);
        expect(scanMaster(STRANGER6, MASTER6)).toEqual([APPS, ...ALWAYS]);
        expect(scanAgent(STRANGER)).toEqual([NOT_OURS, SSH, PUBLISHED_BY_OTHERS]);
        expect(scan(outside, STRANGER6, AGENT6, AGENT_PORTS)).toEqual([NOT_OURS, SSH]);
        expect(scan(outside, STRANGER, MASTER, [53, NOT_OURS], "/udp")).toEqual([NOT_OURS]);
        expect(scan(outside, STRANGER, AGENT, [31_000, PUBLISHED, PUBLISHED_BY_OTHERS], "/udp")).toEqual([
            PUBLISHED_BY_OTHERS,
        ]);
    });

    test("the site's hosts and containers reach what they need", () => {
        deploy();
        expect(scanMaster(OTHER_AGENT)).toEqual(OF_SITE);
        expect(scan(container, "", MASTER, MASTER_PORTS)).toEqual(OF_SITE);
        expect(scan(master, "", MASTER, MASTER_PORTS)).toEqual(MASTER_PORTS);
        expect(scan(master, "", AGENT, [...AGENT_PORTS, PUBLISHED])).toEqual([...AGENT_PORTS, PUBLISHED]);
        expect(scan(container, "", AGENT, AGENT_PORTS)).toEqual(AGENT_PORTS);
        expect(scanAgent(OTHER_AGENT)).toEqual([NOT_OURS, SSH, 31_000, PUBLISHED, PUBLISHED_BY_OTHERS]);
        expect(scan(agent, "", MASTER, [53], "/udp")).toEqual([53]);
        expect(scan(master, "", AGENT, [31_000, PUBLISHED], "/udp")).toEqual([31_000, PUBLISHED]);
    });

    test("each network reaches its ports, and web clients make the apps private", () => {
        deploy({ firewall: NETWORKS });
        expect(scanMaster(ADMIN)).toEqual(sorted(...OF_SITE, METRONOME, 9090, 9100));
        expect(scanMaster(CLIENT)).toEqual(sorted(...OF_SITE, 9090));
        expect(scanMaster(BROWSER)).toEqual(sorted(...ALWAYS, APPS, 8405));
        expect(scanMaster(STRANGER)).toEqual(ALWAYS);
        expect(scanAgent(ADMIN)).toEqual([5051, NOT_OURS, 9100, SSH, PUBLISHED_BY_OTHERS]);
        expect(scanAgent(CLIENT)).toEqual([NOT_OURS, SSH, 31_000, PUBLISHED, PUBLISHED_BY_OTHERS]);
    });

    test("`hostNetworks` admits others like hosts, and `ports` only its sources", () => {
        const ports = { "my-db": { tcp: [NOT_OURS, SSH], hosts: ["bm1"], from: ["clients"] } };
        deploy({ firewall: { clients: NETWORKS.clients, hostNetworks: ["10.0.0.0/24"], ports } });
        expect(scanMaster(STRANGER)).toEqual(OF_SITE.filter((port) => port !== NOT_OURS));
        expect(scanMaster(CLIENT)).toContain(NOT_OURS);
    });

    test("with `bareMetal: open`, only Metronome is closed", () => {
        master.loadRules(planRules("bm1", { "firewall bareMetal": "open" }));
        expect(scanMaster(STRANGER)).toEqual(MASTER_PORTS.filter((port) => port !== METRONOME && port !== 9942));
    });

    test("no task reaches Metronome, whether its network or its host is admitted", () => {
        const access = { networks: ["0.0.0.0/0"], users: ["absent", "daemon"] };
        deploy({ "metronome access": access });
        const reaches = (from: Machine, source: string): boolean => scan(from, source, MASTER, [METRONOME]).length > 0;
        expect([reaches(outside, STRANGER), reaches(outside, OTHER_AGENT), reaches(agent, "")]).toEqual([
            true,
            false,
            false,
        ]);
        deploy({ "metronome access": { ...access, networks: [`${AGENT}/32`] } });
        expect(["root@", "daemon@", "nobody@"].map((user) => reaches(agent, user))).toEqual([true, true, false]);
        expect([reaches(container, ""), scan(agent, "", MASTER6, [METRONOME])]).toEqual([false, []]);
        expect(scan(agent, "nobody@", MASTER, [8080])).toEqual([8080]);
    });

    test("nor does a task on Metronome's own host", () => {
        master.loadRules(planRules("bm1", { "pools work hosts": ["bm1"] }));
        const all = [MASTER, "127.0.0.1", "::1"].flatMap((address) =>
            [METRONOME, 9942].map((port) => `>${address}:${port}`),
        );
        expect(master.listOpen(all)).toEqual(all);
        expect(master.listOpen(all.map((one) => `nobody@${one}`))).toEqual([]);
    });

    test("a host that leaves the site is admitted for a day, in which it can be drained; a network is closed at once", () => {
        const smaller = planRules("bm1", { "pools work hosts": ["bm4"] });
        deploy({ firewall: NETWORKS });
        master.loadRules(smaller);
        master.loadRules(smaller);
        expect([scanMaster(OTHER_AGENT), scanMaster(ADMIN)]).toEqual([OF_SITE, [APPS, ...ALWAYS]]);
        expect(master.shell("/usr/sbin/nft list set inet pulumi_mesos_small site_found")).toMatch(
            /10\.0\.0\.5 timeout (1d|23h)/,
        );
        const record = readFileSync(master.recordFile, "utf8");
        writeFileSync(
            master.recordFile,
            record.replace(/\d{10}/g, (end) => String(Number(end) - 86_400)),
        );
        master.loadRules(smaller);
        expect(scanMaster(OTHER_AGENT)).toEqual([APPS, ...ALWAYS]);
    });

    test("the ports of a service that leaves its host stay closed to strangers, and open to those who need them, for a day; those of Metronome stay closed", async () => {
        const listPorts = (source: string) => [scanMaster(source), scanAgent(source)];
        deploy({ firewall: NETWORKS });
        const outsiders = [STRANGER, BROWSER, CLIENT, ADMIN];
        const before = outsiders.map(listPorts);
        const moved = {
            firewall: NETWORKS,
            "zookeeper members": { bm2: 2 },
            "masters members": ["bm2"],
            "metronome members": ["bm2"],
            "loadBalancer hosts": ["bm2"],
            "discovery hosts": ["bm4"],
            "pools work hosts": ["bm5"],
        };
        deploy(moved);
        deploy(moved);
        expect(outsiders.map(listPorts)).toEqual(before);
        expect(scan(outside, STRANGER, AGENT, [31_000, PUBLISHED], "/udp")).toEqual([]);
        expect(scanMaster(OTHER_AGENT)).toEqual(expect.arrayContaining([2181, 2888, 5050]));
        expect(scanAgent(OTHER_AGENT)).toEqual(expect.arrayContaining([5051, 31_000, PUBLISHED]));

        const soon = String(Math.floor(Date.now() / 1000) + 5);
        writeFileSync(master.recordFile, readFileSync(master.recordFile, "utf8").replace(/\d{10}/g, soon));
        master.loadRules(planRules("bm1", moved));
        await sleep(5500);
        expect(scan(outside, STRANGER, MASTER, [2181, 5050, 8080, METRONOME, 9942])).toEqual([2181, 5050]);
    });

    test("a public port stays public while its service leaves, and `bareMetal: open` opens all ports at once", () => {
        deploy();
        deploy({ "loadBalancer hosts": ["bm2"] });
        expect(scanMaster(STRANGER)).toEqual([APPS, ...ALWAYS]);
        master.loadRules(planRules("bm1", { "firewall bareMetal": "open" }));
        expect(scanMaster(STRANGER)).toEqual(MASTER_PORTS.filter((port) => port !== METRONOME && port !== 9942));
    });

    test("a host with a DNS name is admitted at all its addresses, also while DNS fails", () => {
        const rules = planRules("bm1", {
            "hosts bm[4-6] address": "node[4-6].invalid",
            "metronome access networks": ["10.0.0.0/24"],
        });
        for (const hosts of [`${OTHER_AGENT} node5.invalid\n${OTHER6} node5.invalid\n`, ""]) {
            master.setHosts(hosts);
            master.loadRules(rules);
            expect([scanMaster(OTHER_AGENT), scanMaster(OTHER6, MASTER6)]).toEqual([OF_SITE, OF_SITE]);
            expect(scanMaster(STRANGER)).toEqual(sorted(APPS, METRONOME, ...ALWAYS));
        }
    });

    (hasSshd ? test : test.skip)(
        "a machine that no list names gets through by SSH, past a gateway that is down",
        async () => {
            const program = join(folder, "viaGateway.js");
            buildSync({
                entryPoints: [join(__dirname, "viaGateway.ts")],
                outfile: program,
                bundle: true,
                platform: "node",
            });
            deploy();
            const serve = async (name: string, ...settings: string[]): Promise<object> =>
                JSON.parse(
                    await master.start(process.execPath, program, "serve", join(folder, name), MASTER, ...settings),
                ) as object;
            const [gateway, strict] = await Promise.all([serve("plain"), serve("strict", "AllowTcpForwarding no")]);
            const ask = (...gateways: object[]): unknown =>
                JSON.parse(outside.run(process.execPath, program, "ask", JSON.stringify({ ...gateway, gateways })));
            // The kernel chooses the first address of `outside`, which is an agent's.
            outside.shell(`ip route add ${MASTER} dev lan src ${STRANGER}`);
            expect(ask()).toMatchObject({ api: "ECONNREFUSED" });
            expect(ask({ ...gateway, host: "down", port: 1 }, gateway)).toEqual({
                api: `from ${MASTER}`,
                closed: "ECONNREFUSED",
                reach: { kind: "reached" },
            });
            expect(ask(strict)).toMatchObject({
                reach: { kind: "blocked", reason: expect.stringContaining("does not forward port") as string },
            });
        },
    );
});
