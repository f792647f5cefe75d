/** An image from a registry with a login, and a volume on a mount disk, on agents whose addresses are names. */
import { agentIds } from "../e2e/support/endpoints";
import { addressOf, AGENTS, on, PREFIX, QUORUM, tryOn } from "../e2e/support/hosts";
import { load } from "../e2e/support/load";
import { Registry, setLogin } from "../e2e/support/registry";
import { secretsIn } from "../e2e/support/secrets";
import { healthy } from "../e2e/support/site";
import { exportState, failingUp, preview, type Site, up } from "../e2e/support/stack";
import { asProgram, startFrom } from "../e2e/support/startingPoints";
import { eventually, pause } from "../e2e/support/steps";
import { mustVerb, tryVerb } from "../e2e/support/verbs";
import { balanced } from "../e2e/support/web";
import { declareServices, FIRST, removeDefinition, write } from "../e2e/support/work";

startFrom(asProgram());

const PASSWORD = 'pass w/rd?of+the"registry';
const LOGIN = `builder:${PASSWORD}`;
const DISK = "/mnt/e2e-disk";
const [PULLING_HOST, , DISK_HOST] = AGENTS;
const [, , REGISTRY_HOST] = QUORUM;
const registry = new Registry(REGISTRY_HOST, LOGIN, AGENTS);

beforeAll(() => registry.start());
afterAll(() => registry.remove());

/** Only the lab's hosts know each other's names, so this machine reaches the agents through one of them. */
async function declareSite(change?: (site: Site) => unknown): Promise<void> {
    const agents = `${PREFIX}[4-6]`;
    declareServices({}, (site) => {
        Object.assign(site, balanced);
        Object.assign(site.hosts[agents] ?? {}, { address: agents, ssh: { bastion: REGISTRY_HOST } });
        const registries = { [registry.name]: { loginSecret: "e2e-login" } };
        Object.assign(site.pools["build"] ?? {}, { imageProviders: ["docker"], registries });
        change?.(site);
    });
    await setLogin(LOGIN);
}

const addDisk = (site: Site): unknown =>
    Object.assign(site.pools["relval"]?.resources ?? {}, { disks: [{ path: DISK, sizeMiB: 20 }] });

function writeDatabase(): void {
    write("apps", "db", {
        id: "/e2e/db",
        cmd: "echo precious >data/rows && exec sleep 3600",
        cpus: 0.1,
        mem: 32,
        container: {
            type: "MESOS",
            volumes: [{ containerPath: "data", mode: "RW", persistent: { type: "mount", size: 10 } }],
        },
    });
}

let output = "";

test("one up runs the image with its own command, as the app's user, behind the load balancer", async () => {
    write("apps", "image", {
        id: "/e2e/image",
        cpus: 0.1,
        mem: 64,
        constraints: [["hostname", "CLUSTER", PULLING_HOST]],
        container: { type: "MESOS", docker: { image: await registry.pushImage("site/web", "from the image") } },
        portDefinitions: [{ port: 0 }],
        labels: { HAPROXY_GROUP: "external", HAPROXY_0_VHOST: "image.lab.test" },
        healthChecks: [{ protocol: "HTTP", path: "/", intervalSeconds: 2, timeoutSeconds: 2 }],
    });
    write("jobs", "idle", { id: "e2e-idle", run: { cmd: "true", cpus: 0.1, mem: 32, disk: 0 } });
    await declareSite();
    output = (await preview("--diff")) + (await up());
    await healthy();
    const target = { address: addressOf(FIRST), port: balanced.loadBalancer.httpPort, host: "image.lab.test" };
    const answers = await eventually("the load balancer serves the app", async () => {
        const requests = load([target], 5);
        await pause(1000);
        const outcome = await requests.stop();
        return Object.keys(outcome.failed).length === 0 ? outcome.answers : undefined;
    });
    const uid = (await on(PULLING_HOST, "id -u task-marathon")).trim();
    expect(Object.keys(answers)).toEqual([`from the image, uid ${uid}`]);
    expect(await mustVerb("logs", "/e2e/image")).toContain("starting");
});

test("the preview and `why` name an OCI image as the cause, and its converted copy runs", async () => {
    const writeApp = (image: string): void =>
        write("apps", "oci", {
            id: "/e2e/oci",
            cpus: 0.1,
            mem: 64,
            constraints: [["hostname", "CLUSTER", PULLING_HOST]],
            container: { type: "MESOS", docker: { image } },
        });
    const image = await registry.pushImage("site/oci", "converted", "oci");
    writeApp(image);
    await declareSite((site) => Object.assign(site["marathon"] ?? {}, { timeoutSec: 20, onFailure: "keep" }));
    const warned = await preview();
    expect(warned).toMatch(/warning IMAGE_FORMAT at MarathonApp "e2e\/oci".*OCI format.*skopeo copy/s);
    output += warned + (await failingUp());
    expect((await tryVerb("why", "/e2e/oci")).stdout).toMatch(/OCI\s+format.*skopeo/s);
    writeApp(await registry.convertImage(image));
    await declareSite();
    expect(await preview()).not.toMatch(/IMAGE_|was not checked/);
    await up();
    await healthy();
    removeDefinition("apps", "oci");
});

test("the login is in no output, plain state, journal or file that others can read", async () => {
    const journal = await on(PULLING_HOST, "journalctl -u mesos-agent -o cat");
    expect(journal).toContain('"auth":"(secret)"');
    const readable = await on(
        PULLING_HOST,
        "find /etc/mesos /usr/local/lib/pulumi-mesos -type f -perm /o+r -exec cat {} +",
    );
    for (const text of [output, JSON.stringify(await exportState()), journal, readable])
        expect(secretsIn(text, { password: PASSWORD, start: PASSWORD.slice(0, 16) })).toEqual([]);
});

test("a mount disk must be mounted; it is then added in place, and an app writes to it", async () => {
    const before = await agentIds();
    writeDatabase();
    expect(await failingUp()).toContain("has a mount disk of at least 10 MiB");
    removeDefinition("apps", "db");
    await declareSite(addDisk);
    expect(await failingUp()).toContain(`nothing is mounted on ${DISK}`);
    await on(DISK_HOST, `mkdir -p ${DISK} && mount -t tmpfs -o size=20m none ${DISK}`);
    writeDatabase();
    await up();
    expect(await agentIds()).toEqual(before);
    await eventually("the app writes", async () =>
        (await tryOn(DISK_HOST, `cat ${DISK}/rows`)).stdout === "precious\n" ? true : undefined,
    );
    await up("--refresh", "--expect-no-changes");
});

test("the disk cannot be taken away from under its volume", async () => {
    removeDefinition("apps", "db");
    await declareSite();
    expect(await failingUp()).toContain("/e2e/db: data, 20 MiB");
    expect(await on(DISK_HOST, `cat ${DISK}/rows`)).toBe("precious\n");
});
