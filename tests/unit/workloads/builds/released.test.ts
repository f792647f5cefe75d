/** The store and the delivery that version 1.4 has left in a lab: v1 is the latest, v2 was rejected, and v3 withdrawn. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, readlinkSync, rmSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Delivery } from "../../../../workloads/builds/program/delivery/delivery";
import { deliverySchema } from "../../../../workloads/builds/program/delivery/settings";
import { startPageServer } from "../../../../workloads/builds/program/serve";
import { storeSchema } from "../../../../workloads/builds/program/settings";
import { Store } from "../../../../workloads/builds/program/store";
import { MemoryEnsemble } from "../../../fakes/zooKeeperSession";

const BUILD = "tagged.lab";
const DECIDED = [
    ["v3", "withdrawn", false, "a trial"],
    ["v2", "rejected", false, undefined],
    ["v1", "released", true, undefined],
];

const top = mkdtempSync(join(tmpdir(), "released-store-"));
const zookeeper = new MemoryEnsemble();
beforeAll(() => void execFileSync("tar", ["-xzf", "tests/released/c46d03b/lab/releases.tgz", "-C", top]));
afterAll(() => rmSync(top, { recursive: true }));

async function openStore(dir: string): Promise<Store> {
    const config = storeSchema.parse({
        ...{ dir: join(top, dir), freeMiB: 0, ports: { rsync: 1, git: 2, page: 3 }, user: "builder" },
        ...{ secretsFile: join(top, "etc/mesos-builds/logins"), mirror: { everySec: 600, sources: {} } },
        chains: { [BUILD]: { validations: { physics: "" }, waitFor: ["physics"], pinned: [] } },
    });
    const store = new Store({ config, version: "test", log: () => undefined, inZooKeeper: zookeeper.connect });
    await store.watcher.saveChanges();
    await store.processRuns();
    return store;
}

const listDecided = ({ ledger }: Store): unknown[] =>
    ledger.list(BUILD).map(({ tag, standing, isLatest, decision }) => [tag, standing, isLatest, decision?.reason]);

test("they open with their decisions, which from then on survive the store's host", async () => {
    const store = await openStore("srv/builds");
    expect([listDecided(store), store.status().troubles]).toEqual([DECIDED, []]);
    const [withdrawn, , latest] = store.ledger.list(BUILD).map(({ run }) => run);

    const server = await startPageServer(0, store);
    const config = deliverySchema.parse({
        ...(JSON.parse(readFileSync(join(top, "etc/mesos-delivery/downloads.json"), "utf8")) as object),
        store: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
        ...{ dir: join(top, "var/lib/mesos-delivery/downloads"), identity: undefined },
    });
    const delivery = new Delivery({ config, signal: new AbortController().signal, log: () => undefined });
    expect(delivery.ledger.listWithdrawn(BUILD)).toEqual([withdrawn]);
    await delivery.deliverAll();
    server.close().closeAllConnections();
    const digest = readFileSync(join(config.dir, "files/tarballs", BUILD, `${latest}.sha256`), "utf8").split(" ")[0];
    expect(delivery.status()).toMatchObject({
        troubles: [],
        items: [{ standing: "rejected" }, { run: latest, state: "delivered", sha256: digest }],
    });
    expect(readlinkSync(join(config.dir, "files/tarballs", BUILD, "latest.tar.gz"))).toBe(`${latest}.tar.gz`);

    const successor = await openStore("new-host");
    expect([listDecided(successor), successor.ledger.findTag(BUILD, "v3")?.withdrawal?.by]).toEqual([
        DECIDED,
        "root@vm",
    ]);
});
