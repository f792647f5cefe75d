/** Reading the status of a site, and showing it. */
import { createServer, type RequestListener, type Server } from "node:http";
import { type AddressInfo, createServer as createTcpServer, type Server as TcpServer } from "node:net";
import { renderPage } from "../../../../cli/status/page";
import { formatTable } from "../../../../cli/status/table";
import { makeAuthority } from "../../../../clients/x509/issue";
import { html } from "../../../../common/html";
import {
    authorityExpiries,
    readMemberExpiries,
    readServerExpiry,
} from "../../../../operations/observe/status/expiries";
import type { HostStatus, ServiceStatus, SiteStatus } from "../../../../operations/observe/status/model";
import { addProblems } from "../../../../operations/observe/status/problems";
import { agentStatus } from "../../../../operations/observe/status/serviceStatus";
import { readBackups } from "../../../../operations/backup/status";
import type { HostSpec, SitePlan } from "../../../../site";
import { Authority } from "../../../fakes/authority";
import { liveAgents } from "../../../fakes/completeAnswers";
import { bigSite, readHostStatus } from "./samples";
import { servicesWith } from "../../../fakes/plannedServices";

const servers: (Server | TcpServer)[] = [];
const listen = async (server: Server | TcpServer): Promise<number> => {
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    servers.push(server);
    return (server.address() as AddressInfo).port;
};
afterAll(() => servers.forEach((server) => server.close()));

/** A port that closes every connection. */
const listenAsDeadServer = (): Promise<number> => listen(createTcpServer((socket) => socket.destroy()));

const spec = (host: string, zone: string, service: object): HostSpec =>
    ({
        host,
        zone,
        connection: { address: "127.0.0.1" },
        protect: host === "m1",
        preflight: {},
        service,
    }) as unknown as HostSpec;

/** A master as Mesos 1.11 answers. */
const master =
    (elected: boolean, slaves: object[] = []): RequestListener =>
    (request, response) => {
        const isOperator =
            request.headers.authorization === `Basic ${Buffer.from("operator:s3cret").toString("base64")}`;
        const answers: Record<string, object> = {
            "/version": { version: "1.11.0" },
            "/metrics/snapshot": {
                "master/elected": elected ? 1 : 0,
                "master/tasks_running": 3,
                "master/tasks_staging": 0,
                "master/frameworks_active": 2,
            },
            "/slaves": { slaves },
        };
        const answer = answers[request.url ?? ""];
        if (request.url === "/redirect") response.writeHead(307, { Location: "//m1:5050" }).end();
        else response.writeHead(request.url === "/version" || isOperator ? 200 : 401).end(JSON.stringify(answer ?? {}));
    };

const slave = (hostname: string, more: object = {}): object => ({
    id: hostname,
    hostname,
    pid: "slave(1)@10.0.0.4:5051",
    active: true,
    version: "1.11.0",
    resources: { cpus: 4, mem: 8192 },
    used_resources: { cpus: 1.5, mem: 1024 },
    ...more,
});

const zookeeper = (mode: string): TcpServer =>
    createTcpServer((socket) => socket.on("data", () => socket.end(`Zookeeper version: 3.8.0\nMode: ${mode}\n`)));

async function site(slaves: object[], standby = master(false)): Promise<SitePlan> {
    const [lead, follow, zk] = [
        await listen(createServer(master(true, slaves))),
        await listen(createServer(standby)),
        await listen(zookeeper("standalone")),
    ];
    const dead = await listenAsDeadServer();
    const agent = (host: string, zone: string, more: object = {}): HostSpec =>
        spec(host, zone, { kind: "mesosAgent", pool: "work", hostname: host, port: 5051, ...more });
    return {
        cluster: "<lab>",
        zookeeper: { members: [spec("m1", "zone-a", { kind: "zookeeper", clientPort: zk })] },
        masters: {
            members: [
                spec("m1", "zone-a", { kind: "mesosMaster", port: lead }),
                spec("m2", "zone-b", { kind: "mesosMaster", port: follow }),
                spec("m3", "zone-c", { kind: "mesosMaster", port: dead }),
            ],
        },
        schedulers: [],
        instances: [],
        services: servicesWith(),
        workloads: { campaigns: [] },
        pools: [
            {
                name: "work",
                agents: [agent("w1", "zone-a"), agent("w2", "zone-b"), agent("w3", "zone-c", { drained: true })],
            },
        ],
    } as unknown as SitePlan;
}

