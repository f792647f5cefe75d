/** A campaign with its own password: who gets its tasks, what others can read, and what crosses the network. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, existsSync, mkdirSync, readdirSync, statSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { makeAuthority } from "../../../../clients/x509/issue";
import { sha256Of } from "../../../../programs/service/files";
import type { Status } from "../../../../workloads/campaigns/program/api";
import { askManager } from "../../../../workloads/workQueue/program/managers";
import { describeWorkerTask } from "../../../../workloads/workQueue/program/task";
import { type CampaignBed, campaignTest, installations, production } from "../../../support/campaignBed";
import { until } from "../../../support/until";
import { createConfig, SAME, toManager } from "../../../unit/workloads/workQueue/samples";
import { JOB_SIZE } from "../workQueue/taskBed";

const PATIENCE_MS = 90_000;
const CLAIMS = Buffer.from(JSON.stringify({ exp: 4_000_000_000, sub: "robot" })).toString("base64url");
const CREDENTIAL = `eyJhbGciOiJub25lIn0.${CLAIMS}.signature-of-the-robot`;

/** Runs the Mesos task that the framework makes for the campaign, without its change of user. @returns what ends it */
function startOwnWorker(bed: CampaignBed, port: number, tls: boolean): () => void {
    const sandbox = bed.path("sandbox");
    mkdirSync(sandbox, { mode: 0o755 });
    const own = { user: "u", passwordFile: "", passwordFileOnAgents: bed.path("password"), hostCache: bed.path("c") };
    const manager = { ...toManager({ ...SAME, port, version: "" }), tls, declared: { host: "127.0.0.1", port, own } };
    const worker = `${bed.bin}/work_queue_worker`;
    const config = createConfig({ worker, idleSec: 120, authoritiesFileOnAgents: bed.path("site.pem") });
    const { command } = describeWorkerTask("id", "production-test", JOB_SIZE, config, manager);
    const variables = (command?.environment?.variables ?? []).map(({ name, value }) => [name, value] as const);
    const PATH = `${bed.dir}:${process.env["PATH"] ?? ""}`;
    const env = {
        ...process.env,
        ...Object.fromEntries(variables),
        PATH,
        MESOS_SANDBOX: sandbox,
        BED: bed.dir,
        WHO: "own",
    };
    const task = spawn("/bin/sh", ["-c", command?.value ?? ""], { env, stdio: "ignore" });
    return () => task.kill("SIGKILL");
}

