/** `init --language typescript` declares the site of the stack file that the same options give. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { transformSync } from "@swc/core";
import * as mesos from "../../../api";
import { exampleAnswers } from "../../../cli/init/answers";
import { type CloudAnswers, renderVirtualParts } from "../../../cli/init/cloudStack";
import { renderStack } from "../../../cli/init/files";
import { renderProposal } from "../../../cli/init/fromHosts";
import { renderProgram } from "../../../cli/init/program";
import { asObject, type JsonObject } from "../../../common/json";
import { SiteInputs } from "../../../components/site/inputs";
import { expandRanges } from "../../../site/hostRanges";
import { parseStack } from "../../../site/load";
import { register } from "../../graph/register";
import { pulumiMesos } from "./runCommandLine";

const answers = { name: "new", ...exampleAnswers };
const inCloud = { ...answers, masters: [], agents: ["10.2.0.97"] };
const cloud = {
    project: { cloud: "mine", region: "north" },
    admins: ["10.9.0.0/16"],
    zones: ["a", "b"],
    image: { id: "5b2e7c1a-9d34-4c60-8f2b-7a1e3d5c9b01", name: "Debian 12" },
    flavor: { name: "diskless", vcpus: 2, ram: 4096, disk: 0 },
    network: { kind: "private", external: "public" },
    publicKey: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIE3BimJhEa9qJe3rnyhOuh2mNJPQZ4gwPGDJ8RiBpZq1",
} as unknown as CloudAnswers;
const master = {
    kind: "mesosMaster",
    program: "/usr/sbin/mesos-master",
    flags: { zk: "zk://10.0.0.9:2181/mesos" },
    otherFlags: ["quiet"],
};
const running = ["site", "mesos-a"].map((name, index) => ({
    name,
    address: `10.0.0.${index + 1}`,
    cgroup: "v1",
    servers: index === 0 ? [master] : [],
}));

const stackFiles = {
    "the examples": renderStack(answers),
    "one host, and odd texts": renderStack({
        ...answers,
        name: "010",
        masters: ["10.0.0.1"],
        agents: ["10.0.0.1"],
        privateKeyFile: '~/my "keys" # 1/id',
    }),
    "several systems": renderStack({ ...answers, system: "el", systems: new Map([["192.0.2.1", "debian11"]]) }),
    "a cloud with a bastion": renderStack(inCloud, renderVirtualParts(inCloud, cloud)),
    "running hosts": renderProposal(answers, running as never),
};

/** Runs a program until it has collected its declaration. */
async function readDeclaration(code: string): Promise<unknown> {
    const script = transformSync(code, { jsc: { parser: { syntax: "typescript" } }, module: { type: "commonjs" } });
    // oxlint-disable-next-line typescript/no-implied-eval
    const program = new Function("require", "exports", script.code) as (load: unknown, exports: object) => void;
    let declaration: unknown;
    jest.spyOn(SiteInputs.prototype, "resolve").mockImplementationOnce(function (this: SiteInputs) {
        declaration = this.declaration;
        return Promise.reject(new Error("collected"));
    });
    const run = register(undefined, {}, undefined, () => program(() => mesos, {}));
    await expect(run).rejects.toThrow("collected");
    return declaration;
}

/** As components declare it: every host by its name, and always with `pools`. */
function readStackFile(text: string): JsonObject {
    const expand = (key: string, value: unknown): unknown =>
        /^(hosts|members)$/.test(key) && Array.isArray(value) ? expandRanges(value as string[]) : value;
    return { pools: {}, ...asObject(JSON.parse(JSON.stringify(parseStack(text).config, expand))) };
}

test.each(Object.entries(stackFiles))("the program declares the site of the stack file: %s", async (_, text) => {
    expect(await readDeclaration(renderProgram("new", text))).toEqual(readStackFile(text));
});

test("it has the same comments, and they give the same site once they are code", async () => {
    const text = stackFiles["a cloud with a bastion"];
    const code = renderProgram("new", text);
    const settings = /^( +)# (?= *[a-z]\w*:)/gm;
    for (const [, remark = ""] of text.replace(settings, "$1").matchAll(/ # (.*)/g))
        expect(code).toContain(`// ${remark}`);
    const active = code.replace(/^( *)\/\/ (?=const |new |\w+: | {2}|\}\);)/gm, "$1");
    expect(await readDeclaration(active)).toEqual(readStackFile(text.replace(settings, "$1")));
});

describe("the command", () => {
    let folder: string;
    beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), "init-program-"))));
    afterEach(() => rmSync(folder, { recursive: true }));

    const read = (file: string): string => readFileSync(join(folder, file), "utf8");
    // No host is contacted: the addresses are the examples.
    const init = (...args: readonly string[]) =>
        pulumiMesos("init", "--language", "typescript", "--backups", "none", "-C", folder, ...args);

    test("adds only what package.json lacks", async () => {
        const dependencies = { "pulumi-mesos": "file:mine.tgz", typescript: "5.8.0" };
        writeFileSync(join(folder, "package.json"), JSON.stringify({ name: "mine", dependencies }));
        expect(await init("new")).toMatchObject({ status: 0, stdout: expect.stringContaining("npm test") as string });
        const manifest = JSON.parse(read("package.json")) as JsonObject;
        expect(manifest).toMatchObject({
            name: "mine",
            scripts: { test: "tsc && jest" },
            dependencies: { ...dependencies, "@pulumi/pulumi": expect.stringMatching(/^\^3\./) as string },
        });
        expect(manifest["devDependencies"]).not.toHaveProperty("typescript");
        expect(parseStack(read("Pulumi.new.yaml")).config).toBeUndefined();
        expect(read("index.ts")).toContain("backup: false");
    });

    test.each([
        ["github", ".github/workflows/site-check.yml", ".github/workflows/site.yml"],
        ["gitlab", ".gitlab-ci.yml", ".gitlab-ci.yml"],
    ])("writes pipelines for %s that run the test and know the key", async (forge, check, deploy) => {
        await init("new", "--ci", forge, "--key", "~/.ssh/site");
        expect(read(check)).toMatch(/npm ci\n.*npm run test/);
        expect(read(deploy)).toContain('"$SSH_KEY" ~/.ssh/site');
    });

    test.each([
        ["Pulumi.yaml", "name: mine"],
        ["index.ts", ""],
        ["package.json", '{"type": "module"}'],
    ])("refuses a folder with %s before it writes anything", async (file, text) => {
        writeFileSync(join(folder, file), text);
        expect(await init("new")).toMatchObject({ status: 2, stderr: expect.stringContaining(file) as string });
        expect(existsSync(join(folder, "apps"))).toBe(false);
    });

    test("creates a project of its own inside another one", async () => {
        writeFileSync(join(folder, "Pulumi.yaml"), "name: outer");
        mkdirSync(join(folder, "inner"));
        expect(await init("new", "-C", join(folder, "inner"))).toMatchObject({ status: 0 });
        expect(read("inner/Pulumi.yaml")).toContain("main: index.ts");
    });
});
