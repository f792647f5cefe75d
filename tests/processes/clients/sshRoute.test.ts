/** Routes through real OpenSSH servers on the loopback address. Names such as `inner` exist only in the SSH configuration. */
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer as createHttpServer } from "node:http";
import { createServer as createHttpsServer } from "node:https";
import { type AddressInfo, createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { HttpGroup } from "../../../clients/http/group";
import { sendRequest } from "../../../clients/http/request";
import { requestMesos } from "../../../clients/mesos/request";
import { probeClient } from "../../../clients/probe";
import type { Connection, Route } from "../../../clients/ssh/connection";
import { dialPort } from "../../../clients/ssh/dial";
import { testReach } from "../../../clients/ssh/reach";
import { listWays, prepareWays } from "../../../clients/ssh/route";
import { openSsh } from "../../../clients/ssh/ssh";
import { Tunnel } from "../../../clients/ssh/tunnel";
import { fetchCertificateValidity } from "../../../clients/x509/validity";
import { sessionOptionsVia } from "../../../clients/zookeeper/client";
import { HostDownError, runOnHost } from "../../../operations/rescue/hosts";
import { Authority } from "../../fakes/authority";
import { startBrokenServer } from "../../support/brokenServer";
import { reservePort } from "../../support/ports";
import { hasSshd, type Sshd, startSshd } from "../../support/sshd";

jest.setTimeout(120_000);

const folder = mkdtempSync(join(tmpdir(), "ssh-route-"));
const homes = mkdtempSync(join("/tmp", "sshd-"));
const configFile = join(homes, "config");
const callsFile = join(homes, "calls");
const countProcesses = (): number => readFileSync(callsFile).length;
const originalPath = process.env["PATH"] ?? "";
const stops: (() => unknown)[] = [];

beforeAll(() => {
    // ssh finds the user's configuration by the user database, not by HOME.
    const ssh = execFileSync("sh", ["-c", "command -v ssh"], { encoding: "utf8" }).trim();
    writeFileSync(join(folder, "ssh"), `#!/bin/sh\nprintf . >> '${callsFile}'\nexec ${ssh} -F '${configFile}' "$@"\n`, {
        mode: 0o755,
    });
    writeFileSync(configFile, "");
    writeFileSync(callsFile, "");
    process.env["PATH"] = `${folder}:${originalPath}`;
});
afterAll(() => {
    stops.forEach((stop) => stop());
    process.env["PATH"] = originalPath;
    for (const dir of [folder, homes]) rmSync(dir, { recursive: true, force: true });
});

let count = 0;
async function startHost(settings?: string): Promise<Sshd & { connection: Connection }> {
    const sshd = await startSshd(join(homes, String(count++)), settings);
    stops.push(() => sshd.stop());
    const { port, privateKeyFile, knownHostsFile } = sshd;
    return { ...sshd, connection: { address: "127.0.0.1", port, user: "keeper", privateKeyFile, knownHostsFile } };
}

async function startBastion(settings?: string) {
    const host = await startHost(settings);
    return { ...host, route: { jump: { host: "gate", ...host.connection } } };
}

/** Makes a bastion known to the SSH configuration. @returns its name there */
function configureBastion({ port, privateKeyFile, knownHostsFile }: Sshd, more = ""): string {
    const name = `gate${port}`;
    const login = `Port ${port}\nUser keeper\nIdentityFile ${privateKeyFile}\nUserKnownHostsFile ${knownHostsFile}`;
    appendFileSync(configFile, `Host ${name}\nHostName 127.0.0.1\n${login}\n${more}\n`);
    return name;
}

/** @returns a new name for the loopback address, which has these settings */
function configureHost(settings: string): string {
    const name = `inner${count++}.invalid`;
    appendFileSync(configFile, `Host ${name}\nHostName 127.0.0.1\n${settings}\n`);
    return name;
}

async function listen(server: Server): Promise<number> {
    await once(server.listen(0, "127.0.0.1"), "listening");
    stops.push(() => server.close());
    return (server.address() as AddressInfo).port;
}

const startApi = (): Promise<number> => listen(createHttpServer((request, response) => request.pipe(response)));

/** A port that answers no connection. */
async function startSilentPort(): Promise<number> {
    const server = await startBrokenServer("unreachable");
    stops.push(() => server.stop());
    return server.port;
}

const patience = { answerMs: 30_000, failoverMs: 30_000, retryMs: 1 };
const echo = async (address: string, port: number, route: Route, body: unknown = "hello"): Promise<unknown> =>
    (
        await new HttpGroup("Marathon", { urls: [`http://${address}:${port}`], route }, patience).requestJson(
            "POST",
            "/",
            body,
        )
    ).body;

/** The servers' only user has no sudo: the first command fails, and the second shows the login. */
const logIn = (connection: Connection): Promise<unknown> =>
    openSsh.runCommand("h", connection, "true 2>/dev/null; echo in", { step: "test", stdin: "", timeoutSec: 60 });

const withSshd = hasSshd ? describe : describe.skip;

withSshd("a bastion in the stack file", () => {
    test("gets one login for any number of requests and hosts", async () => {
        const [gate, host, port] = [await startBastion(), await startHost(), await startApi()];
        const numbers = Array.from({ length: 25 }, (_, index) => index);
        const [answers, logins] = await Promise.all([
            Promise.all(numbers.map((number) => echo("127.0.0.1", port, gate.route, number))),
            Promise.all([1, 2, 3].map(() => logIn({ ...host.connection, ...gate.route }))),
        ]);
        expect([answers, logins]).toEqual([numbers, ["in\n", "in\n", "in\n"]]);
        expect(gate.countConnections()).toBe(1);
    });

    test("is reached at its SSH address, as are the hosts behind it", async () => {
        const [gate, host, port] = [await startHost(), await startHost(), await startApi()];
        const addresses = { address: "cluster.invalid", sshAddress: "127.0.0.1" };
        const jump = { ...gate.connection, ...addresses, host: "gate" };
        expect(await logIn(jump)).toBe("in\n");
        expect(await logIn({ ...host.connection, ...addresses, jump })).toBe("in\n");
        expect(await echo("127.0.0.1", port, { jump })).toBe("hello");
        await expect(logIn({ ...jump, knownHostsFile: "/dev/null" })).rejects.toThrow("has no key of 127.0.0.1");
    });

    test("carries megabytes in both directions, unchanged", async () => {
        const [gate, port] = [
            await startBastion(),
            await listen(createServer({ allowHalfOpen: true }, (socket) => socket.pipe(socket))),
        ];
        const data = randomBytes(5_000_000);
        const stream = dialPort("127.0.0.1", port, gate.route);
        stream.end(data);
        expect((await buffer(stream)).equals(data)).toBe(true);
    });

    test("is tried again when it drops the login", async () => {
        const [gate, port] = [await startBastion(), await startApi()];
        gate.dropConnections(2);
        expect(await echo("127.0.0.1", port, gate.route)).toBe("hello");
        expect(gate.countConnections()).toBe(3);
    });

    test("keeps its login when a caller gives up on a silent port", async () => {
        const [gate, silent, port] = [await startBastion(), await startSilentPort(), await startApi()];
        await echo("127.0.0.1", port, gate.route);
        const request = { headers: {}, route: gate.route, signal: AbortSignal.timeout(1000) };
        await expect(sendRequest(`http://127.0.0.1:${silent}`, request)).rejects.toThrow("no answer in time");
        expect(await echo("127.0.0.1", port, gate.route)).toBe("hello");
        expect(gate.countConnections()).toBe(1);
    });

    test("that cannot connect has sent nothing, so even a POST may be repeated", async () => {
        const [{ route }, port] = [await startBastion(), await reservePort()];
        const request = { method: "POST", headers: {}, route, signal: AbortSignal.timeout(30_000) };
        for (const scheme of ["http", "https"])
            await expect(sendRequest(`${scheme}://127.0.0.1:${port}`, request)).rejects.toMatchObject({
                message: `the bastion gate cannot connect to 127.0.0.1:${port}`,
                mayHaveArrived: false,
            });
    });

    test("is never bypassed", async () => {
        const [gate, port] = [await startBastion("AllowTcpForwarding no"), await startApi()];
        const request = { headers: {}, route: gate.route, signal: AbortSignal.timeout(30_000) };
        await expect(sendRequest(`http://127.0.0.1:${port}`, request)).rejects.toThrow(
            "the bastion gate cannot connect",
        );
    });
});

withSshd("the user's SSH configuration", () => {
    test.each([
        ["ProxyJump", (gate: string) => `ProxyJump ${gate}`, 1],
        ["ProxyCommand with -W", (gate: string) => `ProxyCommand ssh -q -W %h:%p ${gate}`, 1],
        ["any other ProxyCommand", (gate: string) => `ProxyCommand env ssh -W %h:%p ${gate}`, 3],
    ])("routes ports and logins: %s", async (_, proxy, logins) => {
        const [gate, host, port] = [await startHost(), await startHost(), await startApi()];
        const address = configureHost(proxy(configureBastion(gate)));
        expect([await echo(address, port, {}), await echo(address, port, {})]).toEqual(["hello", "hello"]);
        expect(await logIn({ ...host.connection, address })).toBe("in\n");
        expect(gate.countConnections()).toBe(logins);
    });

    test("may have several hops", async () => {
        const [outer, inner, port] = [await startHost(), await startHost(), await startApi()];
        const address = configureHost(`ProxyJump ${configureBastion(outer)},${configureBastion(inner)}`);
        expect(await Promise.all([1, 2, 3].map(() => echo(address, port, {})))).toEqual(["hello", "hello", "hello"]);
        expect([outer.countConnections(), inner.countConnections()]).toEqual([1, 1]);
        expect(await testReach({ address, port: inner.port }, await reservePort())).toEqual({ kind: "reached" });
    });

    test("names the first hop when that fails", async () => {
        const port = await reservePort();
        const address = configureHost(`ProxyJump 127.0.0.1:${port},second`);
        await expect(logIn({ address })).rejects.toThrow(`connect to host 127.0.0.1 port ${port}: Connection refused`);
    });

    test("lends its own shared connection, which may be the only way in", async () => {
        const [gate, port] = [await startHost(), await startApi()];
        const name = configureBastion(gate, `ControlPath ${homes}/own`);
        const options = { env: process.env, stdio: "ignore" } as const;
        await once(spawn("ssh", ["-fNM", "-o", "ControlPersist=60", name], options), "exit");
        stops.push(() => spawnSync("ssh", ["-O", "exit", name], options));
        rmSync(gate.privateKeyFile);
        expect(await echo(configureHost(`ProxyJump ${name}`), port, {})).toBe("hello");
        expect(gate.countConnections()).toBe(1);
    });

    test("does not end a direct route to ports that its bastion refuses", async () => {
        const [gate, port] = [
            await startHost("PermitOpen *:22"),
            await listen(createServer((socket) => socket.pipe(socket))),
        ];
        const address = configureHost(`ProxyJump ${configureBastion(gate)}`);
        const ways = listWays(address, port, {});
        expect(ways.map(({ kind }) => kind)).toEqual(["bastion", "direct"]);
        const stream = new Tunnel("127.0.0.1", port, ways);
        stream.write("sent once");
        expect(String((await once(stream, "data"))[0])).toBe("sent once");
        stream.destroy();
    });

    test("is not asked about this machine, nor by programs on the site's hosts", () => {
        const address = configureHost("ProxyJump nowhere");
        writeFileSync(configFile, `Host localhost\nProxyJump nowhere\n${readFileSync(configFile, "utf8")}`);
        expect([listWays("localhost", 80, {}), listWays(address, 80, undefined)]).toEqual([
            [{ kind: "direct" }],
            [{ kind: "direct" }],
        ]);
    });
});

// These mostly wait for time limits, so they run side by side.
withSshd("what cannot be reached is not reported as down", () => {
    const inspect = (connection: Connection): Promise<Error> =>
        runOnHost({ host: "h", connection }, "held", {}).then(
            () => new Error("no failure"),
            (error: unknown) => error as Error,
        );

    test.concurrent("the bastion is down", async () => {
        const jump = { host: "gate", address: "127.0.0.1", port: await reservePort() };
        const connection = { address: "127.0.0.1", jump };
        const reason = expect.stringMatching(/cannot connect through the bastion gate \(.*refused\)/) as string;
        expect(await testReach(connection, 5050)).toEqual({ kind: "blocked", reason });
        await expect(echo("127.0.0.1", 8080, { jump })).rejects.toThrow(
            /^Marathon at 127.0.0.1:8080 cannot be reached: cannot connect through the bastion gate .*\n {2}fix: check that it is up/,
        );
        const error = await inspect(connection);
        expect([error.message, error instanceof HostDownError]).toEqual([reason, false]);
    });

    test.concurrent("the bastion forbids the port", async () => {
        const [gate, host] = [await startBastion("AllowTcpForwarding no"), await startHost()];
        const connection = { ...host.connection, ...gate.route };
        expect(await testReach(connection, 5050)).toEqual({
            kind: "blocked",
            reason: expect.stringContaining("the bastion gate does not forward port 5050") as string,
        });
        const error = await inspect(connection);
        expect([error.message, error instanceof HostDownError]).toEqual([
            expect.stringContaining("AllowTcpForwarding"),
            false,
        ]);
    });

    test.concurrent.each(["directly", "through a bastion"])(
        "a firewall drops the port of a host that is up, %s",
        async (way) => {
            const route = way === "directly" ? {} : (await startBastion()).route;
            const connection = { ...(await startHost()).connection, ...route };
            expect(await testReach(connection, await reservePort())).toEqual({ kind: "reached" });
            expect(await testReach(connection, await startApi())).toEqual({ kind: "reached" });
            const silent = await startSilentPort();
            expect(await testReach(connection, silent)).toEqual({
                kind: "blocked",
                reason: expect.stringContaining("firewall") as string,
            });
            expect(await testReach({ ...connection, port: silent }, silent)).toEqual({ kind: "silent" });
        },
    );

    test.concurrent("behind a bastion, a host that refuses is up, and a silent one is down", async () => {
        const { route } = await startBastion();
        const refusing = await inspect({ address: "127.0.0.1", port: await reservePort(), ...route });
        expect(refusing.message).toMatch(
            /^h: cannot reach root@127.0.0.1:\d+ from the bastion gate \(Connection refused\)/,
        );
        expect(refusing).not.toBeInstanceOf(HostDownError);
        expect(await inspect({ address: "127.0.0.1", port: await startSilentPort(), ...route })).toBeInstanceOf(
            HostDownError,
        );
    });
});

// Last, because the patterns of the SSH configuration are read only once.
withSshd("thousands of hosts", () => {
    test("are probed through a bastion without a process for each", async () => {
        const [gate, port, closed] = [await startBastion(), await startApi(), await reservePort()];
        const authority = new Authority("Site CA");
        stops.push(() => authority.remove());
        const { certificate: cert, key } = authority.sign(["IP:127.0.0.1"]);
        const secure = await listen(createHttpsServer({ cert, key }));
        const before = countProcesses();
        const ports = Array.from({ length: 200 }, (_, index) => (index % 100 === 7 ? closed : port));
        const probes = ports.map((one) =>
            probeClient.isHealthy({ kind: "nodeExporter", port: one }, "127.0.0.1", gate.route),
        );
        const readValidity = (one: number) => fetchCertificateValidity(`https://127.0.0.1:${one}`, 30_000, gate.route);
        const [validity, failure] = await Promise.all([readValidity(secure), readValidity(closed).catch(String)]);
        expect(await Promise.all(probes)).toEqual(ports.map((one) => one === port));
        expect(validity.until.getTime()).toBeGreaterThan(Date.now());
        expect(failure).toContain("the bastion gate cannot connect");
        expect(countProcesses() - before).toBeLessThan(20);
        expect([await echo("127.0.0.1", port, gate.route), gate.countConnections()]).toEqual(["hello", 1]);
    });

    test("get many requests at once through a bastion, without a process for each", async () => {
        const [gate, port] = [await startBastion(), await startApi()];
        const before = countProcesses();
        const ask = () => requestMesos({ address: "127.0.0.1", port }, { path: "/" }, { route: gate.route });
        const answers = await Promise.all(Array.from({ length: 32 }, ask));
        expect(answers.map(({ status }) => status)).toEqual(Array(32).fill(200));
        expect(countProcesses() - before).toBeLessThan(10);
    });

    test("may be silent behind the bastion's proxy, and the others still answer", async () => {
        const [gate, port, silent] = [await startBastion(), await startApi(), await startSilentPort()];
        const open = (one: number): Tunnel => new Tunnel("127.0.0.1", one, listWays("127.0.0.1", one, gate.route));
        const ask = async (): Promise<string> => {
            const stream = open(port);
            stream.write("GET / HTTP/1.0\r\n\r\n");
            return String(await buffer(stream));
        };
        const waiting = Array.from({ length: 17 }, () => open(silent));
        stops.push(() => waiting.forEach((one) => one.destroy()));
        expect(await ask()).toContain("200 OK");
        const before = countProcesses();
        waiting[0]?.destroy();
        expect(await ask()).toContain("200 OK");
        expect([gate.countConnections(), countProcesses()]).toEqual([1, before]);
    });

    test("do not wait for ssh -G when a ZooKeeper session is prepared", async () => {
        appendFileSync(configFile, "Host zk.invalid\nProxyJump gate\n");
        const events: string[] = [];
        setImmediate(() => events.push("other work"));
        const limits = await sessionOptionsVia(["zk.invalid:2181"], {}).prepare?.();
        expect(events).toEqual(["other work"]);
        expect(limits?.greetingMs).toBeGreaterThan(15_000);
    });

    test("get their ways from a few calls of ssh, with every exception in its configuration", async () => {
        const included = join(homes, "racks");
        writeFileSync(included, "Host n?00.invalid !n300.invalid\nProxyJump rack\n", { mode: 0o600 });
        appendFileSync(
            configFile,
            `Host n777.invalid\nProxyJump own\nHost n88?.invalid\nHostName %h.invalid\nHost n*\nInclude ${included}\nHost n8*\nProxyJump eight\n`,
        );
        const before = countProcesses();
        const names = Array.from({ length: 2000 }, (_, index) => `n${index}.invalid`);
        await Promise.all(names.map((name) => prepareWays(name, {})));
        const ways = names.flatMap((name) => listWays(name, 9100, {})[0] ?? []);
        const texts = ways.map((way) => (way.kind === "bastion" ? `${way.bastion.name} ${way.host}` : way.kind));
        expect([200, 300, 777, 778, 800, 850, 885].map((index) => texts[index])).toEqual([
            "rack n200.invalid",
            "direct",
            "own n777.invalid",
            "direct",
            "rack n800.invalid",
            "eight n850.invalid",
            "eight n885.invalid.invalid",
        ]);
        expect(countProcesses() - before).toBeLessThan(60);
    });
});
