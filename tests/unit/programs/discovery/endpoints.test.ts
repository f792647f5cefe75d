/** Where tasks are reached, by the network of their app: after `NetworkInfo.scala` of Marathon 1.11. */
import { buildNames } from "../../../../programs/discovery/names";
import { parseListeningPorts } from "../../../../programs/discovery/listeningPorts";
import { parseReloads } from "../../../../programs/discovery/haproxyMaster";
import { Resolver } from "../../../../programs/discovery/resolver";
import { parseServices, type Service, type Task } from "../../../../programs/discovery/services";

const agents = { w1: "10.0.1.1" };

function parseTask(app: object, task: object): Service | undefined {
    const running = { id: "web.1", host: "w1", state: "TASK_RUNNING", ports: [], ...task };
    return parseServices({ apps: [{ id: "/web", ...app, tasks: [running] }] }, [], agents)[0];
}

const ip = (address: string): object => ({ ipAddresses: [{ ipAddress: address, protocol: "IPv4" }] });
const mappings = (...portMappings: object[]): object => ({ container: { portMappings } });
const bridge = { networks: [{ mode: "container/bridge" }], ...mappings({ containerPort: 80, hostPort: 0 }) };
const network = { networks: [{ mode: "container", name: "net" }] };

test.each<[string, object, object, Omit<Task, "id">]>([
    [
        "in the host's network: the agent's address and ports",
        { networks: [{ mode: "host" }], portDefinitions: [{ port: 10000 }] },
        { ports: [31000], ...ip("10.0.1.1") },
        { address: "10.0.1.1", ports: [31000] },
    ],
    [
        "in a bridge: the agent's address and host ports, not the container's address",
        bridge,
        { ports: [31000], ...ip("172.17.0.2") },
        { address: "10.0.1.1", ports: [31000] },
    ],
    [
        "in a bridge, as Marathon before 1.5 writes it",
        { container: { docker: { network: "BRIDGE", portMappings: [{ containerPort: 80, hostPort: 0 }] } } },
        { ports: [31000], ...ip("172.17.0.2") },
        { address: "10.0.1.1", ports: [31000] },
    ],
    [
        "on an agent that is not the site's: its name",
        bridge,
        { host: "other", ports: [31000] },
        { address: "other", ports: [31000] },
    ],
    [
        "in a container network: the container's address and ports",
        { ...network, ...mappings({ containerPort: 80 }, { containerPort: 443 }) },
        ip("10.32.0.2"),
        { address: "10.32.0.2", ports: [80, 443] },
    ],
    [
        "in a container network with a host port: that one at the agent",
        { ...network, ...mappings({ containerPort: 80 }, { containerPort: 443, hostPort: 0 }) },
        { ports: [31000], ...ip("10.32.0.2") },
        { address: "10.32.0.2", ports: [80, 31000], portAddresses: ["10.32.0.2", "10.0.1.1"] },
    ],
    [
        "in a container network without an address: only host ports",
        { ...network, ...mappings({ containerPort: 80 }, { containerPort: 443, hostPort: 0 }) },
        { ports: [31000] },
        { address: "10.0.1.1", ports: [0, 31000] },
    ],
])("%s", (_what, app, task, expected) => expect(parseTask(app, task)?.tasks).toEqual([{ id: "web.1", ...expected }]));

test("SRV records point to the address at which each port is reached", async () => {
    const app = { ...network, ...mappings({ containerPort: 80 }, { containerPort: 443, hostPort: 0 }) };
    const service = parseTask(app, { ports: [31000], ...ip("10.32.0.2") });
    const services = await new Resolver().resolveServices(service === undefined ? [] : [service]);
    const names = buildNames(services, undefined, { domain: "mesos", framework: "marathon", ttlSec: 5 });
    const reached = names.services
        .get("_web._tcp.marathon.mesos")
        ?.map(({ target, port }) => [names.addresses.get(target), port]);
    expect(reached).toEqual([
        [["10.32.0.2"], 80],
        [["10.0.1.1"], 31000],
    ]);
    expect(names.addresses.get("web.marathon.mesos")).toEqual(["10.32.0.2"]);
});

test("a health check with a port of its own does not apply to the served ports", () => {
    const app = { portDefinitions: [{ port: 10000 }, { port: 10001 }] };
    const healthChecks = [
        { protocol: "HTTP", path: "/admin", port: 9000 },
        { protocol: "HTTP", path: "/health", portIndex: 1 },
    ];
    expect(parseTask({ ...app, healthChecks }, {})?.checks).toEqual([undefined, "/health"]);
});

