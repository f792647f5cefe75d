/** What a campaign says about a remote file comes from its server: real Apache with WebDAV, and real XRootD. */
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { type CampaignBed, campaignTest, production } from "../../../support/campaignBed";
import { isListening, reservePort } from "../../../support/ports";
import { until } from "../../../support/until";

const APACHE = "/usr/sbin/apache2";
const TOKEN = `e30.${Buffer.from(JSON.stringify({ exp: 2 ** 33 })).toString("base64url")}.signature`;
const PAGE = "<html><h1>Please sign in</h1></html>";
const LARGE = 2 ** 20 + 1;

/** Neither server works as root. */
async function whileServing(bed: CampaignBed, port: number, command: string[], body: () => Promise<void>) {
    execFileSync("chmod", ["-R", "a+rwX", bed.dir]);
    const user = process.getuid?.() === 0 ? { uid: 65534, gid: 65534 } : {};
    const server = spawn(command[0] ?? "", command.slice(1), {
        cwd: bed.dir,
        stdio: "ignore",
        detached: true,
        ...user,
    });
    const ended = once(server, "exit");
    try {
        await until(() => isListening(port));
        await body();
    } finally {
        server.kill();
        await ended;
    }
}

/** The first part of a path says how the server behaves. The other ports stand for other servers. */
function formatApacheConfig(dir: string, [door, pool, plain]: readonly number[]): string {
    const modules = ["mpm_event", "authz_core", "ssl", "dav", "dav_fs", "rewrite", "mime"];
    const secure = `SSLEngine on\nSSLCertificateFile ${dir}/cert\nSSLCertificateKeyFile ${dir}/key`;
    const guard = `RewriteCond "%{HTTP:Authorization}" "!=Bearer ${TOKEN}"\nRewriteRule ^/(?!signed|login) - [F]`;
    const on = (methods: string, rule: string): string =>
        `RewriteCond %{REQUEST_METHOD} ${methods}\nRewriteRule ${rule}`;
    return `${modules.map((name) => `LoadModule ${name}_module /usr/lib/apache2/modules/mod_${name}.so`).join("\n")}
ServerName localhost
PidFile pid
ErrorLog errors
CustomLog requests "%{local}p %U %{Authorization}i"
TypesConfig /dev/null
AddType text/html .html
DavLockDB locks
DocumentRoot store
<Directory ${dir}/store>
Dav on
</Directory>
${[door, pool, plain].map((port) => `Listen 127.0.0.1:${String(port)}`).join("\n")}
<VirtualHost *:${String(door)}>
${secure}
RewriteEngine on
RewriteCond ${dir}/expired -f
RewriteRule ^/session/ /login.html [R=303,L]
RewriteRule ^/302/ /login.html [R=302,L]
RewriteRule ^/302-text/ /login.txt [R=302,L]
${on("GET|HEAD", "^/in-place/ /login.html [L]")}
${on("PUT", "^/(in-place|lost|stale)/ - [R=204,L]")}
${on("GET", "^/write-only/ - [F]")}
${on("HEAD", "^/no-head/ - [R=405,L]")}
RewriteRule ^/(pool|signed)/ https://127.0.0.1:${String(pool)}%{REQUEST_URI}?key=s3cret [R=307,L]
RewriteRule ^/(signed-)?stranger/ https://localhost:${String(pool)}%{REQUEST_URI} [R=307,L]
RewriteRule ^/signed-plain/ http://127.0.0.1:${String(plain)}%{REQUEST_URI}?key=s3cret [R=307,L]
RewriteRule ^/elsewhere/ https://127.0.0.1:${String(pool)}/sso [R=307,L]
RewriteRule ^/plain/ http://127.0.0.1:${String(plain)}%{REQUEST_URI} [R=307,L]
RewriteRule ^/loop/ %{REQUEST_URI} [R=307,L]
${guard}
</VirtualHost>
<VirtualHost *:${String(pool)}>
${secure}
RewriteEngine on
${guard}
</VirtualHost>
<VirtualHost *:${String(plain)}>
RewriteEngine on
${guard}
</VirtualHost>
`;
}

