/** Restrictions and TLS with a real HAProxy on the loopback interface. Settings and certificates are those that the plan gives a host. */
import type { ChildProcess } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { createServer, type IncomingHttpHeaders, request as requestHttp, type Server } from "node:http";
import { Agent, request as requestHttps, type RequestOptions } from "node:https";
import { type AddressInfo, connect } from "node:net";
import { text as readStream } from "node:stream/consumers";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { TLSSocket } from "node:tls";
import { certificateExpiry, type KeyPair, makeAuthority, makeCertificate } from "../../../../clients/x509/issue";
import { Balancer } from "../../../../programs/discovery/balancer";
import { parseServices } from "../../../../programs/discovery/services";
import type { BalancerSettings, LoadBalancerFile } from "../../../../programs/discovery/settings";
import { probeTarget } from "../../../../programs/exporter/probe";
import type { ExporterFile } from "../../../../programs/exporter/settings";
import { fillSecrets, type SitePlan } from "../../../../site";
import { reservePort } from "../../../support/ports";
import { until } from "../../../support/until";
import { changed, planOf, textOf } from "../../../unit/site/sites";
import { describeWithHaproxy, program, spawnHaproxy } from "./realHaproxy";

/** `openssl passwd -6 -salt pepper open-sesame` */
const LOGIN =
    "Staff only:ada:$6$pepper$lRDu/oG6XWzYEBMfHl6jG.vb1jcPkbLPdiiYDf4oIUmifAkOnDdIlNSEvuEWUS9xvfu9UeeQnWa7PsqbKIYSE.";
const AUTH = "ada:open-sesame";
/** Clients connect from one of these. */
const [NEAR, FAR] = ["127.0.0.1", "127.0.0.77"];

const listen = (name: string): Promise<Server> =>
    new Promise((resolve) => {
        const server = createServer(({ headers, url = "" }, response) =>
            response
                .setHeader("seen-protocol", headers["x-forwarded-proto"] ?? "")
                .setHeader("seen-url", url)
                .end(name),
        );
        server.listen(0, NEAR, () => resolve(server));
    });
const portOf = (server: Server): number => (server.address() as AddressInfo).port;

interface Answer {
    /** The name of the task, a status other than 200, or the code of an error. */
    readonly result: string | number;
    readonly headers: IncomingHttpHeaders;
    /** Common name in the server's certificate. */
    readonly subject?: string;
}

const send = (request: typeof requestHttps, options: RequestOptions): Promise<Answer> =>
    new Promise((resolve) =>
        request({ host: NEAR, agent: false, ...options }, (response) => {
            const { statusCode = 0, headers } = response;
            const socket = response.socket as Partial<TLSSocket>;
            const subject = socket.getPeerCertificate?.().subject.CN;
            let text = "";
            response.on("data", (data: Buffer) => (text += data.toString()));
            response.on("end", () => resolve({ result: statusCode === 200 ? text : statusCode, headers, subject }));
        })
            .on("error", ({ code = "" }: NodeJS.ErrnoException) => resolve({ result: code, headers: {} }))
            .end(),
    );

