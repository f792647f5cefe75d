/** Programs that declare sites from components, run by the real engine. */
import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { parse, stringify } from "yaml";
import { Stack } from "../engine/stack";

let stack: Stack;
beforeEach(() => {
    stack = new Stack({});
    const file = join(stack.dir, "Pulumi.test.yaml");
    writeFileSync(file, stringify({ ...(parse(readFileSync(file, "utf8")) as object), config: {} }));
});
afterEach(() => stack.remove());

/** `address` stands for a machine of another provider: only an `up` knows its value. */
const HELPERS = `
const address = (name, value) => pulumi.unsecret(new mesos.GeneratedSecret("vm-" + name, { length: 32 }).value).apply(() => value);
const host = (name, value) => new mesos.BareMetalHost(name, { address: address(name, value) });
const resources = { cpus: 1, memMiB: 512, diskMiB: 1024 };
function declareSite(name, net, workers, opts = {}, settings = {}, ofMasters = {}) {
    const site = new mesos.ComponentSite(name, { cluster: "masters" + net, distribution: { kind: "installed" }, ...settings }, opts);
    const hosts = [1, 2, 3].map((n) => host(net + "-m" + n, "10." + net + ".0." + n));
    new mesos.ZooKeeperEnsemble(name, { site, hosts }, opts);
    const masters = new mesos.MesosMasters("masters" + net, { site, hosts, recoveryAgentRemovalLimitPercent: 100, ...ofMasters });
    new mesos.AgentPool("work" + net, { site, resources, hosts: workers.map((value, i) => host(net + "-w" + i, value)) });
    return { site, hosts, masters };
}`;
const use = (code: string): void => stack.useProgram(`${HELPERS}\n${code}`);
const created = (text: string): string[] =>
    [...text.matchAll(/^ *\+ .*\(create\)\n.*::(.*)\]/gm)].map(([, name = ""]) => name);

test("a team's stack is refused in the project of the site's program, as init says", () => {
    use(`const { site, hosts } = declareSite("zk", 1, ["10.1.0.4"], {}, { frameworks: { marathon: { roles: ["services"] } } });
        new mesos.MarathonService("marathon", { site, hosts });`);
    stack.deploy();
    const init = [join(__dirname, "../../cli/pulumi-mesos.mjs"), "init", "shop", "--apps-of", "test"];
    const { stdout, stderr } = spawnSync(process.execPath, init, {
        cwd: stack.dir,
        env: stack.env(),
        encoding: "utf8",
    });
    expect(stdout + stderr).toContain("shop needs its own project");
    expect(stack.tool("check", "-s", "shop").stdout).toContain("but the program ignores it");
    const readHosts = () => readdirSync(stack.hosts).map((name) => readFileSync(join(stack.hosts, name), "utf8"));
    const before = readHosts();
    stack.pulumi("stack", "init", "shop", "--secrets-provider", "hashivault://tests");
    const { ok, text } = stack.pulumi("up", "-s", "shop", "--yes", "--skip-preview");
    expect(text).toMatch(/Pulumi\.shop\.yaml:\d+ declares the site "shop", but the program ignores it/);
    expect(ok).toBe(false);
    expect(readHosts()).toEqual(before);
});

test("a first preview lists every resource, and shows no placeholder", () => {
    use(`
        const { site, hosts, masters } = declareSite("zk", 1, ["10.1.0.4"], {}, { frameworks: { marathon: { roles: ["services"] }, metronome: {} } });
        const marathon = new mesos.MarathonService("marathon", { site, hosts });
        const metronome = new mesos.MetronomeService("metronome", { site, hosts });
        new mesos.MarathonApp("web", { server: marathon.server, definition: { id: "/web", cmd: "serve", role: "services" } });
        new mesos.MarathonGroup("group", { server: marathon.server, groupId: "/group" });
        new mesos.MarathonApp("whole", { server: pulumi.output(marathon.server), definition: { id: "/whole", cmd: "serve" } });
        const run = { cmd: "true", cpus: 0.1, mem: 32, disk: 0 };
        new mesos.MetronomeJob("job", { server: metronome.server, definition: { id: "job", run } });
        new mesos.MesosQuota("quota", { ...masters.api, role: "services", limits: { cpus: 1 } });
        setTimeout(() => new mesos.AgentPool("late", { site, resources, hosts: [host("late", "10.1.0.9")] }), 1500);
        exports.urls = marathon.server.urls;`);
    const { ok, text } = stack.preview();
    expect({ ok, text }).toMatchObject({ ok: true });
    expect(created(text)).toEqual(
        expect.arrayContaining([
            "zk:zookeeper-1-m1",
            "zk:master-1-m3",
            "zk:agent-1-w0",
            "zk:agent-late",
            "zk:marathon-1-m2",
            "web",
            "group",
            "whole",
            "job",
            "quota",
        ]),
    );
    expect(text).toContain("/etc/mesos");
    expect(text).not.toContain("240.255.");
});

