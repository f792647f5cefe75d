/** Credentials and remote storage, with real Work Queue, curl and XRootD. */
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { chmodSync, existsSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:https";
import { dirname } from "node:path/posix";
import { text } from "node:stream/consumers";
import { sha256Of } from "../../../../programs/service/files";
import { type CampaignBed, campaignTest, production, someInstallations, waitFor } from "../../../support/campaignBed";
import { isListening, reservePort } from "../../../support/ports";
import { until } from "../../../support/until";

function writeToken(bed: CampaignBed, name: string, lifeSec = 3600): void {
    const token = `e30.${Buffer.from(JSON.stringify({ exp: Date.now() / 1000 + lifeSec })).toString("base64url")}.${name}`;
    bed.write("token", `${token}\n`);
}

const readCopy = (bed: CampaignBed): string =>
    readFileSync(bed.path("out/.private/production-test/credentials/BEARER_TOKEN_FILE"), "utf8");

/**
 * The token is written again and again, because one with a short life could expire before the program has seen it. The
 * store accepts only the last one, so the program must have that.
 */
const renewToken = (bed: CampaignBed, name: string, lifeSec?: number): Promise<void> =>
    until(() => {
        const copy = readCopy(bed);
        const isCopied = copy.includes(`.${name}`) && copy === readFileSync(bed.path("token"), "utf8");
        if (!isCopied) writeToken(bed, name, lifeSec);
        return isCopied;
    });

const withToken = (bed: CampaignBed, more: object = {}) => ({
    credentials: [{ file: bed.path("token"), variable: "BEARER_TOKEN_FILE", ...more }],
});

/** A WebDAV store that accepts only the current token, and a file only in a folder that exists (RFC 4918, 9.3.1 and 9.7.1). */
async function startStore(bed: CampaignBed) {
    const request =
        "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=store -keyout key -out cert";
    execFileSync("openssl", [...request.split(" "), "-addext", "subjectAltName=IP:127.0.0.1"], {
        cwd: bed.dir,
        stdio: "ignore",
    });
    const files = new Map([["/", ""]]);
    const port = await reservePort();
    const server = createServer(
        { key: readFileSync(bed.path("key")), cert: readFileSync(bed.path("cert")) },
        (incoming, response) => {
            const path = incoming.url?.replace(/\/$/, "") ?? "";
            void text(incoming).then(async (body) => {
                if (incoming.method === "PUT" && body.startsWith("stale")) {
                    bed.write("stalled");
                    await until(() => existsSync(bed.path("flows")));
                }
                const isCurrent =
                    incoming.headers.authorization === `Bearer ${readFileSync(bed.path("token"), "utf8").trim()}`;
                if (existsSync(bed.path("down"))) response.writeHead(503).end();
                else if (!isCurrent || existsSync(bed.path("closed"))) response.writeHead(401).end();
                else if (incoming.method === "GET")
                    response.writeHead(files.has(path) ? 200 : 404).end(files.get(path));
                else if (!files.has(dirname(path))) response.writeHead(409).end();
                else {
                    files.set(path, body);
                    response.writeHead(201).end();
                }
            });
        },
    );
    await once(server.listen(port, "127.0.0.1").unref(), "listening");
    await bed.offerHttps();
    bed.addWorker("a", 1, { CURL_CA_BUNDLE: bed.path("cert") });
    return { url: `https://127.0.0.1:${port}`, files };
}

for (const installation of someInstallations("CCTools 7")) {
    campaignTest(
        `a token of one hour is renewed for new jobs and for the uploads of running ones, with ${installation}`,
        async (bed) => {
            writeToken(bed, "first");
            const { url, files } = await startStore(bed);
            const command = `echo {seed} >>$BED/starts; ${waitFor("go")}; cat $BEARER_TOKEN_FILE; echo $(stat -c %a $BEARER_TOKEN_FILE) $(cut -d. -f3 $BEARER_TOKEN_FILE) >{output}`;
            const merge = { command: "cat {inputs} >{output}" };
            await bed.start(
                production(2, "", { command, merge, retries: 0, upload: `${url}/sim/mb`, ...withToken(bed) }),
            );
            await bed.until(() => bed.starts().length === 1);
            await renewToken(bed, "renewed");
            bed.write("go");
            const { state, summary } = await bed.ended();
            expect([state, bed.starts()]).toEqual(["passed", ["101", "102"]]);
            expect(files.get(new URL(summary?.merged?.[0]?.url ?? "").pathname)).toBe("600 first\n600 renewed\n");
            expect(bed.listResults()).toEqual([
                "job-000001.out_uploaded",
                "job-000002.out_uploaded",
                "merge-1-00001.out_uploaded",
                "merged.out_uploaded",
            ]);
            expect(await bed.get("logs/job-000002.log")).toMatch(/^e30\.\*+\n/);
            await until(() => !existsSync(bed.path("out/.private/production-test/credentials")));
        },
        installation,
    );
}

campaignTest("a job whose upload fails for good is not computed again", async (bed) => {
    writeToken(bed, "first");
    const { url } = await startStore(bed);
    const closed = bed.write("closed");
    const { failures } = await bed.run(production(1, ":", { retries: 0, upload: `${url}/sim`, ...withToken(bed) }));
    expect(failures[0]?.cause).toMatch(/the upload to .* failed: the server answered 401/);
    rmSync(closed);
    expect([(await bed.run()).state, bed.starts()]).toEqual(["passed", ["1 a"]]);
});

campaignTest("a production goes on by itself after an outage of the storage", async (bed) => {
    writeToken(bed, "first");
    const { url, files } = await startStore(bed);
    const down = bed.write("down");
    await bed.start(production(3, ":", { retries: 0, upload: `${url}/sim`, ...withToken(bed) }));
    await bed.until(({ troubles }) => /^the storage is not available.* answered 503/.test(troubles.join()));
    await until(async () => (await bed.get("tasks.json")).includes("exit status 69"));
    rmSync(down);
    const { state, summary } = await bed.ended();
    expect([state, bed.starts().length]).toEqual(["passed", 3]);
    expect(summary?.results.map((one) => files.get(new URL(one.url ?? "").pathname))).toEqual([
        "101\n",
        "102\n",
        "103\n",
    ]);
});

campaignTest("a verification makes lost and damaged uploads again, but none while the storage is down", async (bed) => {
    writeToken(bed, "first");
    const { url, files } = await startStore(bed);
    const { summary } = await bed.run(production(3, ":", { upload: `${url}/sim`, ...withToken(bed) }));
    const paths = summary?.results.map((one) => new URL(one.url ?? "").pathname) ?? [];
    files.delete(paths[0] ?? "");
    files.set(paths[2] ?? "", "999\n");
    const down = bed.write("down");
    await bed.post("verify");
    expect(await bed.ended()).toMatchObject({
        state: "failed",
        troubles: [expect.stringMatching(/verification of remote files is stopped.* 503/)],
    });
    rmSync(down);
    await bed.post("retry");
    expect([(await bed.ended()).state, bed.starts().slice(3)]).toEqual(["passed", ["1 a", "3 a"]]);
    expect(paths.map((path) => files.get(path))).toEqual(["101\n", "102\n", "103\n"]);
});

campaignTest("a validation whose remote input was replaced no longer agrees", async (bed) => {
    writeToken(bed, "first");
    const { url, files } = await startStore(bed);
    files.set("/raw", "100\n").set("/archived", "100\n");
    const stages = [{ name: "compare", kind: "each", verdict: true, command: "diff -s reference {input} >{output}" }];
    const [inputs, reference] = [[`${url}/archived`, `${url}/raw`], bed.write("reference", "100\n")];
    await bed.run({ kind: "validation", inputs, files: [reference], stages, ...withToken(bed) });
    expect(await bed.get("inputs.txt")).toContain(`${url}/raw ${sha256Of("100\n")}\n`);
    files.set("/raw", "555\n").delete("/archived");
    await bed.post("verify");
    const outdated = { state: "failed", troubles: [expect.stringMatching(/^\S+raw has changed/)], needsNewRun: true };
    expect(await bed.ended()).toMatchObject(outdated);
    expect(await bed.run()).toMatchObject(outdated);
    files.set("/archived", "100\n");
    await bed.post("new-run");
    expect((await bed.ended()).summary?.verdict).toBe("differs");
});

campaignTest("an upload that arrives after its attempt was given up changes no accepted result", async (bed) => {
    writeToken(bed, "first");
    const { url, files } = await startStore(bed);
    const command = ": {seed}; if mkdir $BED/once; then echo stale; else echo accepted; fi >{output}";
    await bed.start(production(1, "", { command, upload: `${url}/sim`, ...withToken(bed) }));
    await until(() => existsSync(bed.path("stalled")));
    await bed.killWorker("a");
    bed.addWorker("b", 1, { CURL_CA_BUNDLE: bed.path("cert") });
    const [result] = (await bed.ended()).summary?.results ?? [];
    bed.write("flows");
    await until(() => [...files.values()].includes("stale\n"));
    expect([files.get(new URL(result?.url ?? "").pathname), result?.sha256]).toEqual([
        "accepted\n",
        sha256Of("accepted\n"),
    ]);
});

campaignTest("no job starts without a usable credential, and failures after its expiry do not count", async (bed) => {
    const work = (more?: object) =>
        production(1, `${waitFor("go")}; grep -q last $BEARER_TOKEN_FILE`, { retries: 0, ...withToken(bed, more) });
    const untilHeld = (reason: string) =>
        bed.until(({ state, troubles }) => state === "checking" && troubles.join().includes(reason));
    bed.write("token", "s3cret");
    await bed.offerHttps();
    await bed.start(work());
    bed.addWorker();
    await untilHeld("neither a proxy");
    writeToken(bed, "short", 280);
    await untilHeld("expires in less than 5 min");
    expect([bed.starts(), bed.log.includes("s3cret")]).toEqual([[], false]);
    bed.declare(work({ hours: 0 }));
    await bed.until(({ tasks }) => tasks.running === 1);
    await renewToken(bed, "dying", 3);
    await untilHeld("has expired");
    bed.write("go");
    await bed.until(({ tasks }) => tasks.running === 0);
    writeToken(bed, "last");
    expect(await bed.ended()).toMatchObject({ state: "passed", tasks: { retried: 0 } });
});

campaignTest(
    "inputs come from XRootD, and only the last stage is uploaded",
    async (bed) => {
        const [port, store] = [await reservePort(), bed.path("store")];
        mkdirSync(store);
        [bed.dir, store].forEach((path) => chmodSync(path, 0o777));
        // It refuses to run as root.
        const user = process.getuid?.() === 0 ? { uid: 65534, gid: 65534 } : {};
        const server = spawn("xrootd", ["-p", String(port), "-a", store, store], {
            cwd: store,
            stdio: "ignore",
            ...user,
        });
        try {
            await until(() => isListening(port));
            const url = `root://127.0.0.1:${port}/${store}`;
            const stages = [
                { name: "reco", kind: "each", command: "grep -H . {input} >{output}" },
                { name: "sum", kind: "merge", command: "cat {inputs} >{output}" },
            ];
            const inputs = [bed.write("local.root", "1"), `${url}/remote.root`];
            const { failures } = await bed.run({
                kind: "validation",
                inputs,
                stages,
                retries: 0,
                upload: `${url}/up/`,
            });
            expect(failures[0]?.cause).toMatch(/the download of root:.* failed: .*no such file/i);
            bed.write("store/remote.root", "2");
            await bed.post("retry");
            const [result] = (await bed.ended()).summary?.results ?? [];
            const content = "in/00001/local.root:1\nin/00002/remote.root:2\n";
            expect(result).toMatchObject({ sha256: sha256Of(content), bytes: content.length });
            expect(readFileSync(result?.url?.replace(url, store) ?? "", "utf8")).toBe(content);
            expect(bed.listResults()).toEqual([
                "merged.out_uploaded",
                "reco-00001.out",
                "reco-00002.out",
                "sum-1-00001.out_uploaded",
            ]);
            const uploaded = result?.url?.replace(url, store) ?? "";
            rmSync(uploaded);
            await bed.post("verify");
            expect([(await bed.ended()).state, readFileSync(uploaded, "utf8")]).toEqual(["passed", content]);
        } finally {
            server.kill("SIGKILL");
        }
    },
    undefined,
    spawnSync("xrootd", ["-v"]).error === undefined,
);
