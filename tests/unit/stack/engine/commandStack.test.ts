/** The stack and the plugins of a command of Pulumi, from its arguments, the stack file and the state. */
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { findNeededPlugins, findStack, offerPlugins } from "../../../../stack/engine/commandStack";

const folder = realpathSync(mkdtempSync(join(tmpdir(), "pulumi-mesos-command-")));
const state = join(folder, "state", ".pulumi", "stacks", "grid");
const surroundings = {
    env: { PULUMI_HOME: join(folder, "home") },
    cwd: folder,
    findBackend: () => pathToFileURL(join(folder, "state")).href,
};
beforeAll(() => {
    mkdirSync(state, { recursive: true });
});
const setProgram = (main: string): void =>
    writeFileSync(join(folder, "Pulumi.yaml"), `name: grid\nruntime: nodejs\nmain: ${main}\n`);
beforeEach(() => setProgram("node_modules/pulumi-mesos/bin/index.js"));
afterAll(() => rmSync(folder, { recursive: true }));

test.each([
    "up -s acme/prod --yes",
    "-C FOLDER preview --stack=acme/grid/prod",
    "stack select --create prod",
    "stack output endpoints -s prod",
    "config set -s prod region eu",
    "stack init prod --non-interactive",
])("pulumi %s works on prod", (line) => {
    const args = line.split(" ").map((arg) => arg.replace("FOLDER", folder));
    const stack = findStack(args, { ...surroundings, cwd: args.includes("-C") ? "/" : folder });
    expect(stack).toMatchObject({ name: "prod", file: join(folder, "Pulumi.prod.yaml") });
});

test.each(["stack init prod", "stack ls", "plugin ls -s prod"])("pulumi %s works on no stack", (line) => {
    expect(findStack(line.split(" "), surroundings)).toBeUndefined();
});

test.each<[string, string, string, string, string[]]>([
    ["no plugin for registered hosts", "hosts: {}", "pulumi:providers:mesos", "up", []],
    ["the plugin for virtual machines", "openstack: {}", "", "up", ["openstack"]],
    [
        "the plugin for machines that have left the stack file",
        "hosts: {}",
        "pulumi:providers:openstack",
        "up",
        ["openstack"],
    ],
    ["the plugin of an imported type", "hosts: {}", "", "import openstack:compute/keypair:Keypair k k", ["openstack"]],
])("a deployment needs %s", async (_, site, resources, line, expected) => {
    writeFileSync(join(folder, "Pulumi.prod.yaml"), `config:\n  grid:site: { ${site} }\n`);
    writeFileSync(join(state, "prod.json"), JSON.stringify({ type: resources }));
    const args = `${line} -s prod`.split(" ");
    const stack = findStack(args, surroundings);
    expect(stack && (await findNeededPlugins(args, stack, jest.fn()))).toEqual(expected);
});

describe("plugins that nothing calls for", () => {
    async function offer(needed: string[], env = {}) {
        const stack = findStack(["up", "-s", "new"], surroundings);
        const prepare = jest.fn(([name]: readonly string[]) =>
            name === "openstack" ? Promise.reject(new Error("no answer")) : Promise.resolve(),
        );
        const say = jest.fn();
        if (stack !== undefined) await offerPlugins(stack, needed, { env, prepare, say });
        return { prepared: prepare.mock.calls.flat(2), said: say.mock.calls.flat() };
    }

    test("are not prepared for a stack file", async () => {
        expect((await offer([])).prepared).toEqual([]);
    });

    test("are not prepared for a program that does not mention them, whatever its dependencies have", async () => {
        setProgram("index.js");
        writeFileSync(join(folder, "index.js"), 'new BareMetalHost("a", {});');
        mkdirSync(join(folder, "node_modules"), { recursive: true });
        for (const file of ["node_modules/a.js", "package-lock.json"]) writeFileSync(join(folder, file), "openstack");
        expect((await offer([])).prepared).toEqual([]);
    });

    test("are prepared for a program that mentions them, which runs even if one cannot be had", async () => {
        setProgram("index.js");
        writeFileSync(join(folder, "index.js"), 'new OpenStackHost("a", { setup: [] });');
        expect(await offer([])).toEqual({
            prepared: ["openstack", "command"],
            said: [expect.stringMatching(/^warning: continuing without the plugin openstack: no answer\n {2}fix: /)],
        });
        expect(await offer(["openstack"])).toEqual({ prepared: ["command"], said: [] });
    });

    test.each([
        ['require("@campus/site");', ["openstack", "command"]],
        ['import { site } from "../shared";', ["openstack", "command"]],
        ['import "./hosts"; import fs from "fs"; import "@pulumi/pulumi"; import "pulumi-mesos";', []],
    ])("are prepared if the site may be declared elsewhere: %s", async (text, expected) => {
        setProgram("index.js");
        writeFileSync(join(folder, "index.js"), text);
        expect((await offer([])).prepared).toEqual(expected);
    });

    test("are not prepared when the user has turned that off", async () => {
        setProgram("index.js");
        expect((await offer([], { PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true" })).prepared).toEqual([]);
    });
});
