/** A backup is restored with its age key and the repository alone, whatever has encrypted the stack's secrets. */
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pulumiCloud } from "../fakes/pulumiCloud";
import { Command, GIVEN_SECRETS, HOSTLESS_SITE, listen } from "../engine/command";
import { Stack, type StackOptions } from "../engine/stack";

const cloud = pulumiCloud();
const REMOVE = ["stack", "rm", "--force", "--yes", "--preserve-config"];
const RESTORE = ["restore", "state", "-i", "age.key"];
let stack: Stack;
let env: NodeJS.ProcessEnv;

afterEach(() => stack.remove());
afterAll(() => cloud.close());

const start = (...args: string[]): Command => new Command(args, stack.dir, env);
const run = (...args: string[]): Promise<string> => start(...args).succeed();
const readFile = (name = "Pulumi.test.yaml"): string => readFileSync(join(stack.dir, name), "utf8");

function declare(): void {
    stack.declare({ ...HOSTLESS_SITE, backup: { recipients: [/age1\w+/.exec(readFile("age.key"))?.[0]] } });
}

const setSecrets = (): Promise<string> =>
    run("config", "set-all", "--path", ...GIVEN_SECRETS, "--secret=other:db.keys[0]=two\nlines\n");

async function deploy(options?: StackOptions): Promise<void> {
    stack = new Stack({}, options);
    env = stack.env();
    execFileSync("age-keygen", ["-o", join(stack.dir, "age.key")], { stdio: "ignore" });
    declare();
    await setSecrets();
    expect(stack.up()).toMatchObject({ ok: true });
}

async function expectSecrets(): Promise<void> {
    expect(await run("stack", "output", "--show-secrets")).toContain("secret-of-principal-operator");
    expect(JSON.parse(await run("config", "--show-secrets", "--json"))).toMatchObject({
        "pulumi-mesos:principal-agent": { value: "secret-of-principal-agent" },
        "other:db": { objectValue: { keys: ["two\nlines\n"] } },
    });
    expect(readFile() + (await run("stack", "export"))).not.toMatch(/secret-of|probe/);
}

test("a lost passphrase is replaced, and secrets that are newer than the backup are named", async () => {
    await deploy({ hasPassphrase: true });
    await run("backup");
    await run("config", "set-all", "--secret=newer=1", "--secret=principal-agent=rotated");
    const before = readFile();
    env["PULUMI_CONFIG_PASSPHRASE"] = "a new one";
    expect(await run("backup", "--to", "other")).toContain("can only be restored with the stack's own key");
    const text = await run(...RESTORE, "--discard-state");
    expect(text).toContain("newer was set after the backup");
    expect(text).toContain("principal-agent was set again");
    expect(readFile("Pulumi.test.yaml.before-restore")).toBe(before);
    await expectSecrets();
    await run("preview", "--expect-no-changes");
});

test("the site's secrets come back into a stack file that lacks them", async () => {
    await deploy();
    await run("config", "set", "--secret", "unused", "1");
    await run("backup");
    await run("config", "rm-all", "principal-agent", "unused");
    await run(...REMOVE);
    expect(await run(...RESTORE)).toContain("principal-agent was missing from the stack file");
    expect(readFile()).not.toContain("unused");
    await expectSecrets();
    await run("preview", "--expect-no-changes");
});

test("a key service that works stays in use; a lost one gives way to a passphrase", async () => {
    await deploy();
    await run("backup");
    const before = readFile();
    await run(...REMOVE);
    await run(...RESTORE);
    expect(readFile()).toBe(before);
    await run(...REMOVE);
    env = { ...env, VAULT_SERVER_URL: "", VAULT_ADDR: "" };
    expect(await run("restore", "-i", "age.key", "--check")).toContain("nothing was changed");
    expect(readFile()).toBe(before);
    expect(await run(...RESTORE)).toContain("the stack gets a new key");
    await expectSecrets();
});

test("a stack of Pulumi Cloud is only removed on purpose, and its backup outlives it", async () => {
    await deploy();
    const { deployment } = JSON.parse(await run("stack", "export", "--show-secrets")) as { deployment: object };
    const url = `http://127.0.0.1:${await listen(cloud)}`;
    const provider = { type: "service", state: { url, owner: "ann", project: "pulumi-mesos", stack: "test" } };
    writeFileSync(
        join(stack.dir, "plain.json"),
        JSON.stringify({ version: 3, deployment: { ...deployment, secrets_providers: provider } }),
    );
    writeFileSync(join(stack.dir, "Pulumi.test.yaml"), "{}");
    declare();
    env = { ...env, PULUMI_BACKEND_URL: url, PULUMI_ACCESS_TOKEN: "any", PULUMI_CREDENTIALS_PATH: stack.dir };
    await setSecrets();
    await run("stack", "import", "--file", "plain.json");
    await run("backup");

    expect((await start("adopt").ended).text).toMatch(/adopt -s test --discard-state\n$/);
    await run("adopt", "--discard-state");
    expect(await run("config", "get", "principal-agent")).toBe("secret-of-principal-agent\n");
    await expect(run(...REMOVE)).rejects.toThrow("only Pulumi Cloud has the key");

    env["PULUMI_MESOS_CONFIRM"] = "test:forget:key";
    await run(...REMOVE);
    await run(...RESTORE);
    await expectSecrets();
});
