/** The check before a run, with the hosts' own code against a server whose files are partly gone. */
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { RecordedResource } from "../../../clients/pulumiState";
import type { Ssh } from "../../../clients/ssh/ssh";
import type { JsonObject } from "../../../common/json";
import { listInstallations, listUploads } from "../../../components/shared/packageGuard";
import { checkPackages } from "../../../provider/functions/checkPackages";
import { suggestSchedulerSource } from "../../../provider/host/downloads";
import { InstallationSimulator } from "../../../provider/host/simulation";
import { listServices } from "../../../site/plan/services";
import { runLibrary } from "../../support/hostLibrary";
import { hostTest } from "../../support/hostTest";
import { changed, planOf, type Tree } from "../site/sites";

const dir = mkdtempSync(join(tmpdir(), "sources-"));
const server = createServer(({ url = "" }, response) => {
    response.writeHead(Number(/\/(\d{3})\b/.exec(url)?.[1] ?? 404)).end();
});
const at = (path: string): string => `http://127.0.0.1:${(server.address() as AddressInfo).port}/${path}`;
const file = (source: string, digit: number) => ({ source, sha256: `${digit}`.repeat(64) });

beforeAll(() => once(server.listen(0, "127.0.0.1"), "listening"));
afterAll(() => {
    server.close();
    rmSync(dir, { recursive: true });
});

/** This machine's package manager is left alone. */
async function runCommand(_host: string, _connection: unknown, _command: string, { stdin }: { stdin: string }) {
    const call = stdin.trimEnd().split("\n").at(-1) ?? "";
    const code = `simulate_installation = lambda request: {"kind": "possible", "unmatched": []}\n${call}`;
    return JSON.stringify(await runLibrary(dir, code));
}

function preview(changes: Tree, { isDeployed = false, setup = [] as { host: string }[] } = {}) {
    const frameworks = { marathon: { roles: ["services"] }, metronome: { roles: ["jobs"] } };
    const plan = planOf(changed({ frameworks, ...changes }));
    const recorded: RecordedResource[] = listServices(plan)
        .filter(() => isDeployed)
        .map((spec) => ({ urn: "", type: "mesos:index:HostConfig", inputs: spec as unknown as JsonObject }));
    const run = { plan, setup, recorded };
    const installations = listInstallations(run, []).filter(({ host }) => host === "bm1");
    return checkPackages(new InstallationSimulator({ runCommand } as unknown as Ssh))({
        installations: JSON.stringify(installations),
        uploads: JSON.stringify(listUploads(run)),
    });
}

const goneSources = (): Tree => ({
    distribution: { kind: "package", ...file(at("410/mesos.deb").replace("//", "//me:s3cret@"), 1) },
    "zookeeper tarball": file(at("200/zookeeper.tgz"), 2),
    marathon: { members: ["bm1", "bm2"], tarball: file(join(dir, "none.tgz"), 3) },
    metronome: { members: ["bm1"], packageFile: file(at("403/metronome.deb?signature=s3cret"), 4) },
});

hostTest("python3")("one preview names every source that is gone, and what the site can do without it", async () => {
    const result = await preview(goneSources());
    expect(result["faults"]).toEqual([
        expect.stringMatching(/^bm1: .* Mesos from \S+mesos.deb: HTTP Error 410.*\n.*no site runs without Mesos/),
        expect.stringMatching(
            /^bm1: .* Metronome from \S+metronome.deb: HTTP Error 403.*\n.*everything except scheduled jobs/,
        ),
        expect.stringMatching(/^bm1, bm2: .* Marathon from \S+none.tgz: .* no such file\n.*everything except apps/),
    ]);
    expect(JSON.stringify(result)).not.toContain("s3cret");
});

hostTest("python3")("a deployed site needs none of its sources", async () => {
    expect(await preview(goneSources(), { isDeployed: true })).toMatchObject({ faults: [], warnings: [] });
});

hostTest("python3")("a host with setup scripts only gets a warning, and a file that exists gets none", async () => {
    writeFileSync(join(dir, "marathon.tgz"), "");
    const sources = {
        marathon: { members: ["bm1"], tarball: file(join(dir, "marathon.tgz"), 3) },
        metronome: { members: ["bm1"], tarball: file(at("404/metronome.tgz"), 4) },
    };
    expect(await preview(sources, { setup: [{ host: "bm1" }] })).toMatchObject({
        faults: [],
        warnings: [expect.stringContaining("setup scripts change it, cannot fetch Metronome")],
    });
});

hostTest("python3")("a registry may ask for a login only if the site has one", async () => {
    const downloads = [200, 401, 404].flatMap((status) =>
        [{}, { loginFile: "/login" }].map((login) => ({
            ...file(`${at(`v2/${status}`)}:tag`, 1),
            image: { digest: "sha256:1", ...login },
        })),
    );
    const code = `print(json.dumps([explain_unreachable(one) for one in ${JSON.stringify(downloads)}]))`;
    const gone = expect.stringContaining("HTTP 404") as string;
    expect(await runLibrary(dir, code)).toEqual([null, null, expect.stringContaining("loginSecret"), null, gone, gone]);
});

test.each([
    [
        "E: Unable to locate package marathon\nE: Unable to locate package metronome",
        /everything except apps.*\n.*everything except scheduled jobs/,
    ],
    ["E: Version '1.11.30' for 'marathon' was not found", /everything except apps/],
    ["Error: Unable to find a match: restic metronome", /^give `metronome`/],
    ["E: Unable to locate package marathon-lb", /^$/],
])("advice for %j", (reason, advice) => {
    expect(suggestSchedulerSource(reason) ?? "").toMatch(advice);
});