test("a check that needs the addresses stops the run before a host is touched", () => {
    use(`declareSite("zk", 1, ["127.0.0.1"]);`);
    const { ok, text } = stack.up();
    expect(ok).toBe(false);
    expect(text).toMatch(/BareMetalHost "1-w0"\n *error \w+ at hosts.*address/);
    expect(text.slice(text.indexOf("Diagnostics:")).match(/error:/g)).toHaveLength(1);
    expect(text).not.toMatch(/serializing|api\.js/);
    expect(stack.done()).toEqual([]);
});

test.each([
    [
        "a secret address",
        `new mesos.ZooKeeperEnsemble("zk", { site: new mesos.ComponentSite("zk"), hosts: [new mesos.BareMetalHost("h", { address: pulumi.secret("10.9.9.9") })] });`,
        /INPUT_SECRET at hosts.h.address/,
    ],
    [
        "an unknown folder",
        `new mesos.ZooKeeperEnsemble("zk", { site: new mesos.ComponentSite("zk"), hosts: [host("h", "10.1.0.1")], dataDir: address("d", "/data") });`,
        /ZooKeeperEnsemble "zk"\n *error INPUT_UNKNOWN at zookeeper.dataDir/,
    ],
    [
        "a pool that waits for its own site",
        `const { site, masters } = declareSite("zk", 1, ["10.1.0.4"]); masters.urn.apply(() => new mesos.AgentPool("late", { site, resources, hosts: [] }));`,
        /AgentPool "late" comes too late: its site has already been planned/,
    ],
    [
        "an input from the site's own outputs",
        `const { site, masters } = declareSite("zk", 1, ["10.1.0.4"]); new mesos.AgentPool("loop", { site, resources, hosts: [], dataDir: masters.urn });`,
        /the site "zk" waits for a value that never resolves/,
    ],
    [
        "one cluster twice",
        `declareSite("a", 1, ["10.1.0.4"], {}, { cluster: "c" }); declareSite("b", 2, ["10.2.0.4"], {}, { cluster: "c" });`,
        /two sites with the cluster c/,
    ],
])("%s is refused", (_title, code, message) => {
    use(code);
    const { ok, text } = stack.preview();
    expect(ok).toBe(false);
    expect(text).toMatch(message);
    expect(text).not.toContain("10.9.9.9");
});

