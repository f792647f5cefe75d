/** All hosts of a small site are lost, and so are its apt and dnf repositories, their key, its registry and a package file. */
import { once } from "node:events";
import {
    copyFileSync,
    createReadStream,
    existsSync,
    mkdtempSync,
    readdirSync,
    readFileSync,
    rmSync,
    statSync,
} from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { schedulerSource } from "../../lab/schedulers";
import type { Manifest } from "../../operations/rescue/manifest";
import { addressOf, AGENTS, lab, on, PREFIX } from "../e2e/support/hosts";
import { copyDir, LAB } from "../e2e/support/places";
import { must } from "../e2e/support/processes";
import { Registry } from "../e2e/support/registry";
import { describeFile, KEY_URL, PACKAGES_URL, schedulerArchive, serveKey } from "../e2e/support/releases";
import { forgetStack, refused, succeeds } from "../e2e/support/rescue";
import { declare, destroy, up } from "../e2e/support/stack";
import { listRunning, mustVerb } from "../e2e/support/verbs";
import { write } from "../e2e/support/work";

const [SERVER, WORKER] = [`${PREFIX}7`, `${PREFIX}8`];
const LOGIN = "site:word-of-the-registry";
const REPOSITORY = join(LAB, "repository");
const BRIDGE = new URL(PACKAGES_URL).hostname;
const dir = mkdtempSync(join(tmpdir(), "lost-sources-"));
const [KEY, STORE, METRONOME] = [join(dir, "key"), join(dir, "store"), join(dir, "metronome.deb")];
const registry = new Registry(AGENTS[2], LOGIN, [SERVER]);

let isGone = false;
const publisher = createServer(({ url = "" }, response) => {
    const file = join(REPOSITORY, join("/", decodeURIComponent(url)));
    if (isGone || !existsSync(file)) response.writeHead(404, { "Content-Length": 0 }).end();
    else createReadStream(file).pipe(response.writeHead(200, { "Content-Length": statSync(file).size }));
});

const findPackage = (start: string): string =>
    join(REPOSITORY, readdirSync(REPOSITORY).find((name) => name.startsWith(start)) ?? start);
const listCopies = (): string[] => readdirSync(STORE).filter((name) => name.includes("-program-"));

async function addHosts(): Promise<void> {
    await lab("add", SERVER);
    await lab("add", WORKER, "--os", "el9");
}

async function declareSite(): Promise<void> {
    const url = `http://${BRIDGE}:${(publisher.address() as AddressInfo).port}`;
    const key = readFileSync(join(REPOSITORY, "key.asc"), "utf8");
    const dnf = { kind: "dnf", repository: `${url}/rpm/mesos`, key, version: "1.11.0" };
    const image = await registry.pushRelease("marathon", await schedulerArchive("marathon"));
    const { program } = schedulerSource("metronome", {});
    copyFileSync(findPackage("metronome-stand-in_"), METRONOME);
    await must("age-keygen", ["-o", KEY]);
    write("apps", "idle", { id: "/idle", cmd: "sleep 3600", cpus: 0.1, mem: 32 });
    write("jobs", "tick", { id: "tick", run: { cmd: "true", cpus: 0.1, mem: 32, disk: 0 } });
    declare((site) =>
        Object.assign(site, {
            hosts: Object.fromEntries(
                [SERVER, WORKER].map((host) => [host, { kind: "bareMetal", address: addressOf(host) }]),
            ),
            distribution: { kind: "apt", repository: `deb ${url} ./`, key: KEY_URL },
            zookeeper: { ...site.zookeeper, members: { [SERVER]: 1 } },
            masters: { ...site.masters, members: [SERVER] },
            pools: { el: { ...site.pools["build"], hosts: [WORKER], distribution: dnf } },
            marathon: { members: [SERVER], image: { ...image, loginSecret: "e2e-login" } },
            metronome: { members: [SERVER], packageFile: describeFile(METRONOME), program, principal: "marathon" },
            backup: { recipients: readFileSync(KEY, "utf8").match(/age1\w+/g), to: STORE },
            apps: ["e2e-apps"],
            jobs: ["e2e-jobs"],
        }),
    );
    const set = ["toolchain/pulumi.mjs", "config", "set", "--stack", "lab", "--secret", "e2e-login"];
    await must(process.execPath, set, { cwd: copyDir(), input: LOGIN });
}

beforeAll(async () => {
    declare();
    await destroy();
    await addHosts();
    await once(publisher.listen(0, BRIDGE), "listening");
    await serveKey(SERVER);
    await registry.start();
    await declareSite();
    await up();
});
afterAll(() => {
    publisher.close();
    registry.remove();
    rmSync(dir, { recursive: true });
});

test("only an RPM needs its source for the first backup, which stores the data all the same", async () => {
    // `up` has saved the programs while their sources were there.
    expect(listCopies()).toHaveLength(4);
    for (const name of readdirSync(STORE)) rmSync(join(STORE, name), { recursive: true });
    await registry.stop();
    rmSync(METRONOME);
    const setEnabled = (value: number) =>
        on(WORKER, `sed -i s/enabled=./enabled=${value}/ /etc/yum.repos.d/mesos.repo`);
    await setEnabled(0);
    const text = await refused("backup").finally(() => setEnabled(1));
    expect(text).toMatch(/stored with all data, but lacks programs:\n +mesos 1.11.0-1 .* put its .rpm file into/);
    expect(listCopies()).toHaveLength(3);
});

test("the next backup adds only what is missing, and has the original packages", async () => {
    const name = (await mustVerb("backup")).trim();
    const { programs = [] } = JSON.parse(readFileSync(join(STORE, name, "manifest.json"), "utf8")) as Manifest;
    const originals = [findPackage("mesos_1.11.0"), join(REPOSITORY, "rpm/mesos/mesos-1.11.0-1.x86_64.rpm")];
    expect(programs.filter((kept) => kept.name === "mesos")).toMatchObject(
        originals.map((file) => ({ sha256: describeFile(file).sha256 })),
    );
    expect(listCopies()).toHaveLength(4);
    expect((await succeeds("backup", "inspect", "-i", KEY)).match(/^ {2}program /gm)).toHaveLength(4);
});

test("restore rebuilds the site without any of its sources", async () => {
    isGone = true;
    for (const host of [SERVER, WORKER]) await lab("remove", host);
    await addHosts();
    await forgetStack();
    expect(await succeeds("restore", "-i", KEY)).not.toContain("will need the source");
    // The lab's own repository, which stands for Debian's, has Mesos too.
    expect(await on(SERVER, "cat /var/log/apt/history.log")).toContain("/programs/mesos.deb");
    expect(await listRunning("/idle")).toHaveLength(1);
    expect(JSON.parse(await mustVerb("run", "tick", "--wait", "--json"))).toMatchObject({ state: "succeeded" });
});

test("afterwards, up changes nothing and a backup copies nothing", async () => {
    await up("--refresh", "--expect-no-changes");
    expect((await succeeds("backup")).match(/already stored/g)).toHaveLength(4);
});
