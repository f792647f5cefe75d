/** Large files go past the manager. A proxy in front of the campaign's server counts the bytes that really travel. */
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { chmodSync, readdirSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { sha256Of } from "../../../../programs/service/files";
import { type CampaignBed, campaignTest, production, someInstallations, waitFor } from "../../../support/campaignBed";
import { reservePort } from "../../../support/ports";

const MIB = 2 ** 20;

/** Tasks find `curl` in the PATH, and this one goes through the proxy. */
async function watchTransfers(bed: CampaignBed) {
    const [port, target] = [await reservePort(), Number(new URL(bed.url).port)];
    const seen = { fetchedBytes: 0, sentBytes: 0, paths: [] as string[] };
    const server = createServer((client) => {
        const upstream = connect(target, "127.0.0.1").on("data", (data) => (seen.fetchedBytes += data.length));
        client.once("data", (data) => seen.paths.push(data.toString().split(" ")[1] ?? ""));
        client.on("data", (data) => (seen.sentBytes += data.length));
        for (const socket of [client, upstream]) socket.on("error", () => undefined);
        client.pipe(upstream).pipe(client);
    });
    await once(server.listen(port, "127.0.0.1").unref(), "listening");
    chmodSync(bed.write("curl", `#!/bin/sh\nexec /usr/bin/curl "$@" --connect-to ::127.0.0.1:${port}\n`), 0o755);
    return { seen, environment: { PATH: `${bed.dir}:/usr/bin:/bin` } };
}

for (const installation of someInstallations("CCTools 7")) {
    campaignTest(
        `a common file travels once for each host, and results and inputs over HTTP, with ${installation}`,
        async (bed) => {
            const { seen, environment } = await watchTransfers(bed);
            const table = randomBytes(8 * MIB);
            const command = `${waitFor("go")}; { echo {seed}; head -c 1M table; } >{output}; echo spoiled 1<>table`;
            const merge = { command: "cat {inputs} >{output}" };
            await bed.start(production(6, "", { command, merge, files: [bed.write("table", table)], retries: 0 }));
            bed.addWorker("a", 2, environment);
            // Two workers of one host.
            for (const host of ["b", "c"])
                bed.addWorker(host, 1, { ...environment, WORKER_HOST_CACHE: bed.path("b.cache") });
            await bed.until(({ tasks }) => tasks.running === 4);
            bed.write("go");
            const { summary } = await bed.ended();
            const whole = Buffer.concat(
                [1, 2, 3, 4, 5, 6].flatMap((job) => [Buffer.from(`10${job}\n`), table.subarray(0, MIB)]),
            );
            const served = Buffer.from(await (await bed.ask("results/merged.out")).arrayBuffer());
            expect([summary?.merged?.[0]?.sha256, sha256Of(served)]).toEqual([sha256Of(whole), sha256Of(whole)]);
            expect([seen.fetchedBytes, seen.sentBytes].map((bytes) => Math.floor(bytes / MIB))).toEqual([
                2 * 8 + 6,
                12,
            ]);

            // An attempt that has ended can neither send nor fetch.
            const late = seen.paths.map((path) => fetch(new URL(path, bed.url), { method: "PUT", body: "late" }));
            expect(new Set((await Promise.all(late)).map(({ status }) => status))).toEqual(new Set([410]));
            expect(readdirSync(bed.current("_incoming"))).toEqual([]);
        },
        installation,
    );
}

campaignTest("a job does not get a copy that another has damaged in the host's cache", async (bed) => {
    const table = randomBytes(MIB);
    const work = (jobs: number) =>
        production(jobs, "", {
            command: ": {seed}; cp table {output}",
            allowIdenticalResults: true,
            files: [bed.write("table", table)],
            retries: 0,
        });
    await bed.run(work(1));
    writeFileSync(bed.path("a.cache", sha256Of(table)), randomBytes(MIB));
    const { summary } = await bed.run(work(2));
    expect(summary?.results.map(({ sha256 }) => sha256)).toEqual([sha256Of(table), sha256Of(table)]);
});

campaignTest("workers that cannot reach the server get and deliver their files through Work Queue", async (bed) => {
    const table = randomBytes(MIB);
    const merge = { command: `${waitFor("go")}; cat {inputs} >{output}` };
    const work = production(2, "", {
        command: ": {seed}; cp table {output}",
        allowIdenticalResults: true,
        merge,
        files: [bed.write("table", table)],
        retries: 0,
    });
    chmodSync(bed.write("curl", "#!/bin/sh\nexit 127\n"), 0o755);
    await bed.start(work);
    bed.addWorker("a", 2, { PATH: `${bed.dir}:/usr/bin:/bin` });
    await bed.until(({ warnings }) => warnings.some((text) => text.startsWith("tasks on a lack curl")));
    bed.write("go");
    expect((await bed.ended()).summary?.merged?.[0]?.sha256).toBe(sha256Of(Buffer.concat([table, table])));
});

campaignTest("if the page has a certificate, large files travel by HTTPS", async (bed) => {
    const { seen, environment } = await watchTransfers(bed);
    await bed.offerHttps();
    await bed.start(production(1, "", { command: ": {seed}; head -c 2M /dev/zero >{output}", retries: 0 }));
    bed.addWorker("a", 1, environment);
    expect((await bed.ended()).state).toBe("passed");
    expect([seen.sentBytes > 2 * MIB, seen.paths.join().includes("/transfers/")]).toEqual([true, false]);
});
