/** A site that was deployed with shared users, and whose file does not say so. */
import { join } from "node:path";
import type { RecordedResource } from "../../../clients/pulumiState";
import { formatIssues } from "../../../common/issue";
import type { JsonObject } from "../../../common/json";
import { planSite } from "../../../site";
import { loadStack } from "../../../site/load";
import { listServices } from "../../../site/plan/services";
import { planWork } from "../../../site/plan/work";
import { type Choice, readChoices } from "../../support/keepingLines";
import { changed, type Tree } from "./sites";

function deploy(declaration: Tree, before: readonly RecordedResource[] = []): RecordedResource[] {
    const result = planSite(declaration, () => before);
    if ("issues" in result) throw new Error(formatIssues(result.issues));
    const sources = { apps: [], jobs: [], config: () => undefined, hasSecret: () => true };
    const planned = planWork(result.site, result.plan, sources, (names) => names);
    if ("issues" in planned) throw new Error(formatIssues(planned.issues));
    const record = (type: string, inputs: object) => ({ urn: "", type, inputs: inputs as JsonObject });
    return [
        ...listServices(result.plan).map((spec) => record("mesos:index:HostConfig", spec)),
        ...(planned.work.workloads.builds?.items ?? []).map((item) => record("mesos:index:MarathonApp", item)),
    ];
}

function listChoices(declaration: Tree, state: readonly RecordedResource[]): Choice[] {
    const result = planSite(declaration, () => state);
    return "issues" in result ? readChoices(formatIssues(result.issues)) : [];
}

function choose(site: Tree, choices: readonly Choice[], which: "keep" | "safe"): Tree {
    const lines = Object.fromEntries(choices.map((choice) => [choice.path.join(" "), choice[which]]));
    const hasPassword = choices.some(({ path }) => path[0] === "secrets");
    return changed({ ...(hasPassword && { secrets: { generations: {} } }), ...lines }, structuredClone(site));
}

const builds = (changes: Tree = {}): Tree =>
    changed(changes, structuredClone(loadStack(join(__dirname, "../../sites/Pulumi.builds.yaml")).config) as Tree);
const named = { users: ["nobody"] };
const PASSWORD = "secrets.generations.builds-password";

describe.each<[string, () => Tree, string[]]>([
    ["another's framework", () => changed({ frameworks: { spark: {} } }), ["taskUsers", "frameworks.spark.users"]],
    ["builds", builds, ["taskUsers", "frameworks.marathon.users", "frameworks.metronome.users", PASSWORD]],
    [
        "builds, and frameworks that name their users",
        () => builds({ "frameworks marathon users": named.users, "frameworks metronome users": named.users }),
        ["taskUsers", PASSWORD],
    ],
    ["only frameworks that name their users", () => changed({ frameworks: { spark: named } }), []],
])("with %s", (_, site, fields) => {
    const state = deploy({ ...site(), taskUsers: "shared" });
    const choices = listChoices(site(), state);

    test("all lines are printed at once", () => {
        expect(choices.map(({ path }) => path.join(".")).sort()).toEqual(fields.toSorted());
    });

    test("the keeping lines change nothing, and the first of them suffices", () => {
        expect(deploy(choose(site(), choices, "keep"), state)).toEqual(state);
        expect(deploy({ ...site(), taskUsers: "shared" }, state)).toEqual(state);
    });

    test("the other lines are accepted, and leave each scheduler its user", () => {
        const safe = choose(site(), choices, "safe");
        const next = deploy(safe, state);
        const listUsers = (resources: readonly RecordedResource[]) =>
            resources.map(({ inputs }) => (inputs?.["service"] as { user?: string } | undefined)?.user).filter(Boolean);
        expect(listUsers(next)).toEqual(listUsers(state));
        expect(deploy(safe, next)).toEqual(next);
    });

    test("a site that began with the default is not asked", () => {
        expect(listChoices(site(), deploy(site()))).toEqual([]);
    });
});

test("`taskUsers: separate` alone does not take a framework's user from it", () => {
    const site = changed({ frameworks: { spark: {} } });
    expect(listChoices({ ...site, taskUsers: "separate" }, deploy({ ...site, taskUsers: "shared" }))).toEqual([
        { path: ["frameworks", "spark", "users"], keep: ["nobody"], safe: ["nobody", "task-spark"] },
    ]);
});