const operator = { principal: "operator", secret: "s3cret" };
const now = new Date("2026-11-26T12:00:00Z");
const read = async (slaves: object[]): Promise<SiteStatus> => readHostStatus(await site(slaves), { operator });

test("leaders, agents, load and problems", async () => {
    const status = await read([slave("w1"), slave("w3", { deactivated: true })]);
    expect(status.load).toEqual({ cpus: { used: 3, total: 8 }, memMiB: { used: 2048, total: 16384 } });
    expect(status.tasks).toEqual({ running: 3, staging: 0 });
    expect(status.problems).toEqual([
        "master: 2 of 3 serve; the quorum is lost when one more fails",
        "master on m3 is down: ECONNRESET",
        "agent on w2 is down: not registered",
    ]);
    expect(status.zones.map(({ name, hosts }) => [name, hosts.map((host) => host.name)])).toEqual([
        ["zone-a", ["m1", "w1"]],
        ["zone-b", ["m2", "w2"]],
        ["zone-c", ["m3", "w3"]],
    ]);
    expect(formatTable(status)).toMatchSnapshot();
    expect(renderPage(status)).toMatchSnapshot();
    expect(JSON.stringify(status)).not.toContain("s3cret");
});

test("a master that has not found the leader is reported as down", async () => {
    const plan = await site([], (request, response) =>
        request.url === "/redirect" ? response.writeHead(503).end() : master(false)(request, response),
    );
    expect((await readHostStatus(plan, { operator })).problems).toContain(
        "master on m2 is down: it has not found the leader; check that it reaches ZooKeeper",
    );
});

test("masters that an unfinished up has not reached are asked with the previous credential", async () => {
    const renewed = { operator: { ...operator, secret: "new" }, previousOperator: operator };
    const { problems } = await readHostStatus(await site([slave("w1")]), renewed);
    expect(problems).toEqual((await read([slave("w1")])).problems);
});

test("without a credential, the leader is unknown", async () => {
    const status = await readHostStatus(await site([slave("w1")]));
    expect(formatTable(status)).toContain("HTTP 401: the operator's credential could not be read from the stack");
    expect(status.problems.slice(0, 2)).toEqual([
        "master: leader unknown: HTTP 401: the operator's credential could not be read from the stack",
        "master: 2 of 3 serve; the quorum is lost when one more fails",
    ]);
});

test.each<[object | undefined, object, string, string | undefined]>([
    [slave("w1"), {}, "active", undefined],
    [slave("w1", { active: false }), {}, "inactive", "disconnected from the master"],
    [slave("w1", { drain_info: {} }), {}, "drained", "drained, but not declared as drained"],
    [slave("w1", { drain_info: {} }), { drained: true }, "drained", undefined],
    [slave("w1", { pid: "slave(1)@10.0.0.4:5052" }), {}, "down", "not registered"],
    [undefined, {}, "down", "not registered"],
])("an agent %#", (registered, declared, state, trouble) => {
    const agent = spec("w1", "a", { kind: "mesosAgent", pool: "p", hostname: "w1", port: 5051, ...declared });
    const leader = { agents: new Map([["w1", registered === undefined ? [] : liveAgents(registered)]]) };
    const status = agentStatus(agent, leader);
    expect([status.state, status.trouble]).toEqual([state, trouble]);
});

test("a certificate that expires soon, or that cannot be read, is a problem", async () => {
    const base = { ...(await read([slave("w1")])), zones: [], expiries: [] };
    const expiries = [
        { what: "certificate of a", until: "2026-12-01T00:00:00.000Z", daysLeft: 4 },
        { what: "certificate of b", until: "2027-12-01T00:00:00.000Z", daysLeft: 369 },
        { what: "certificate of c", until: "2026-11-01T00:00:00.000Z", daysLeft: -26 },
        // Of a short life, `up` renews it ten days before the end.
        { what: "certificate of d", until: "2026-12-06T00:00:00.000Z", daysLeft: 9, lifeDays: 30 },
        { what: "certificate of e", until: "2026-12-03T00:00:00.000Z", daysLeft: 6, lifeDays: 30 },
    ];
    expect(addProblems({ ...base, expiries }).problems).toEqual([
        "certificate of a expires in 4 days (2026-12-01)",
        "certificate of c has expired (2026-11-01)",
        "certificate of e expires in 6 days (2026-12-03)",
    ]);
    const dead = await listenAsDeadServer();
    expect(await readServerExpiry(`https://127.0.0.1:${dead}/v3`, now.getTime())).toEqual({
        what: `certificate of 127.0.0.1:${dead}`,
        trouble: "ECONNRESET",
    });
});

