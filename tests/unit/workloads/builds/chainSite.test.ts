/** A declared chain: what its programs are told, and errors. */
import { join } from "node:path";
import { formatIssues, planSite } from "../../../../site";
import { loadStack } from "../../../../site/load";
import { storeAppId } from "../../../../workloads/builds/plan/definitions";
import { changed, faultsOf, planOf, type Tree, warningsOf } from "../../site/sites";

const DAILY = "workloads builds releases daily";
const PHYSICS = "workloads validations physics";
const RUN = "daily.el9-20270101-010000-abcd";
const stage = (name: string, command: string) => ({ name, kind: "each", command });

function siteWith(changes: Tree = {}): Tree {
    const site = structuredClone(loadStack(join(__dirname, "../../../sites/Pulumi.builds.yaml")).config) as Tree;
    const sizes = [{ name: "small", cores: 1, memMiB: 1000, diskMiB: 1000 }];
    const stages = [stage("reco", "{release}/reco {input} {output}"), stage("qa", "qa {input} {reference} {output}")];
    const mc = { host: "mesos1", release: RUN, jobs: 1, eventsPerJob: 1, seed: 1, command: "sim {seed} {output}" };
    const chain = {
        "frameworks workqueue": { roles: ["workqueue"] },
        "workloads workQueue": { catalog: { hosts: ["mesos1"] }, members: ["mesos1"], sizes },
        "workloads validations": { physics: { host: "store1", release: "daily.el9", inputs: ["/raw"], stages } },
        "workloads productions": { mc },
        "workloads builds deliveries": { web: { host: "store1", releases: ["daily"], tarballs: true } },
        [`${DAILY} follow`]: { source: "alidist", tags: "v*" },
        [`${DAILY} waitFor`]: ["physics"],
    };
    return changed(changes, changed(chain, site));
}

test("the store knows the campaigns, they know the store, and a builder without a validation gets a warning", () => {
    const { releaseChains, campaigns } = planOf(siteWith()).workloads;
    expect(releaseChains).toEqual({
        "daily.el9": { validations: { physics: "http://10.0.0.21:9180/" }, waitFor: ["physics"], pinned: [RUN] },
    });
    expect(
        JSON.parse(campaigns[1]?.member.files["/etc/mesos-campaign/production-mc.json"]?.content ?? ""),
    ).toMatchObject({
        releases: { store: "http://10.0.0.21:8731/", build: "daily.el9", run: RUN, delivery: "web", format: "tarball" },
    });
    expect(JSON.stringify(warningsOf(siteWith()))).toContain("none of these validations covers daily.el9-arm");
});

test.each([
    [undefined, ["physics", "speed"]],
    [["speed"], ["speed"]],
    [[], []],
])("with waitFor: %j, a run waits for %j", (waitFor, awaited) => {
    const speed = {
        host: "mesos1",
        release: "daily.el9",
        inputs: ["/raw"],
        stages: [stage("a", "a {input} {output}")],
    };
    const site = siteWith({ [`${DAILY} waitFor`]: waitFor, "workloads validations speed": speed });
    expect(planOf(site).workloads.releaseChains?.["daily.el9"]?.waitFor).toEqual(awaited);
});

test("verdicts that only inform cause no warning", () => {
    expect(JSON.stringify(warningsOf(siteWith({ [`${DAILY} waitFor`]: [] })))).not.toContain("RELEASE_UNVALIDATED");
});

test("a site whose store did not wait is told that it now does, and how to keep that", () => {
    function listApplied(deployed: string[] | undefined, declared: string[] | undefined): string {
        const chains = planOf(siteWith({ [`${DAILY} waitFor`]: deployed })).workloads.releaseChains;
        const definition = { id: storeAppId, env: { MESOS_BUILDS_STORE: JSON.stringify({ chains }) } };
        const state = [{ urn: "", type: "mesos:index:MarathonApp", inputs: { definition } }];
        const result = planSite(siteWith({ [`${DAILY} waitFor`]: declared, "pages tls": false }), () => state);
        if ("issues" in result) throw new Error(formatIssues(result.issues));
        return formatIssues(result.plan.warnings.filter(({ code }) => code === "DEFAULT_APPLIED"));
    }
    expect(listApplied([], undefined)).toMatch(/daily\.waitFor.*its default, \["physics"\].*add `waitFor: \[\]`/s);
    expect(listApplied([], [])).not.toContain("waitFor");
    expect(listApplied(undefined, undefined)).not.toContain("waitFor");
});

test.each([
    [`${DAILY} follow source`, "alidst", "no source"],
    [`${DAILY} follow tags`, "^v[0-9]+$", "a pattern such as v*"],
    [`${DAILY} waitFor`, ["mc"], "no such validation follows"],
    [`${PHYSICS} release`, "daily", "no build"],
    [`${PHYSICS} release`, RUN, "not one run"],
    [`${PHYSICS} stages`, [stage("qa", "qa {input} {reference} {output}")], "previous stage"],
])("%s: %j is refused", (field, value, message) => {
    expect(faultsOf(siteWith({ [field]: value }))).toMatchObject([
        {
            path: expect.stringContaining(field.replaceAll(" ", ".")) as unknown,
            message: expect.stringContaining(message) as unknown,
        },
    ]);
});

test("a release that tasks cannot get is refused", () => {
    const site = siteWith({ "workloads builds deliveries": {}, "workloads productions": {} });
    expect(faultsOf(site)).toMatchObject([{ message: "no delivery makes this release available to tasks" }]);
});