test("ports that nothing else can listen on are read from the kernel's tables", () => {
    const header = "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid\n";
    const row = (local: string, state = "0A"): string => `   0: ${local} 00000000:0000 ${state} 00000000:00000000\n`;
    const zeros = "0".repeat(32);
    const table = [
        row("0100007F:0050"),
        row("00000000:1F90"),
        row("0100007F:0016", "01"),
        row(`${zeros}:2382`),
        row(`${"0".repeat(16)}FFFF00000100007F:2383`),
        row(`${"0".repeat(24)}01000000:2384`),
    ];
    expect(parseListeningPorts(header + table.join(""))).toEqual([80, 8080, 9090, 9091]);
});

test("the outcome of a reload is read from HAProxy's list of processes", () => {
    const list = (line: string): string =>
        `#<PID>          <type>          <reloads>       <uptime>\n${line}\n# workers\n`;
    expect(parseReloads(list("16412           master          2 [failed: 1]   0d00h00m06s     2.6.12"))).toEqual({
        count: 2,
        failed: 1,
    });
    expect(parseReloads("")).toBeUndefined();
});

test("HAProxy 2.2 shows a failed reload only by having no current worker", () => {
    const master = "1497  master  0  2  0d00h00m05s  2.2.9\n# workers\n";
    expect(parseReloads(`${master}1769  worker  1  0\n`)).toEqual({ count: 2, failed: 0 });
    expect(parseReloads(`${master}# old workers\n1769  worker  [was: 1]  1\n`)).toEqual({ count: 2, failed: 1 });
});

test.each([
    ["before its first check is starting", [], 0, 1],
    ["in its grace period is starting", [{ alive: false, consecutiveFailures: 0 }], 0, 1],
    ["that has failed its check is left out", [{ alive: false, consecutiveFailures: 1 }], 0, 0],
    ["that has passed its check serves", [{ alive: true, consecutiveFailures: 0 }], 1, 0],
])("a task %s", (_, healthCheckResults, ready, starting) => {
    const service = parseTask({ healthChecks: [{ protocol: "HTTP" }] }, { healthCheckResults });
    expect(service?.tasks).toHaveLength(ready);
    expect(service?.starting ?? []).toHaveLength(starting);
});

test.each([
    ["stays a backup server if a new leader's first HTTP check fails", "HTTP", {}, ["web.1"]],
    ["is dropped if it keeps failing", "HTTP", { consecutiveFailures: 4 }, undefined],
    ["stays a backup server if a later check fails", "HTTP", { firstSuccess: "2027-01-01T00:00:00.000Z" }, ["web.1"]],
    ["is dropped if HAProxy cannot repeat the check", "COMMAND", {}, undefined],
])("an app's only task %s", (_, protocol, result, expected) => {
    const answer = (...healthCheckResults: object[]) => {
        const tasks = [{ id: "web.1", host: "bm4", ports: [31000], state: "TASK_RUNNING", healthCheckResults }];
        return { apps: [{ id: "/web", healthChecks: [{ protocol }], tasks }] };
    };
    const [service] = parseServices(
        answer({ alive: false, consecutiveFailures: 1, ...result }),
        parseServices(answer()),
    );
    expect([service?.tasks, service?.starting?.map(({ id }) => id)]).toEqual([[], expected]);
});

test("a new task that outlasts its grace period stays a backup server for the old one", () => {
    const running = { host: "bm4", ports: [31000], state: "TASK_RUNNING" };
    const tasks = [
        { ...running, id: "old", healthCheckResults: [{ alive: true }] },
        { ...running, id: "new", healthCheckResults: [{ alive: false, consecutiveFailures: 20 }] },
    ];
    const app = { id: "/web", healthChecks: [{ protocol: "HTTP" }] };
    const before = parseServices({ apps: [{ ...app, tasks: [{ ...running, id: "new" }] }] });
    const [service] = parseServices({ apps: [{ ...app, tasks }] }, before);
    expect(service).toMatchObject({ tasks: [{ id: "old" }], starting: [{ id: "new" }] });
});

test.each([
    ["stay backup servers while the old one has failed only once", 1, ["new", "old"]],
    ["are dropped together once the old one keeps failing too", 4, undefined],
])("an old task and a slow new one that both fail %s", (_, oldFailures, expected) => {
    const running = { host: "bm4", ports: [31000], state: "TASK_RUNNING" };
    const answer = (...tasks: object[]) => ({ apps: [{ id: "/web", healthChecks: [{ protocol: "HTTP" }], tasks }] });
    const failing = (id: string, consecutiveFailures: number) => ({
        ...running,
        id,
        healthCheckResults: [{ alive: false, consecutiveFailures }],
    });
    const before = parseServices(
        answer({ ...running, id: "old", healthCheckResults: [{ alive: true }] }, { ...running, id: "new" }),
    );
    const [service] = parseServices(answer(failing("old", oldFailures), failing("new", 20)), before);
    expect(service?.starting?.map(({ id }) => id)).toEqual(expected);
});
