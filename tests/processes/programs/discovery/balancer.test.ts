/** The balancer with a real HAProxy, on ports of the loopback interface. */
import type { ChildProcess } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer, request, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Balancer } from "../../../../programs/discovery/balancer";
import { parseServices } from "../../../../programs/discovery/services";
import { reservePort } from "../../../support/ports";
import { until } from "../../../support/until";
import { describeWithHaproxy, program, spawnHaproxy } from "./realHaproxy";

const listen = (text: string, port = 0): Promise<Server> =>
    new Promise((resolve, reject) => {
        const server = createServer((_, response) => response.end(text));
        server.on("error", reject);
        server.listen(port, "127.0.0.1", () => resolve(server));
    });
const portOf = (server: Server): number => (server.address() as AddressInfo).port;

const get = (port: number, host = "localhost"): Promise<string> =>
    new Promise((resolve) =>
        request({ host: "127.0.0.1", port, headers: { host }, agent: false }, (response) => {
            let text = "";
            response.on("data", (data: Buffer) => (text += data.toString()));
            response.on("end", () => resolve(response.statusCode === 200 ? text : `HTTP ${response.statusCode ?? 0}`));
        })
            .on("error", () => resolve("refused"))
            .end(),
    );

/** An app with a host name and a port of the balancer. */
const app = (name: string, servicePort: number, server: Server): object => ({
    id: `/${name}`,
    labels: { HAPROXY_GROUP: "external", HAPROXY_0_VHOST: `${name}.example.org` },
    portDefinitions: [{ port: servicePort }],
    tasks: [{ id: `${name}.1`, host: "127.0.0.1", state: "TASK_RUNNING", ports: [portOf(server)] }],
});

