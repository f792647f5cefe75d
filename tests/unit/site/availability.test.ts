/** The defaults and checks that keep apps available. */
import type { RecordedResource } from "../../../clients/pulumiState";
import type { JsonObject } from "../../../common/json";
import { formatIssues, planSite } from "../../../site";
import { planWork } from "../../../site/plan/work";
import { changed, faultsOf, cloudSections, textOf, type Tree, warningsOf } from "./sites";

const declare = (changes: Tree = {}): Tree =>
    changed({
        "frameworks marathon": { roles: ["web"], users: ["www"] },
        "marathon members": ["bm1"],
        "loadBalancer hosts": ["bm[2-3]"],
        ...changes,
    });

function deploy(changes: Tree, recorded: RecordedResource[] = []) {
    const result = planSite(declare(changes), () => recorded);
    if ("issues" in result) throw new Error(formatIssues(result.issues));
    return result;
}

const NO_WORK = { apps: [], jobs: [], config: () => undefined, hasSecret: () => false };

test("a new site gets the safe values, also beside features of its own", () => {
    const { site, plan } = deploy({ "marathon features": ["vips"] });
    expect(planWork(site, plan, NO_WORK, (names) => names)).toMatchObject({
        work: { marathon: { onFailure: "rollBack", crashLoopSec: 60, features: ["vips", "task_killing"] } },
    });
    expect(textOf(plan.schedulers[0]?.members ?? [], "/etc/marathon/marathon.env")).toMatch(
        /vips,task_killing[^]*SCALE_APPS_INTERVAL=15000/,
    );
});

test.each<[JsonObject, string[]]>([
    [{ onFailure: "rollBack", crashLoopSec: 60 }, []],
    [{ onFailure: "keep" }, ["marathon.onFailure"]],
    [{ onFailure: "rollBack" }, ["marathon.crashLoopSec"]],
])("for apps that are deployed with %j, up says that it changes %j", (inputs, paths) => {
    const type = "mesos:index:MarathonApp";
    const { plan } = deploy({}, [
        {
            urn: `pulumi-mesos:marathon:MarathonWork$${type}::web`,
            type,
            inputs: { definition: { id: "/web" }, ...inputs },
        },
    ]);
    expect(plan.warnings.filter(({ code }) => code === "DEFAULT_APPLIED").map(({ path }) => path)).toEqual(paths);
});

test.each([
    [{}, ['add [hostname, MAX_PER, "2"] to constraints']],
    [{ constraints: [["hostname", "GROUP_BY", "2"]] }, []],
    [{ constraints: [["hostname", "UNIQUE"]], instances: 2 }, []],
    [{ instances: 1 }, []],
])("the instances of an app with %j", (fields, fixes) => {
    const { site, plan } = deploy({});
    const text = JSON.stringify({
        id: "/web",
        cmd: "serve",
        instances: 3,
        labels: { HAPROXY_GROUP: "external" },
        ...fields,
    });
    const sources = { ...NO_WORK, apps: [{ path: "web.json", text }] };
    expect(planWork(site, plan, sources, (names) => names)).toMatchObject({
        work: { warnings: fixes.map((fix) => ({ code: "NOT_SPREAD", fix })) },
    });
});

test("a shared address must be free, and a cloud must allow it", () => {
    expect(faultsOf(declare({ "loadBalancer sharedAddress": "10.0.0.4" }))).toMatchObject([
        { message: "is the address of bm4" },
    ]);
    const inCloud = {
        ...cloudSections(),
        "hosts lb[1-2]": { kind: "openstack", flavor: "small", address: "10.0.1.[1-2]", zone: "a" },
        loadBalancer: { hosts: ["lb[1-2]"], sharedAddress: "10.0.1.9" },
    };
    expect(warningsOf(declare(inCloud)).map(({ code }) => code)).toContain("SHARED_ADDRESS");
    const { instances, openstack } = deploy(inCloud).plan;
    expect(instances.map(({ sharedAddress }) => sharedAddress)).toEqual(["10.0.1.9", "10.0.1.9"]);
    expect(
        openstack?.securityGroups.flatMap(({ rules }) => rules).filter(({ protocol }) => protocol === "vrrp"),
    ).toMatchObject([{ remote: { group: "small-balancers" } }]);
});
