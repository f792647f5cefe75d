/** The sites in tests/sites are valid, and have only the expected warnings. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { planSite, planSiteWork, type WorkPlan } from "../../../site";
import { parseStack } from "../../../site/load";

const root = join(__dirname, "../../..");

/** @param unprovided the sections that expect a file on the hosts, which these sites do not install */
function workOf(file: string, ...unprovided: string[]): WorkPlan {
    const { config } = parseStack(readFileSync(join(root, file), "utf8"), "/home/admin");
    const result = planSite(config);
    if ("issues" in result) throw new Error(JSON.stringify(result.issues, undefined, 1));
    const work = planSiteWork(result.site, result.plan, root, {
        config: () => undefined,
        hasSecret: (name) => name === "github-token",
    });
    if ("issues" in work) throw new Error(JSON.stringify(work.issues, undefined, 1));
    expect([...result.plan.warnings, ...work.work.warnings]).toMatchObject(
        unprovided.map((path) => ({ code: "PREREQUISITE", path })),
    );
    return work.work;
}

test("DDS sessions", () => {
    expect(workOf("tests/sites/Pulumi.dds.yaml", "workloads.dds.tools").items).toEqual([]);
});

test("the builds", () => {
    const { workloads, items, jobs } = workOf("tests/sites/Pulumi.builds.yaml");
    const builds = workloads["builds"];
    expect(builds?.items.map(({ id }) => id)).toEqual(["/builds/store"]);
    expect([builds?.jobs, items, jobs]).toEqual([[], [], []]);
});

test("the workloads", () => {
    expect(workOf("tests/sites/Pulumi.workloads.yaml", "workloads.validations.pass1").quotas).toMatchObject([
        { role: "workqueue" },
    ]);
});

describe("the services", () => {
    const work = workOf("tests/sites/services/Pulumi.services.yaml");
    test("are complete", () => {
        expect(work.items.map(({ id }) => id).sort()).toEqual([
            "/checkers/w0",
            "/checkers/w1",
            "/checkers/w2",
            "/checkers/w3",
            "/logs/elasticsearch",
            "/logs/kibana",
            "/store/repo",
            "/web/mirror",
            "/web/pages",
            "/web/status",
        ]);
        expect(work.jobs.map(({ name }) => name).sort()).toEqual(["nightly.curator", "nightly.mirror"]);
    });
    test("each checker has an index, and they are updated from the last to the first", () => {
        const checkers = work.items.filter(({ id }) => id.startsWith("/checkers/"));
        const order = checkers.map(({ name, after }) => [name, ...after]).sort();
        expect(order).toEqual([
            ["checkers/w0", "checkers/w1"],
            ["checkers/w1", "checkers/w2"],
            ["checkers/w2", "checkers/w3"],
            ["checkers/w3"],
        ]);
        expect(
            checkers.map(({ definition }) => (definition["env"] as { WORKER_INDEX: string }).WORKER_INDEX).sort(),
        ).toEqual(["0", "1", "2", "3"]);
    });
    test("the secret comes from the stack and is not in the plan", () => {
        expect(work.secrets).toContain("github-token");
    });
});
