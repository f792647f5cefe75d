/** The project as people install it: from a package and in a clone, in folders outside the checkout. */
import { appendFileSync, cpSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { folder, makeFolder, mesos, NEW_NODE, pack, root, run } from "./support/installed";

let packed = "";
beforeAll(() => void (packed = pack()));

/** For plain `pulumi`, with a state of its own. @param tools a folder that comes first on the PATH */
function listEngineVariables(name: string, tools = dirname(process.execPath)): string[] {
    const findEngine = `import { ensureEngine } from "./toolchain/engine.mjs";
        console.log((await ensureEngine({ needed: [] })).pulumi);`;
    const engine = run(root, process.execPath, "--input-type=module", "-e", findEngine).trim();
    return [
        `PATH=${[tools, dirname(engine), process.env["PATH"]].join(delimiter)}`,
        `PULUMI_HOME=${makeFolder(`${name}-home`)}`,
        `PULUMI_BACKEND_URL=file://${makeFolder(`${name}-state`)}`,
        `PULUMI_CONFIG_PASSPHRASE=${name}`,
        // The test downloads nothing from Pulumi's servers.
        "PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION=true",
        "PULUMI_SKIP_UPDATE_CHECK=true",
    ];
}

test("the package holds no tests, sources or caches", () => {
    const files = run(folder, "tar", "tzf", packed).trim().split("\n");
    expect(files.filter((file) => /(^|\/)tests?\/|\.cache|node_modules|(?<!\.d)\.ts$/.test(file)).sort()).toEqual([
        // Examples to read and copy.
        "package/examples/components/index.ts",
        "package/examples/components/lab/machines.ts",
        "package/examples/components/machines.ts",
        "package/examples/program/index.ts",
    ]);
});

test("from a package: a new site is checked and previewed", () => {
    const site = makeFolder("new");
    run(site, "npm", "install", packed);
    mesos(site, "init", "new", "--ci", "github");
    const before = readFileSync(join(site, "Pulumi.new.yaml"), "utf8");
    expect(mesos(site, "check")).toMatch(/no errors/);
    expect(mesos(site, "preview", "--suppress-outputs")).toMatch(/\d+ to create/);
    const [, policies = ""] =
        /^pulumi-mesos preview .*--policy-pack (\S+)/m.exec(readFileSync(join(root, "docs", "pipeline.md"), "utf8")) ??
        [];
    expect(mesos(site, "preview", "--policy-pack", policies, "--policy-pack-config", "site-policy.json")).toContain(
        "Policies:",
    );
    expect(() => mesos(site, "preview", "--policy-pack", "policy")).toThrow(`use --policy-pack ${policies}`);
    mesos(site, "config", "set", "--secret", "password", "secret");
    // Pulumi has added the salt and the secret, and changed nothing else.
    expect(readFileSync(join(site, "Pulumi.new.yaml"), "utf8").startsWith(before)).toBe(true);
});

test("from a package: the example site is previewed, and listed inside a project", () => {
    const site = makeFolder("demo");
    run(site, "npm", "install", packed);
    expect(mesos(site, "demo")).toContain("/web/pages");
    mesos(site, "init", "new");
    expect(mesos(site, "plan", "-s", "node_modules/pulumi-mesos/Pulumi.prod.yaml")).toContain("/web/pages");
});

test("in a clone, plain pulumi runs the program after the README's install step", () => {
    const clone = join(folder, "clone");
    run(folder, "git", "clone", "--quiet", root, clone);
    const readme = readFileSync(join(clone, "README.md"), "utf8");
    const [, install = "false"] = /In a clone, `(.*?)` builds/.exec(readme) ?? [];
    run(clone, "sh", "-c", install);

    const variables = listEngineVariables("clone");
    // Without hosts and work, an up connects to nothing.
    const site = {
        cluster: "clone",
        distribution: { kind: "installed" },
        zookeeper: { existing: { servers: ["127.0.0.1:1"] } },
        masters: { port: 1, existing: { addresses: { m1: "127.0.0.1" } } },
    };
    writeFileSync(join(clone, "Pulumi.clone.yaml"), JSON.stringify({ config: { "pulumi-mesos:site": site } }));
    run(clone, "env", ...variables, "pulumi", "stack", "init", "clone");
    for (const name of ["zookeeper-digest", "principal-operator", "principal-agent"])
        run(clone, "env", ...variables, "pulumi", "config", "set", "--secret", name, "unused");
    expect(run(clone, "env", ...variables, "pulumi", "up", "--yes")).toMatch(/\d+ created/);
});

test("the example programs compile, and add a site to other resources", () => {
    const program = join(folder, "program");
    cpSync(join(root, "examples", "program"), program, { recursive: true });
    run(program, "npm", "install", packed);
    run(program, "npx", "tsc", "--noEmit", "-p", ".");
    const preview = mesos(program, "preview", "--suppress-outputs");
    expect(preview).toMatch(/command:local:Command/);
    expect(preview).toMatch(/master-bm9/);

    for (const file of ["index.ts", "machines.ts"])
        cpSync(join(root, "examples", "components", file), join(program, file));
    run(program, "npx", "tsc", "--noEmit", "-p", ".");
    // The stack file still has the site of the first program.
    expect(() => mesos(program, "preview", "--suppress-outputs")).toThrow(/but the program ignores it/);
    expect(() => mesos(program, "plan")).toThrow(/but the program ignores it/);
    const stackFile = join(program, "Pulumi.lab.yaml");
    writeFileSync(stackFile, /^encryptionsalt: .*\n/m.exec(readFileSync(stackFile, "utf8"))?.[0] ?? "");
    expect(mesos(program, "preview", "--suppress-outputs")).toMatch(/shop:agent-w1/);
    expect(mesos(program, "plan", "--cluster", "shop")).toMatch(/w1[^]*\/web/);
    rmSync(stackFile);
    expect(mesos(program, "plan", "-s", "lab")).toMatch(/w1[^]*\/web/);

    const project = join(program, "Pulumi.yaml");
    writeFileSync(project, readFileSync(project, "utf8").replace(/plugins:[^]*/, ""));
    expect(() => mesos(program, "preview", "-s", "lab")).toThrow(
        /does not say where the plugin mesos is[^]*path: node_modules/,
    );
});

test("the package has every file that the plans of workloads name", () => {
    const site = makeFolder("workloads");
    run(site, "npm", "install", packed);
    mesos(site, "init", "other");
    const copySite = (name: string): string => {
        cpSync(join(root, "tests", "sites", `Pulumi.${name}.yaml`), join(site, `Pulumi.${name}.yaml`));
        return name;
    };
    for (const name of ["analysis", "builds", "dds", "workloads"])
        expect(mesos(site, "plan", "-s", copySite(name))).toContain("agent");
});

const { peerDependencies } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
    peerDependencies: { "@pulumi/pulumi": string };
};

