import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { explainSource, renderNpmSettings } from "../../../cli/init/npm";
import { findPackageSource } from "../../../cli/init/source";

let root: string;
const write = (file: string, value: object): void => writeFileSync(join(root, file), JSON.stringify(value));
const findSource = (installed = "old/node_modules/pulumi-mesos"): string =>
    findPackageSource(join(root, installed), join(root, "sites/new"));

beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "package-source-"));
    mkdirSync(join(root, "old/node_modules"), { recursive: true });
    write("packed.tgz", {});
});
afterEach(() => rmSync(root, { recursive: true }));

test.each([
    ["git+ssh://git@git.example.org/pm.git#1a2b", "git+ssh://git@git.example.org/pm.git#1a2b"],
    ["git+ssh://git@git.example.org:22/pm.git#1a2b", "git+ssh://git@git.example.org:22/pm.git#1a2b"],
    ["git+https://me:s3cret@git.example.org/pm.git#1a2b", "git+https://git.example.org/pm.git#1a2b"],
    ["https://t0ken@example.org/pm.tgz?private_token=s3cret", "https://example.org/pm.tgz"],
    ["file:../packed.tgz", "file:../../packed.tgz"],
    ["file:../deleted.tgz", "file:../../old/node_modules/pulumi-mesos"],
])("a package from %s", (resolved, source) => {
    write("old/node_modules/.package-lock.json", { packages: { "node_modules/pulumi-mesos": { resolved } } });
    expect(findSource()).toBe(source);
});

test.each([
    ["github:site/pm", "github:site/pm"],
    ["^0.1.0", "file:../../old/node_modules/pulumi-mesos"],
])("without npm's record, the dependency %s", (declared, source) => {
    write("old/package.json", { devDependencies: { "pulumi-mesos": declared } });
    expect(findSource()).toBe(source);
});

test("a checkout is its own source", () => {
    expect(findSource("checkout")).toBe("file:../../checkout");
});

test.each([
    ["git+ssh://git@git.example.org/pm.git#1a2b", "allow-git=root"],
    ["github:site/pm", "allow-git=root"],
    ["https://example.org/pm.tgz", "allow-remote=root"],
])("%s needs %s", (source, line) => {
    expect(explainSource(source, root, false)).toContain(`Add ${line} to .npmrc`);
    for (const [file, text] of Object.entries(renderNpmSettings(source))) writeFileSync(join(root, file), text);
    expect(explainSource(source, root, false)).toBe("");
    expect(explainSource(source, root, true)).toContain("without credentials");
});

test("a packed file needs no settings, but must be in the project", () => {
    expect([renderNpmSettings("file:pm.tgz"), explainSource("file:pm.tgz", root, true)]).toEqual([{}, ""]);
    expect(explainSource("file:../pm.tgz", root, false)).toContain("only on this machine");
});

test.each(["components", "program"])(
    "the example %s takes the package from a file, never from the registry",
    (name) => {
        const text = readFileSync(join(__dirname, "../../../examples", name, "package.json"), "utf8");
        expect(text).toMatch(/"pulumi-mesos": "file:/);
    },
);