function apacheTest(name: string, body: (bed: CampaignBed, url: string) => Promise<void>): void {
    const run = async (bed: CampaignBed): Promise<void> => {
        const request =
            "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=store -keyout key -out cert -addext subjectAltName=IP:127.0.0.1,DNS:localhost";
        execFileSync("openssl", request.split(" "), { cwd: bed.dir, stdio: "ignore" });
        mkdirSync(bed.path("store"));
        bed.write("store/login.html", PAGE);
        bed.write("store/login.txt", "Please sign in");
        bed.write("token", TOKEN);
        await bed.offerHttps();
        const ports = [await reservePort(), await reservePort(), await reservePort()] as const;
        const config = bed.write("apache.conf", formatApacheConfig(bed.dir, ports));
        await whileServing(bed, ports[0], [APACHE, "-DFOREGROUND", "-d", bed.dir, "-f", config], async () => {
            await body(bed, `https://127.0.0.1:${ports[0]}`);
        });
    };
    campaignTest(name, run, undefined, existsSync(APACHE));
}

function store(bed: CampaignBed, path: string, content: string): void {
    mkdirSync(bed.path("store", path, ".."), { recursive: true });
    bed.write(`store/${path}`, content);
}

/** Runs steps as a task does, but without a worker. @returns their last line if they fail */
async function runSteps(bed: CampaignBed, steps: string): Promise<string | undefined> {
    const [program, cwd] = [join(__dirname, "../../../../workloads/campaigns/program"), bed.path("task")];
    rmSync(cwd, { recursive: true, force: true });
    mkdirSync(cwd);
    bed.write(
        "task/_task.sh",
        ["processes", "campaignHost", "task"].map((name) => readFileSync(join(program, `${name}.sh`))).join("\n"),
    );
    bed.write("task/_steps.sh", `${readFileSync(join(program, "transfer.sh"), "utf8")}\n${steps}`);
    const secrets = { BEARER_TOKEN_FILE: bed.path("token"), CURL_CA_BUNDLE: bed.path("cert") };
    const task = spawn("sh", ["_task.sh"], {
        cwd,
        env: { ...process.env, ...secrets, no_proxy: "*" },
        stdio: "ignore",
    });
    await once(task, "exit");
    const log = readFileSync(join(cwd, "_log"), "utf8");
    expect(log).not.toMatch(/s3cret|signature/);
    return task.exitCode === 0 ? undefined : log.trim().split("\n").at(-1);
}

/** The file must be either on the server with a receipt, or still in the task's folder. */
async function upload(bed: CampaignBed, url: string, folder: string, bytes: number, trusted = ""): Promise<string> {
    const failure = await runSteps(
        bed,
        `_trusted_redirects='${trusted}'; head -c ${bytes} /dev/zero >_out/file; _upload _out ${url}/${folder} file`,
    );
    expect(readdirSync(bed.path("task/_out"))).toEqual([failure === undefined ? "file_uploaded" : "file"]);
    if (failure === undefined)
        expect(readFileSync(bed.path("store", folder, "file")).equals(Buffer.alloc(bytes))).toBe(true);
    return failure?.replace(/^the upload to \S+ failed: /, "") ?? "stored";
}

apacheTest("an upload counts only if the server has the file", async (bed, url) => {
    const cases: [folder: string, bytes: number, ending: RegExp][] = [
        ...["new/run", "pool/run", "signed/run", "write-only", "no-head"].flatMap((folder) =>
            [5, LARGE].map((bytes): [string, number, RegExp] => [folder, bytes, /^stored$/]),
        ),
        ["new/run", 0, /^stored$/],
        ["session", 5, /redirect to \S+login.html, which may be a login page/],
        ["in-place", PAGE.length, /other bytes/],
        ["in-place", LARGE, /has 36 bytes instead of 1048577/],
        ["lost", 5, /does not confirm.* 404/],
        ["lost", LARGE, /does not confirm.* 404/],
        ["stale", 5, /other bytes/],
        ["elsewhere", 5, /403 after a redirect to \S+sso, which does not get the token/],
        ["plain", 5, /redirect to http:\S+, which is not encrypted/],
        ["loop", 5, /307 after a redirect/],
    ];
    bed.write("expired");
    store(bed, "stale/file", "older");
    for (const [folder, bytes, ending] of cases)
        expect([folder, bytes, await upload(bed, url, folder, bytes)]).toEqual([
            folder,
            bytes,
            expect.stringMatching(ending),
        ]);
    const elsewhere = readFileSync(bed.path("requests"), "utf8")
        .split("\n")
        .filter((line) => line.includes(TOKEN) && !line.startsWith(new URL(url).port));
    expect([...new Set(elsewhere.map((line) => line.split(/[ /]+/)[1]))]).toEqual(["pool"]);
});

