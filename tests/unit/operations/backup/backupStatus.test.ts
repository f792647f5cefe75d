/** Backups in the report, with recorded previews of the real engine. */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import type { Ssh } from "../../../../clients/ssh/ssh";
import { createReport, type ChangeReport } from "../../../../operations/report/report";
import { renderMarkdown } from "../../../../operations/report/reportPage";
import { writeHostRecord } from "../../../../operations/backup/records";
import { type Backups, readDeclaredBackups } from "../../../../operations/backup/status";
import { parseEvents } from "../../../../stack/preview/events";
import { readPreview } from "../../../../stack/preview/steps";
import { changed } from "../../site/sites";

const golden = join(__dirname, "..", "..", "..", "golden", "report");
const reportFrom = (name: string, backups?: Backups): ChangeReport => {
    const log = gunzipSync(readFileSync(join(golden, `${name}.events.gz`))).toString("utf8");
    return createReport(readPreview(parseEvents(log)), backups);
};
const backupDangers = (name: string, backups?: Backups): string[] =>
    reportFrom(name, backups)
        .dangers.filter(({ kind }) => kind === "backup")
        .map(({ text }) => text);

const good: Backups = {
    parts: [
        { part: "zookeeper", at: "2026-11-26T09:00:00.000Z", ageHours: 3 },
        { part: "registry", at: "2026-11-26T09:00:00.000Z", ageHours: 3 },
    ],
    maxHours: 26,
};
const old: Backups = { ...good, parts: [{ part: "registry", at: "2026-11-24T09:00:00.000Z", ageHours: 51 }] };
const none: Backups = { parts: [], trouble: "none is declared (`backup`)" };

test("the page shows the latest backup and the limit", () => {
    expect(renderMarkdown(reportFrom("none", good))).toContain(
        "### Latest backup\n\n- zookeeper: 3 h old (2026-11-26T09:00:00.000Z; limit 26 h)\n- registry: 3 h old",
    );
    expect(backupDangers("none", none)).toEqual([]);
    // A recorded preview has no backups.
    expect(renderMarkdown(reportFrom("change"))).not.toContain("Latest backup");
});

test("a change that endangers data without a recent backup is a danger", () => {
    expect(reportFrom("change").dangers.map(({ kind }) => kind)).toContain("quorum");
    expect(backupDangers("change", good)).toEqual([]);
    expect(backupDangers("change", none)).toEqual([
        expect.stringMatching(
            /^a quorum changes.*, and there is no recent backup: none is declared \(`backup`\)\. Make one first/,
        ),
    ]);
    expect(backupDangers("change", old)).toEqual([
        expect.stringContaining("registry: 51 h old (2026-11-24T09:00:00.000Z; limit 26 h)"),
    ]);
    const blind: Backups = { ...good, parts: [{ part: "zookeeper", trouble: "not checked: bm1: no access" }] };
    expect(backupDangers("change", blind)).toEqual([expect.stringContaining("zookeeper: not checked: bm1: no access")]);
});

describe("the backups of a site", () => {
    const silent = {
        runCommand: () => Promise.reject(new Error("bm1: cannot be reached\nfix: plug it in")),
        fetchHostKeys: () => Promise.reject(new Error("not expected")),
    };
    const backup = { recipients: [`age1${"q".repeat(58)}`], maxAgeHours: 26 };
    const folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-backups-"));
    const location = { stack: "test", folder, file: join(folder, "Pulumi.test.yaml") };
    afterAll(() => rmSync(folder, { recursive: true }));
    const timer = { at: ["02:30"], to: "/srv/backups" };

    test("are not read when none is declared, or the site must not be contacted", async () => {
        expect(await readDeclaredBackups(changed({}), location, true, silent)).toEqual({
            parts: [],
            trouble: "none is declared (`backup`)",
        });
        expect(
            await readDeclaredBackups(changed({ backup: { ...backup, timer } }), location, false, silent),
        ).toMatchObject({
            trouble: "not checked (--look no)",
        });
        expect(await readDeclaredBackups({ cluster: 3 }, location, true, silent)).toEqual({
            parts: [],
            trouble: "not checked: the site has errors",
        });
    });

    test.each([{}, { timer }])("include a manual one that only the store has, with %j", async (more) => {
        const to = join(__dirname, "../../../released/09ab702/lab/backups");
        const now = new Date("2026-12-18T18:12:46Z");
        const read = (cluster: string) =>
            readDeclaredBackups(changed({ cluster, backup: { ...backup, ...more, to } }), location, true, silent, now);
        expect((await read("lab")).parts).toMatchObject([
            { part: "zookeeper", ageHours: 2 },
            { part: "registry", ageHours: 2 },
        ]);
        expect((await read("other")).parts.map(({ at }) => at)).toEqual([undefined, undefined]);
    });

    test("include a manual one in a folder of another machine, and so do the metrics", async () => {
        const relocate = (text: string): string => text.replaceAll("/var/lib", folder);
        const ssh: Ssh = {
            ...silent,
            runCommand: (_host, _connection, command, { stdin }) =>
                Promise.resolve(execFileSync("sh", ["-c", relocate(command)], { input: relocate(stdin) }).toString()),
        };
        const metrics = join(folder, "prometheus", "node-exporter");
        mkdirSync(metrics, { recursive: true });
        const record = { part: "registry", time: 3600, folder: "small-19700101T010000Z", bytes: 9 };
        await writeHostRecord({ host: "bm1", connection: { address: "bm1" } }, record, ssh);
        const { parts } = await readDeclaredBackups(changed({ backup }), location, true, ssh, new Date(7_200_000));
        expect(parts).toMatchObject([{ trouble: "no backup yet" }, { part: "registry", ageHours: 1 }]);
        expect(readFileSync(join(metrics, "mesos_backup_registry.prom"), "utf8")).toContain(
            '\nmesos_backup_last_success_timestamp_seconds{part="registry"} 3600\n',
        );
    });

    test("have a reason when no host can be reached", async () => {
        expect(await readDeclaredBackups(changed({ backup: { ...backup, timer } }), location, true, silent)).toEqual({
            maxHours: 26,
            parts: [
                { part: "zookeeper", trouble: "not checked: bm1: cannot be reached" },
                { part: "registry", trouble: "not checked: bm1: cannot be reached" },
            ],
        });
    });
});