test("a site grows by a new machine, and is renamed only with an alias", () => {
    use(`declareSite("zk", 1, ["10.1.0.4"]);`);
    expect(stack.up()).toMatchObject({ ok: true });
    expect(stack.readFile("1-w0", "/etc/mesos/agent.env")).toContain("MESOS_IP=10.1.0.4");
    const exported = join(stack.dir, "playbook");
    expect(stack.tool("export", "ansible", exported)).toMatchObject({ status: 0 });
    expect(existsSync(join(exported, "hosts", "1-w0", "agent.json"))).toBe(true);

    use(`declareSite("zk", 1, ["10.1.0.4", "10.1.0.5"]);`);
    const grown = stack.preview().text;
    expect(created(grown).sort()).toEqual(["vm-1-w1", "zk:agent-1-w1", "zk:firewall-1-w1", "zk:mesos-1-w1"]);
    const updated = Array.from(grown.matchAll(/\(update\)$[^]*?\[urn=.*::(.*)\]/gm), ([, name = ""]) => name);
    expect(updated.filter((name) => !name.startsWith("zk:firewall-"))).toEqual([]);
    expect(grown).not.toMatch(/to (replace|delete)/);
    expect(stack.tool("report", "--look", "no")).toMatchObject({
        status: 0,
        stdout: expect.stringContaining("1-w1") as string,
    });

    // The machines are replaced, so their addresses are unknown again.
    stack.useProgram(`${HELPERS.replace("length: 32", "length: 33")} declareSite("zk", 1, ["10.1.0.4"]);`);
    const replaced = stack.preview();
    expect(replaced).toMatchObject({ ok: true });
    expect(replaced.text).not.toMatch(/HostConfig: \((replace|delete)/);

    use(`declareSite("other", 1, ["10.1.0.4"]);`);
    stack.done();
    expect(stack.up().text).toContain('add the option aliases: [{ name: "zk" }]');
    use(`declareSite("other", 1, ["10.1.0.4"], { aliases: [{ name: "zk" }] });`);
    expect(stack.up("--expect-no-changes")).toMatchObject({ ok: true });
    expect(stack.done()).toEqual([]);
});

test("two sites are built side by side, and the verbs find each in the state", () => {
    const backup = `{ backup: { recipients: ["age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p"] } }`;
    use(`declareSite("a", 1, ["10.1.0.4"], {}, ${backup}); declareSite("b", 2, ["10.2.0.4"]);`);
    expect(stack.up()).toMatchObject({ ok: true });
    expect(stack.readFile("2-w0", "/etc/mesos/agent.env")).toContain("MESOS_IP=10.2.0.4");
    expect(stack.preview("--expect-no-changes")).toMatchObject({ ok: true });
    const { text: state } = stack.pulumi("stack", "export", "-s", "test");
    const [, secret = "?"] =
        /"secret": "(\w+)"/.exec(stack.readFile("2-w0", "/etc/mesos/agent-http-credentials.json")) ?? [];
    expect(secret).toHaveLength(64);
    expect(state).toContain("siteRecord");
    expect(state).not.toContain(secret);
    const list = (...args: string[]) => stack.tool("backup", "list", ...args);
    expect(list().stderr).toContain("choose a site with --cluster NAME; the stack has masters");
    expect(list("--cluster", "masters1").stdout).toContain("has no backups");
    expect(list("--cluster", "masters2").stderr).toContain("the program declares no backup");
});

describe("without a state or a passphrase", () => {
    const withApp = (definition: string): string => `
        const { site, hosts } = declareSite("zk", 1, ["10.1.0.4"], {}, {
            frameworks: { marathon: { roles: ["services"] } },
            givenSecrets: { "principal-agent": new pulumi.Config().requireSecret("password") },
        });
        const { server } = new mesos.MarathonService("marathon", { site, hosts });
        new mesos.MarathonApp("web", { server, definition: { id: "/web", cmd: "serve", env: { DB: address("db", "x") }, ${definition} } });
        new mesos.MarathonApp("theirs", { server: { urls: ["http://none.invalid"] }, definition: { id: "/theirs", cmd: "serve" } });`;
    beforeEach(() =>
        writeFileSync(join(stack.dir, "Pulumi.test.yaml"), "config: { password: { secure: unreadable } }"),
    );

    test("plan shows a program's site with its own apps, and no placeholder", () => {
        use(withApp("cpus: 0.5"));
        const { status, stdout } = stack.tool("plan");
        expect({ status, stdout }).toMatchObject({
            status: 0,
            stdout: expect.stringMatching(/1-w0[^]*\/web/) as string,
        });
        expect(stdout).not.toMatch(/240\.255\.|theirs/);
    });

    test.each([
        ["an app", withApp("cpus: -1"), /MarathonApp "web".*cpus/],
        [
            "the site",
            `declareSite("zk", 1, ["10.1.0.4"], {}, {}, { port: 0 });`,
            /MesosMasters "masters1"\n.*masters.port/,
        ],
        ["an import", `require("absent");`, /'absent'/],
        ["the program", `declareSite("zk", 1, ["10.1.0.4"]); missing();`, /missing is not defined[^]*program\.js:\d+/],
    ])("check finds an error in %s", (_title, code, message) => {
        use(code);
        expect(stack.tool("check")).toMatchObject({
            status: 1,
            stdout: expect.stringMatching(message) as string,
        });
    });

    test("adopt does not create a second time what the site is built on", () => {
        use(withApp(""));
        const { status, stderr } = stack.tool("adopt");
        expect({ status, stderr }).toMatchObject({
            status: 1,
            stderr: expect.stringMatching(/vm-1-m1 [^]*option `import`/) as string,
        });
        expect(stderr).not.toContain("vm-db");
    });
});

test("an error in an apply is printed without the paths that make Node.js loop", () => {
    use(`exports.value = pulumi.output(1).apply(() => missing());`);
    const text = stripVTControlCharacters(stack.preview().text);
    expect(text).toMatch(/missing is not defined[^]*@pulumi\/pulumi\/output\.ts/);
    expect(text).not.toContain("@pulumi/output.ts");
});

test("a program gets the version of a plugin that it asks for", () => {
    use(
        `new (require("@pulumi/openstack").Provider)("mine", {}, { version: "5.99.0", pluginDownloadURL: "http://127.0.0.1:1" });`,
    );
    const env = { ...stack.env(), PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: undefined };
    const args = [join(__dirname, "../../toolchain/pulumi.mjs"), "-C", stack.dir, "preview", "-s", "test"];
    const { stdout, stderr } = spawnSync(process.execPath, args, { env, encoding: "utf8" });
    expect(stdout + stderr).toContain("http://127.0.0.1:1/pulumi-resource-openstack-v5.99.0");
});
