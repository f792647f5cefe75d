/** What the smallest `backup` saves, who gets which login, and what a deployed site is told. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { RecordedResource } from "../../../clients/pulumiState";
import { formatIssues, planSite, planSiteWork } from "../../../site";
import { listDataSets } from "../../../site/services/backup/dataSets";
import { listServices } from "../../../site/plan/services";
import { siteWith } from "../workloads/campaigns/sites";
import { changed, planOf, type Tree } from "./sites";

const recipients = [`age1${"q".repeat(58)}`];
const SSH = { recipients, to: "ssh://backup@10.0.0.9/srv" };
const S3 = { recipients, to: "s3://bucket", s3: { endpoint: "https://s3.test" } };
const FOLDER = { recipients, to: "/mnt/b", timer: {} };
const data = { pages: { path: "/srv/pages", hosts: ["bm1", "bm4"] } };

const small = { cmd: "sleep 1000", cpus: 0.1, mem: 32 };
const mounting = (...volumes: object[]) => ({ ...small, container: { type: "MESOS", volumes } });
const APPS = [
    { id: "/shop/db", ...mounting({ containerPath: "data", mode: "RW", persistent: { size: 10 } }) },
    {
        id: "/wiki",
        constraints: [["hostname", "IS", "bm5"]],
        ...mounting(
            { containerPath: "pages", hostPath: "/srv/wiki/", mode: "RW" },
            { containerPath: "images", hostPath: "/srv/wiki/images", mode: "RW" },
            { containerPath: "themes", hostPath: "/srv/themes", mode: "RO" },
        ),
    },
];

const root = mkdtempSync(join(tmpdir(), "backup-coverage-"));
mkdirSync(join(root, "apps"));
for (const [index, app] of APPS.entries()) writeFileSync(join(root, `apps/${index}.json`), JSON.stringify(app));
afterAll(() => rmSync(root, { recursive: true }));

const withApps = (backup: unknown): Tree =>
    changed({
        backup,
        apps: ["apps"],
        marathon: { members: ["bm1"] },
        frameworks: { marathon: { roles: ["services"] } },
        reservations: {
            fast: {
                role: "services",
                resources: { diskMiB: 10 },
                hosts: ["bm6"],
                volumes: { Cache: { sizeMiB: 10, containerPath: "c" } },
            },
        },
    });

function check(config: Tree) {
    const values = { config: () => undefined, hasSecret: () => true };
    const planned = planSite(config, undefined, undefined, undefined, { root, config: values.config });
    if ("issues" in planned) throw new Error(formatIssues(planned.issues));
    const result = planSiteWork(planned.site, planned.plan, root, values);
    const issues = "issues" in result ? result.issues : result.work.backupGaps;
    return {
        saved: listDataSets(planned.site).map(({ name, hosts }) => `${name} ${hosts.join()}`),
        said: issues.map(({ code, message }) => `${code} ${message}`),
    };
}

test("a recipient and a store save the apps' volumes and directories, reserved volumes and campaigns", () => {
    expect(check(withApps(SSH))).toEqual({
        saved: ["cache.fast bm6", "shop-db bm4,bm5,bm6", "srv-wiki bm5"],
        said: [],
    });
    expect(check(siteWith({ backup: SSH }))).toEqual({
        saved: ["validations.pass1 store1", "productions.pilot store1"],
        said: [],
    });
});

test("an entry keeps its name and its hosts, and the rest is named", () => {
    expect(check(withApps({ ...SSH, exclude: ["cache"], data: { db: { app: "/shop/db", hosts: ["bm4"] } } }))).toEqual({
        saved: ["db bm4", "srv-wiki bm5"],
        said: ["BACKUP_UNSAVED does not cover shop-db (the volumes of /shop/db) on bm5, bm6"],
    });
});

test.each<[unknown, (string | RegExp)[]]>([
    [undefined, ["BACKUP_NONE is not declared, so nothing is backed up"]],
    [false, []],
    [{ recipients }, [/^BACKUP_UNSAVED does not cover cache.fast .*; shop-db .*; srv-wiki /]],
    [{ ...SSH, timer: false }, [/^BACKUP_UNSAVED/]],
    [{ recipients, exclude: ["*"] }, []],
    [{ ...SSH, exclude: ["*", "shopdb"] }, ["BACKUP_DATA_NAME the site has no such data"]],
])("with %j, no data is saved, and check says %j", (backup, said) => {
    expect(check(withApps(backup))).toEqual({
        saved: [],
        said: said.map((one) => expect.stringMatching(one) as unknown),
    });
});

test("a mounted folder is refused for agents with data, unless the file accepts the risk", () => {
    expect(check(changed({ backup: { ...FOLDER, data } })).said).toEqual([
        expect.stringMatching(/^BACKUP_SHARED bm4 would/),
    ]);
    expect(check(changed({ backup: { ...FOLDER, data, timer: { access: "shared" } } })).said).toEqual([]);
});

test.each<[object, string[], string[]]>([
    [S3, ["backup-s3-access-key", "backup-s3-secret-key"], ["backup-s3-access-key-bm4", "backup-s3-secret-key-bm4"]],
    [{ ...SSH, timer: { access: "shared", hostKeys: ["ssh-ed25519 AAAA"] } }, ["backup-key"], ["backup-key"]],
])("with %j, a master has %j and an agent %j", (backup, ...logins) => {
    const dataBackups = planOf(changed({ backup: { ...backup, data } })).services.dataBackup;
    const held = dataBackups.map(({ files }) => Object.values(files).flatMap(({ secrets }) => secrets));
    expect(held).toEqual(logins.map((names) => [...names, "backup-data-pages"]));
});

test("an agent has only a key that is derived for it, and a rehearsal's key only reads", () => {
    const planWith = (more: Tree) => planOf(changed({ backup: { ...SSH, data }, ...more }));
    const texts = listServices(planWith({})).flatMap(({ host, files }) => (host === "bm4" ? Object.values(files) : []));
    expect(texts.flatMap(({ content }) => content.match(/@@secret:backup-keys.*@@/) ?? [])).toEqual([
        `@@secret:backup-keys:for=${encodeURIComponent("write /srv/restic/small/pages bm4")}:sshPrivateKey@@`,
    ]);
    expect(planWith({ rehearsal: {} }).storeAccess).toMatchObject({
        name: "small.rehearsal",
        grants: [{ mode: "read" }, { mode: "read" }],
    });
});

/** @param isCurrent version 1.4 wrote no `access` into the hosts' settings */
const stateOf = (backup: object, isCurrent = false): RecordedResource[] =>
    listServices(planOf(siteWith({ backup }))).map((spec) => {
        const text = JSON.stringify(spec);
        const inputs = JSON.parse(
            isCurrent ? text : text.replaceAll(String.raw`\"access\": \"perHost\"`, ""),
        ) as RecordedResource["inputs"];
        return { urn: "", type: "mesos:index:HostConfig", inputs };
    });

function listChanges(backup: object, resources: readonly RecordedResource[]): string[] {
    const result = planSite(siteWith({ backup }), () => resources);
    return ("issues" in result ? result.issues : result.plan.warnings)
        .filter(({ code, path }) => code.startsWith("DEFAULT") && path.startsWith("backup"))
        .map(({ code, path }) => `${code} ${path}`);
}

describe.each([
    ["an SSH store gets the new defaults", SSH, "DEFAULT_APPLIED"],
    ["a bucket needs a choice", S3, "DEFAULT_CHANGED"],
])("a deployed site: %s", (_, store, code) => {
    const listed = { ...store, data: { mc: { workload: "productions" } } };

    test("without a timer", () => {
        expect(listChanges(store, stateOf({ ...store, timer: false }))).toEqual([`${code} backup.timer`]);
    });

    test("with some data listed, until the lines are added or it is deployed", () => {
        const state = stateOf({ ...listed, exclude: ["*"] });
        expect(listChanges(listed, state)).toEqual([`${code} backup.exclude`, `${code} backup.timer.access`]);
        expect(listChanges({ ...listed, exclude: [], timer: { access: "perHost" } }, state)).toEqual([]);
        expect(listChanges(listed, stateOf(listed, true))).toEqual([]);
    });
});