apacheTest(
    "a redirect takes the token only to a named host, and a file into HTTP only if that is allowed",
    async (bed, url) => {
        const stranger = /does not get the token; if you trust it, add https:\/\/localhost to trustedRedirects$/;
        const plain = /is not encrypted; if you trust it, add http:\/\/127.0.0.1 to trustedRedirects$/;
        expect(await runSteps(bed, `_download ${url}/stranger/input in/file`)).toMatch(stranger);
        expect(await runSteps(bed, `_download ${url}/signed-plain/input in/file`)).toMatch(plain);
        expect(await upload(bed, url, "stranger", 5, "http://localhost")).toMatch(stranger);
        expect(await upload(bed, url, "signed-plain", 5, "https://127.0.0.1")).toMatch(plain);
        expect(existsSync(bed.path("store/signed-plain/file"))).toBe(false);
        expect(await upload(bed, url, "signed-stranger", 5)).toBe("stored");
        expect(await upload(bed, url, "signed-plain", 5, "http://127.0.0.1")).toBe("stored");
        expect(await upload(bed, url, "plain", 5, "http://127.0.0.1")).toMatch(/403 .* does not get the token$/);
        const withToken = readFileSync(bed.path("requests"), "utf8")
            .split("\n")
            .filter((line) => line.includes(TOKEN));
        expect(new Set(withToken.map((line) => line.split(" ")[0]))).toEqual(new Set([new URL(url).port]));
        expect(await upload(bed, url, "stranger", 5, "https://other.test https://localhost")).toBe("stored");
    },
);

campaignTest("a host cannot pass for a named one", async (bed) => {
    const isNamed = async (target: string): Promise<boolean> =>
        (await runSteps(
            bed,
            `_trusted_redirects='https://*.disks.test https://[::1]'
            _is_named "$(_print_host '${target}')" https://door.test:8443/file || _fail 1 unnamed`,
        )) === undefined;
    const named = ["https://door.test/f", "https://A.b.Disks.test:1094/f?a=b", "https://[::1]:8443/f"];
    const others = [
        "http://a.disks.test/f",
        "https://a.door.test/f",
        "https://otherdisks.test/f",
        "https://a.disks.test.other.test/f",
        "https://door.test:8443@other.test/f",
        ...["/", "?", "#", "\\"].map((mark) => `https://other.test${mark}.disks.test/f`),
    ];
    for (const target of [...named, ...others])
        expect([target, await isNamed(target)]).toEqual([target, named.includes(target)]);
});

apacheTest("a begun run continues when its storage's disk server becomes trusted", async (bed, url) => {
    const credentials = [{ file: bed.path("token"), variable: "BEARER_TOKEN_FILE" }];
    const settings = { retries: 0, upload: `${url}/stranger`, credentials };
    bed.addWorker("a", 1, { CURL_CA_BUNDLE: bed.path("cert") });
    expect(await bed.run(production(1, ":", settings))).toMatchObject({ state: "failed" });
    const trusting = production(1, ":", { ...settings, trustedRedirects: ["https://localhost"] });
    const [result] = (await bed.run(trusting)).summary?.results ?? [];
    expect(readFileSync(result?.url?.replace(url, bed.path("store")) ?? "", "utf8")).toBe("101\n");
    expect(bed.starts()).toEqual(["1 a"]);
});

