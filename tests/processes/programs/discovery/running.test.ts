/** A real HAProxy while tasks come and go, apps answer with errors, and it is stopped. The tests go on from each other. */
import type { ChildProcess } from "node:child_process";
import { chmodSync, mkdtempSync, rmSync } from "node:fs";
import { createServer, type Server, type ServerResponse } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readDiscoveryReport } from "../../../../clients/discoveryReport";
import { requestText } from "../../../../clients/http/request";
import { realClock } from "../../../../common/clock";
import { Balancer } from "../../../../programs/discovery/balancer";
import { serveReport } from "../../../../programs/discovery/reportServer";
import { ResponseCounts } from "../../../../programs/discovery/responseCounts";
import { parseServices } from "../../../../programs/discovery/services";
import { reportSocketOf } from "../../../../programs/discovery/settings";
import { drainBalancer } from "../../../../programs/discovery/stopBalancer";
import { startServer, stopServer } from "../../../fakes/httpFake";
import { reservePort } from "../../../support/ports";
import { until } from "../../../support/until";
import { describeWithHaproxy, program, spawnHaproxy } from "./realHaproxy";

describeWithHaproxy("a running HAProxy", () => {
    const folder = mkdtempSync(join(tmpdir(), "running-"));
    const place = { file: join(folder, "haproxy.cfg"), socket: join(folder, "master.sock"), program };
    const address = "127.0.0.1";
    const held: ServerResponse[] = [];
    const tasks = [0, 1, 2].map((index) =>
        createServer(({ url }, response) => {
            if (url === "/hold") held.push(response);
            else response.writeHead(url === "/fail" ? 500 : 200).end(String(index));
        }),
    );
    const lines: string[] = [];
    let [httpPort, healthPort, taskPorts] = [0, 0, [0]];
    let balancer: Balancer;
    let haproxy: ChildProcess;

    const listen = async (server: Server) => Number(new URL(await startServer(server)).port);
    const get = (path: string, port = httpPort) =>
        requestText(`http://${address}:${port}${path}`, { headers: { Host: "web" } }, 60_000).then(
            ({ response, text }) => (response.statusCode === 200 ? text : response.statusCode),
            () => "no answer",
        );

    /** @param states of the tasks: 0 absent, 1 not ready, 2 ready */
    function update(states: readonly number[], labels = {}): Promise<void> {
        const app = {
            id: "/shop/web",
            labels: { HAPROXY_GROUP: "external", HAPROXY_0_VHOST: "web", HAPROXY_0_PORT: "none", ...labels },
            portDefinitions: [{ port: 0 }],
            tasks: states.flatMap((state, index) =>
                state === 0 ? [] : { id: `t${index}`, state: "TASK_RUNNING", host: address, ports: [taskPorts[index]] },
            ),
            readinessCheckResults: states.map((state, index) => ({ taskId: `t${index}`, ready: state === 2 })),
        };
        return balancer.updateConfig(parseServices({ apps: [app] }));
    }

    async function listAnswers(): Promise<unknown[]> {
        const answers = new Set();
        for (let count = 0; count < 9; count++) answers.add(await get("/"));
        return [...answers].sort();
    }

    beforeAll(async () => {
        [httpPort, healthPort] = [await reservePort(), await reservePort()];
        taskPorts = await Promise.all(tasks.map(listen));
        const limits = { connectTimeoutSec: 5, idleTimeoutSec: 60, drainSec: 0, maxConnections: 100 };
        balancer = new Balancer(
            { address, group: "external", httpPort, healthPort, ...limits },
            place,
            (line) => void lines.push(line),
        );
        balancer.writeInitialConfig();
        haproxy = spawnHaproxy(place);
        await until(async () => (await get("/")) === 503);
        await update([2]);
        await until(async () => (await get("/")) === "0");
    });

    afterAll(async () => {
        haproxy.kill();
        await Promise.all(tasks.map(stopServer));
        rmSync(folder, { recursive: true });
    });

    test("follows every state of three tasks without a reload, and an open request outlasts that and a reload", async () => {
        const open = get("/hold");
        await until(() => held.length > 0);
        for (let step = 1; step < 27; step++) {
            const states = Array.from(((step * 7) % 27).toString(3).padStart(3, "0"), Number);
            await update(states);
            const best = states.flatMap((state, index) => (state === Math.max(...states) ? String(index) : []));
            expect([states, await listAnswers()]).toEqual([states, best]);
        }
        expect(lines).toHaveLength(1);
        await update([2], { HAPROXY_0_BALANCE: "leastconn" });
        held.pop()?.end("whole");
        expect([lines.length, await open]).toEqual([2, "whole"]);
    });

    test.each([{ HAPROXY_0_BALANCE: "static-rr" }, { HAPROXY_0_STICKY: "true" }])(
        "also follows the tasks with %j",
        async (labels) => {
            await update([2], labels);
            await update([0, 2], labels);
            await until(async () => (await listAnswers()).join() === "1");
        },
    );

    test("reports the errors of the last minute, and a program that does not answer", async () => {
        const read = () => readDiscoveryReport({ kind: "loadBalancer", port: healthPort }, address, {});
        expect(await read()).toEqual({ isOutdated: true });
        const counts = new ResponseCounts(place.socket);
        const server = serveReport(reportSocketOf(place), async () => ({
            ...(await balancer.reportApps()),
            ...balancer.saved.reportAge(1000),
            responses: counts.listFailing(),
        }));
        // On a host, both run as the same user.
        for (const path of [folder, reportSocketOf(place)]) chmodSync(path, 0o777);
        await counts.sample(0);
        for (const path of ["/", "/fail", "/fail"]) await get(path);
        await counts.sample(100_000);
        const first = await read();
        await counts.sample(200_000);
        const later = await read();
        server.close();
        expect(first).toMatchObject({ isOutdated: false, responses: [{ app: "/shop/web", total: 3, errors: 2 }] });
        expect(first?.hasLoadedSettings).toBe(true);
        expect(later?.responses).toEqual([]);
    });

    test("fails /healthy while it still serves, and finishes its requests before it ends", async () => {
        expect(await get("/healthy", healthPort)).toContain("200 OK");
        const open = get("/hold");
        await until(() => held.length > 0);
        const duringNotice: unknown[] = [];
        async function sleep(ms: number): Promise<void> {
            if (duringNotice.length > 0) return realClock.sleep(ms);
            duringNotice.push(ms, await get("/healthy", healthPort), await get("/"));
        }
        const drained = drainBalancer({ place, hasPeers: true }, haproxy.pid ?? NaN, { ...realClock, sleep });
        await until(() => duringNotice.length > 0);
        expect(duringNotice).toEqual([10_000, 503, "1"]);
        await until(async () => (await get("/")) === "no answer");
        held.pop()?.end("whole");
        await drained;
        expect([await open, haproxy.exitCode]).toEqual(["whole", 0]);
    });
});
