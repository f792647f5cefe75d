/** A real HAProxy in front of tasks that have a certificate of the site's authority, as JupyterLabs do. */
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { requestText } from "../../../../clients/http/request";
import { makeAuthority, makeCertificate } from "../../../../clients/x509/issue";
import { taskCertificateName } from "../../../../definitions/balancer/labels";
import { renderHaproxy } from "../../../../programs/discovery/haproxy";
import type { Service } from "../../../../programs/discovery/services";
import { reservePort } from "../../../support/ports";
import { until } from "../../../support/until";
import { describeWithHaproxy, spawnHaproxy } from "./realHaproxy";

const ADDRESS = "127.0.0.1";
const subject = (name: string) => ({ organisation: "test", name, names: [taskCertificateName(name)], days: 1 });

const toService = (name: string, port: number): Service => ({
    app: `/${name}`,
    labels: { HAPROXY_GROUP: "external", HAPROXY_0_VHOST: name, HAPROXY_0_PORT: "none", HAPROXY_0_BACKEND_TLS: "true" },
    servicePorts: [0],
    checks: [],
    tasks: [{ id: name, address: ADDRESS, ports: [port] }],
});

describeWithHaproxy("HAProxy with BACKEND_TLS", () => {
    test("sends requests only to a task that has the site's certificate for its own name", async () => {
        const folder = mkdtempSync(join(tmpdir(), "task-tls-"));
        const place = { file: join(folder, "haproxy.cfg"), socket: join(folder, "master.sock") };
        const [site, other] = [
            await makeAuthority(subject("site"), Date.now()),
            await makeAuthority(subject("other"), Date.now()),
        ];
        const certificates = {
            alice: await makeCertificate(subject("alice"), site, Date.now()),
            bob: await makeCertificate(subject("alice"), site, Date.now()),
            carol: await makeCertificate(subject("carol"), other, Date.now()),
        };
        const reached: string[] = [];
        const tasks = Object.entries(certificates).map(([name, { key, certificate }]) => ({
            name,
            server: createServer({ key, cert: certificate }, (_, response) => response.end(String(reached.push(name)))),
        }));
        await Promise.all(tasks.map(({ server }) => once(server.listen(0, ADDRESS), "listening")));
        const [httpPort, healthPort, taskAuthorities] = [
            await reservePort(),
            await reservePort(),
            join(folder, "ca.pem"),
        ];
        const limits = { connectTimeoutSec: 1, idleTimeoutSec: 60, drainSec: 0, maxConnections: 100 };
        const services = tasks.map(({ name, server }) => toService(name, (server.address() as AddressInfo).port));
        const settings = { address: ADDRESS, group: "external", httpPort, healthPort, taskAuthorities, ...limits };
        writeFileSync(taskAuthorities, site.certificate);
        writeFileSync(place.file, renderHaproxy(services, settings).text);
        const haproxy = spawnHaproxy(place);
        const ask = (name: string): Promise<number | undefined> =>
            requestText(`http://${ADDRESS}:${httpPort}/`, { headers: { Host: name } }, 60_000).then(
                ({ response }) => response.statusCode,
                () => undefined,
            );
        try {
            await until(async () => (await ask("alice")) === 200);
            expect([await ask("bob"), await ask("carol"), new Set(reached)]).toEqual([503, 503, new Set(["alice"])]);
        } finally {
            haproxy.kill();
            for (const { server } of tasks) server.close().closeAllConnections();
            rmSync(folder, { recursive: true, force: true });
        }
    });
});