test("each trusted authority expires", async () => {
    const pair = await makeAuthority({ organisation: "lab", name: "Site CA 2", days: 100 }, now.getTime());
    expect(authorityExpiries(pair.certificate.repeat(2), now.getTime() + 1000)).toEqual(
        Array(2).fill({
            what: "certificate of Site CA 2",
            until: new Date(now.getTime() + 100 * 86_400_000).toISOString(),
            daysLeft: 99,
            lifeDays: 100,
        }),
    );
    expect(authorityExpiries("", now.getTime())).toEqual([]);
});

test("the newest backup of a part counts; unreachable hosts are named only when there is none", async () => {
    const at = (hours: number): number => now.getTime() / 1000 - hours * 3600;
    const records: Record<string, string> = {
        m1: `{"part": "zookeeper", "time": ${at(60)}}\n{"part": "registry", "time": ${at(3)}}\n`,
        m2: `{"part": "zookeeper", "time": ${at(50)}}\n`,
    };
    const ssh = {
        runCommand: (host: string) =>
            records[host] === undefined
                ? Promise.reject(new Error(`${host}: cannot reach it`))
                : Promise.resolve(records[host]),
        fetchHostKeys: () => Promise.reject(new Error("not expected")),
    };
    const members = ["m1", "m2", "m3"].map((host) => spec(host, "a", { kind: "backup" }));
    const [zookeeper, masters] = [{ members }, { members }] as unknown as [SitePlan["zookeeper"], SitePlan["masters"]];
    const backups = await readBackups({ zookeeper, masters }, ssh, now);
    expect(backups.map(({ part, ageHours }) => [part, ageHours])).toEqual([
        ["zookeeper", 50],
        ["registry", 3],
        ["pulumi", undefined],
    ]);
    expect(
        await readBackups(
            { zookeeper: { ...zookeeper, members: members.slice(2) }, masters: { ...masters, members: [] } },
            ssh,
            now,
        ),
    ).toMatchObject([{ part: "zookeeper", trouble: "not checked: m3: cannot reach it" }, { part: "pulumi" }]);
    const base = { ...(await read([slave("w1")])), zones: [], backups };
    expect(addProblems({ ...base, maxBackupHours: 48 }).problems).toEqual([
        "backup of zookeeper is 50 h old (2026-11-24 10:00:00 UTC); the limit is 48 h",
    ]);
    expect(addProblems({ ...base, maxBackupHours: 60 }).problems).toEqual([]);
    expect(formatTable({ ...base, problems: [] })).toContain(
        "backup: zookeeper 50 h old, registry 3 h old, pulumi no backup yet",
    );
    expect(renderPage({ ...base, problems: [] })).toContain('<th scope="row">registry</th><td>3 h old');
});

test("a dead host is one problem, and so are the agents of a dead rack; services that others need come first", async () => {
    const down = (what: string, trouble: string): ServiceStatus => ({ what, state: "down", trouble });
    const host = (name: string, ...services: ServiceStatus[]): HostStatus => ({
        name,
        address: "10.0.0.1",
        protect: false,
        services,
    });
    const rack = Array.from({ length: 20 }, (_, i) =>
        host(`w${i + 1}`, down("agent", "not registered"), { what: "node exporter", state: "serving" }),
    );
    const zones = [
        {
            name: "a",
            hosts: [
                host("w30", down("agent", "not registered"), down("node exporter", "does not answer")),
                ...rack,
                host("w31", { what: "agent", state: "active" }, down("node exporter", "does not answer")),
                host("m1", down("Marathon", "does not answer"), down("node exporter", "does not answer")),
            ],
        },
    ];
    const base = { ...(await read([])), zones, expiries: [] };
    expect(addProblems(base).problems).toEqual([
        "Marathon: no leader",
        "nothing on m1 answers: Marathon, node exporter",
        "nothing on w30 answers: agent, node exporter",
        "agent on 20 hosts (w[1-20]) is down: not registered",
        "node exporter on w31 is down: does not answer",
    ]);
});

