/** The team's keys on real OpenSSH servers on the loopback address. */
import { execFileSync } from "node:child_process";
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { RecordedResource } from "../../../clients/pulumiState";
import { endSshCommands } from "../../../clients/ssh/command";
import { checkLogin, openSsh, type Ssh } from "../../../clients/ssh/ssh";
import { loginArgs } from "../../../components/openstack/firstLogin";
import { listStillAdmitted } from "../../../operations/observe/status/pending";
import { createHolder } from "../../../provider/lock/holder";
import { SiteLock } from "../../../provider/lock/siteLock";
import { authorizedKeysType } from "../../../provider/resources/authorizedKeys";
import type { Context } from "../../../provider/resources/resource";
import type { Properties } from "../../../provider/wire";
import type { InstancePlan } from "../../../site";
import { hasSshd, sshdProgram, startSshd } from "../../support/sshd";

jest.setTimeout(180_000);

const folder = mkdtempSync(join("/tmp", "sshd-"));
const stops: (() => void)[] = [];
const keyOf = (name: string) => readFileSync(join(folder, `${name}.pub`), "utf8").trim();

/** The server's only user is not root, and its group has no name. */
const IN_HOME = `STATE = os.environ["HOME"]; USER_DATA = STATE + "/user-data"; CLOUD_SUDOERS = STATE + "/sudoers"
ROOT_FILE["owner"] = "keeper"
list_first_files = lambda: []
grp.getgrgid = grp.getgrnam = lambda _: grp.struct_group(("keeper", "", 1000, []))`;
const ssh: Ssh = {
    ...openSsh,
    runCommand: (host, connection, command, options) =>
        openSsh.runCommand(host, connection, command, {
            ...options,
            stdin: options.stdin.replace(/^answer_keys/m, `${IN_HOME}\n$&`),
        }),
};
const type = authorizedKeysType(ssh);

/** A host with one resource. `id` is the key that it had from the start. */
async function startHost(instance?: string) {
    const home = join(folder, String(stops.length));
    const sshd = await startSshd(home, `SetEnv "PATH=${folder}:${process.env["PATH"] ?? ""}"`);
    stops.push(() => sshd.stop());
    const connect = (who: string) => ({
        address: "127.0.0.1",
        port: sshd.port,
        user: "keeper",
        knownHostsFile: sshd.knownHostsFile,
        privateKeyFile: who === "id" ? sshd.privateKeyFile : join(folder, who),
    });
    const warnings: string[] = [];
    let inputs: Properties | undefined;
    let outputs: Properties = {};
    const context = (): Context => ({
        urn: "u",
        name: "keys",
        outputs,
        log(severity, line) {
            if (severity === "warning") warnings.push(line);
        },
    });
    return {
        home,
        sshd,
        warnings,
        connect,
        file: join(home, "id.pub"),
        admits: (who: string) =>
            checkLogin("h", connect(who), "test").then(
                () => true,
                () => false,
            ),
        async up(who: string, names: string[], isPreview = false, gone: string[] = []) {
            const keys = Object.fromEntries(names.map((name) => [name, keyOf(name)]));
            const next = {
                cluster: "c",
                keys,
                revoked: Object.fromEntries(gone.map((name) => [name, keyOf(name)])),
                hosts: { h: { connection: connect(who), ...(instance && { instance }) } },
            };
            if (inputs !== undefined && type.diff(inputs, next, context()).changes.length === 0) return "same";
            const state = await (inputs
                ? type.update("keys", inputs, next, isPreview, context())
                : type.create(next, isPreview, context()));
            if (!isPreview) [inputs, outputs] = [next, state.outputs];
            return "changed";
        },
        listProblems: () =>
            listStillAdmitted(
                [{ urn: "u", type: "mesos:index:AuthorizedKeys", inputs, outputs }] as RecordedResource[],
                "c",
            ),
        refresh: async () =>
            void (outputs = (await type.read("keys", inputs ?? {}, outputs, context()))?.outputs ?? {}),
        remove: () => type.delete("keys", inputs ?? {}, outputs, context()),
    };
}

afterAll(() => {
    endSshCommands();
    stops.forEach((stop) => stop());
    rmSync(folder, { recursive: true });
});

