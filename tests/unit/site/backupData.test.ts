/** `backup.data`, `rehearsal`, and setup steps that a host has lost. */
import { join } from "node:path";
import { formatIssues } from "../../../common/issue";
import { planSite, planSiteWork } from "../../../site";
import { countReruns } from "../../../site/deployed/setupSteps";
import { loadStack } from "../../../site/load";
import { listDataSets } from "../../../site/services/backup/dataSets";
import { listServices } from "../../../site/plan/services";
import { listAllWork } from "../../../site/plan/work";
import { changed, faultsOf, planOf, type Tree, warningsOf } from "./sites";

const to = "ssh://backup@10.0.0.9/srv";
const backup = { recipients: [`age1${"q".repeat(58)}`], to, timer: { to, hostKeys: ["ssh-ed25519 AAAA"] } };
const siteWith = (data: object, more: Tree = {}): Tree => changed({ backup: { ...backup, data }, ...more });
const pages = { path: "/srv/pages", hosts: ["bm4"] };

test.each<[object, string, string]>([
    [{ hosts: ["bm4"] }, "SOURCE", ""],
    [{ path: "/srv/x" }, "HOSTS", ""],
    [{ ...pages, pool: "work" }, "HOSTS", ""],
    [{ ...pages, hosts: ["bm44"] }, "HOSTS", ".hosts"],
    [{ path: "/srv/x", pool: "wrok" }, "NAME", ".pool"],
    [{ workload: "builds" }, "NAME", ".workload"],
    [{ volume: "none" }, "NAME", ".volume"],
    [{ app: "/db", pool: "work" }, "SOURCE", ".app"],
    [{ ...pages, path: "/" }, "SETTING", ".path"],
    [{ ...pages, path: "/srv/../etc" }, "SETTING", ".path"],
    [{ ...pages, user: "root" }, "SETTING", ".user"],
    [{ ...pages, before: "dump -p ${secret:db}" }, "SETTING", ".before"],
])("%j gets one error", (entry, code, field) => {
    expect(faultsOf(siteWith({ x: entry }))).toMatchObject([
        { code: `BACKUP_DATA_${code}`, path: `backup.data.x${field}` },
    ]);
});

test.each(["bm[4-6", "bm[6-4]", "bm[1-9999999]"])("the mistyped range %s is an error", (range) => {
    expect(faultsOf(siteWith({ x: { ...pages, hosts: ["bm4", range] } }))).toMatchObject([
        { code: "RANGE_SYNTAX", path: "backup.data.x.hosts[1]" },
    ]);
});

test("an entry that covers no host gets a warning", () => {
    const site = siteWith({ x: { path: "/srv/x", pool: "work" } }, { "pools work hosts": [] });
    expect(warningsOf(site)).toContainEqual(
        expect.objectContaining({ code: "BACKUP_DATA_HOSTS", path: "backup.data.x" }),
    );
});

test("a failed check raises an alert", () => {
    const plan = planOf(siteWith({ pages }, { monitoring: { hosts: ["bm1"] } }));
    const texts = listServices(plan).flatMap(({ files }) => Object.values(files).map(({ content }) => content));
    expect(texts.find((text) => text.includes("DataBackupDamaged"))).toMatch(
        /mesos_data_backup_check_failed\{data=\S+pages\S+bm4/,
    );
});

test("a host gets only the secrets of its own data, and no generation renews them", () => {
    const data = { pages, mail: { path: "/srv/mail", hosts: ["bm5"], login: "mail" } };
    const plan = planOf(siteWith(data, { secrets: { generation: 2 } }));
    const held = plan.services.dataBackup.map(({ host, files }) => [
        host,
        ...Object.values(files).flatMap(({ secrets }) => secrets),
    ]);
    expect(held).toEqual([
        ["bm5", "backup-key-mail", "backup-data-mail"],
        ["bm4", "backup-keys", "backup-data-pages"],
    ]);
    expect(plan.secrets).toContainEqual({ name: "backup-data-pages", length: 40 });
    expect(faultsOf(siteWith(data, { "secrets generations": { "backup-data-pages": 2 } }))).toMatchObject([
        { code: "SECRET_FIXED" },
    ]);
});

function planModelSite(changes: Tree) {
    const root = join(__dirname, "../../..");
    const { config, values } = loadStack(join(root, "Pulumi.prod.yaml"));
    const planned = planSite(changed(changes, structuredClone(config) as Tree));
    if ("issues" in planned) throw new Error(formatIssues(planned.issues));
    const result = planSiteWork(planned.site, planned.plan, root, values);
    if ("issues" in result) throw new Error(formatIssues(result.issues));
    return { ...planned, ...result };
}

test("the model site saves all its data without naming it", () => {
    expect(planModelSite({}).work.backupGaps).toEqual([]);
    expect(listDataSets(planModelSite({}).site).map(({ name }) => name)).toEqual([
        "analysis.heavy-flavour",
        "analysis.jets",
        "validations.physics",
        "productions.minimum-bias",
        "builds",
    ]);
});

test("in a rehearsal of the model site, nothing acts by itself, and nothing is protected", () => {
    const apps = ["/web/pages", "/builds/store"];
    const { plan, work } = planModelSite({ rehearsal: { apps }, "monitoring alertmanagers": ["pager.test:9093"] });
    const { items, jobs } = listAllWork(work);
    expect([items.map(({ id }) => id), items.flatMap(({ after }) => after), jobs]).toEqual([apps, [], []]);
    const services = listServices(plan);
    const units = services.flatMap((spec) => Object.keys(spec.units));
    expect(units.filter((unit) => /backup|deliver|autoscal|queue|campaign|production|dds/i.test(unit))).toEqual([]);
    expect(JSON.stringify([services, items]).match(/pager\.test|git\.example\.org|"protect":true/g)).toBeNull();
});

test("only what a rehearsal starts must fit on its hosts", () => {
    const rehearse = (app: string) => planModelSite({ rehearsal: { apps: [app] }, "workloads builds store cpus": 30 });
    expect(rehearse("/web/pages").work.items).toHaveLength(1);
    expect(() => rehearse("/builds/store")).toThrow("APP_FIT");
});

test("a setup step runs once for each loss, and not because an earlier version left no record", () => {
    const service = (inputs: object) => ({ files: { a: {} }, ...inputs, outputs: { system: "Debian" } });
    const wiped = service({ files: {} });
    expect(countReruns([service({}), wiped], "cvmfs", 0)).toBe(0);
    expect([0, 1].map((recorded) => countReruns([wiped], "cvmfs", recorded))).toEqual([1, 1]);
    const lost = [service({ lostSteps: { cvmfs: 1 } })];
    expect([countReruns(lost, "cvmfs", 1), countReruns(lost, "cvmfs", 2), countReruns(lost, "other", 0)]).toEqual([
        2, 2, 0,
    ]);
});
