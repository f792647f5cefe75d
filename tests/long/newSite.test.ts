/**
 * What a new user does: `init`, remove the # of its settings, enter addresses and sources, `pin`, `up`. The lab's own Mesos has no
 * Docker executor, so there the Mesos containerizer runs the app's image.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { mesosDistribution, realMesos } from "../../lab/site";
import { addressOf, AGENTS, on, QUORUM } from "../e2e/support/hosts";
import { load } from "../e2e/support/load";
import { copyDir, LAB } from "../e2e/support/places";
import { must } from "../e2e/support/processes";
import { Registry } from "../e2e/support/registry";
import { schedulerArchive } from "../e2e/support/releases";
import { lose } from "../e2e/support/rescue";
import { secretsIn } from "../e2e/support/secrets";
import { declare, destroy, exportState, type Site, up } from "../e2e/support/stack";
import { eventually, pause } from "../e2e/support/steps";
import { mustVerb, tryVerb } from "../e2e/support/verbs";
import { write } from "../e2e/support/work";

const PASSWORD = "word-of-the-registry";
const [SERVER] = QUORUM;
const [WORKER, , REGISTRY_HOST] = AGENTS;
const MEMBERS = [...QUORUM, WORKER];
/** What the lab's hosts have, and a minimal Debian has not. */
const EXTRAS = "iproute2 iputils-ping python3-apt ca-certificates curl sudo less netcat-openbsd";
const hasDocker = realMesos() !== undefined;
const registry = new Registry(REGISTRY_HOST, `site:${PASSWORD}`, MEMBERS);
const dir = mkdtempSync(join(tmpdir(), "new-site-"));

beforeAll(async () => {
    declare();
    await destroy();
    await lose(...MEMBERS);
    for (const host of MEMBERS)
        await on(host, `DEBIAN_FRONTEND=noninteractive SUDO_FORCE_REMOVE=yes apt-get -qy purge ${EXTRAS}`);
    await registry.start();
});
afterAll(() => {
    registry.remove();
    rmSync(dir, { recursive: true });
});

async function runInit(): Promise<Site> {
    await must(process.execPath, [
        ...[join(copyDir(), "cli/pulumi-mesos.mjs"), "init", "lab", "--cwd", dir],
        ...["--masters", QUORUM.map(addressOf).join(), "--agents", addressOf(WORKER)],
        ...["--key", join(LAB, "id_ed25519"), "--host-keys", join(LAB, "known_hosts")],
    ]);
    const text = readFileSync(join(dir, "Pulumi.lab.yaml"), "utf8").replace(/^( +)# (?= *[a-z]\w*:)/gm, "$1");
    return (parse(text) as { config: { "pulumi-mesos:site": Site } }).config["pulumi-mesos:site"];
}

function declareSources(site: Site, marathon: string, metronome: string): void {
    const login = { loginSecret: "e2e-login" };
    const distribution = mesosDistribution();
    const pool = site.pools["work"] ?? {};
    Object.assign(site, { distribution, apps: ["e2e-apps"], jobs: ["e2e-jobs"] });
    Object.assign(site["marathon"] ?? {}, { image: { source: marathon, ...login } });
    Object.assign(site["metronome"] ?? {}, { tarball: { source: metronome } });
    Object.assign(pool, { registries: { [registry.name]: login } });
    if (distribution.flavour !== "clusterd") Object.assign(pool, { systemdSupport: false });
    if (!hasDocker) Object.assign(pool, { containerizers: ["mesos"], packages: [], imageProviders: ["docker"] });
    declare((declared) => Object.assign(declared, site));
}

test("check asks for the checksums, and pin adds them", async () => {
    write("apps", "web", {
        id: "/web",
        cpus: 0.5,
        mem: 64,
        container: {
            type: hasDocker ? "DOCKER" : "MESOS",
            docker: { image: await registry.pushImage("site/web", "from the image") },
        },
        portDefinitions: [{ port: 0 }],
        labels: { HAPROXY_GROUP: "external", HAPROXY_0_VHOST: "web.lab.test" },
        healthChecks: [{ protocol: "MESOS_HTTP", path: "/", intervalSeconds: 20, timeoutSeconds: 15, delaySeconds: 2 }],
    });
    write("jobs", "hello", { id: "hello", run: { cmd: "echo hello from $(id -un)", cpus: 0.5, mem: 64, disk: 10 } });
    const image = await registry.pushRelease("marathon", await schedulerArchive("marathon"));
    declareSources(await runInit(), image.source, await schedulerArchive("metronome"));
    const set = ["toolchain/pulumi.mjs", "config", "set", "--stack", "lab", "--secret", "e2e-login"];
    await must(process.execPath, set, { cwd: copyDir(), input: `site:${PASSWORD}` });
    expect((await tryVerb("check")).text).toContain("pulumi-mesos pin");
    writeFileSync(join(dir, "ca.pem"), registry.ca);
    expect(await mustVerb("pin", "--ca", join(dir, "ca.pem"))).toContain(image.sha256);
    expect(await mustVerb("check")).not.toContain("warning");
});

test("one up serves the app through the load balancer", async () => {
    const output = await up();
    expect(secretsIn(output + JSON.stringify(await exportState()), { password: PASSWORD })).toEqual([]);
    const answers = await eventually("the load balancer serves the app", async () => {
        const requests = load([{ address: addressOf(SERVER), port: 80, host: "web.lab.test" }], 5);
        await pause(1000);
        const outcome = await requests.stop();
        return Object.keys(outcome.failed).length === 0 ? outcome.answers : undefined;
    });
    expect(Object.keys(answers)).toEqual([expect.stringContaining("from the image")]);
    if (hasDocker) expect(await on(WORKER, "docker ps --format '{{.Image}}'")).toContain("/site/web:1");
    if (hasDocker) expect(await mustVerb("exec", "/web", "--", "echo", "in")).toBe("in\n");
    expect(await on(SERVER, "command -v docker; readlink /opt/pulumi-mesos/marathon/bin/start")).toBe("marathon\n");
});

test("the job runs", async () => {
    expect(JSON.parse(await mustVerb("run", "hello", "--wait", "--json"))).toMatchObject({
        state: "succeeded",
        tasks: [{ stdout: expect.stringContaining("hello from task-metronome") as string }],
    });
});

test("the next up changes nothing, and needs no registry", async () => {
    await registry.stop();
    expect(await up("--refresh", "--expect-no-changes")).toContain("unchanged");
});