(hasSshd ? describe : describe.skip)("on a host", () => {
    beforeAll(() => {
        writeFileSync(join(folder, "sudo"), '#!/bin/sh\nshift\nexec "$@"\n', { mode: 0o755 });
        writeFileSync(join(folder, "sshd"), `#!/bin/sh\nexec ${sshdProgram} -f "$HOME/config" "$@"\n`, { mode: 0o755 });
        for (const [name, kind] of Object.entries({ ann: "ed25519", bob: "ecdsa" }))
            execFileSync("ssh-keygen", ["-q", "-t", kind, "-N", "", "-C", "", "-f", join(folder, name)]);
    });

    test("keys come and go, but a run never removes its own, nor anybody else's line", async () => {
        const host = await startHost();
        appendFileSync(host.file, `# caf\xe9 ${keyOf("bob")}`, "latin1");
        const original = readFileSync(host.file, "latin1");
        await host.up("id", ["ann", "bob"]);
        expect(await host.up("bob", ["ann", "bob"])).toBe("same");
        for (const isPreview of [true, false])
            await expect(host.up("bob", ["ann"], isPreview)).rejects.toThrow(/logs in with the key of bob, SHA256:/);
        await host.up("ann", ["ann"]);
        expect(await host.admits("bob")).toBe(false);
        await host.remove();
        expect(host.warnings).toEqual(["h: the key of ann stays, because this run logs in with it"]);
        expect(readFileSync(host.file, "latin1")).toBe(`${original}\n${keyOf("ann")} pulumi-mesos:c/ann\n`);
    });

    test("a lost key is drift, and one that was also added by hand is named when it should go", async () => {
        const host = await startHost();
        appendFileSync(host.file, `${keyOf("bob")} bob@laptop\n`);
        const original = readFileSync(host.file, "utf8");
        await host.up("id", ["ann", "bob"]);
        await host.up("id", ["ann"]);
        writeFileSync(host.file, original);
        await host.refresh();
        expect(host.warnings).toEqual([
            expect.stringContaining("bob can still log in"),
            expect.stringContaining("bob can still log in"),
            "h: the key of ann is missing",
        ]);
        await host.up("id", ["ann"]);
        expect(await host.admits("ann")).toBe(true);
        await host.remove();
        expect(readFileSync(host.file, "utf8")).toBe(original);
    });

    test("a removed key that came first is a problem in every run, until it is revoked", async () => {
        const host = await startHost();
        appendFileSync(host.file, `${keyOf("bob")} bob@laptop\n`);
        await host.up("id", ["ann", "bob"]);
        expect([await host.up("ann", ["ann"]), await host.up("ann", ["ann"])]).toEqual(["changed", "changed"]);
        expect([await host.admits("bob"), host.listProblems(), host.warnings.length]).toEqual([
            true,
            { h: ["bob"] },
            2,
        ]);
        await expect(host.up("bob", ["ann"], true, ["bob"])).rejects.toThrow("would lock itself out");
        await host.up("ann", ["ann"], false, ["bob"]);
        expect([await host.admits("bob"), await host.admits("id"), host.listProblems()]).toEqual([
            false,
            true,
            undefined,
        ]);
        expect(await host.up("ann", ["ann"], false, ["bob"])).toBe("same");
    });

    test("a machine loses a key of its first login, even if it was down at the time", async () => {
        const host = await startHost("server-1");
        const first = [`${keyOf("ann")} ann`, `${keyOf("bob")} bob`];
        const { userData = "" } = loginArgs({ connection: {}, userData: "#!/bin/sh" } as InstancePlan, first);
        writeFileSync(join(host.home, "user-data"), userData);
        appendFileSync(host.file, `${first.join("\n")}\n`);
        await host.up("ann", ["ann", "bob"]);
        host.sshd.dropConnections(1);
        await host.up("ann", ["ann"]);
        expect(host.warnings).toEqual([expect.stringContaining("accepts its former keys")]);
        expect([await host.up("ann", ["ann"]), await host.up("ann", ["ann"])]).toEqual(["changed", "same"]);
        expect([await host.admits("bob"), await host.admits("id")]).toEqual([false, true]);
    });

    test("a user whose key is refused does not go on without the lock", async () => {
        const connection = (await startHost()).connect("bob");
        const lock = new SiteLock(createHolder("up"), { onLost: () => undefined });
        await expect(lock.acquire([{ host: "m1", connection }], () => undefined)).rejects.toThrow(
            /cannot take the site's lock on m1: keeper@.* does not accept .*bob\n.*ssh\.authorizedKeys/,
        );
    });
});