describeWithHaproxy("a load balancer that faces the network", () => {
    const folder = mkdtempSync(join(tmpdir(), "balancer-"));
    const paths = { file: join(folder, "haproxy.cfg"), socket: join(folder, "master.sock"), program };
    const ports = { http: 0, https: 0, health: 0, first: 0, second: 0 };
    let lines: string[] = [];
    let tasks: Server[];
    let haproxy: ChildProcess;
    let authority: KeyPair;
    let shop: KeyPair;
    let plan: SitePlan;
    let settings: BalancerSettings;
    let balancer: Balancer;

    const issue = (name: string, names: readonly string[], days = 90): Promise<KeyPair> =>
        makeCertificate({ organisation: "test", name, names, days }, authority, Date.now());

    /** Writes the planned files of the load balancer into the folder. @param name of the certificate from the site's authority */
    async function installFiles(name: string): Promise<void> {
        const own = await issue(
            name,
            plan.certificates?.servers.find((one) => one.name === "balancer-bm1")?.names ?? [],
        );
        const values = {
            "key-balancer-bm1": own.key,
            "certificate-balancer-bm1": own.certificate,
            "shop-key": shop.key,
        };
        for (const [path, { content }] of Object.entries(plan.services.loadBalancer[0]?.files ?? {})) {
            if (!/balance(-certificate|\.json)/.test(path)) continue;
            const text = fillSecrets(content, values).replaceAll("/etc/pulumi-mesos", folder);
            writeFileSync(join(folder, basename(path)), text);
        }
        const file = JSON.parse(readFileSync(join(folder, "balance.json"), "utf8")) as LoadBalancerFile;
        settings = { ...file.balancer, address: NEAR };
    }

    const createBalancer = (): Balancer => new Balancer(settings, paths, (line) => void lines.push(line));

    /** Serves one app with two ports and two tasks. @param labels of its first port */
    async function serve(labels: Record<string, string>, more: Record<string, string> = {}): Promise<void> {
        const own = Object.entries(labels).map(([name, value]) => [`HAPROXY_0_${name}`, value] as const);
        const app = {
            id: "/web",
            labels: { HAPROXY_GROUP: "external", HAPROXY_1_GROUP: "internal", ...Object.fromEntries(own), ...more },
            portDefinitions: [{ port: ports.first }, { port: ports.second }],
            tasks: tasks.map((task, index) => ({
                id: `web.${index}`,
                state: "TASK_RUNNING",
                host: NEAR,
                ports: [portOf(task), portOf(task)],
            })),
        };
        lines = [];
        await balancer.updateConfig(parseServices({ apps: [app] }));
        // The previous worker may still accept connections for a moment.
        await until(
            async () => !/^# old workers\n\d/m.test(await readStream(connect(paths.socket).end("show proc\n"))),
        );
    }

    const host = "web.apps.test";
    const get = (port: number, options: RequestOptions = {}): Promise<Answer> =>
        send(requestHttp, { port, headers: { host }, ...options });
    const getSecure = (port: number, options: RequestOptions = {}, servername = host): Promise<Answer> =>
        send(requestHttps, { port, servername, headers: { host: servername }, ca: authority.certificate, ...options });
    /** By host name without and with TLS, and at the service port. */
    const tryAllWays = async (options: RequestOptions = {}): Promise<Answer["result"][]> => [
        (await get(ports.http, options)).result,
        (await getSecure(ports.https, options)).result,
        (await get(ports.first, options)).result,
    ];
    const served = expect.stringMatching(/^task/) as string;

    beforeAll(async () => {
        tasks = [await listen("task a"), await listen("task b")];
        for (const name of Object.keys(ports)) Object.assign(ports, { [name]: await reservePort() });
        authority = await makeAuthority({ organisation: "test", name: "authority", days: 365 }, Date.now());
        shop = await issue("shop", ["*.shop.test"], 60);
        const certificates = { shop: { certificate: shop.certificate, keySecret: "shop-key" } };
        const tls = { port: ports.https, names: ["*.apps.test"], certificates };
        plan = planOf(
            changed({
                frameworks: { marathon: { roles: ["services"] } },
                marathon: { members: ["bm2"] },
                loadBalancer: {
                    hosts: ["bm1"],
                    httpPort: ports.http,
                    healthPort: ports.health,
                    maxConnections: 100,
                    tls,
                },
                monitoring: { hosts: ["bm3"] },
                frontPage: { hosts: ["bm3"], from: ["10.1.0.0/16"], names: ["site.test", "taken.test"] },
            }),
        );
        await installFiles("first");
        balancer = createBalancer();
        balancer.writeInitialConfig();
        haproxy = spawnHaproxy(paths);
        await until(async () => (await get(ports.health)).result !== "ECONNREFUSED");
    });
    afterAll(async () => {
        await new Promise((resolve) => haproxy.once("exit", resolve).kill("SIGTERM"));
        tasks.forEach((server) => server.close());
        rmSync(folder, { recursive: true });
    });

    test("its own address and the front page's names lead there, unless an app has the name", async () => {
        await serve({ VHOST: "taken.test" });
        const open = (name: string): Promise<Answer> => get(ports.http, { headers: { host: name } });
        for (const name of [`${NEAR}:${ports.http}`, "Site.test"])
            expect(await open(name)).toMatchObject({ result: 302, headers: { location: "https://10.0.0.3:4051/" } });
        expect([(await open("taken.test")).result, (await open("other.test")).result]).toEqual([served, 503]);
    });

    test("a path is removed once, as a whole segment, and the query stays", async () => {
        await serve({ VHOST: host, HTTP_BACKEND_PROXYPASS_PATH: "/cart/" });
        const seen = {
            "/cart": "/",
            "/cart/": "/",
            "/cart?a=1": "/?a=1",
            "/Cart/a%20b?c": "/a%20b?c",
            "/cart/cart": "/cart",
            "/carts": "/carts",
        };
        for (const [path, url] of Object.entries(seen))
            expect((await get(ports.http, { path })).headers["seen-url"]).toBe(url);
        expect(lines.join()).not.toContain("PROXYPASS");
    });

    test("AUTH asks for the password on every way to the app, and others cannot read its hash", async () => {
        await serve({ VHOST: host, AUTH: LOGIN });
        expect(await tryAllWays()).toEqual([401, 401, 401]);
        expect(await tryAllWays({ auth: "ada:wrong" })).toEqual([401, 401, 401]);
        expect(await tryAllWays({ auth: AUTH })).toEqual([served, served, served]);
        expect((await get(ports.http)).headers["www-authenticate"]).toBe('Basic realm="Staff only"');
        for (const file of [paths.file, `${paths.file}.apps.json`]) expect(statSync(file).mode & 0o077).toBe(0);
    });

    test("HAProxy accepts every value that the parser accepts, so one app cannot hold up the others", async () => {
        const text = (length: number): string => "z".repeat(length);
        const hashes = [
            `$6$rounds=1000$${text(16)}$${text(86)}`,
            `$5$a$${text(43)}`,
            `$1$${text(8)}$${text(22)}`,
            ...["a", "b", "y"].map((variant) => `$2${variant}$04$${text(53)}`),
            `$y$j9T$${text(21)}1$${text(43)}`,
            text(13),
        ];
        const values = {
            AUTH: [
                ...hashes.map((hash) => `a:b:${hash}`),
                ...[" ", "unless", "#${A} %[b]"].map((realm) => `${realm}:password:${text(13)}`),
            ],
            BACKEND_NETWORK_ALLOWED_ACL: ["0.0.0.0/0 ::/0 ::ffff:127.0.0.1/128 127.0.0.1/08 127.0.0.1/255.0.255.0"],
            BALANCE: ["static-rr", "leastconn", "source", "first", "random", "uri", "url_param a.b", "hdr(Host)"],
            PATH: ["/ /%7e /a@b:c+d=e", "-i /"],
        };
        const apps = Object.entries(values)
            .flatMap(([name, list]) => list.map((value) => ({ [`HAPROXY_0_${name}`]: value })))
            .map((label, index) => ({
                id: `/app${index}`,
                labels: { HAPROXY_GROUP: "external", HAPROXY_0_VHOST: `a_${index}.test`, ...label },
                portDefinitions: [{ port: 0 }],
            }));
        lines = [];
        await balancer.updateConfig(parseServices({ apps }));
        expect(lines).toEqual(["HAProxy reloaded: 0 servers"]);
        expect(readFileSync(paths.file, "utf8").match(/^backend \S+_0$/gm)).toHaveLength(apps.length);
    });

    test("only the allowed networks are admitted, however many there are, by HTTP and by TCP", async () => {
        const many = Array.from({ length: 100 }, (_, index) => `127.1.${index}.0/255.255.255.0`).join(" ");
        const BACKEND_NETWORK_ALLOWED_ACL = `${many} ::1 127.0.0.0/28`;
        await serve({ VHOST: host, BACKEND_NETWORK_ALLOWED_ACL });
        expect(await tryAllWays({ localAddress: NEAR })).toEqual([served, served, served]);
        const headers = { host, "x-forwarded-for": NEAR };
        expect(await tryAllWays({ localAddress: FAR, headers })).toEqual([403, 403, 403]);
        await serve({ BACKEND_NETWORK_ALLOWED_ACL });
        expect((await get(ports.first, { localAddress: NEAR })).result).toEqual(served);
        expect((await get(ports.first, { localAddress: FAR })).result).toBe("ECONNRESET");
    });

    test("a port's own group replaces that of the app", async () => {
        await serve({});
        expect([(await get(ports.first)).result, (await get(ports.second)).result]).toEqual([served, "ECONNREFUSED"]);
        await serve({}, { HAPROXY_GROUP: "internal", HAPROXY_1_GROUP: "external" });
        expect([(await get(ports.first)).result, (await get(ports.second)).result]).toEqual(["ECONNREFUSED", served]);
    });

    test("plain requests are redirected before a password is asked for", async () => {
        await serve({ VHOST: `${host},www.apps.test`, REDIRECT_TO_HTTPS: "Yes", USE_HSTS: "true", AUTH: LOGIN });
        expect(await tryAllWays()).toEqual([301, 401, 301]);
        const locate = async (port: number, name: string) =>
            (await get(port, { path: "/a?b=c", headers: { host: `${name}:${port}` } })).headers.location;
        expect(await locate(ports.http, "www.apps.test")).toBe(`https://www.apps.test:${ports.https}/a?b=c`);
        expect(await locate(ports.first, "other.test")).toBe(`https://${host}:${ports.https}/a?b=c`);
        expect((await getSecure(ports.https, { auth: AUTH })).headers).toMatchObject({
            "strict-transport-security": "max-age=15768000",
            "seen-protocol": "https",
        });
    });

    test("the certificate is chosen by the name that the client asks for", async () => {
        await serve({ VHOST: `${host},www.shop.test` });
        expect(await getSecure(ports.https)).toMatchObject({ result: served, subject: "first" });
        expect(await getSecure(ports.https, {}, "www.shop.test")).toMatchObject({ result: served, subject: "shop" });
        expect((await getSecure(ports.https, {}, "other.test")).result).toBe("ERR_TLS_CERT_ALTNAME_INVALID");
    });

    test.each(["http", "tcp"])("SSL_CERT makes the app's own port speak TLS only, in the mode %s", async (mode) => {
        await serve({ MODE: mode, SSL_CERT: "/etc/ssl/shop.pem" });
        expect((await get(ports.first)).result).toBe("ECONNRESET");
        expect(await getSecure(ports.first)).toMatchObject({ result: served, subject: "first" });
        const withoutName = await getSecure(ports.first, { rejectUnauthorized: false }, "");
        expect(withoutName.subject).toBe("shop");
    });

    test("STICKY keeps a client at its task, also after a reload", async () => {
        await serve({ VHOST: host, STICKY: "true" });
        const first = await get(ports.http);
        const cookie = first.headers["set-cookie"]?.[0]?.split(";")[0] ?? "";
        expect((await get(ports.http)).result).not.toBe(first.result);
        await serve({ VHOST: host, STICKY: "true", BALANCE: "hdr(User-Agent)" });
        for (let count = 0; count < 3; count++)
            expect(await tryAllWays({ headers: { host, cookie } })).toEqual(Array(3).fill(first.result));
    });

    test("several paths are served, and with PORT none only under the host name", async () => {
        await serve({ VHOST: host, PATH: "-i /api /static/", PORT: "none" });
        const results = ["/api", "/STATIC/a.css", "/apis", "/"].map(
            async (path) => (await get(ports.http, { path })).result,
        );
        expect(await Promise.all(results)).toEqual([served, served, 503, 503]);
        expect((await get(ports.first)).result).toBe("ECONNREFUSED");
    });

    test("a port with a restriction that cannot be enforced is closed, and the log says why", async () => {
        await serve({ VHOST: host, BACKEND_HTTP_OPTIONS: "  http-request deny if { path_beg /admin }\n" });
        expect(await tryAllWays()).toEqual([503, 503, "ECONNREFUSED"]);
        expect(lines[0]).toMatch(/^\/web: HAPROXY_0_BACKEND_HTTP_OPTIONS: the port is not served: line 1 /);
    });

    test("the exporter reports the end of each certificate", async () => {
        const text = textOf(plan.services.monitoring, "/etc/pulumi-mesos/exporter.json");
        const targets = (JSON.parse(text) as ExporterFile).jobs["load-balancer"] ?? [];
        const samples = await Promise.all(
            targets.map((target) => probeTarget({ ...target, address: NEAR }, () => undefined)),
        );
        const ends = samples.flat().filter(({ name }) => name === "certificate_not_after_seconds");
        expect(ends.map(({ labels }) => labels)).toEqual([{ certificate: "site" }, { certificate: "shop" }]);
        expect(ends[1]?.value).toBe(Date.parse(certificateExpiry(shop.certificate)) / 1000);
        expect(ends[0]?.value).toBeGreaterThan(Date.now() / 1000 + 89 * 86_400);
    });

    test("a certificate is renewed without a lost request, and without Marathon", async () => {
        await serve({ VHOST: host });
        const answers: Answer[] = [];
        let isRenewing = true;
        const keepAsking = async (agent: Agent | false): Promise<void> => {
            // POST, which HAProxy does not repeat.
            for (; isRenewing; await sleep(agent ? 5 : 25))
                answers.push(await getSecure(ports.https, { agent, method: "POST" }));
        };
        const agent = new Agent({ keepAlive: true, maxCachedSessions: 0 });
        const clients = Promise.all([false, false, agent, agent].map((one) => keepAsking(one as Agent | false)));
        try {
            for (const name of ["second", "third", "fourth"]) {
                await installFiles(name);
                // `up` restarts the program, and not HAProxy.
                await createBalancer().resume();
                await until(() => answers.filter(({ subject }) => subject === name).length >= 20);
            }
        } finally {
            isRenewing = false;
            await clients;
            agent.destroy();
        }
        expect(answers.filter(({ result }) => !String(result).startsWith("task"))).toEqual([]);
        const [spec] = plan.services.loadBalancer;
        expect(spec?.units["haproxy.service"]?.restartOn).toEqual(["/etc/systemd/system/haproxy.service"]);
        expect(spec?.units["pulumi-mesos-balance.service"]?.restartOn).toContain(
            "/etc/pulumi-mesos/balance-certificate-site.pem",
        );
    });

    test("new settings count as loaded only once HAProxy has accepted them", async () => {
        const readSubject = async () => (await getSecure(ports.https)).subject;
        await installFiles("fifth");
        const renewed = createBalancer();
        expect(await renewed.reportApps()).toMatchObject({ hasLoadedSettings: false });
        expect(await readSubject()).not.toBe("fifth");
        await renewed.resume();
        expect(await renewed.reportApps()).toMatchObject({ hasLoadedSettings: true });
        await until(async () => (await readSubject()) === "fifth");

        writeFileSync(join(folder, "balance-certificate-site.pem"), "no certificate");
        const refused = createBalancer();
        await refused.resume();
        expect(await refused.reportApps()).toMatchObject({ hasLoadedSettings: false });
        expect(await readSubject()).toBe("fifth");
    });
});
