/** `check` and the parsers of the real Marathon and Metronome agree on generated settings. Needs the real servers: see lab/README.md. */
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import fc from "fast-check";
import { isSwitch, marathonFlags, renderSwitches } from "../../clients/marathon/flags";
import { metronomeVariables } from "../../clients/metronome/settings";
import type { Settings } from "../../clients/settingTypes";
import { realPackage } from "../../lab/schedulers";
import { Report } from "../../site/checks/report";
import { checkSchedulerSettings } from "../../site/checks/schedulerSettings";
import { must } from "../e2e/support/processes";
import { changed, faultsOf } from "../unit/site/sites";
import { countRuns } from "../support/searches";
import { BUILD_DIR, SMALL_JVM } from "./cluster";

type Kind = "marathon" | "metronome";

const SEED = Number(process.env["PULUMI_MESOS_SEED"] ?? 1);
const RUNS = countRuns(200, 2000);

const values = [
    ...[true, false, "", "yes", -1, 0, 1, 5, 600, 1.5, 2 ** 31, 1e18, "30s", "7d", "a b", "-x", "a_b"],
    ...["Top", "any", "restricted", "undefined", "api", "zk", "curator", "vips, secrets", "app_c", "disable_app_c"],
    ...["file:///backup", "tcp://logs.test:5000"],
];

/** Marathon parses more values of these than it can start with. */
const checkedAfterParsing = /_execution_context_size$|^logstash$|^killtask_kill_retry_timeout$/;

function isAccepted(kind: Kind, settings: Settings): boolean {
    const report = new Report();
    checkSchedulerSettings(kind, { settings, image: "the makers'" }, report);
    return report.errors.length === 0;
}

/** Without those that the plan sets. */
function listNames(kind: Kind): string[] {
    const names = [...(kind === "marathon" ? marathonFlags : metronomeVariables).keys(), "no_such_name", "app_name"];
    const settings = Object.fromEntries(names.map((name) => [name, ""]));
    const site = changed({ frameworks: { [kind]: { roles: ["r"] } }, [kind]: { members: ["bm1"], settings } });
    const owned = faultsOf(site).filter(({ code }) => code === "FLAG_OWNED");
    return names.filter((name) => !owned.some(({ path }) => path === `${kind}.settings.${name}`));
}

function formatEnvironment(kind: Kind, settings: Settings): string {
    const rendered = kind === "marathon" && isAccepted(kind, settings) ? renderSwitches(settings) : settings;
    const master = "zk://127.0.0.1:2181/mesos";
    return Object.entries({ ...rendered, [kind === "marathon" ? "master" : "mesos_master_url"]: master })
        .map(([name, value]) => `${`${kind}_${name}`.toUpperCase()}=${String(value)}`)
        .join("\t");
}

/** @returns "accepted" or the reason, for each case */
async function askParser(kind: Kind, file: string, cases: readonly Settings[]): Promise<string[]> {
    const dir = mkdtempSync(join(tmpdir(), "pulumi-mesos-settings-"));
    try {
        await (file.endsWith(".deb") ? must("dpkg-deb", ["-x", file, dir]) : must("tar", ["-xf", file, "-C", dir]));
        const jars = readdirSync(dir, { recursive: true, encoding: "utf8" }).filter((name) => name.endsWith(".jar"));
        writeFileSync(join(dir, "cases"), cases.map((settings) => formatEnvironment(kind, settings)).join("\n"));
        const classPath = [`${BUILD_DIR}/test-classes`, ...jars.sort()].join(":");
        const args = [...SMALL_JVM, "-cp", classPath, "pulumimesos.test.SettingsParser", kind, "cases"];
        return (await must("java", args, { cwd: dir })).match(/(?<=^verdict: ).*/gm) ?? [];
    } finally {
        rmSync(dir, { recursive: true });
    }
}

describe.each(["marathon", "metronome"] as const)("the real %s", (kind) => {
    const file = realPackage(kind);
    (file === undefined ? test.skip : test)(
        "parses the settings that check accepts, and no others",
        async () => {
            const names = listNames(kind);
            const singles = names.flatMap((name) => values.map((value) => [name, value] as const));
            const good = singles.filter(([name, value]) => isAccepted(kind, { [name]: value }));
            const mixes = fc.sample(fc.array(fc.constantFrom(...good), { minLength: 2 }), {
                seed: SEED,
                numRuns: RUNS,
            });
            const cases: Settings[] = [
                ...[...singles.map((single) => [single]), ...mixes].map((entries) => Object.fromEntries(entries)),
                ...names.filter(isSwitch).map((name) => ({ [name]: "", [`disable_${name}`]: "" })),
                { plugin_conf: "/plugins.json", plugin_dir: "/plugins" },
            ];
            const verdicts = await askParser(kind, file ?? "", cases);
            expect(verdicts).toHaveLength(cases.length);
            const disagreements = cases.flatMap((settings, index) => {
                const verdict = verdicts[index] ?? "";
                const agrees = isAccepted(kind, settings)
                    ? verdict === "accepted"
                    : verdict !== "accepted" || Object.keys(settings).some((name) => checkedAfterParsing.test(name));
                return agrees ? [] : [`${JSON.stringify(settings)}: ${verdict}`];
            });
            expect(disagreements).toEqual([]);
        },
        900_000,
    );
});
