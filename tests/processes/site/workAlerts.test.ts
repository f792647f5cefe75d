/** The planned rules in the real promtool, with the metrics that the programs write. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Verdict } from "../../../clients/releases/types";
import type { JsonObject } from "../../../common/json";
import { JobWatch } from "../../../programs/exporter/jobs";
import { formatSamples } from "../../../programs/exporter/metrics";
import { formatStoreMetrics } from "../../../workloads/builds/program/report";
import type { Store, StoreStatus } from "../../../workloads/builds/program/store";
import { buildReaders } from "../../../workloads/builds/readers";
import type { Status, Summary } from "../../../workloads/campaigns/program/api";
import { formatCampaignMetrics } from "../../../workloads/campaigns/program/metrics";
import { runLibrary } from "../../support/hostLibrary";
import { hostTest } from "../../support/hostTest";
import { BUILD, makeRun, openHistory } from "../../support/releaseHistory";
import { campaignStatus, releaseSite } from "../../support/releaseSite";
import { planOf, textOf, type Tree } from "../../unit/site/sites";

const RULES = "/etc/prometheus/pulumi-mesos.rules.yml";
const NAMES = [
    "JobFailed",
    "JobSkipped",
    "BuildFailed",
    "BuildSkipped",
    "BuildLauncherTrouble",
    "WrongRelease",
    "ReleaseChainBroken",
    "NegativeVerdict",
    "CampaignFailed",
    "CampaignStalled",
    "Own",
];
const withPromtool = hostTest("promtool", "python3");
const { builds, campaigns } = planOf(releaseSite()).workloads;
const [storeUrl = "", campaignUrl = ""] = [builds?.url, campaigns[0]?.url].map((url) =>
    url?.replace("http:", "https:"),
);
const monitorsOf = (changes: Tree) => planOf(releaseSite(changes)).services.monitoring;
const usualMonitors = monitorsOf({});

jest.setTimeout(120_000);
let dir: string;
beforeEach(() => {
    dir = mkdtempSync(join(tmpdir(), "alerts-"));
});
afterEach(() => rmSync(dir, { recursive: true }));

/** promtool is told to expect no alerts, and so prints those that fire. */
function runRules(
    metrics: string,
    names: readonly string[],
    changes?: Tree,
): { status: number | null; output: string } {
    const series = Array.from(metrics.matchAll(/^([^#\n].*) (\S+)$/gm), ([, name, value]) => ({
        series: name,
        values: `${value}+0x3`,
    }));
    const tests = [
        {
            interval: "1m",
            input_series: series,
            alert_rule_test: names.map((alertname) => ({ alertname, eval_time: "2m" })),
        },
    ];
    writeFileSync(join(dir, "rules.yml"), textOf(changes ? monitorsOf(changes) : usualMonitors, RULES));
    writeFileSync(join(dir, "test.yml"), JSON.stringify({ rule_files: ["rules.yml"], tests }));
    const { status, stdout, stderr } = spawnSync("promtool", ["test", "rules", "test.yml"], {
        cwd: dir,
        encoding: "utf8",
    });
    return { status, output: stdout + stderr };
}

/** @returns `NAME PAGE` of each alert */
function listFiring(metrics: string, changes?: Tree): string[] {
    const { status, output } = runRules(metrics, NAMES, changes);
    const firing = Array.from(
        output.matchAll(/alertname="(\w+)".*?page="([^"]*)"/gs),
        ([, name, page]) => `${name} ${page}`,
    );
    if (status !== 0 && firing.length === 0) throw new Error(output);
    return firing;
}

const jobMetrics = (id: string, fields: object): string =>
    formatSamples(new JobWatch().listSamples([{ id, run: { mem: 32 }, ...fields }], Date.parse("2027-01-01T01:05Z")));
const SKIPPED = { schedules: [{ id: "nightly", cron: "0 1 * * *", nextRunAt: "2027-01-01T01:00:00.000+0000" }] };
const FAILED = {
    schedules: [{ id: "nightly", cron: "0 1 * * *", nextRunAt: "2027-01-02T01:00:00.000+0000" }],
    history: { lastSuccessAt: null, lastFailureAt: "2027-01-01T01:01:00.000+0000" },
};

withPromtool("a stopped Docker matters only on the hosts of a pool that uses it", () => {
    const metrics = Object.entries({ bm1: 0, bm2: 0, bm3: 1 })
        .map(
            ([host, value]) =>
                `node_systemd_unit_state{name="docker.service",state="active",instance="${host}"} ${value}`,
        )
        .join("\n");
    const firing = (changes: Tree) => runRules(metrics, ["DockerDown"], changes).output.match(/Docker on \w+/g) ?? [];
    expect(firing({ "pools work containerizers": ["docker", "mesos"] })).toEqual(["Docker on bm2"]);
    expect(firing({})).toEqual([]);
});

withPromtool("a scheduled job that fails or is skipped links to its row", () => {
    const metrics = jobMetrics("a", FAILED) + jobMetrics("b", SKIPPED) + jobMetrics("c", { ...FAILED, schedules: [] });
    expect(listFiring(metrics)).toEqual([
        "JobFailed https://10.0.0.3:4051/#work-job%20a",
        "JobSkipped https://10.0.0.3:4051/#work-job%20b",
    ]);
    expect(listFiring(metrics, { frontPage: undefined, workloads: {} })[0]).toContain("/v1/jobs/a?embed=history");
});

