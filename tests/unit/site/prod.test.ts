/** Pulumi.prod.yaml, the example of a whole site. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { removeEncryption } from "../../../cli/demo/project";
import { planSite, planSiteWork } from "../../../site";
import { parseStack } from "../../../site/load";

const root = join(__dirname, "../../..");
const text = readFileSync(join(root, "Pulumi.prod.yaml"), "utf8");
const stack = parseStack(text);
const result = planSite(stack.config);
if ("issues" in result) throw new Error(JSON.stringify([...stack.issues, ...result.issues]));
const { site, plan } = result;
const planned = planSiteWork(site, plan, root, stack.values);
if ("issues" in planned) throw new Error(JSON.stringify(planned.issues));
const { work } = planned;

test("has no warnings", () => {
    expect([...stack.warnings, ...plan.warnings, ...work.warnings]).toEqual([]);
});

test("has three masters in three zones, and about 500 cores", () => {
    const [master] = plan.masters.members;
    const zones = master?.service.kind === "mesosMaster" ? master.service.members.map(({ zone }) => zone) : [];
    expect(new Set(zones).size).toBe(3);
    const cpus = plan.pools
        .flatMap(({ agents }) => agents)
        .reduce((sum, { service }) => sum + (service.kind === "mesosAgent" ? service.resources.cpus : 0), 0);
    expect(Math.round(cpus / 100)).toBe(5);
});

test("declares every part of a site, and every workload", () => {
    for (const part of [
        "marathon",
        "metronome",
        "loadBalancer",
        "discovery",
        "monitoring",
        "frontPage",
        "backup.timer",
    ])
        expect(site).toHaveProperty(part, expect.anything());
    for (const part of [
        "builds.releases.daily",
        "builds.checks.o2",
        "builds.deliveries.public",
        "workQueue",
        "dds",
        "analysis",
    ])
        expect(site.workloads).toHaveProperty(part, expect.anything());
    expect(plan.workloads.campaigns).toHaveLength(2);
    expect([work.items.length, work.jobs.length, work.quotas.length]).toEqual([1, 2, 4]);
});

test("every pool has the users of the frameworks' tasks, without listing them", () => {
    expect(text).not.toContain("uid");
    for (const { users } of Object.values(site.pools))
        expect(users).toEqual(expect.arrayContaining([{ name: "task-marathon" }, { name: "task-workqueue" }]));
});

test("names no real server, address or id", () => {
    const reserved = /example\.org$|^(192\.0\.2|198\.51\.100|203\.0\.113)\.|^0{8}-|^0+$/;
    const names = text.match(/(?<=(https?|root):\/\/)[\w.-]+|\b(\d+\.){3}|\b[\da-f]{8}-|\b[\da-f]{64}\b/g) ?? [];
    expect(names.filter((name) => !reserved.test(name))).toEqual([]);
});

test("is in the package, with its folder", () => {
    const { files } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as { files: string[] };
    expect(files).toEqual(expect.arrayContaining(["Pulumi.prod.yaml", "prod"]));
});

test("the demo does without the key and the secrets of a stack that was created from it", () => {
    const created = `${text.replace("token: CHANGE-ME", "token:\n    secure: v1:abc")}encryptionsalt: v1:def\n`;
    const copy = removeEncryption(created);
    expect(copy).not.toMatch(/v1:(abc|def)/);
    expect(parseStack(copy).config).toEqual(stack.config);
    expect(parseStack(copy).values.config("forge-token")).toBe("CHANGE-ME");
});
