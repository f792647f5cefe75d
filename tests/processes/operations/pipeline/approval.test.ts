/** Which requests are previewed without an approval, in a real Git repository. */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { listApprovalReasons } from "../../../../operations/pipeline/approval";
import { Checkout } from "../../../../operations/pipeline/checkout";
import { locateStack } from "../../../../stack/location";
import { renderProject } from "../../../../stack/projectFile";

const folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-approval-"));
const STACK = "Pulumi.prod.yaml";
const APP = "apps/web.yaml";
const files: Record<string, string> = {
    "Pulumi.yaml": renderProject("site"),
    [APP]: 'id: /web\ninstances: 1\nenv: {KEY: "${secret:key}"}\n',
    [STACK]: `# The site
config:
  pulumi-mesos:site:
    zookeeper: {tickTimeMs: 2000, heapMiB: &shared 512}
    ssh: {port: *shared}
    hosts: {m1: {address: 192.0.2.1}}
    masters: {port: 5050}
    pools: {work7: {resources: {cpus: 4}}}
    apps: [apps]
`,
};

const settings = ["user.name=Tests", "user.email=tests@example.org", "commit.gpgsign=false"].flatMap((one) => [
    "-c",
    one,
]);
const git = (...args: string[]): string =>
    execFileSync("git", [...settings, ...args], { cwd: folder, encoding: "utf8", stdio: "pipe" }).trim();

function write(file: string, text: string): void {
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), text);
}

function commit(): string {
    git("add", "--all", "--force");
    git("commit", "--message", "Change");
    return git("rev-parse", "HEAD");
}

let base: string;
beforeAll(() => {
    git("init");
    for (const [file, text] of Object.entries(files)) write(file, text);
    base = commit();
});
afterEach(() => git("reset", "--hard", base));
afterAll(() => rmSync(folder, { recursive: true }));

/** Takes the changed files as a request. */
async function judge(): Promise<string[]> {
    const request = commit();
    git("reset", "--hard", "HEAD^");
    const changes = await new Checkout(folder).listChanges(request);
    expect(changes).toHaveLength(1);
    return listApprovalReasons(folder, [locateStack({ stack: "prod", cwd: folder })], changes);
}

test.each([
    [STACK, "2000", "1500"],
    [STACK, "cpus: 4", "cpus: 7.5"],
    [APP, "instances: 1", "instances: 3\ncmd: echo ${PORT0}"],
    ["apps/shop/new.json", "", '{"id": "/new"}'],
    ["README.md", "", "Text"],
])("%s: %j to %j needs none", async (file, from, to) => {
    write(file, (files[file] ?? "").replace(from, to));
    expect(await judge()).toEqual([]);
});

test.each([
    [STACK, "192.0.2.1", "192.0.2.9", "address changes"],
    [STACK, "5050", "80", "masters.port changes"],
    [STACK, "512", "23", "ssh.port changes"],
    [STACK, "ssh: {", "ssh: {proxyJump: other, ", "not limited to numbers"],
    [STACK, "[apps]", "[/etc]", "not limited to numbers"],
    [STACK, "", "secretsprovider: hashivault://key\n", "not limited to numbers"],
    [STACK, "The site", "The site\u2028environment: [other]", "not limited to numbers"],
    [APP, "instances: 1", 'user: "${secret:key}"', "user has a new reference"],
    [APP, "instances: 1", 'user: "\\x24{secret:key}"', "user has a new reference"],
    [APP, "instances: 1", 'user: "@@secret:key@@"', "user has a new reference"],
    [APP, "instances: 1", 'user: "@${config:empty}@secret:key"', "user has a new reference"],
    [APP, "instances: 1", "a: [", "cannot be parsed"],
    ["Pulumi.yaml", "bin/index.js", "../../own.js", "a tool"],
    ...[
        "package.json",
        ".npmrc",
        ".gitattributes",
        ".github/workflows/site.yml",
        "clouds.yaml",
        "apps/Pulumi.yaml",
        "node_modules/a/b.md",
    ].map((file) => [file, "", "# new", "a tool"]),
    ...["site-policy.json", "hosts.yaml", "apps/run.js", "apps2/web.yaml"].map((file) => [
        file,
        "",
        "{}",
        "not the definition",
    ]),
])("%s: %j to %j waits: %s", async (file, from, to, reason) => {
    write(file, (files[file] ?? "").replace(from, to));
    expect(await judge()).toEqual([expect.stringContaining(reason)]);
});

test("a deleted definition needs none", async () => {
    rmSync(join(folder, APP));
    expect(await judge()).toEqual([]);
});

test("a link waits", async () => {
    symlinkSync("../clouds.yaml", join(folder, "apps", "link.yaml"));
    expect(await judge()).toEqual([expect.stringContaining("it is a link")]);
});

test("every change of a program's site waits", async () => {
    write("Pulumi.yaml", "name: site\nruntime: nodejs\n");
    commit();
    write("README.md", "Text");
    expect(await judge()).toEqual([expect.stringContaining("the site is a program")]);
});