const LOST = "the quorum is lost; if the data is lost too, run `restore`, not `up`: docs/runbooks/rescue.md";

test.each<[string, string[]]>([
    ["leader follower follower", []],
    ["follower follower follower", ["master: no leader"]],
    ["leader leader follower", ["master: 2 leaders"]],
    ["leader down follower", ["master: 2 of 3 serve; the quorum is lost when one more fails"]],
    ["down down follower", [`master: 1 of 3 serve; ${LOST}`]],
    ["leader follower follower down", ["master: 3 of 4 serve; the quorum is lost when one more fails"]],
    ["leader follower follower follower down", []],
    ["leader follower down down down", [`master: 2 of 5 serve; ${LOST}`]],
    ["down", [`master: 0 of 1 serve; ${LOST}`]],
])("masters that are %s", async (states, problems) => {
    const hosts = states.split(" ").map((state, i) => ({
        ...{ name: `m${i}`, address: "", protect: false },
        services: [
            { what: "master", state: state as ServiceStatus["state"] },
            { what: "node exporter", state: "serving" as const },
        ],
    }));
    const base = { ...(await read([])), expiries: [], zones: [{ name: "a", hosts }] };
    expect(addProblems(base).problems.filter((line) => !line.includes(" is down"))).toEqual(problems);
});

test("a small terminal shows hosts with problems, and all problems", () => {
    const site = bigSite(70, false);
    const small = formatTable(site, { rows: 40, columns: 100 }).split("\n");
    // The last line is for the cursor.
    expect(small.length).toBeLessThan(40);
    expect(Math.max(...small.map((line) => line.length))).toBeLessThanOrEqual(100);
    const table = small.join("\n");
    expect(table).toMatch(/^b +alibuild5 .*agent \(build <b>\) DOWN: not registered/m);
    expect(table).not.toMatch(/^a +alibuild1 /m);
    expect(table).toContain("… 68 more hosts; enlarge the window to see them");
    for (const problem of site.problems) expect(table).toContain(`problem: ${problem}`.slice(0, 99));
    const whole = formatTable(site);
    expect(whole.split("\n").filter((line) => /^[abc] {2,}ali/.test(line))).toHaveLength(73);
    const escape = String.fromCharCode(27);
    expect(whole).not.toContain(escape);
    expect(formatTable(site, { colours: true }).replaceAll(new RegExp(`${escape}\\[\\d+m`, "g"), "")).toBe(whole);
});

test("names are escaped in HTML", () => {
    expect(html`${'<script>"&"</script>'}`.source).toBe("&lt;script&gt;&quot;&amp;&quot;&lt;/script&gt;");
});

test("the certificates of ZooKeeper members are read on their hosts", async () => {
    const authority = new Authority("Site CA");
    const { certificate } = authority.sign(["IP:10.0.0.1"]);
    authority.remove();
    const commands: string[] = [];
    const ssh = {
        runCommand: (host: string, _connection: unknown, command: string) => {
            commands.push(command);
            if (host === "m2") return Promise.reject(new Error("m2: certificate: cannot reach 10.0.0.2\nand more"));
            return Promise.resolve(host === "m1" ? certificate : "");
        },
    } as unknown as Parameters<typeof readMemberExpiries>[1];
    const member = (host: string): HostSpec =>
        spec(host, "a", { kind: "zookeeper", clientPort: 1, tlsMode: "offered" });
    const plain = spec("m4", "a", { kind: "zookeeper", clientPort: 1 });
    const found = await readMemberExpiries([...["m1", "m2", "m3"].map(member), plain], ssh, Date.now());
    expect(found).toEqual([
        expect.objectContaining({ what: "certificate of ZooKeeper on m1", daysLeft: 29, lifeDays: 30 }),
        { what: "certificate of ZooKeeper on m2", trouble: "m2: certificate: cannot reach 10.0.0.2" },
        { what: "certificate of ZooKeeper on m3", trouble: "not found" },
    ]);
    // The private key in the same file is not read.
    expect(new Set(commands)).toEqual(
        new Set(["sed -n '/-BEGIN CERTIFICATE-/,/-END CERTIFICATE-/p' /etc/zookeeper/tls-server.pem"]),
    );
});
