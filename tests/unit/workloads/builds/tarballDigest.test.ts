/** A campaign takes a tarball only with the digest from the store's ledger. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { sha256Of } from "../../../../programs/service/files";
import { ReleaseSource } from "../../../../workloads/campaigns/program/releases/source";
import { reservePort } from "../../../support/ports";

test("another tarball at the delivery's port is refused, although it comes with its own digest", async () => {
    const [dir, port] = [mkdtempSync(join(tmpdir(), "digest-")), await reservePort()];
    const url = `http://127.0.0.1:${port}/`;
    const delivered = { delivery: "web", format: "tarball", state: "delivered", sha256: sha256Of("built") };
    const ledger = { runs: [{ run: "r1", deliveries: [delivered] }], tags: [] };
    let tarball = "forged";
    const server = createServer(({ url: path = "" }, response) => {
        if (path.endsWith("ledger.json")) response.end(JSON.stringify(ledger));
        else response.end(path.endsWith(".sha256") ? sha256Of(tarball) : tarball);
    }).listen(port, "127.0.0.1");
    const source = new ReleaseSource({ store: url, build: "b", delivery: "web", format: "tarball" }, dir);
    const fetchRun = () =>
        source.fetchTarball({ run: "r1", version: "", format: "tarball", location: `${url}r1.tar.gz` });
    try {
        await expect(fetchRun()).rejects.toThrow("does not have the digest");
        expect(existsSync(join(dir, "r1.tar.gz"))).toBe(false);
        tarball = "built";
        expect(readFileSync((await fetchRun()) ?? "", "utf8")).toBe("built");
    } finally {
        server.close().closeAllConnections();
        rmSync(dir, { recursive: true });
    }
});
