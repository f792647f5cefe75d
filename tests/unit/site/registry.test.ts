/** Masters that have lost their data must not begin a new registry by themselves. */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { JsonObject } from "../../../common/json";
import { planSite } from "../../../site";
import { launcherPath } from "../../../site/plan/launchers";
import { masterPaths } from "../../../site/plan/paths";
import { changed, planOf, textOf, type Tree } from "./sites";

const LAUNCHER = launcherPath("mesos-master-registry");
const always = changed({ "masters logAutoInitialize": true });

test("a master may begin a registry only while the folder of its log has the mark", () => {
    const { members } = planOf(changed({})).masters;
    expect(textOf(members, masterPaths.env)).toContain("MESOS_LOG_AUTO_INITIALIZE=false\n");
    expect(textOf(members, masterPaths.unit)).toContain(` ${LAUNCHER} `);
    const dir = mkdtempSync(join(tmpdir(), "pulumi-mesos-registry-"));
    const env = { PATH: process.env["PATH"], MESOS_WORK_DIR: dir, MESOS_LOG_AUTO_INITIALIZE: "false" };
    const args = ["--norc", "-c", textOf(members, LAUNCHER), LAUNCHER, "printenv", "MESOS_LOG_AUTO_INITIALIZE"];
    const start = (): string => execFileSync("bash", args, { env, encoding: "utf8" }).trim();
    try {
        mkdirSync(join(dir, "replicated_log"));
        expect(start()).toBe("false");
        writeFileSync(join(dir, "replicated_log", "may-initialize"), "");
        expect(start()).toBe("true");
    } finally {
        rmSync(dir, { recursive: true });
    }
});

test.each<[string, Tree, Tree, string[]]>([
    ["is told of the change", always, changed({}), ["DEFAULT_APPLIED"]],
    ["may keep its value", always, always, []],
    ["that has the default is told nothing", changed({}), changed({}), []],
])("a deployed site %s", (_, before, after, codes) => {
    const resources = planOf(before).masters.members.map((spec) => ({
        urn: "",
        type: "mesos:index:HostConfig",
        inputs: spec as unknown as JsonObject,
    }));
    const result = planSite(after, () => resources);
    const issues = "issues" in result ? result.issues : result.plan.warnings;
    expect(issues.filter(({ path }) => path === "masters.logAutoInitialize").map(({ code }) => code)).toEqual(codes);
});
