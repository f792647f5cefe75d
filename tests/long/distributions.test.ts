/** Mesos changes its release on a running site, and then comes as one package file and as a built tree. */
import { createHash } from "node:crypto";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { agentIds, agents, ask, leadingMaster } from "../e2e/support/endpoints";
import { DIARY, expectUninterrupted, Framework, tearDownFrameworks } from "../e2e/support/framework";
import { History } from "../e2e/support/history";
import { AGENTS, invocations, on, QUORUM } from "../e2e/support/hosts";
import { LAB } from "../e2e/support/places";
import { must } from "../e2e/support/processes";
import { expectRolled } from "../e2e/support/rolled";
import { healthy } from "../e2e/support/site";
import { declare, destroy, failingUp, preview, type Site, up } from "../e2e/support/stack";
import { asProgram, resetLab, startFrom } from "../e2e/support/startingPoints";

startFrom(asProgram());

afterEach(tearDownFrameworks);

const pin = (version: string, change: (site: Site) => void = () => undefined): void =>
    void declare((site) => {
        Object.assign(site["distribution"] as object, { version: `${version}-1~lab1` });
        change(site);
    });

/** What masters and agents say themselves. */
async function versions(): Promise<string[]> {
    const ports = [...QUORUM.map((host) => [host, 5050] as const), ...AGENTS.map((host) => [host, 5051] as const)];
    const said = await Promise.all(ports.map(([host, port]) => ask(host, port, "/version")));
    return [...new Set(said.map(({ body }) => (JSON.parse(body) as { version: string }).version))];
}

const dir = mkdtempSync(join(tmpdir(), "pulumi-mesos-distribution-"));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

const sha256 = (file: string): string => createHash("sha256").update(readFileSync(file)).digest("hex");

function packageFile(): string {
    const repository = join(LAB, "repository");
    const name = readdirSync(repository).find((file) => /^mesos_1\.11\.0.*\.deb$/.test(file));
    if (name === undefined) {
        throw new Error(`no Mesos package in ${repository}`);
    }
    return join(repository, name);
}

/** A tree as `make install` under a prefix leaves it: sbin, libexec/mesos, lib/mesos. */
async function tarball(): Promise<string> {
    const tree = join(dir, "tree");
    await must("dpkg-deb", ["-x", packageFile(), tree]);
    const file = join(dir, "mesos-1.11.0.tar.gz");
    await must("tar", ["-C", join(tree, "usr"), "-czf", file, "sbin", "libexec", "lib"]);
    return file;
}

/** One server and one agent, made from nothing. */
async function smallSite(distribution: Record<string, unknown>): Promise<void> {
    await destroy();
    for (const host of ["bm1", "bm4"]) {
        await on(host, "apt-get -qq purge -y mesos >/dev/null 2>&1; rm -rf /opt/mesos");
    }
    declare((site) => {
        site["distribution"] = distribution;
        site.zookeeper.members = { bm1: 1 };
        site.masters.members = ["bm1"];
        const build = site.pools["build"];
        site.pools = build === undefined ? {} : { build: { ...build, hosts: ["bm4"] } };
    });
    await up();
    await healthy(["bm4"], { quorum: ["bm1"] });
    expect(((await agents()) ?? []).map(({ hostname }) => hostname)).toEqual(["bm4"]);
    await preview("--expect-no-changes");
    await up("--refresh", "--expect-no-changes");
}

const program = async (host: string, unit: string): Promise<string> =>
    (await on(host, `readlink /proc/$(systemctl show -P MainPID ${unit}.service)/exe`)).trim();

test("Mesos 1.11.0 to 1.10.0 and back: masters followers first, agents keep ids and tasks, never with another configuration", async () => {
    await healthy();
    const ids = await agentIds();
    const framework = await Framework.subscribe();
    for (const host of AGENTS) await framework.launch(`lasting-${host}`, host, DIARY);
    expect(await versions()).toEqual(["1.11.0"]);

    // What runs is what is declared now: nothing restarts.
    const lives = await invocations();
    pin("1.11.0");
    await up();
    expect(await invocations()).toEqual(lives);

    for (const version of ["1.10.0", "1.11.0"]) {
        pin(version, (site) => (site.masters["maxCompletedFrameworks"] = 33));
        const before = await invocations();
        expect(await failingUp()).toMatch(/the version and the configuration change in the same run/);
        expect(await invocations()).toEqual(before);

        pin(version);
        const leader = await leadingMaster();
        expect(await preview()).toMatch(
            new RegExp(`${leader ?? ""}: restarts mesos-master.service.*turn 3 of 3, the leader`),
        );
        const history = await History.during(() => up());
        await expectRolled(history, "mesos-master");
        await healthy();
        expect(await versions()).toEqual([version]);
        expect(await agentIds()).toEqual(ids);
        for (const host of AGENTS) {
            expect(framework.stateOf(`lasting-${host}`)).toBe("TASK_RUNNING");
            await expectUninterrupted(host, `lasting-${host}`);
            expect((await on(host, "dpkg-query -W -f '${Version}' mesos")).trim()).toBe(`${version}-1~lab1`);
        }
    }
});

test("a package file from the administrator's machine", async () => {
    const source = packageFile();
    await smallSite({ kind: "package", source, sha256: sha256(source) });
    expect((await on("bm4", "dpkg-query -W -f '${Version}' mesos")).trim()).toMatch(/^1\.11\.0-/);
    expect(await program("bm4", "mesos-agent")).toBe("/usr/lib/mesos/mesos-host");

    await on(
        "bm4",
        "systemctl stop mesos-agent; apt-get -qq purge -y --allow-change-held-packages mesos >/dev/null 2>&1",
    );
    expect(await up("--refresh")).toMatch(/bm4: .*installed mesos_1/);
    await healthy(["bm4"], { quorum: ["bm1"] });
});

test("a tarball under a prefix of its own", async () => {
    await resetLab();
    const source = await tarball();
    await smallSite({ kind: "tarball", source, sha256: sha256(source), prefix: "/opt/mesos" });
    expect((await on("bm4", "dpkg-query -W mesos 2>/dev/null || true")).trim()).toBe("");
    expect(await program("bm1", "mesos-master")).toMatch(/^\/opt\/mesos\//);
    expect(await program("bm4", "mesos-agent")).toMatch(/^\/opt\/mesos\//);
});