/** Passes connections on to a port, and keeps all that travels in either direction. */
async function startTap(port: number): Promise<{ port: number; read(): string; close(): void }> {
    let seen = "";
    const server = createServer((near) => {
        const far = connect(port, "127.0.0.1");
        for (const [from, to] of [
            [near, far],
            [far, near],
        ] as const)
            from.on("data", (data) => (seen += data.toString("latin1")))
                .on("error", () => to.destroy())
                .pipe(to);
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    return { port: (server.address() as AddressInfo).port, read: () => seen, close: () => server.close() };
}

const ask = (bed: CampaignBed, question: "queue_status" | "task_status", tls = false): Promise<unknown> =>
    askManager(`127.0.0.1:${bed.port}`, question, { timeoutMs: 60_000, password: "secret", tls }).catch(() => []);

for (const installation of installations)
    campaignTest(
        `${installation}: only its own workers get its tasks, and their output is private`,
        async (bed) => {
            const command = "echo $WHO >>$BED/starts; echo {seed} >{output}; echo confidential; exit 3";
            await bed.start(production(1, "", { command, retries: 0 }), { isPrivate: true });
            // It passes the check of the password, and lacks what the framework's workers add.
            bed.addWorker("a", 1, { WHO: "stranger" });
            const hasRoom = async (): Promise<boolean> =>
                /"cores_total":2/.test(JSON.stringify(await ask(bed, "queue_status")));
            await until(hasRoom, PATIENCE_MS);
            const told = JSON.stringify([await ask(bed, "queue_status"), await ask(bed, "task_status")]);
            expect(told).not.toMatch(/[\da-f]{64}/);
            const stop = startOwnWorker(bed, bed.port, false);
            const { summary } = await bed.ended().finally(stop);
            expect(bed.starts()).toEqual(["own"]);

            expect(summary?.failures[0]?.lastLines).toContain("confidential");
            const forAll = await (await bed.ask("status.json", { headers: {} })).text();
            expect((JSON.parse(forAll) as Status).summary?.failures).toHaveLength(1);
            await until(() => existsSync(bed.current("summary.html")), PATIENCE_MS);
            expect(forAll + bed.read("summary.html")).not.toContain("confidential");
            expect([statSync(bed.current()).mode & 0o007, statSync(bed.path("sandbox")).mode & 0o077]).toEqual([0, 0]);
        },
        installation,
    );

campaignTest("a production that becomes private keeps its finished jobs, and closes its folder", async (bed) => {
    await bed.run(production(2));
    await bed.killWorker("a");
    await bed.start(production(3), { isPrivate: true });
    await until(async () => JSON.stringify(await ask(bed, "task_status")) !== "[]", PATIENCE_MS);
    const stop = startOwnWorker(bed, bed.port, false);
    expect((await bed.ended().finally(stop)).tasks.done).toBe(3);
    expect([bed.starts().length, statSync(bed.current()).mode & 0o007]).toEqual([3, 0]);
});

/** Its only job puts a digest of its credential into its result. */
const withCredential = (bed: CampaignBed): object =>
    production(1, "", {
        command: ': {seed}; sha256sum <"$BEARER_TOKEN_FILE" >{output}',
        credentials: [{ file: bed.write("robot-token", CREDENTIAL), variable: "BEARER_TOKEN_FILE" }],
        retries: 0,
    });

for (const [installation, canEncrypt] of [
    ["CCTools 7", true],
    ["Debian's CCTools", false],
] as const)
    campaignTest(
        `${installation}: a capture of a job's connections has neither its credential nor the means to fetch it`,
        async (bed) => {
            await bed.offerHttps();
            await bed.start(withCredential(bed), { isPrivate: true, tls: "wanted" });
            await until(async () => JSON.stringify(await ask(bed, "task_status", canEncrypt)) !== "[]", PATIENCE_MS);
            const [queue, page] = [await startTap(bed.port), await startTap(Number(new URL(bed.url).port))];
            const curl = `#!/bin/sh\nexec /usr/bin/curl "$@" --connect-to ::127.0.0.1:${page.port}\n`;
            chmodSync(bed.write("curl", curl), 0o755);
            const [attempt = ""] = readdirSync(bed.current("_incoming"));
            const offered = bed.current("_incoming", attempt, "get");
            const logins = existsSync(offered) ? readdirSync(offered) : [];
            // A client that says nothing must not hold the manager up.
            const silent = connect(bed.port, "127.0.0.1").on("error", () => undefined);
            const stop = startOwnWorker(bed, queue.port, canEncrypt);
            const { warnings } = await bed.ended().finally(() => {
                stop();
                for (const tap of [queue, page]) tap.close();
                silent.destroy();
            });
            const capture = queue.read() + page.read();
            expect([CLAIMS, ...logins].filter((secret) => capture.includes(secret))).toEqual([]);
            expect([bed.read(`results/${bed.listResults()[0]}`), warnings]).toEqual([
                `${sha256Of(CREDENTIAL)}  -\n`,
                [],
            ]);
            // The capture would have shown them.
            expect([logins.length, queue.read().includes(attempt), page.read() !== ""]).toEqual([1, !canEncrypt, true]);
        },
        installation,
    );

campaignTest("a job gets no credential without its agent's password and authority", async (bed) => {
    await bed.offerHttps();
    const other = await makeAuthority({ organisation: "test", name: "other", days: 1 }, Date.now());
    const unfetched = "the credential BEARER_TOKEN_FILE could not be fetched from https://127.0.0.1";
    await bed.start(withCredential(bed));
    for (const [environment, cause] of [
        [{ WORKER_PASSWORD_FILE: bed.write("wrong", "wrong") }, unfetched],
        [{ WORKER_AUTHORITIES_FILE: bed.write("other.pem", other.certificate) }, unfetched],
        [{ WORKER_AUTHORITIES_FILE: "" }, "this worker cannot fetch credentials"],
    ] as const) {
        bed.addWorker("a", 1, environment);
        const { state, failures } = await bed.ended();
        expect([state, failures[0]?.cause]).toEqual(["failed", expect.stringContaining(cause)]);
        await bed.killWorker("a");
        await bed.post("retry");
        await bed.until((status) => status.state !== "failed");
    }
});

campaignTest("with TLS required, a CCTools that cannot encrypt sends nothing", async (bed) => {
    await bed.start(production(1), { tls: "required" });
    bed.addWorker();
    await bed.until(({ troubles }) => troubles.some((text) => text.includes("this CCTools cannot encrypt")));
    expect(bed.starts()).toEqual([]);
});
