/** Backups in an S3-compatible store: the administrator's machine and the hosts can read and remove each other's. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage, request as httpRequest } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openStore } from "../../../../clients/backups/store";
import { startServer, stopServer } from "../../../fakes/httpFake";
import { ForkedPython } from "../../../support/forkedPython";
import { hostTest } from "../../../support/hostTest";
import { createQuickRepository, PASSWORD } from "../../../support/restic";
import { type S3, startS3 } from "../../../support/s3";

const dir = mkdtempSync(join(tmpdir(), "pulumi-mesos-s3-"));
const TO = "s3://backups/alpha";
const region = "us-east-1";
let s3: S3;
let python: ForkedPython;

beforeAll(async () => {
    s3 = await startS3("backups");
    // boto3 keeps the description of S3 that its first client has read.
    const modules = `import boto3, json, sys
sys.path.insert(0, "programs/backup")
import mesos_stores
boto3.client("s3", region_name="a", aws_access_key_id="a", aws_secret_access_key="a")`;
    python = new ForkedPython(modules, process.env["PULUMI_MESOS_PYTHON36"] === undefined ? s3.python : "python3");
});
afterAll(async () => {
    await s3.stop();
    rmSync(dir, { recursive: true, force: true });
});

const openAsAdministrator = (to = TO, secretKey = s3.secretKey) => openStore(to, "/", { ...s3, region, secretKey });

/** Evaluates a Python expression on a host, with its store as `store`. */
async function runOnHost(code: string, secret = s3.secretKey, endpoint = s3.endpoint): Promise<unknown> {
    const keyFile = join(dir, "key.ini");
    writeFileSync(keyFile, `[default]\naws_access_key_id = ${s3.accessKey}\naws_secret_access_key = ${secret}\n`, {
        mode: 0o600,
    });
    const settings = JSON.stringify({ to: TO, s3: { endpoint, region, keyFile } });
    const program = `
store = mesos_stores.open_store(json.loads(sys.argv[1]))
try:
    print(json.dumps(${code}))
except mesos_stores.StoreError as error:
    print(json.dumps(str(error)))
`;
    const { stdout, stderr } = await python.run(program, { args: [settings] });
    if (stdout.length === 0) throw new Error(stderr);
    return JSON.parse(stdout.toString());
}

const files = { "registry.age": Buffer.from([0, 255, 10, 13, 128]), "manifest.json": Buffer.from("{}") };

test("each side reads and removes the backups of the other", async () => {
    const store = openAsAdministrator();
    expect(await store.listFolders()).toEqual([]);
    expect(await runOnHost("store.list()")).toEqual([]);
    await store.publishFolder("alpha-one", files);
    expect(await runOnHost("store.list()")).toEqual(["alpha-one"]);
    expect(await runOnHost(`list(store.read("alpha-one", "registry.age"))`)).toEqual([0, 255, 10, 13, 128]);
    await runOnHost(`store.publish("alpha-two", {"manifest.json": b"{}", "zookeeper.age": bytes(range(256))})`);
    expect((await store.listFolders()).sort()).toEqual(["alpha-one", "alpha-two"]);
    expect([...(await store.readFile("alpha-two", "zookeeper.age"))]).toEqual(Array.from({ length: 256 }, (_, i) => i));
    // A folder whose name begins alike is another store.
    expect(await openAsAdministrator("s3://backups/alp").listFolders()).toEqual([]);
    await runOnHost(`store.remove("alpha-one")`);
    await store.removeFolder("alpha-two");
    expect(await store.listFolders()).toEqual([]);
    expect(existsSync(join(s3.folder, "alpha", "alpha-one"))).toBe(false);
});

/** The store, but with errors for some requests. The signature covers the host, which stays the same. */
const createRefusingStore = (findError: (request: IncomingMessage) => string | false) =>
    createServer((request, response) => {
        const { method = "", url = "", headers } = request;
        const code = findError(request);
        if (code !== false) return void response.writeHead(400).end(`<Error><Code>${code}</Code></Error>`);
        const { hostname, port } = new URL(s3.endpoint);
        const forwarded = httpRequest({ hostname, port, method, path: url, headers }, (answer) => {
            response.writeHead(answer.statusCode ?? 500, answer.headers);
            answer.pipe(response);
        });
        request.pipe(forwarded);
    });

test("a store that requires Content-MD5 for bulk requests is cleaned, too", async () => {
    // MinIO, ECS and older Swift answer so.
    const proxy = createRefusingStore(
        ({ method, headers }) => method === "POST" && headers["content-md5"] === undefined && "MissingContentMD5",
    );
    const store = openStore(TO, "/", { ...s3, region, endpoint: await startServer(proxy) });
    await store.publishFolder("alpha-old", files);
    await store.removeFolder("alpha-old");
    expect(await store.listFolders()).toEqual([]);
    expect(existsSync(join(s3.folder, "alpha", "alpha-old"))).toBe(false);
    await stopServer(proxy);
});

test("hosts upload with Content-Length and without trailers, which older Ceph gateways need", async () => {
    // boto3 uses trailers only over HTTPS. The request is caught just before it would be sent.
    const report = "lambda request, **_: sys.exit(print(json.dumps([name.lower() for name in request.headers])))";
    const code = `[store.client.meta.events.register("before-send", ${report}), store.check_writable()]`;
    const headers = await runOnHost(code, s3.secretKey, s3.endpoint.replace("http:", "https:"));
    expect(headers).toContain("content-length");
    expect(headers).not.toContain("x-amz-trailer");
});

