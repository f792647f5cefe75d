/** A hybrid site from components survives the loss of its masters and its state. The tests go on from each other. */
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { transformSync } from "esbuild";
import { stringify } from "yaml";
import { copyDir } from "../e2e/support/places";
import { run } from "../e2e/support/processes";
import { eventually, tell } from "../e2e/support/steps";
import { emptyProjects, expectOnlyVolumes, holdings, openstack, serverIds } from "../openstack/support/cloud";
import { addressOf, on, QUORUM } from "../openstack/support/site";
import { CLOUDS_FILE, HYBRID, newKey } from "../openstack/support/stack";

// The copy is not built again for sources in a hidden folder.
const folder = join(copyDir(), ".own-program");
const keyFile = join(folder, "age.key");
const env: NodeJS.ProcessEnv = {
    ...process.env,
    PULUMI_BACKEND_URL: `file://${folder}/state`,
    PULUMI_CONFIG_PASSPHRASE: "test",
    OS_CLIENT_CONFIG_FILE: CLOUDS_FILE,
};
const WORD = "a-secret-word";

async function mesos(...args: string[]): Promise<string> {
    tell(`pulumi-mesos ${args.join(" ")}`);
    const all = [join(copyDir(), "cli", "pulumi-mesos.mjs"), ...args, "--stack", "test"];
    const { code, text, stdout } = await run(process.execPath, all, { cwd: folder, env, timeoutSec: 1500 });
    if (code !== 0) throw new Error(`${args.join(" ")}: exit status ${code}\n${text}`);
    expect(text).not.toMatch(new RegExp(`${WORD}|240\\.255\\.|f0ff0000`));
    return args.includes("--json") ? stdout : text;
}

const up = (...args: string[]) => mesos("up", "--yes", "--skip-preview", ...args);
const loseState = () => mesos("stack", "rm", "--force", "--yes", "--preserve-config");
const readOutputs = async () => JSON.parse(await mesos("stack", "output", "--json")) as Record<string, unknown>;
const findStore = () => on("vm1", "pgrep -f '^sleep 7001'");
const readStarts = () => on("vm1", "cat /data/mesos/agent/volumes/roles/services/*/starts");

beforeAll(async () => {
    await emptyProjects();
    mkdirSync(join(folder, "state"), { recursive: true });
    mkdirSync(join(folder, "node_modules"));
    symlinkSync(copyDir(), join(folder, "node_modules", "pulumi-mesos"));
    const source = readFileSync(join(__dirname, "../openstack/support/program.ts"), "utf8").replace(
        "../../../api",
        "pulumi-mesos",
    );
    writeFileSync(join(folder, "index.js"), transformSync(source, { loader: "ts", format: "cjs" }).code);
    writeFileSync(join(folder, "package.json"), "{}");
    const project = {
        name: "own",
        runtime: { name: "nodejs", options: { typescript: false } },
        plugins: { providers: [{ name: "mesos", path: "node_modules/pulumi-mesos/bin/plugin" }] },
        config: { keys: HYBRID, recipient: await newKey(keyFile) },
    };
    writeFileSync(join(folder, "Pulumi.yaml"), stringify(project));
    await mesos("stack", "init");
    await mesos("config", "set", "--secret", "word", WORD);
});

beforeEach(() => tell(`▸ ${expect.getState().currentTestName ?? ""}`));

test("check and the first preview need no id and no address", async () => {
    expect(await mesos("check")).toContain("the program's site shop: no errors");
    const text = await mesos("preview", "--diff");
    for (const name of ["shop:os1-instance", "shop:vm1-storage-port", "shop:master-os3", "shop:agent-hy1", "store"])
        expect(text).toContain(`::${name}]`);
});

test("one up builds the site, and the hosts' outputs are those of the cloud", async () => {
    await up();
    const all = await holdings();
    expect(await readOutputs()).toMatchObject({
        instanceId: (await serverIds(all))["vm1"],
        portId: all.ports.find(({ name }) => name === "vm1")?.id,
        dataVolumeId: all.volumes[0]?.id,
    });
    expect(await readStarts()).toBe(`${WORD}\n`);
    await up("--refresh", "--expect-no-changes");
});

test("the everyday verbs work without a stack file", async () => {
    const status = await mesos("status");
    expect(status).toMatch(/^app +\/store +ok /m);
    expect(status).not.toContain("not declared");
    expect(await mesos("tasks", "/store")).toMatch(/\/store +vm1 +running/);
    expect(await mesos("why", "/store")).toContain("/store");
});

test("restore brings back masters, a port and the state, with a volume's data and an app that is newer than the backup", async () => {
    await mesos("backup");
    await mesos("config", "set", "later", "true");
    await up();
    const [outputs, task] = [await readOutputs(), await findStore()];
    await loseState();
    for (const host of QUORUM) await openstack("delete", "lab-one", "server", host);
    await openstack("delete", "lab-one", "port", "os2");

    const announced = await mesos("restore", "-i", keyFile, "--check");
    expect(announced).toMatch(/lost: os1, os2, os3[^]*differences from the backup: 1\n.*\/later.*new since the backup/);
    await mesos("restore", "-i", keyFile);
    // In the shared network, the lost port comes back with any address.
    await holdings();
    expect(await readOutputs()).toEqual({ ...outputs, addresses: QUORUM.map(addressOf) });
    expect(await findStore()).toBe(task);
    expect(await on("hy1", "pgrep -cf '^sleep 7002'")).toBe("1\n");

    await on("vm1", `kill ${task}`);
    await eventually("the app has started again on its volume", async () =>
        (await readStarts()) === `${WORD}\n${WORD}\n` ? true : undefined,
    );
    await up("--refresh", "--expect-no-changes");
});

test("without a backup, adopt finds the program's own resources and the site's, and no task restarts", async () => {
    const observe = async () => [await serverIds(), await findStore()];
    const findAgent = () => on("vm1", "systemctl show -p MainPID mesos-agent");
    const [before, agent] = [await observe(), await findAgent()];
    await loseState();
    await mesos("adopt");
    expect(await findAgent()).toBe(agent);
    // The authority was lost with the state, so the agent restarts in place to trust a new one.
    await up();
    expect(await observe()).toEqual(before);
    await up("--refresh", "--expect-no-changes");
});

test("destroy leaves only the data volume", async () => {
    const { volumes } = await holdings();
    env["PULUMI_MESOS_CONFIRM"] = "shop:volumes:vm1,shop:volumes:marathon,shop:volumes:/store";
    await mesos("destroy", "--yes", "--skip-preview");
    await expectOnlyVolumes(volumes);
});
