/** What is built from a source that needs a login, with the real aliBuild, git and rsync, a delivery, and a campaign's download. */
import { existsSync, readFileSync } from "node:fs";
import { createServer, type Server } from "node:http";
import { join } from "node:path";
import type { BuildLedger } from "../../../../clients/releases/ledger";
import type { PublishedRun } from "../../../../clients/releases/types";
import { runCommand } from "../../../../programs/service/command";
import { startHttpServer } from "../../../../programs/service/httpServer";
import { writeRsyncConfig } from "../../../../workloads/builds/program/access";
import { Delivery } from "../../../../workloads/builds/program/delivery/delivery";
import { putText } from "../../../../workloads/builds/program/delivery/files";
import { deliveryRoutes } from "../../../../workloads/builds/program/delivery/serve";
import { deliverySchema } from "../../../../workloads/builds/program/delivery/settings";
import type { RunRecord } from "../../../../workloads/builds/program/runs";
import { ReleaseSource } from "../../../../workloads/campaigns/program/releases/source";
import { reservePort } from "../../../support/ports";
import { type Farm, recipeOf, startFarm, Upstream } from "../../../unit/workloads/builds/farm";

const BUILD = "daily.here";
const upstream = new Upstream();
const forge = createServer(({ url = "", headers }, response) => {
    const file = join(upstream.dir, url.replace(/\?.*/, "").replace(/^\/Closed/, "Closed/.git"));
    if (headers.authorization !== `Basic ${btoa("me:token")}`)
        response.writeHead(401, { "WWW-Authenticate": "Basic" }).end();
    else if (existsSync(file)) response.end(readFileSync(file));
    else response.writeHead(404).end();
});
let farm: Farm;
let delivery: Delivery;
let server: Server;
let deliveryUrl: string;

function write(name: string, text: string): string {
    putText(join(upstream.dir, name), text);
    return join(upstream.dir, name);
}

const identify = (part: string) => ({ part, keyFile: write(`keys/${part}`, `key of ${part}`) });

beforeAll(async () => {
    await upstream.start();
    const [forgePort, port] = [await reservePort(), await reservePort()];
    forge.listen(forgePort, "127.0.0.1");
    upstream.commit("Closed", { text: "unpublished" }, "v1");
    upstream.git("Closed", "update-server-info");
    upstream.commit("recipes", {
        "open.sh": recipeOf("Open"),
        "closed.sh": `${recipeOf("Closed", `http://127.0.0.1:${forgePort}/Closed`, ["Open"])}env\n`,
    });
    deliveryUrl = `http://127.0.0.1:${port}/`;
    const credentialFile = write("credentials", `http://me:token@127.0.0.1:${forgePort}\n`);
    farm = await startFarm(upstream, {}, undefined, {
        mirror: { everySec: 600, sources: { recipes: `${upstream.url}/recipes` }, credentialFile },
        ...{
            keysDir: join(upstream.dir, "keys"),
            tokenFile: write("token", "token"),
            deliveries: { web: deliveryUrl },
        },
        productionsFile: write("productions.json", JSON.stringify({ mc: deliveryUrl })),
    });
    const config = deliverySchema.parse({
        ...{ store: farm.url, builds: [BUILD], dir: join(farm.dir, "web"), tarballs: true, freeMiB: 0 },
        identity: identify("delivery-web"),
    });
    delivery = new Delivery({ config, signal: new AbortController().signal, log: () => undefined });
    server = await startHttpServer({ port }, deliveryRoutes(delivery));
    await deliver();
});
afterAll(() => {
    for (const one of [forge, server]) one.close().closeAllConnections();
    farm.stop();
    upstream.stop();
});

async function deliver(): Promise<void> {
    await delivery.deliverAll();
    await farm.store.watcher.watch();
}

/** The ways by which this test gets something of a run. */
async function listOpenWays({ run }: RunRecord, headers = {}): Promise<string[]> {
    const isServed = async (url: string): Promise<boolean> => (await fetch(url, { headers })).ok;
    const rsync = `rsync://127.0.0.1:${farm.store.config.ports.rsync}`;
    const isListed = async (module: string): Promise<boolean> =>
        (await runCommand("rsync", [`${rsync}/${module}/TARS/`], { env: { ...process.env, RSYNC_PASSWORD: "guess" } }))
            .code === 0;
    const ways = {
        http: await isServed(`${farm.url}/store/releases/${BUILD}/${run}.json`),
        log: await isServed(`${farm.url}/results/${run}/log/build.log`),
        rsync: (await isListed("store")) || (await isListed("packages")),
        tarball: await isServed(`${deliveryUrl}files/tarballs/${BUILD}/latest.tar.gz`),
    };
    return Object.entries(ways).flatMap(([way, isOpen]) => (isOpen ? way : []));
}

test("a store is public until it reads a private source; then it serves only builders, parts and named readers", async () => {
    const open = await farm.build(["Open"]);
    await deliver();
    expect(await listOpenWays(open)).toEqual(["http", "log", "rsync", "tarball"]);

    const closed = await farm.build(["Closed"]);
    await deliver();
    expect([farm.outputOf(closed), closed.packages.map(({ reused }) => reused)]).toEqual([
        "unpublished",
        [true, true, false],
    ]);
    expect(farm.logOf(closed, "Closed.log")).not.toContain("of-builder");
    expect([await listOpenWays(closed), delivery.status().troubles]).toEqual([[], []]);
    expect(await listOpenWays(closed, { authorization: "Bearer token" })).toEqual(["http", "log"]);

    const config = {
        store: farm.url,
        build: BUILD,
        delivery: "web",
        format: "tarball",
        identity: identify("production-mc"),
    } as const;
    const source = new ReleaseSource(config, join(farm.dir, "mc"));
    const release = source.locate((await source.listRuns())[0] as PublishedRun);
    expect(await source.fetchTarball(release)).toContain(closed.run);
    const ledger = (await (
        await fetch(`${farm.url}/releases/${BUILD}/ledger.json?part=production-mc`)
    ).json()) as BuildLedger;
    const ticket = ledger.runs[0]?.deliveries[0]?.ticket ?? "";
    expect([ticket.length, (await fetch(release.location, { headers: { "x-ticket": ticket } })).status]).toEqual([
        64, 403,
    ]);

    const failed = await farm.build(["Closed"], { qa: { command: "cat $INSTALLED/Closed/latest/out; false" } });
    const pages = ["/", "/status.json", `/results/${failed.run}/`, `/results/${failed.run}/run.json`];
    const texts = await Promise.all(pages.map(async (path) => (await fetch(farm.url + path)).text()));
    expect([failed.message, texts.join()]).toEqual([
        expect.stringContaining("unpublished"),
        expect.not.stringContaining("unpublished"),
    ]);

    for (const [network, ways] of [
        ["192.0.2.0/24", 0],
        ["127.0.0.0/8", 4],
    ] as const) {
        for (const part of [farm.store, delivery]) part.config.readers = [network];
        writeRsyncConfig(farm.store.config);
        expect(await listOpenWays(closed)).toHaveLength(ways);
    }
}, 180_000);
