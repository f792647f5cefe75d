/** The pipelines that `init --ci` of release a66aec9 wrote, run for a merge request on stacks that have been deployed. */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { parse, stringify } from "yaml";
import { listTree } from "../../common/listTree";
import { FakeForge } from "../fakes/forge";
import { bundleFakes } from "../support/bundleFakes";
import { type MergeRequest, runGithubWorkflows, runGitlabPipeline, runProgram, withTarballUrls } from "./runners";
import { packInto } from "./support/pack";

const root = join(__dirname, "..", "..");
const scratch = mkdtempSync(join(tmpdir(), "pulumi-mesos-pipelines-"));
const repository = join(scratch, "site");
const backend = join(scratch, "backend");
const fakes = join(scratch, "fakes");
const secrets = { PULUMI_BACKEND_URL: `file://${backend}`, PULUMI_CONFIG_PASSPHRASE: "passphrase-of-the-site" };

/** A pipeline has no route to the hosts. These addresses are for multicast, so the kernel refuses every connection at once. */
const NET = "233.252.0";

const zones = ["az1", "az2", "az3"];

/** Only the administrator's clouds.yaml has its cloud. */
const cloudSite = {
    cluster: "cloud",
    openstack: {
        projects: { mesos: { cloud: "mine" } },
        networks: { lan: { id: "11111111-2222-4333-8444-555555555555", cidr: `${NET}.0/24` } },
        failureDomains: Object.fromEntries(zones.map((zone) => [zone, { volumeZone: zone }])),
        images: { debian: { id: "1f0d9c1e-0b7a-4a53-9c53-0d4b3a5e7c11" } },
        keyPairs: { admin: {} },
        security: { admins: [`${NET}.0/24`] },
    },
    hosts: { "mesos[1-3]": { kind: "openstack", flavor: "small", address: `${NET}.[11-13]`, zone: zones } },
    masters: { members: ["mesos[1-3]"] },
};

/** The stack `metal` is the one that `init` writes. */
const stacks = ["metal", "cloud"] as const;

/** Runs a command on the administrator's machine. */
async function run(cwd: string, program: string, ...args: string[]): Promise<void> {
    const env = {
        ...process.env,
        ...secrets,
        FAKE_HOSTS: join(fakes, "hosts"),
        PULUMI_MESOS_STATE: join(scratch, "state"),
    };
    const { status, log } = await runProgram(cwd, env, program, ...args);
    if (status !== 0) throw new Error(`${program} ${args.join(" ")}: exit status ${status}\n${log}`);
}

const mesos = (...args: string[]): Promise<void> => run(repository, "npx", "pulumi-mesos", ...args);

const siteKey = "pulumi-mesos:site";

/** Changes ZooKeeper's tick, and nothing else in the stack file. */
function declare(stack: (typeof stacks)[number], tickTimeMs: number): void {
    const file = join(repository, `Pulumi.${stack}.yaml`);
    const present = parse(readFileSync(file, "utf8")) as { config: Record<string, object> };
    const zookeeper = { members: { mesos1: 1, mesos2: 2, mesos3: 3 }, tickTimeMs };
    // The repository that `init` writes is only an example.
    const site = { ...present.config[siteKey], distribution: { kind: "installed" }, zookeeper };
    writeFileSync(file, stringify({ ...present, config: { [siteKey]: site } }));
}

/** Deploys to fake hosts and a fake cloud. The pipelines get the project's own file back, and so the real plugins. */
async function deployStacks(): Promise<void> {
    await bundleFakes(fakes, ["plugin", "openstackPlugin"]);
    const providers = Object.entries({ mesos: "plugin", openstack: "openstackPlugin" }).map(([name, fake]) => {
        const script = `#!/bin/sh\nexec node "$(dirname "$0")/${fake}.js" "$@"\n`;
        writeFileSync(join(fakes, `pulumi-resource-${name}`), script, { mode: 0o755 });
        return { name, path: fakes };
    });
    const file = join(repository, "Pulumi.yaml");
    const project = readFileSync(file, "utf8");
    writeFileSync(file, stringify({ ...(parse(project) as object), plugins: { providers } }));
    for (const stack of stacks) {
        rmSync(join(fakes, "hosts"), { recursive: true, force: true });
        mkdirSync(join(fakes, "hosts"));
        declare(stack, 2000);
        await mesos("up", "-s", stack, "--yes", "--skip-preview");
    }
    writeFileSync(file, project);
}