withPromtool("a build gives one alert, whether it fails, is skipped, or never reaches the store", () => {
    const run = makeRun(1, { state: "failed" });
    const listFor = (status: StoreStatus, isReported: boolean, changes?: Tree, troubles: string[] = []): string[] => {
        const mishaps = [{ job: `builds.${BUILD}`, build: BUILD, atMs: 0, text: "failed", isReported }];
        const launcher = { leads: true, runs: [], schedules: [], mishaps, troubles };
        return listFiring(formatStoreMetrics({ ...status, launcher }), changes);
    };
    const follows = {
        "workloads builds releases daily schedule": undefined,
        "workloads builds releases daily follow": { source: "recipes", tags: "v*" },
    };
    const failed = openHistory(dir, [run]).status();
    for (const changes of [undefined, follows])
        expect(listFor(failed, true, changes)).toEqual([`BuildFailed ${storeUrl}results/${run.run}/`]);
    const mended = openHistory(dir, [run, makeRun(2)]).status();
    expect(listFor(mended, false)).toEqual([`BuildSkipped ${storeUrl}`]);
    expect(listFor(mended, true, undefined, ["refused"])).toEqual([`BuildLauncherTrouble ${storeUrl}`]);
    const waiting = { ...mended, tags: [{ build: BUILD, tag: "v3", attempts: 0 }] };
    expect(listFor(waiting, false, follows)).toEqual([`BuildSkipped ${storeUrl}`]);
});

const [first, second] = [makeRun(1), makeRun(2)];
const judge = (store: Store, run: string, state: Verdict["state"]): void =>
    store.ledger.record(BUILD, "physics", { [run]: { state, url: `${campaignUrl}runs/${run}/` } });

withPromtool.each(["accept", "withdraw", "pass"] as const)("a negative verdict on a release ends with: %s", (kind) => {
    const store = openHistory(dir, [first, second], campaignUrl);
    const describe = () =>
        buildReaders.build.describe(store.status() as unknown as JsonObject, {
            kind: "build",
            name: BUILD,
            host: "bm2",
            url: storeUrl,
        });
    judge(store, first.run, "differs");
    expect(listFiring(formatStoreMetrics(store.status()))).toEqual([
        `NegativeVerdict ${campaignUrl}runs/${first.run}/`,
    ]);
    expect(describe().text).toContain("held: O2 v1.2-1; rejected: O2 v1.1-1");
    expect(describe().causes?.[0]?.fix).toContain(`pulumi-mesos build ${BUILD} --accept ${first.run}`);
    if (kind === "pass") judge(store, second.run, "passed");
    else store.decisions.decide(kind, { run: first.run }, { by: "ada", reason: "", at: 0 });
    expect(listFiring(formatStoreMetrics(store.status()))).toEqual([]);
    expect(describe().state).not.toBe("failing");
});

withPromtool("a wrong release and a chain that is held have their alerts", () => {
    const status = openHistory(dir, [first]).status();
    const problems = [{ build: BUILD, text: "the delivery public serves v1 as latest instead of v2", fix: "" }];
    expect(listFiring(formatStoreMetrics({ ...status, problems }))).toEqual([`WrongRelease ${storeUrl}`]);
    for (const chain of [{ hold: "held", troubles: [] }, { troubles: ["no signature"] }])
        expect(listFiring(formatStoreMetrics({ ...status, chain }))).toEqual([`ReleaseChainBroken ${storeUrl}`]);
});

const DIFFERS = { state: "failed", summary: { verdict: "differs" } as Summary } as const;

withPromtool.each<[Partial<Status>, string[]]>([
    [{ troubles: [] }, []],
    [{ state: "running" }, ["CampaignStalled"]],
    [{ state: "checking", isWaiting: true }, []],
    [{ state: "failed" }, ["CampaignFailed"]],
    [DIFFERS, ["NegativeVerdict"]],
    [{ ...DIFFERS, verdicts: [] }, []],
    [{ state: "failed", verdicts: [] }, ["CampaignFailed"]],
])("a campaign with %j fires %j", (changes, names) => {
    expect(listFiring(formatCampaignMetrics(campaignStatus({ troubles: ["a trouble"], ...changes })))).toEqual(
        names.map((name) => `${name} ${campaignUrl}`),
    );
});

const ownRule = (expr: string): Tree => ({
    "monitoring rules": { Own: { expr, summary: "high", page: "https://graphs.test/{{ $labels.instance }}" } },
});

withPromtool("a site's own rule fires, and a wrong one does not replace the file on the host", async () => {
    expect(listFiring('node_load1{instance="bm2"} 60', ownRule("node_load1 > 50"))).toEqual([
        "Own https://graphs.test/bm2",
    ]);
    const file = join(dir, "installed.yml");
    const install = (expr: string): Promise<unknown> => {
        const monitors = monitorsOf(ownRule(expr));
        const request = {
            units: monitors[0]?.units,
            contents: { [RULES]: Buffer.from(textOf(monitors, RULES)).toString("base64") },
        };
        const code = `request = json.loads(os.environ["REQUEST"])
print(json.dumps(list(apply_files(dict(request, files={"${file}": dict(ROOT_FILE, sha256="new")}), []))))`;
        return runLibrary(dir, code, { REQUEST: JSON.stringify(request).replaceAll(RULES, file) });
    };
    await install("node_load1 > 50");
    await expect(install("rat(node_load1[5m]) > 1")).rejects.toThrow(
        /promtool refuses .*"monitoring.rules".*"Own".*unknown function/,
    );
    expect(readFileSync(file, "utf8")).toContain("node_load1 > 50");
});
