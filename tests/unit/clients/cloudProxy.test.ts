/** OpenStack behind a proxy. Keystone and the proxies are servers of this test. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type RequestListener } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { type AddressInfo, connect, createServer as createTcpServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Duplex, pipeline } from "node:stream";
import { CloudApi } from "../../../clients/openstack/api";
import { findProxy } from "../../../clients/openstack/proxy";
import { Authority } from "../../fakes/authority";
import { hostTest } from "../../support/hostTest";

test.each([
    ["http", { http_proxy: "a:1", HTTP_PROXY: "b:1", all_proxy: "c:1" }, "a:1"],
    ["https", { http_proxy: "a:1" }, undefined],
    ["https", { HTTPS_PROXY: "http://b:1/" }, "b:1"],
    ["https", { https_proxy: "", HTTPS_PROXY: "b:1", ALL_PROXY: "socks5h://c:1" }, "c:1"],
])("%s with %j goes through %s", (scheme, env, host) => {
    expect(findProxy(new URL(`${scheme}://cloud.test`), env)?.url.host).toBe(host);
});

test.each([
    [
        "id.cloud.test:5000",
        ["*", "cloud.test", "x, .CLOUD.test", ".id.cloud.test", "cloud.test:5000"],
        ["cloud.test:80", "id", ","],
    ],
    [
        "10.1.2.3:5000",
        ["10.0.0.0/8", "10.1.2.9/24", "10.1.2.3", "10.1.2.3:5000"],
        ["10.2.0.0/16", "0.1.2.3", "10.0.0.0/33"],
    ],
    ["[fd00::1]", ["fd00::1"], ["fd00::2"]],
])("%s is exempt by %j, but not by %j", (host, exempting, others) => {
    for (const name of ["no_proxy", "NO_PROXY"]) {
        const isDirect = (list: string) => !findProxy(new URL(`https://${host}`), { all_proxy: "a:1", [name]: list });
        expect([...exempting, ...others].filter(isDirect)).toEqual(exempting);
    }
});

test.each(["ftp://me:s3cret@a", "http://me:s3cret/x@a", "http://s3cret:12#x@a"])(
    "%s is refused, and not shown",
    (value) => {
        expect(() => findProxy(new URL("http://cloud.test"), { http_proxy: value })).toThrow(
            /^http_proxy is not(?!.*s3cret)/,
        );
    },
);

const servers: Server[] = [];
afterEach(() => {
    jest.restoreAllMocks();
    for (const server of servers.splice(0)) server.close();
});

async function listen(server: Server): Promise<number> {
    servers.push(server);
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    return (server.address() as AddressInfo).port;
}

const project = { id: "1", name: "one" };
const keystone: RequestListener = (_request, response) =>
    response.writeHead(201, { "x-subject-token": "t" }).end(JSON.stringify({ token: { project } }));
const relay = (client: Duplex, port: number) => pipeline(client, connect(port, "127.0.0.1"), client, () => undefined);
const LOGIN = `Basic ${btoa("me:s3cret@")}`;

function logIn(scheme: string, proxy: string, caFile?: string) {
    jest.replaceProperty(process, "env", { all_proxy: proxy });
    return new CloudApi({
        authUrl: `${scheme}://cloud.test/v3`,
        request: {},
        endpointType: "public",
        verify: true,
        caFile,
    }).getProject();
}

test("HTTP goes to the proxy with its login, and errors name the proxy without it", async () => {
    const proxy = createServer((request, response) => {
        if (request.headers["proxy-authorization"] === LOGIN && request.url === "http://cloud.test/v3/auth/tokens")
            keystone(request, response);
        else response.writeHead(407).end();
    });
    const address = `127.0.0.1:${await listen(proxy)}`;
    expect(await logIn("http", `me:s3cret%40@${address}`)).toEqual(project);
    const start = `cannot reach Keystone at http://cloud.test/v3: through the proxy http://${address} (all_proxy): `;
    await expect(logIn("http", `me:wrong@${address}`)).rejects.toThrow(`${start}it asks for another login`);
    proxy.close();
    await expect(logIn("http", `me:wrong@${address}`)).rejects.toThrow(`${start}ECONNREFUSED`);
});

hostTest("openssl")("HTTPS is tunnelled, and the cloud's certificate is still checked", async () => {
    const authority = new Authority("cloud");
    const { certificate: cert, key } = authority.sign(["DNS:cloud.test"]);
    authority.remove();
    const port = await listen(createTlsServer({ cert, key }, keystone));
    const proxy = createServer().on("connect", ({ headers }, client) => {
        if (headers["proxy-authorization"] !== LOGIN) client.end("HTTP/1.1 403 No\r\n\r\n");
        else client.write("HTTP/1.1 200 OK\r\n\r\n", () => relay(client, port));
    });
    const address = `127.0.0.1:${await listen(proxy)}`;
    await expect(logIn("https", address)).rejects.toThrow(/through the proxy .* refused the connection \(403\)/);
    await expect(logIn("https", `me:s3cret%40@${address}`)).rejects.toThrow(/certificate/);
    const folder = mkdtempSync(join(tmpdir(), "cloud-proxy-"));
    writeFileSync(join(folder, "ca"), authority.ca);
    const found = logIn("https", `me:s3cret%40@${address}`, join(folder, "ca"));
    expect(await found.finally(() => rmSync(folder, { recursive: true }))).toEqual(project);
});

test("a SOCKS proxy, as of ssh -D, gets the cloud's name", async () => {
    const port = await listen(createServer(keystone));
    let asked = "";
    const proxy = createTcpServer((client) => {
        const accept = (request: Buffer): void => {
            asked = request.subarray(5, -2).toString();
            client.write(Buffer.from([5, 0, 0, 1, 0, 0, 0, 0, 0, 0]));
            relay(client, port);
        };
        client.once("data", () => client.once("data", accept).write(Buffer.from([5, 0])));
    });
    expect([await logIn("http", `socks5h://127.0.0.1:${await listen(proxy)}`), asked]).toEqual([project, "cloud.test"]);
});