async function commit(): Promise<void> {
    await run(repository, "git", "add", "--all");
    const author = ["-c", "user.name=Tests", "-c", "user.email=tests@example.org", "-c", "commit.gpgsign=false"];
    await run(repository, "git", ...author, "commit", "--quiet", "--allow-empty", "--message", "Change the site");
}

const readBackend = (): string[] => listTree(backend).map((name) => `${name} ${statSync(join(backend, name)).mtimeMs}`);

const trigger = { kind: "request", commit: "origin/main" } as const;

let forge: FakeForge;
let request: MergeRequest;
let deployed: string[];

beforeAll(async () => {
    for (const folder of [repository, backend]) mkdirSync(folder);
    const packed = packInto(scratch);
    await run(repository, "git", "init", "--quiet", "--initial-branch=main");
    // Committed with the site, so that every clone can install it.
    await run(repository, "cp", packed, ".");
    await run(repository, "npm", "install", ...withTarballUrls, `./${basename(packed)}`);
    const hosts = ["--masters", `${NET}.11,${NET}.12,${NET}.13`, "--agents", `${NET}.21`, "--host-keys", "/dev/null"];
    await mesos("init", "metal", ...hosts, "--system", "debian12", "--ci", "gitlab");
    const released = join(root, "tests", "released", "a66aec9", "pipelines");
    cpSync(join(released, "github.yml"), join(repository, ".github", "workflows", "preview.yml"));
    cpSync(join(released, "gitlab.yml"), join(repository, ".gitlab-ci.yml"));
    writeFileSync(join(repository, "Pulumi.cloud.yaml"), stringify({ config: { [siteKey]: cloudSite } }));
    await deployStacks();
    deployed = readBackend();
});
afterAll(() => rmSync(scratch, { recursive: true }));

beforeEach(async () => {
    forge = new FakeForge();
    request = { repository, scratch, forgeUrl: await forge.start(), token: forge.token, settings: secrets };
    for (const stack of stacks) declare(stack, 1500);
    await commit();
});
afterEach(() => forge.stop());

function expectHarmless(log: string): void {
    for (const text of [log, ...forge.kept.map(({ body }) => body)])
        for (const secret of [secrets.PULUMI_CONFIG_PASSPHRASE, forge.token]) expect(text).not.toContain(secret);
    expect(readBackend()).toEqual(deployed);
}

test.each([
    { stack: "metal", says: ["cannot reach root", "not fully checked for drift", "zones (advisory)"] },
    { stack: "cloud", says: ["protection (advisory)"] },
])("GitHub comments the change of the stack $stack", async ({ stack, says }) => {
    const { status, log, summary } = await runGithubWorkflows(request, trigger, stack);
    expect([status, status === 0 ? "" : log + summary]).toEqual([0, ""]);
    for (const text of [`## Preview of ${stack}`, "3 to update", "+tickTime=1500", ...says])
        expect(summary).toContain(text);
    expect(summary).not.toContain("urn:pulumi");
    expect(forge.kept.map(({ body }) => `${body}\n`)).toEqual([summary]);
    expectHarmless(log);
});

test("GitLab comments every stack, fails while one breaks a policy, and then edits the comment", async () => {
    const expectComments = (...texts: string[]): void =>
        expect(forge.kept.map(({ body }) => body)).toEqual(texts.map((text): unknown => expect.stringContaining(text)));

    const policyFile = join(repository, "site-policy.json");
    const lenient = readFileSync(policyFile, "utf8");
    writeFileSync(policyFile, "{}");
    await commit();
    const strict = { ...secrets, GITLAB_TOKEN: forge.token, PULUMI_MESOS_STACKS: stacks.join(" ") };
    const refused = await runGitlabPipeline({ ...request, settings: strict }, trigger);
    expect(refused).toMatchObject({ status: 1, log: expect.stringContaining("fails by policy") as string });
    expectComments("zones (mandatory)", "3 to update");

    writeFileSync(policyFile, lenient);
    declare("metal", 2000);
    await commit();
    const settings = { ...secrets, GITLAB_TOKEN: forge.token, PULUMI_MESOS_STACKS: "metal" };
    const { status, log } = await runGitlabPipeline({ ...request, settings }, trigger);
    expect([status, status === 0 ? "" : log]).toEqual([0, ""]);
    expectComments("no change", "3 to update");
    expectHarmless(refused.log + log);
});
