/** Which version of a plugin the real engine starts under `pulumi-mesos`. Each installed version notes its own start. */
import { execFileSync } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { dirname, join } from "node:path";
import { Command, HOSTLESS_SITE, listen } from "../engine/command";
import { shared } from "../engine/shared";
import { Stack } from "../engine/stack";

const UP = ["up", "--yes", "--skip-preview"];
const REFRESH = ["refresh", "--yes", "--skip-preview"];
const NETWORK = '"openstack:networking/network:Network", "n", {}';

let stack: Stack;
const path = (...names: string[]): string => join(stack.dir, ...names);
const folderOf = (name: string, version: string): string => path("home", "plugins", `resource-${name}-v${version}`);
const uninstall = (name: string, version: string): void => rmSync(folderOf(name, version), { recursive: true });

function install(name: string, ...versions: string[]): void {
    for (const version of versions) {
        mkdirSync(folderOf(name, version), { recursive: true });
        const program = `#!/bin/sh\necho ${name} ${version} >>${path("started")}\nexec node ${shared().dir}/openstackPlugin.js "$@"\n`;
        writeFileSync(join(folderOf(name, version), `pulumi-resource-${name}`), program, { mode: 0o755 });
    }
}

async function run(args: string[], more: NodeJS.ProcessEnv = {}): Promise<{ started: string[]; text: string }> {
    writeFileSync(path("started"), "");
    const own = { PULUMI_HOME: path("home"), PULUMI_MESOS_STATE: path("own"), PULUMI_MESOS_ENGINE: "build" };
    const text = await new Command(args, stack.dir, { ...stack.env(), ...own, ...more }).succeed();
    return { started: [...new Set(readFileSync(path("started"), "utf8").trim().split("\n"))].sort(), text };
}

/** Puts the engine where a download leaves it. */
function useRelease(): NodeJS.ProcessEnv {
    const version = execFileSync(shared().pulumi, ["version"], { env: stack.env(), encoding: "utf8" }).replace(
        /^v|\s/g,
        "",
    );
    const release = path("cache", "engine", `release-${version}-${process.platform}-${process.arch}`);
    mkdirSync(release, { recursive: true });
    symlinkSync(dirname(shared().pulumi), join(release, "bin"));
    return { PULUMI_MESOS_CACHE: path("cache"), PULUMI_MESOS_ENGINE: "download" };
}

beforeEach(() => {
    stack = new Stack(HOSTLESS_SITE);
    install("openstack", "3.15.2", "5.4.0", "9.0.0");
});
afterEach(() => stack.remove());

test("pinned versions run, and a missing one is never replaced silently", async () => {
    install("acme", "1.0.0", "2.0.0");
    stack.useProgram(`new pulumi.ProviderResource("acme", "a", {}, { version: "1.0.0" });
        new pulumi.CustomResource(${NETWORK}, { version: "3.15.2" });`);
    expect((await run(UP)).started).toEqual(["acme 1.0.0", "openstack 3.15.2"]);

    uninstall("openstack", "3.15.2");
    const { started, text } = await run(["preview"]);
    expect(started).toEqual(["acme 1.0.0", "openstack 5.4.0"]);
    expect(text).toContain("openstack 3.15.2 is not installed, so 5.4.0 runs in its place");
    expect(readdirSync(path("home", "plugins"))).not.toContain("resource-openstack-v3.15.2");

    uninstall("acme", "1.0.0");
    await expect(run(["preview"])).rejects.toThrow(/no resource plugin .*acme.*1\.0\.0/);
});

test("a colleague who has only later versions gets the pinned one from the mirror", async () => {
    const archive = execFileSync("tar", ["-cz", "-C", folderOf("openstack", "3.15.2"), "pulumi-resource-openstack"]);
    uninstall("openstack", "3.15.2");
    install("command", "1.2.1");
    stack.useProgram(`new pulumi.CustomResource(${NETWORK}, { version: "3.15.2" });`);
    const mirror = createServer(({ url = "" }, response) => response.end(url.includes("v3.15.2") ? archive : ""));
    const url = `http://127.0.0.1:${await listen(mirror)}`;
    // The proxy keeps the engine's own downloads on this machine.
    const env = { PULUMI_MESOS_DOWNLOADS: url, HTTPS_PROXY: url, PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "" };
    const { started } = await run(["preview"], env).finally(() => mirror.close());
    expect(started).toEqual(["openstack 3.15.2"]);
});

test.each(["compiled", "downloaded"])("a %s engine opens a site whose state names openstack 3.15.2", async (kind) => {
    const env = kind === "downloaded" ? useRelease() : {};
    const packageProject = readFileSync(path("Pulumi.yaml"));
    stack.useProgram(`const parent = new pulumi.ComponentResource("pulumi-mesos:openstack:OpenStackProject", "p");
        new pulumi.CustomResource(${NETWORK}, { parent, version: "3.15.2" });`);
    await run(UP, env);
    expect((await run(["preview"], env)).started).toEqual(["openstack 5.4.0"]);

    uninstall("openstack", "3.15.2");
    writeFileSync(path("Pulumi.yaml"), packageProject);
    const { started, text } = await run(REFRESH, env);
    expect(started).toEqual(["openstack 5.4.0"]);
    expect(text).not.toContain("in its place");
});

test("an installed plugin mesos opens the state of an earlier one", async () => {
    install("mesos", "1.2.0", "2.0.0");
    writeFileSync(path("Pulumi.yaml"), "name: pulumi-mesos\n");
    stack.useProgram('new pulumi.CustomResource("mesos:index:GeneratedSecret", "s", {}, { version: "1.2.0" });');
    expect((await run(UP)).started).toEqual(["mesos 1.2.0"]);
    uninstall("mesos", "1.2.0");
    expect((await run(REFRESH)).started).toEqual(["mesos 2.0.0"]);
});
