/**
 * What released versions have written still opens: `tests/released/COMMIT/lab` holds the lab's stack file, its exported state and a
 * backup, as the version of that commit left them. The lab itself, with its keys, is gone.
 */
import { copyFileSync, cpSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Stack } from "./stack";

interface State {
    readonly deployment: { readonly resources: readonly { readonly type: string }[] };
}

const RELEASED = join(__dirname, "..", "released");

describe.each(readdirSync(RELEASED))("the lab of %s", (commit) => {
    const files = join(RELEASED, commit, "lab");
    let stack: Stack;

    beforeAll(() => {
        stack = new Stack({}, { passphrase: readFileSync(join(files, "passphrase"), "utf8").trim() });
        copyFileSync(join(files, "Pulumi.lab.yaml"), join(stack.dir, "Pulumi.lab.yaml"));
        cpSync(join(files, "backups"), join(stack.dir, "backups"), { recursive: true });
    });
    afterAll(() => stack.remove());

    test("its state is what today's program declares, except for the owner of ZooKeeper's root", () => {
        expect(stack.pulumi("stack", "select", "--create", "lab")).toMatchObject({ ok: true });
        const imported = stack.pulumi("stack", "import", "--stack", "lab", "--file", join(files, "stack-export.json"));
        expect(imported).toMatchObject({ ok: true });
        const state = JSON.parse(readFileSync(join(files, "stack-export.json"), "utf8")) as State;
        const count = state.deployment.resources.filter(({ type }) => !type.startsWith("pulumi:providers:")).length;
        const { ok, text } = stack.pulumi("preview", "--stack", "lab", "--diff");
        expect(ok).toBe(true);
        expect(text).toContain("+ mesos:index:ZooKeeperRoot: (create)");
        expect(text).toContain("warning USER_NOBODY");
        expect(/^Resources:\n( {4}.*\n)+/m.exec(text)?.[0]).toBe(
            `Resources:\n    + 1 to create\n    ${count} unchanged\n`,
        );
    });

    test("its backup opens with its key", () => {
        const identity = join(stack.dir, "age.key");
        writeFileSync(identity, readFileSync(join(files, "age.key")), { mode: 0o600 });
        const options = ["-s", "lab", "-i", identity, "--accept-old"];
        const { status, stdout, stderr } = stack.tool("rescue", "inspect", ...options);
        expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
        expect(stdout).toMatch(/zookeeper +13 nodes/);
        expect(stdout).toContain("decrypted with the key; the contents match the manifest");
    });
});
