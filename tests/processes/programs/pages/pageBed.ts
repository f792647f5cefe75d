/** A site's pages behind the real HAProxy and oauth2-proxy, on loopback, with the files that the plan gives their hosts. */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { type IncomingHttpHeaders, request as requestHttp, type Server } from "node:http";
import { request as requestHttps, type RequestOptions } from "node:https";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { text as readStream } from "node:stream/consumers";
import { makeAuthority, makeCertificate } from "../../../../clients/x509/issue";
import { renderHaproxy } from "../../../../programs/discovery/haproxy";
import { reloadHaproxy } from "../../../../programs/discovery/haproxyMaster";
import type { LoadBalancerFile } from "../../../../programs/discovery/settings";
import { startPage } from "../../../../programs/pages/server";
import { writeText } from "../../../../programs/service/files";
import { createRoutes, type HttpContext } from "../../../../programs/service/routes";
import { fillSecrets } from "../../../../site";
import { listServices } from "../../../../site/plan/services";
import { bundlePath } from "../../../support/bundles";
import { planOf, type Tree } from "../../../unit/site/sites";
import { program as haproxy, spawnHaproxy } from "../discovery/realHaproxy";

export const DOMAIN = "site.test";
export const CLIENT_SECRET = "the-clients-secret";
export const TOKEN = "the-owners-token";

export interface Reply {
    readonly status: number;
    readonly headers: IncomingHttpHeaders;
    readonly text: string;
}

interface Options extends Omit<RequestOptions, "headers"> {
    readonly headers?: Readonly<Record<string, string>>;
    readonly body?: string;
}

/** Every name leads to the loopback address. */
export function send(url: string, options: Options = {}): Promise<Reply> {
    const { protocol, host, hostname, port, pathname, search } = new URL(url);
    const servername = hostname.endsWith(DOMAIN) ? hostname : undefined;
    const target = { host: servername === undefined ? hostname : "127.0.0.1", port, path: pathname + search };
    const all = {
        ...target,
        servername,
        agent: false,
        maxHeaderSize: 65_536,
        ...options,
        headers: { host, ...options.headers },
    };
    return new Promise((resolve, reject) => {
        (protocol === "https:" ? requestHttps : requestHttp)(all as RequestOptions, (response) => {
            const { statusCode: status = 0, headers } = response;
            readStream(response).then((text) => resolve({ status, headers, text }), reject);
        })
            .on("error", reject)
            .end(options.body);
    });
}

/** Keeps cookies and follows redirects. At the issuer's form, it enters its name. */
export class Visitor {
    private readonly cookies = new Map<string, Map<string, string>>();

    public constructor(
        private readonly name: string,
        private readonly ca: string,
    ) {}

    /** It keeps cookies past their end, as a thief would. */
    public async send(url: string, options: Options = {}): Promise<Reply> {
        const site = new URL(url).hostname.endsWith(DOMAIN) ? DOMAIN : "issuer";
        const jar = this.cookies.get(site) ?? new Map<string, string>();
        this.cookies.set(site, jar);
        const cookie = [...jar.values()].join("; ");
        const reply = await send(url, { ca: this.ca, ...options, headers: { cookie, ...options.headers } });
        for (const [pair = ""] of (reply.headers["set-cookie"] ?? []).map((line) => line.split(";")))
            jar.set(pair.split("=")[0] ?? "", pair);
        return reply;
    }

    public async open(url: string, options?: Options, hops = 0): Promise<Reply> {
        const reply = await this.send(url, options);
        const { location } = reply.headers;
        if (hops > 10) throw new Error(`too many redirects at ${url}`);
        if (location !== undefined) return this.open(new URL(location, url).href, {}, hops + 1);
        if (!reply.text.includes('name="login"')) return reply;
        const body = new URLSearchParams({ prompt: "login", login: this.name, password: "any" }).toString();
        const headers = { "content-type": "application/x-www-form-urlencoded" };
        return this.open(url, { method: "POST", headers, body }, hops + 1);
    }
}

