/** Who can read the mirror, with the real git, and a server that asks for a password for some of its repositories. */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runCommand } from "../../../../programs/service/command";
import { isPrivate } from "../../../../workloads/builds/program/access";
import { fetchFromMirror, isPublicSource } from "../../../../workloads/builds/program/mirror";
import { gitDaemonArguments } from "../../../../workloads/builds/program/serve";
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

async function listen(server: Server): Promise<number> {
    await once(server.listen(0, "127.0.0.1"), "listening");
    return (server.address() as AddressInfo).port;
}

function write(name: string, text: string): string {
    writeFileSync(join(dir, name), text);
    return join(dir, name);
}

const isServed = async (name: string): Promise<boolean> =>
    (await runCommand("git", ["ls-remote", `${url}/${name}`])).code === 0;
const fetchWith = (password: string) =>
    fetchFromMirror({ url, dir: join(dir, "copies") }, "closed", write("password", password));

beforeAll(async () => {
    const commit = "git -c user.name=t -c user.email=t@localhost commit -q --allow-empty -m first";
    execFileSync("sh", ["-c", `git init -q upstream && cd upstream && ${commit} && git update-server-info`], {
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
});

afterAll(() => {
    daemon.kill();
    upstream.close();
    rmSync(dir, { recursive: true });
});

test("a source that needs credentials is served to builders only", async () => {
    expect(await Promise.all(["open", "closed", "open/../closed"].map(isServed))).toEqual([true, false, false]);
    expect((await fetchWith("first")).code).toBe(0);
    for (const folder of ["mirror", "served"]) expect(statSync(join(dir, folder)).mode & 0o077).toBe(0);
});

test("a new password applies without a restart, and errors do not show a key", async () => {
    write("logins", "builder:second\n");
    await store.processRuns();
    expect((await fetchWith("first")).text).toContain("not exported: /closed");
    expect((await fetchWith("second")).code).toBe(0);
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