describeWithHaproxy("the balancer", () => {
    const folder = mkdtempSync(join(tmpdir(), "balancer-"));
    const paths = { file: join(folder, "haproxy.cfg"), socket: join(folder, "master.sock"), program };
    const lines: string[] = [];
    const servers: Server[] = [];
    let haproxy: ChildProcess | undefined;
    let [httpPort, healthPort, portA, portB] = [0, 0, 0, 0];

    const start = async (text: string, port?: number): Promise<Server> => {
        const server = await listen(text, port);
        servers.push(server);
        return server;
    };
    const createBalancer = (address = "127.0.0.1"): Balancer =>
        new Balancer(
            {
                address,
                group: "external",
                httpPort,
                healthPort,
                connectTimeoutSec: 2,
                idleTimeoutSec: 5,
                drainSec: 1,
                maxConnections: 100,
            },
            paths,
            (line) => void lines.push(line),
        );
    const startHaproxy = async (): Promise<void> => {
        haproxy = spawnHaproxy(paths);
        await until(async () => (await get(healthPort)) !== "refused");
    };
    const stopHaproxy = async (): Promise<void> => {
        if (haproxy === undefined) return;
        const ended = new Promise((resolve) => haproxy?.once("exit", resolve));
        haproxy.kill("SIGTERM");
        await ended;
        haproxy = undefined;
    };

    beforeAll(async () => {
        [httpPort, healthPort, portA, portB] = [
            await reservePort(),
            await reservePort(),
            await reservePort(),
            await reservePort(),
        ];
    });
    afterAll(async () => {
        await stopHaproxy();
        servers.forEach((server) => server.close());
        rmSync(folder, { recursive: true });
    });

    test("a port of another program is left out and reported; the other apps are served and updated, also after a restart", async () => {
        const [oldA, newA, b] = [await start("old a"), await start("new a"), await start("b")];
        const other = await start("another program", portB);
        const balancer = createBalancer();
        balancer.writeInitialConfig();
        await startHaproxy();
        const update = (serverA: Server): Promise<void> =>
            balancer.updateConfig(parseServices({ apps: [app("a", portA, serverA), app("b", portB, b)] }));

        await update(oldA);
        expect(lines).toEqual([
            `/b: port ${portB} is already used by another program on this host; the app is not served there`,
            "HAProxy reloaded: 2 servers",
        ]);
        expect([await get(portA), await get(httpPort, "b.example.org"), await get(portB)]).toEqual([
            "old a",
            "b",
            "another program",
        ]);
        await update(newA);
        expect(await get(portA)).toBe("new a");

        await stopHaproxy();
        createBalancer().writeInitialConfig();
        await startHaproxy();
        expect(await get(portA)).toBe("new a");

        // The port is served as soon as the other program has ended.
        await new Promise((resolve) => other.close(resolve));
        await update(newA);
        expect(await get(portB)).toBe("b");
    });

    test("an app that ends at once loses no request in an update, although HAProxy learns of it later", async () => {
        const [old, next] = [await start("v1"), await start("v2")];
        const task = (server: Server, healthCheckResults: object[]): object => ({
            id: `a.${portOf(server)}`,
            host: "127.0.0.1",
            state: "TASK_RUNNING",
            ports: [portOf(server)],
            healthCheckResults,
        });
        const tasks = [task(old, [{ alive: true }]), task(next, [])];
        const checked = { ...app("a", portA, old), healthChecks: [{ protocol: "HTTP", path: "/" }], tasks };
        await createBalancer().updateConfig(parseServices({ apps: [checked] }));
        expect(await get(portA)).toBe("v1");
        // Marathon ends the old task as soon as the new one is healthy.
        await new Promise((resolve) => old.close(resolve));
        for (let count = 0; count < 30; count++) expect(await get(portA)).toBe("v2");
    });

    test("a configuration that HAProxy does not load is reported, and the previous one is restored", async () => {
        const b = await start("b");
        const balancer = createBalancer();
        await balancer.updateConfig(parseServices({ apps: [app("a", portA, b)] }));
        const before = readFileSync(paths.file, "utf8");
        const port = await reservePort();
        const services = parseServices({ apps: [app("a", portA, b), app("c", port, b)] });
        // Another program takes the port between the check and the reload.
        const validate = jest
            .spyOn(balancer as unknown as { validateConfig(): Promise<void> }, "validateConfig")
            .mockImplementationOnce(async () => {
                await start("first", port);
            });
        await expect(balancer.updateConfig(services)).rejects.toThrow("HAProxy did not load the new configuration");
        expect(readFileSync(paths.file, "utf8")).toBe(before);
        validate.mockRestore();
        await balancer.updateConfig(services);
        expect(lines.at(-2)).toContain(`/c: port ${port} is already used by another program`);
        expect(await get(httpPort, "c.example.org")).toBe("b");
    });

    test("serves the tasks that pass their check as Marathon or Mesos sends it", async () => {
        const passed: string[] = [];
        const startTask = async (name: string, check: object, host: string, delayMs = 0): Promise<object> => {
            const server = createServer(({ url, headers, socket }, response) => {
                if (url === "/") return void response.end(name);
                const isRight = url === "/health" && headers.host === `${host}:${portOf(server)}`;
                setTimeout(() => {
                    if (isRight && !socket.destroyed) passed.push(name);
                    response.writeHead(isRight ? 200 : 400).end();
                }, delayMs).unref();
            });
            servers.push(server);
            await new Promise<void>((resolve) => server.listen(0, "127.0.0.2", resolve));
            const task = {
                id: name,
                state: "TASK_RUNNING",
                host: "127.0.0.2",
                ports: [portOf(server)],
                healthCheckResults: [{ alive: true }],
            };
            const healthChecks = [{ protocol: "HTTP", path: "/health", ...check }];
            return { ...app(name, 0, server), healthChecks, tasks: [task] };
        };
        const apps = [
            await startTask("slow", { timeoutSeconds: 9_999_999 }, "127.0.0.2", 2500),
            await startTask("relative", { path: "health" }, "127.0.0.2"),
            await startTask("local", { protocol: "MESOS_HTTP" }, "127.0.0.1"),
            await startTask("failing", { path: "/other" }, "127.0.0.2"),
        ];
        await stopHaproxy();
        createBalancer().writeInitialConfig();
        await startHaproxy();
        await createBalancer().updateConfig(parseServices({ apps }));
        for (const name of ["relative", "local", "slow"]) {
            await until(() => passed.includes(name));
            expect(await get(httpPort, `${name}.example.org`)).toBe(name);
        }
        await until(async () => (await get(httpPort, "failing.example.org")) === "HTTP 503");
    });

    test("says why HAProxy refuses a configuration, without the hashes of passwords", async () => {
        const hash = `$6$pepper$${"a".repeat(86)}`;
        const labels = { HAPROXY_GROUP: "external", HAPROXY_0_MODE: "http", HAPROXY_0_AUTH: `staff:ada:${hash}` };
        const services = parseServices({ apps: [{ id: "/a", labels, portDefinitions: [{ port: portA }] }] });
        // HAProxy quotes a word that it does not know.
        await expect(createBalancer(`127.0.0.1:1 ${hash} `).updateConfig(services)).rejects.toThrow(
            /^HAProxy refuses its configuration: .*haproxy.cfg.new:\d+.*unknown keyword '\[secret\]'/,
        );
    });
});