describe.each([peerDependencies["@pulumi/pulumi"].replace("^", ""), "latest"])("with Pulumi's SDK %s", (version) => {
    const site = makeFolder(`sdk-${version}`);
    const program = join(site, "index.ts");
    const policies = "--policy-pack node_modules/pulumi-mesos/policy --policy-pack-config site-policy.json";
    let variables: readonly string[] = [];
    let written = "";
    const install = (...args: readonly string[]): string =>
        run(site, "env", ...variables, "npm", "install", "--ignore-scripts", ...args);
    /** Without a network: the hosts' addresses are examples. */
    const shell = (line: string, cwd = site): string =>
        run(cwd, "env", ...variables, "unshare", "-rn", "sh", "-ec", `ip link set lo up; exec 2>&1; ${line}`);

    beforeAll(() => {
        const tools = makeFolder(`tools-${version}`);
        if (version === "latest") run(tools, "npm", "install", "--prefix", tools, "--ignore-scripts", NEW_NODE);
        variables = listEngineVariables(`sdk-${version}`, join(tools, "node_modules", ".bin"));
        install("--save-exact", `@pulumi/pulumi@${version}`, packed);
        shell("npx pulumi-mesos init new --language typescript --backups none --ci github");
        install();
        written = readFileSync(program, "utf8");
    });
    afterEach(() => writeFileSync(program, written));

    test("the project that init writes has one copy of it, and passes its test, check and policies", () => {
        expect(shell("npm ls --all --parseable @pulumi/pulumi").trim().split("\n")).toHaveLength(1);
        expect(shell("npm test")).toMatch(/1 passed/);
        expect(shell("npx pulumi-mesos check")).toMatch(/no errors/);
        expect(shell(`npx pulumi-mesos preview ${policies}`)).toMatch(/new:agent-worker2[^]*Policies:/);
    });

    test("an error of the site fails the test with one message", () => {
        writeFileSync(program, written.replace("192.0.2.11", "127.0.0.1"));
        const output = shell("! npx jest");
        expect(output.match(/has 1 error/g)).toHaveLength(1);
        expect(output).not.toMatch(/timeout/i);
    });

    test("an app that takes its site's server gets the site's checks", () => {
        appendFileSync(
            program,
            `const {server} = new mesos.MarathonService("marathon", {site, hosts: [mesos1]});
            new mesos.MarathonApp("web", {server, definition: {id: "/web", cmd: "serve", cpus: 1, mem: 64_000}});`,
        );
        for (const verb of ["check", "preview"])
            expect(shell(`! npx pulumi-mesos ${verb}`)).toMatch(/error APP_\w+ at MarathonApp "web"/);
    });

    test("the loader keeps the lines of errors, and functions can still be serialized", () => {
        appendFileSync(
            program,
            `import * as pulumi from "@pulumi/pulumi";
            const greeting: string = "hello";
            void pulumi.runtime.serializeFunction(() => greeting).then(({text}) => { throw new Error(text); });`,
        );
        const line = written.split("\n").length + 2;
        expect(shell("! npx pulumi-mesos preview")).toMatch(new RegExp(`greeting: "hello"[^]*index\\.ts:${line}:`));
    });

    test("an inline program of the Automation API is previewed", () => {
        cpSync(join(__dirname, "support", "inlineProgram.cjs"), join(site, "inline.cjs"));
        expect(shell("timeout 300 node inline.cjs")).toContain("inline:master-m1");
    });

    test("a stack file is previewed beside it, with the SDK in our bundle", () => {
        const plain = makeFolder(`sdk-${version}-file`);
        symlinkSync(join(site, "node_modules"), join(plain, "node_modules"));
        shell("npx pulumi-mesos init file --backups none", plain);
        expect(shell("npx pulumi-mesos preview", plain)).toContain("agent-worker2");
    });
});
