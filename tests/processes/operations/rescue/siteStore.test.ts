/** Stores with the site's settings, on a real SSH server. */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createBackup } from "../../../../operations/backup/create";
import { Progress } from "../../../../operations/rescue/progress";
import type { RescueContext } from "../../../../operations/rescue/site";
import { openSiteStore } from "../../../../operations/rescue/siteStore";
import { listStoreConnections } from "../../../../site/services/backup/storeConnections";
import { formatIssues, planSite } from "../../../../site";
import type { SiteStack } from "../../../../stack/siteStack";
import { hasSshd, type Sshd, startSshd } from "../../../support/sshd";
import { changed, type Tree } from "../../../unit/site/sites";

const dir = mkdtempSync(join(tmpdir(), "pulumi-mesos-store-"));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

const exportState = jest.fn();

function contextOf(changes: Tree): RescueContext {
    const result = planSite(changed({ backup: { recipients: [`age1${"q".repeat(58)}`] }, ...changes }));
    if ("issues" in result) throw new Error(formatIssues(result.issues));
    const members = { zookeeper: [], registry: [] };
    return {
        site: { ...result, members, stack: "test", folder: dir, file: join(dir, "Pulumi.test.yaml") },
        stack: { exportState } as unknown as SiteStack,
        progress: new Progress(() => undefined),
    };
}

test("a store behind the site's bastion is also tried without it; the location's user and port win", () => {
    const { site } = contextOf({ ssh: { user: "admin", port: 2200, bastion: "bm1" } });
    expect(listStoreConnections(site, "ssh://keeper@bm4:23/srv")).toMatchObject([
        { address: "10.0.0.4", user: "keeper", port: 23, jump: { address: "10.0.0.1", user: "admin", port: 2200 } },
        { address: "10.0.0.4", jump: undefined },
    ]);
    expect(listStoreConnections(site, "ssh://10.0.0.1/srv")).toMatchObject([{ user: "admin", jump: undefined }]);
});

test.each(["ssh://", "ssh://host", "ssh://host:folder/x"])("%s is refused with the right form", async (location) => {
    await expect(openSiteStore(contextOf({}), location)).rejects.toThrow("the form is ssh://[user@]host");
});

test("a folder is tested before anything is copied, and a dry run does not create it", async () => {
    const context = contextOf({});
    await (await openSiteStore(context, "new/backups")).checkWritable(true);
    expect(existsSync(join(dir, "new"))).toBe(false);
    writeFileSync(join(dir, "file"), "");
    const store = await openSiteStore(context, "file/backups");
    await expect(store.checkWritable(true)).rejects.toThrow("file is not a writable folder");
    await expect(createBackup(context, store)).rejects.toThrow(/^nothing was copied: .*file\/backups/);
    expect(exportState).not.toHaveBeenCalled();
});

(hasSshd ? describe : describe.skip)("through SSH", () => {
    const path = process.env["PATH"] ?? "";
    const ownConfig = join(dir, "ssh_config");
    const folder = join(dir, "remote");
    let sshd: Sshd;
    let target: string;
    let ssh: Tree;

    beforeAll(async () => {
        sshd = await startSshd(join(dir, "sshd"));
        target = `keeper@127.0.0.1:${sshd.port}`;
        ssh = { privateKeyFile: sshd.privateKeyFile, knownHostsFile: sshd.knownHostsFile };
        // ssh does not look for its configuration in $HOME.
        mkdirSync(join(dir, "bin"));
        writeFileSync(join(dir, "bin", "ssh"), `#!/bin/sh\nPATH='${path}' exec ssh -F ${ownConfig} "$@"\n`, {
            mode: 0o755,
        });
        process.env["PATH"] = `${dir}/bin:${path}`;
    });
    beforeEach(() => writeFileSync(ownConfig, ""));
    afterAll(() => {
        process.env["PATH"] = path;
        sshd.stop();
    });

    const open = (changes: Tree, to = target) => openSiteStore(contextOf(changes), `ssh://${to}${folder}`);
    const list = async (changes: Tree, to = target) => (await open(changes, to)).listFolders();

    test("the site's key and known hosts are used, and the test of the store leaves nothing", async () => {
        const store = await open({ ssh });
        await store.checkWritable(false);
        expect(readdirSync(folder)).toEqual([]);
        await store.publishFolder("one", { file: Buffer.from([0, 255]) });
        expect([...(await store.readFile("one", "file"))]).toEqual([0, 255]);
    });

    test("the site's bastion is used", async () => {
        const before = sshd.countConnections();
        expect(await list({ ssh: { ...ssh, proxyJump: target } })).toEqual(["one"]);
        // One to the bastion, and to the store one each for the login and the listing.
        expect(sshd.countConnections() - before).toBe(3);
    });

    test("a host of the site is reached by its name, with its own settings", async () => {
        writeFileSync(ownConfig, "Host vault.invalid\nHostName 127.0.0.1\n");
        const vault = { kind: "bareMetal", address: "vault.invalid", ssh: { ...ssh, port: sshd.port } };
        expect(await list({ "hosts vault": vault }, "keeper@vault")).toEqual(["one"]);
    });

    test("the host keys of the timer's store are known", async () => {
        const timer = { to: `ssh://${target}${folder}`, hostKeys: [sshd.hostKey] };
        expect(await list({ ssh: { privateKeyFile: sshd.privateKeyFile }, "backup timer": timer })).toEqual(["one"]);
    });

    test.each(["nas", "keeper@nas"])("%s works through the user's own configuration", async (to) => {
        writeFileSync(
            ownConfig,
            `Host nas\nHostName 127.0.0.1\nPort ${sshd.port}\nUser keeper\nIdentityFile ${sshd.privateKeyFile}\nUserKnownHostsFile ${sshd.knownHostsFile}\n`,
        );
        expect(await list({ ssh: { knownHostsFile: join(dir, "none") } }, to)).toEqual(["one"]);
    });

    test("an unknown host is refused, with both reasons and the fix", async () => {
        await expect(list({ ssh: { ...ssh, knownHostsFile: join(dir, "none") } })).rejects.toThrow(
            /site's SSH settings: .*none has no key of 127.0.0.1; with your own SSH configuration: .*\n {2}fix: /,
        );
    });
});
