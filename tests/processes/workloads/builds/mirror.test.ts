/** Who can read the mirror, with the real git, and a server that asks for a password for some of its repositories. */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:http";
import { type AddressInfo, connect, createServer as createRelay, type Server as TcpServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { makeAuthority, makeCertificate } from "../../../../clients/x509/issue";
import { pagePaths } from "../../../../programs/pages/settings";
import { runCommand } from "../../../../programs/service/command";
import { isPrivate } from "../../../../workloads/builds/program/access";
import { MIRROR_KEY, sign } from "../../../../workloads/builds/program/logins";
import { fetchFromMirror, isPublicSource } from "../../../../workloads/builds/program/mirror";
import { gitDaemonArguments, startPageServer } from "../../../../workloads/builds/program/serve";
import { storeSchema } from "../../../../workloads/builds/program/settings";
import { Store } from "../../../../workloads/builds/program/store";
import { isListening, reservePort } from "../../../support/ports";
import { until } from "../../../support/until";

const dir = mkdtempSync(join(tmpdir(), "mirror-"));
const needsLogin = new Set(["closed"]);
const upstream = createServer(({ url = "", headers }, response) => {
    const [, name = "", ...path] = url.replace(/\?.*/, "").split("/");
    const file = join(dir, "upstream", ".git", ...path);
    if (needsLogin.has(name) && headers.authorization !== `Basic ${btoa("me:token")}`)
        response.writeHead(401, { "WWW-Authenticate": 'Basic realm="git"' }).end();
    else if (existsSync(file)) response.end(readFileSync(file));
    else response.writeHead(404).end();
});
let store: Store;
let daemon: ChildProcess;
let url: string;
let page: Server;
let pageUrl: string;
/** All that has travelled between a builder and the page. */
let capture = "";
const relay = createRelay((near) => {
    const far = connect((page.address() as AddressInfo).port, "127.0.0.1");
    for (const [from, to] of [
        [near, far],
        [far, near],
    ] as const)
        from.on("data", (data) => (capture += data.toString("latin1")))
            .on("error", () => to.destroy())
            .pipe(to);
});

async function listen(server: TcpServer): Promise<number> {
    await once(server.listen(0, "127.0.0.1"), "listening");
    return (server.address() as AddressInfo).port;
}

function write(name: string, text: string): string {
    writeFileSync(join(dir, name), text);
    return join(dir, name);
}

const isServed = async (name: string): Promise<boolean> =>
    (await runCommand("git", ["ls-remote", `${url}/${name}`])).code === 0;
function fetchWith(password: string, name = "closed", authorities = "site.pem") {
    const login = { url: pageUrl, passwordFile: write("password", password), authoritiesFile: join(dir, authorities) };
    return fetchFromMirror({ mirror: { url, dir: join(dir, "copies") }, store: login }, name);
}

async function startPage(): Promise<void> {
    const subject = { organisation: "test", name: "store", names: ["127.0.0.1"], days: 1 };
    const authority = await makeAuthority({ ...subject, name: "site" }, Date.now());
    const { key, certificate } = await makeCertificate(subject, authority, Date.now());
    write("other.pem", (await makeAuthority({ ...subject, name: "other" }, Date.now())).certificate);
    const port = await reservePort();
    const paths = pagePaths(port, dir);
    writeFileSync(paths.access, JSON.stringify({ requiresTls: true, isBehindBalancers: false }));
    writeFileSync(paths.key, `${key}${certificate}`);
    for (const file of [paths.authorities, join(dir, "site.pem")]) writeFileSync(file, authority.certificate);
    process.env["MESOS_PAGES_FILE"] = join(dir, "pages.json");
    page = await startPageServer(port, store);
    pageUrl = `http://127.0.0.1:${await listen(relay)}`;
}

beforeAll(async () => {
    const commit = "git -c user.name=t -c user.email=t@localhost commit -q --allow-empty -m first";
    // Git compresses a request for so many commits.
    const history = `for n in $(seq 40); do ${commit} && git tag v$n; done`;
    execFileSync("sh", ["-c", `git init -q upstream && cd upstream && ${history} && git update-server-info`], {
        cwd: dir,
    });
    const origin = `127.0.0.1:${await listen(upstream)}`;
    const port = await reservePort();
    const config = storeSchema.parse({
        dir,
        ports: { rsync: 1, git: port, page: 1 },
        user: "builder",
        secretsFile: write("logins", "builder:first\n"),
        mirror: {
            everySec: 600,
            sources: { open: `http://${origin}/open`, closed: `http://${origin}/closed` },
            credentialFile: write("credentials", `http://me:token@${origin}\n`),
        },
    });
    store = new Store({ config, version: "test", log: () => undefined });
    await store.processRuns();
    await store.mirror.fetchDeclared();
    daemon = spawn("git", ["daemon", "--listen=127.0.0.1", ...gitDaemonArguments(config)], { stdio: "ignore" });
    url = `git://127.0.0.1:${port}`;
    await until(() => isListening(port));
    await startPage();
});

afterAll(() => {
    daemon.kill();
    for (const server of [upstream, relay, page]) server.close();
    delete process.env["MESOS_PAGES_FILE"];
    rmSync(dir, { recursive: true });
});

test("a source that needs credentials is served to builders only", async () => {
    expect(await Promise.all(["open", "closed", "open/../closed"].map(isServed))).toEqual([true, false, false]);
    expect((await fetchWith("first")).code).toBe(0);
    for (const folder of ["mirror", "served"]) expect(statSync(join(dir, folder)).mode & 0o077).toBe(0);
});

test("neither the key nor the source can be read on the wire, and a server of another authority gets neither", async () => {
    expect(capture).not.toBe("");
    for (const text of [sign("first", MIRROR_KEY), "refs/tags/v40"]) expect(capture).not.toContain(text);
    expect(execFileSync("git", ["tag"], { cwd: join(dir, "copies", "closed"), encoding: "utf8" })).toContain("v40");
    expect((await fetchWith("first", "closed", "other.pem")).text).toMatch(/certificate/);
});

test("a new password applies without a restart, and the old one still gets public sources", async () => {
    write("logins", "builder:second\n");
    expect((await fetchWith("first")).text).toContain("403");
    expect([(await fetchWith("first", "open")).code, (await fetchWith("second")).code]).toEqual([0, 0]);
    expect((await fetchWith("second", "..%2Fmirror%2Fclosed")).text).toContain("not found");
});

test("it makes the store private", () => expect(isPrivate(store.config)).toBe(true));

test("a source that becomes private is withdrawn", async () => {
    needsLogin.add("open");
    await store.mirror.fetchDeclared();
    expect(await isServed("open")).toBe(false);
});

test.each(["ssh://example.org/a", "https://token@example.org/a"])("%s is private", async (source) => {
    expect(await isPublicSource(source, undefined)).toBe(false);
});
