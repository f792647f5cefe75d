import { execFileSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { decryptWith, encryptFor } from "../../../clients/age";
import { locateStack, requirePlan } from "../../../stack/location";
import { hostTest } from "../../support/hostTest";
import { pulumiMesos } from "./runCommandLine";

let home: string;

beforeEach(() => {
    home = mkdtempSync(join(tmpdir(), "init-backups-"));
    jest.replaceProperty(process, "env", { ...process.env, XDG_CONFIG_HOME: join(home, "config") });
});
afterEach(() => {
    jest.restoreAllMocks();
    rmSync(home, { recursive: true });
});

/** With the example addresses, no host is contacted. */
async function init(...options: string[]) {
    const outcome = await pulumiMesos("init", "new", "-C", join(home, "site"), ...options);
    expect(outcome).toMatchObject({ status: 0, stderr: "" });
    return {
        ...requirePlan(locateStack({ stack: "new", cwd: join(home, "site") })),
        stdout: outcome.stdout,
        key: /\S+\.key$/m.exec(outcome.stdout)?.[0] ?? "",
    };
}

hostTest("age")("the key that init names opens the site's backups", async () => {
    const { site, key } = await init();
    const encrypted = await encryptFor(site.backup?.recipients ?? [], Buffer.from("state"));
    expect([String(await decryptWith(key, encrypted, "")), site.backup?.to]).toEqual(["state", "backups"]);
});

test("with a store, the hosts get timers; the private key is neither printed nor where Git would take it", async () => {
    const { plan, stdout, key } = await init("--backups", "ssh://backup@192.0.2.9/srv/mesos");
    expect([plan.services.backup.length, statSync(key).mode & 0o777]).toEqual([3, 0o600]);
    const [, , secretLine = ""] = readFileSync(key, "utf8").split("\n");
    expect(stdout).not.toContain(secretLine);
    const listed = execFileSync("sh", ["-c", "git init -q && git add . && git ls-files"], {
        cwd: home,
        encoding: "utf8",
    });
    expect(listed.split("\n").filter((path) => !path.startsWith("site/"))).toEqual([""]);
});

test("none declares that the site has no backups", async () => {
    expect((await init("--backups", "none")).site).toMatchObject({ declinesBackup: true });
    expect(readdirSync(home)).toEqual(["site"]);
});

test.each(["ssh://192.0.2.9/srv", "s3://bucket", "backup@192.0.2.9:/srv"])(
    "%s is refused before a file is written",
    async (place) => {
        const { status, stderr } = await pulumiMesos("init", "new", "-C", join(home, "site"), "--backups", place);
        expect([status, readdirSync(home)]).toEqual([2, []]);
        expect(stderr).toContain("give ssh://USER@HOST/FOLDER");
    },
);