test("hosts list the backups without walking through the apps' data", async () => {
    const data = join(s3.folder, "alpha", "restic");
    mkdirSync(data, { recursive: true });
    for (let number = 0; number < 1500; number++) writeFileSync(join(data, String(number)), "");
    await openAsAdministrator().publishFolder("zeta-one", files);
    expect(await runOnHost("[store.list(), len(store.keys())]")).toEqual([["zeta-one"], 1002]);
    await openAsAdministrator().removeFolder("zeta-one");
    rmSync(data, { recursive: true });
});

test("an unfinished backup is not listed", async () => {
    const place = join(s3.folder, "alpha", "alpha-half");
    await openAsAdministrator().publishFolder("alpha-half", { "registry.age": files["registry.age"] });
    expect(readdirSync(place)).toEqual(["registry.age"]);
    expect(await openAsAdministrator().listFolders()).toEqual([]);
    expect(await runOnHost("store.list()")).toEqual([]);
    await openAsAdministrator().removeFolder("alpha-half");
    expect(existsSync(place)).toBe(false);
});

test("a backup that fails leaves nothing, and the next one removes what a killed one has left", async () => {
    const proxy = createRefusingStore(({ url = "" }) => url.includes("large.age") && "QuotaExceeded");
    const endpoint = await startServer(proxy);
    const store = openStore(TO, "/", { ...s3, region, endpoint });
    const [killed, whole] = ["alpha-20200101T000000Z", "alpha-20200102T000000Z"];
    const underWay = `alpha-${new Date().toISOString().replace(/[-:]|\.\d+/g, "")}`;
    await store.publishFolder(whole, files);
    for (const name of [underWay, killed]) await store.publishFolder(name, { "registry.age": files["registry.age"] });
    const failing = store.publishFolder("alpha-20200103T000000Z", { ...files, "large.age": Buffer.from("x") });
    await expect(failing).rejects.toThrow("QuotaExceeded");
    const publish = 'store.publish("alpha-timer", {"registry.age": b"x", "large.age": b"x"})';
    expect(await runOnHost(publish, s3.secretKey, endpoint)).toContain("QuotaExceeded");
    expect(await runOnHost("sorted({key.partition('/')[0] for key in store.keys()})")).toEqual([whole, underWay]);
    for (const name of [whole, underWay]) await store.removeFolder(name);
    await stopServer(proxy);
});

test("errors contain the message of the store", async () => {
    await expect(openAsAdministrator().readFile("alpha-one", "registry.age")).rejects.toThrow(
        /^s3:\/\/backups\/alpha: read alpha-one\/registry\.age: .*does not exist/,
    );
    await expect(openAsAdministrator("s3://nowhere").listFolders()).rejects.toThrow(/bucket does not exist/);
    await expect(openAsAdministrator(TO, "wrong").listFolders()).rejects.toThrow(/signature/i);
    expect(await runOnHost("store.list()", "wrong")).toMatch(/backups: .*signature/i);
    expect(await runOnHost(`store.read("alpha-one", "x")`)).toMatch(/NoSuchKey/);
});

test("the test of a store leaves nothing, and finds a wrong bucket or key", async () => {
    await openAsAdministrator().checkWritable(false);
    expect(await runOnHost("store.check_writable()")).toBeNull();
    expect(await runOnHost("store.check_writable()", "wrong")).toMatch(/signature/i);
    expect(existsSync(join(s3.folder, "alpha", ".write-test"))).toBe(false);
    await expect(openAsAdministrator("s3://nowhere").checkWritable(true)).rejects.toThrow(/bucket does not exist/);
    await expect(openAsAdministrator(TO, "wrong").checkWritable(false)).rejects.toThrow(/signature/i);
});

hostTest("restic", "age")(
    "restic shares the bucket: hosts find each other's repositories, and the list of backups skips them",
    async () => {
        const [data, passwordFile] = [mkdtempSync(join(dir, "data-")), join(dir, "password")];
        writeFileSync(join(data, "rows"), "one");
        writeFileSync(passwordFile, PASSWORD);
        createQuickRepository(join(s3.folder, "alpha/restic/alpha/db/bm4"));
        const recipients = /age1\w+/.exec(execFileSync("age-keygen", { encoding: "utf8", stdio: "pipe" }));
        const own = JSON.stringify({ cluster: "alpha", name: "db", passwordFile, recipients, exclude: [] });
        const script = `import mesos_restic as m
m.CACHE = "${dir}/cache"
settings = dict(json.loads(sys.argv[1]), **${own})
repository = m.Repository(settings, "bm4")
repository.prepare()
repository.save("${data}", "bm4", [])
assert repository.check("1/1") == ""
from mesos_series import Claims
settings["host"] = "bm4"
Claims(settings).publish("db#data#1", {"generation": 7})
assert Claims(settings).latest("db#data#1") == 7
for host in m.list_names(settings, m.set_location(settings)):
    repository.restore(m.Repository(settings, host).list_snapshots()[0]["id"], "${dir}/back")`;
        expect(await runOnHost(`exec(${JSON.stringify(script)})`)).toBeNull();
        expect(readdirSync(join(dir, "back"))).toEqual(["rows"]);
        const store = openAsAdministrator();
        await store.publishFolder("alpha-one", files);
        expect(await store.listFolders()).toEqual(["alpha-one"]);
    },
    300_000,
);