export class PageBed {
    public readonly dir = mkdtempSync(join(tmpdir(), "pages-"));
    public readonly authority = makeAuthority({ organisation: "test", name: "authority", days: 365 }, Date.now());
    private readonly programs: ChildProcess[] = [];
    private readonly servers: Server[] = [];

    /** Writes the files of all hosts into one folder, with new certificates. */
    public async install(site: Tree): Promise<void> {
        const authority = await this.authority;
        const plan = planOf(site);
        const values: Record<string, string> = {
            authorities: authority.certificate,
            "login-client-secret": CLIENT_SECRET,
            "login-cookie-secret": "0123456789abcdefghijklmnopqrstuv",
        };
        const onLoopback = (text: string): string => text.replaceAll(/10\.0\.0\.\d+/g, "127.0.0.1");
        for (const { name, names, days } of plan.certificates?.servers ?? []) {
            const subject = { organisation: "test", name, names: names.map(onLoopback), days };
            const { key, certificate } = await makeCertificate(subject, authority, Date.now());
            Object.assign(values, { [`key-${name}`]: key, [`certificate-${name}`]: certificate });
        }
        for (const [path, { content }] of listServices(plan).flatMap(({ files }) => Object.entries(files))) {
            if (!/^\/etc\/pulumi-mesos\/(page|login|balance(?!-password))/.test(path)) continue;
            const text = onLoopback(fillSecrets(content, values))
                .replaceAll(/\/(etc|var\/lib)\/pulumi-mesos[\w-]*/g, this.dir)
                // Here, the programs run as different users.
                .replace("mode=0600", "mode=0666");
            writeText(join(this.dir, basename(path)), text);
        }
        writeText(join(this.dir, "token"), TOKEN);
    }

    public read = (name: string): string => readFileSync(join(this.dir, name), "utf8");

    public async servePage(port: number, handle: (c: HttpContext) => Response): Promise<void> {
        process.env["MESOS_PAGES_FILE"] = join(this.dir, "pages.json");
        const tokenFile = (): string => join(this.dir, "token");
        this.servers.push(await startPage({ port, host: "127.0.0.1" }, createRoutes().all("*", handle), { tokenFile }));
    }

    private configureBalancer(): { file: string; socket: string } {
        const { balancer } = JSON.parse(this.read("balance.json")) as LoadBalancerFile;
        const paths = { file: join(this.dir, "haproxy", "haproxy.cfg"), socket: join(this.dir, "master.sock") };
        const { text } = renderHaproxy([], { ...balancer, address: "127.0.0.1" });
        writeFileSync(paths.file, text.replace(" user haproxy mode", " mode"));
        return paths;
    }

    public startBalancer(): void {
        chmodSync(this.dir, 0o755);
        mkdirSync(join(this.dir, "haproxy"));
        this.programs.push(spawnHaproxy(this.configureBalancer()));
    }

    /** @returns whether HAProxy has loaded what was installed last */
    public reloadBalancer = (): Promise<boolean> => reloadHaproxy(this.configureBalancer().socket);

    /** The old ones end with their last connection. */
    public countBalancerWorkers(): number {
        const { pid } = this.programs.find(({ spawnfile }) => spawnfile === haproxy) ?? {};
        return execFileSync("pgrep", ["-P", String(pid)], { encoding: "utf8" })
            .trim()
            .split("\n").length;
    }

    public startLoginProxy(settings = "login.json"): void {
        const args = [bundlePath("host/login"), join(this.dir, settings)];
        this.programs.push(spawn(process.execPath, args, { stdio: "ignore" }));
    }

    public async remove(): Promise<void> {
        delete process.env["MESOS_PAGES_FILE"];
        for (const server of this.servers) server.close().closeAllConnections();
        const running = this.programs.filter(({ exitCode }) => exitCode === null);
        for (const program of running) program.kill();
        await Promise.all(running.map((program) => once(program, "exit")));
        rmSync(this.dir, { recursive: true, force: true });
    }
}