apacheTest("a login page is no input, but a stored page is", async (bed, url) => {
    bed.write("expired");
    for (const path of ["a.root", "report.html", "pool/a.root", "signed/a.root"]) {
        store(bed, path, PAGE);
        expect([path, await runSteps(bed, `_download ${url}/${path} in/file`)]).toEqual([path, undefined]);
        expect(readFileSync(bed.path("task/in/file"), "utf8")).toBe(PAGE);
    }
    for (const folder of ["session", "302", "302-text", "in-place"])
        for (const path of [`${folder}/a.root`, `${folder}/report.html`])
            expect([path, await runSteps(bed, `_download ${url}/${path} in/file`)]).toEqual([
                path,
                expect.stringContaining("may be a login page"),
            ]);
});

apacheTest(
    "a production keeps the results that a login page has swallowed, and uploads them later",
    async (bed, url) => {
        const expired = bed.write("expired");
        const credentials = [{ file: bed.path("token"), variable: "BEARER_TOKEN_FILE" }];
        bed.addWorker("a", 1, { CURL_CA_BUNDLE: bed.path("cert") });
        expect(await bed.run(production(1, ":", { retries: 0, upload: `${url}/session`, credentials }))).toMatchObject({
            state: "failed",
            troubles: [expect.stringContaining("login page")],
        });
        rmSync(expired);
        const [result] = (await bed.run()).summary?.results ?? [];
        expect(readFileSync(result?.url?.replace(url, bed.path("store")) ?? "", "utf8")).toBe("101\n");
        expect(bed.starts()).toEqual(["1 a"]);
        // Neither does the login page pass for a damaged result.
        bed.write("expired");
        await bed.post("verify");
        expect(await bed.ended()).toMatchObject({ state: "failed", troubles: [expect.stringContaining("login page")] });
        await bed.post("cancel");
        expect([(await bed.ended()).state, bed.starts()]).toEqual(["passed", ["1 a"]]);
    },
);

campaignTest(
    "an XRootD redirector without data servers is an outage",
    async (bed) => {
        const [port, cmsPort] = [await reservePort(), await reservePort()];
        const config = bed.write(
            "xrootd.conf",
            `all.role manager\nall.manager localhost:${cmsPort}\nall.export /data\nall.adminpath ${bed.dir}\nall.pidpath ${bed.dir}\nxrd.port ${port} if exec xrootd\n`,
        );
        await whileServing(bed, cmsPort, ["cmsd", "-c", config], () =>
            whileServing(bed, port, ["xrootd", "-c", config], async () => {
                const patience = "export XRD_REQUESTTIMEOUT=2 XRD_TIMEOUTRESOLUTION=1";
                const failure = await runSteps(bed, `${patience}; _download root://127.0.0.1:${port}//data/a in/a`);
                expect([failure, readFileSync(bed.path("task/_report"), "utf8")]).toEqual([
                    expect.stringContaining("Operation expired"),
                    "outage\n",
                ]);
            }),
        );
    },
    undefined,
    spawnSync("cmsd", ["-v"]).error === undefined,
);

campaignTest(
    "an upload to XRootD is compared with the server's checksum, if it has one",
    async (bed) => {
        mkdirSync(bed.path("store"));
        const wrong = bed.write("wrong.sh", "#!/bin/sh\necho 12345678\n");
        chmodSync(wrong, 0o755);
        for (const [setting, ending] of [
            ["", "stored"],
            ["xrootd.chksum adler32", "stored"],
            ["xrootd.chksum md5", "stored"],
            [`xrootd.chksum adler32 ${wrong}`, "the server reports another checksum: adler32 12345678"],
        ] as const) {
            const port = await reservePort();
            const config = bed.write("xrootd.conf", `${setting}\n`);
            await whileServing(
                bed,
                port,
                ["xrootd", "-p", String(port), "-a", bed.dir, "-c", config, bed.path("store")],
                async () => {
                    expect(
                        await upload(bed, `root://127.0.0.1:${port}/${bed.path("store")}`, String(port), LARGE),
                    ).toBe(ending);
                },
            );
        }
    },
    undefined,
    spawnSync("xrootd", ["-v"]).error === undefined,
);
