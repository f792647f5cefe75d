/** Probes of servers that answer, refuse, or are down. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { type AddressInfo, connect, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createExporter } from "../../../../programs/exporter/main";
import type { Sample } from "../../../../programs/exporter/metrics";
import { probeTarget } from "../../../../programs/exporter/probe";
import { Authority } from "../../../fakes/authority";
import { completeAnswer } from "../../../fakes/completeAnswers";

const HOST = "127.0.0.1";
const dir = mkdtempSync(join(tmpdir(), "probe-"));
const passwordFile = join(dir, "password");
writeFileSync(passwordFile, "s3cret\n");
afterAll(() => rmSync(dir, { recursive: true }));

async function listening(server: Server): Promise<number> {
    await new Promise<void>((resolve) => server.listen(0, HOST, resolve));
    return (server.address() as AddressInfo).port;
}

const valueOf = (samples: readonly Sample[], name: string) => samples.find((sample) => sample.name === name)?.value;

test("Mesos is probed with the monitor's login; a refusal and a missing server are failures, and are logged", async () => {
    const seen: (string | undefined)[] = [];
    let status = 200;
    const server = createServer((request, response) => {
        seen.push(request.headers.authorization);
        response.writeHead(status, { "Content-Type": "application/json" });
        response.end(JSON.stringify({ "master/elected": 1, roles: [] }));
    });
    const port = await listening(server);
    const target = {
        kind: "mesos",
        host: "bm1",
        address: HOST,
        port,
        login: { user: "monitor", passwordFile },
    } as const;
    const lines: string[] = [];
    const probe = () => probeTarget(target, (line) => void lines.push(line));
    const samples = await probe();
    expect([valueOf(samples, "probe_success"), valueOf(samples, "mesos_master_elected"), lines]).toEqual([1, 1, []]);
    expect([...new Set(seen)]).toEqual([`Basic ${Buffer.from("monitor:s3cret").toString("base64")}`]);
    status = 401;
    expect(valueOf(await probe(), "probe_success")).toBe(0);
    await new Promise((resolve) => server.close(resolve));
    expect(valueOf(await probe(), "probe_success")).toBe(0);
    expect(lines).toEqual([`bm1: mesos at ${HOST}:${port}: HTTP 401`, `bm1: mesos at ${HOST}:${port}: ECONNREFUSED`]);
});

test("Mesos is probed by TLS, or in plain text while TLS is only offered; the expiry of its certificate is a sample", async () => {
    const [site, other] = [new Authority("Site CA"), new Authority("Other CA")];
    const [caFile, otherFile] = [join(dir, "mesos-ca.pem"), join(dir, "other-ca.pem")];
    writeFileSync(caFile, site.ca);
    writeFileSync(otherFile, other.ca);
    const { key, certificate: cert } = site.sign([`IP:${HOST}`]);
    [site, other].forEach((authority) => authority.remove());
    const answer = (_: unknown, response: { end(text: string): void }) =>
        response.end('{"master/elected":1,"roles":[]}');
    const [secure, plain] = [createTlsServer({ key, cert }, answer), createServer(answer)];
    const ports = [await listening(secure), await listening(plain)];
    const probe = async (index: number, mode: "offered" | "required", file = caFile) => {
        const port = ports[index] ?? 0;
        const target = { kind: "mesos", host: "bm1", address: HOST, port, tls: { mode, caFile: file } } as const;
        const samples = await probeTarget(target, () => undefined);
        return [valueOf(samples, "probe_success"), valueOf(samples, "certificate_not_after_seconds") !== undefined];
    };
    expect(await probe(0, "required")).toEqual([1, true]);
    expect(await probe(0, "offered")).toEqual([1, true]);
    expect(await probe(1, "offered")).toEqual([1, false]);
    expect(await probe(1, "required")).toEqual([0, false]);
    expect(await probe(0, "offered", otherFile)).toEqual([0, true]);
    for (const server of [secure, plain]) {
        server.closeAllConnections();
        await new Promise((resolve) => server.close(resolve));
    }
});

test("Marathon by HTTPS: the leader's apps, and the expiry of its certificate even if it is not trusted", async () => {
    const site = new Authority("Site CA");
    const caFile = join(dir, "ca.pem");
    writeFileSync(caFile, site.ca);
    const { key, certificate: cert } = site.sign([`IP:${HOST}`]);
    site.remove();
    const server = createTlsServer({ key, cert }, (request, response) => {
        const { port } = server.address() as AddressInfo;
        response.writeHead(200, { "Content-Type": "application/json" });
        response.end(
            JSON.stringify(
                request.url === "/v2/leader"
                    ? { leader: `${HOST}:${port}` }
                    : completeAnswer("/v2/apps", { apps: [{ id: "/a", instances: 2, tasksRunning: 1 }] }),
            ),
        );
    });
    const port = await listening(server);
    const target = { kind: "marathon", host: "bm1", address: HOST, port } as const;
    const trusted = await probeTarget({ ...target, tls: { caFile } }, () => undefined);
    const days = ((valueOf(trusted, "certificate_not_after_seconds") ?? 0) - Date.now() / 1000) / 86_400;
    expect(Math.round(days)).toBe(30);
    expect([valueOf(trusted, "probe_success"), valueOf(trusted, "marathon_leads")]).toEqual([1, 1]);
    expect(valueOf(trusted, "marathon_app_tasks_serving")).toBe(1);
    const untrusted = await probeTarget({ ...target, tls: {} }, () => undefined);
    expect(valueOf(untrusted, "probe_success")).toBe(0);
    expect(valueOf(untrusted, "certificate_not_after_seconds")).toBe(valueOf(trusted, "certificate_not_after_seconds"));
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
});

test("the certificate of a ZooKeeper member is read only once an hour, because the member logs each attempt", async () => {
    const site = new Authority("Site CA");
    const { key, certificate: cert } = site.sign([`IP:${HOST}`]);
    const server = createTlsServer({ key, cert, ca: site.ca, requestCert: true, rejectUnauthorized: true });
    site.remove();
    let connections = 0;
    server.on("connection", () => (connections += 1)).on("tlsClientError", () => undefined);
    const port = await listening(server);
    const target = { kind: "zookeeper", host: "bm1", address: HOST, port: 1, tls: { port } } as const;
    const probe = async () => valueOf(await probeTarget(target, () => undefined), "certificate_not_after_seconds") ?? 0;
    const end = await probe();
    expect(Math.round((end - Date.now() / 1000) / 86_400)).toBe(30);
    expect(await probe()).toBe(end);
    expect(connections).toBe(1);
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
});

test.each(["//", "/probe?job=constructor&host=bm1", "/probe?job=mesos-master"])(
    "a request for %s is answered with 404, and the exporter continues",
    async (url) => {
        const server = createExporter({ "mesos-master": [] });
        const port = await listening(server);
        const answer = await new Promise<string>((resolve, reject) => {
            const socket = connect(port, HOST, () =>
                socket.write(`GET ${url} HTTP/1.1\r\nHost: ${HOST}\r\nConnection: close\r\n\r\n`),
            );
            socket.on("data", (data) => resolve(data.toString())).on("error", reject);
        });
        expect(answer).toMatch(/^HTTP\/1\.1 404 /);
        await new Promise((resolve) => server.close(resolve));
    },
);
