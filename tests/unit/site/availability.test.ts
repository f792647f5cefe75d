/** The defaults and checks that keep apps available. */
import type { RecordedResource } from "../../../clients/pulumiState";
import type { JsonObject } from "../../../common/json";
import { formatIssues, planSite } from "../../../site";
import { listServices } from "../../../site/plan/services";
import { planWork } from "../../../site/plan/work";
import { changed, faultsOf, openstackSection, textOf, type Tree, warningsOf } from "./sites";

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
    const { onFailure, crashLoopSec } = result.site.marathon ?? {};
    const type = "mesos:index:MarathonApp";
    const state: RecordedResource[] = [
        ...listServices(result.plan).map((spec) => ({
            urn: "",
            type: "mesos:index:HostConfig",
            inputs: spec as unknown as JsonObject,
        })),
        {
            urn: `pulumi-mesos:marathon:MarathonWork$${type}::web`,
            type,
            inputs: { onFailure, crashLoopSec } as JsonObject,
        },
    ];
    return {
        ...result,
        state,
        kept: result.plan.warnings.flatMap(({ code, path }) => (code === "DEFAULT_KEPT" ? path : [])),
    };
}

test("a new site gets the safe values, also beside features of its own", () => {
    const { site, plan } = deploy({ "marathon features": ["vips"] });
    expect(site).toMatchObject({
        marathon: { onFailure: "rollBack", crashLoopSec: 60, logDefinitions: false },
        loadBalancer: { drainSec: 0 },
    });
    expect(textOf(plan.schedulers[0]?.members ?? [], "/etc/marathon/marathon.env")).toMatch(
        /vips,task_killing[^]*SCALE_APPS_INTERVAL=15000/,
    );
});

test.each<Tree>([
    {},
    { "marathon onFailure": "keep" },
    { "marathon crashLoopSec": 0 },
    { "marathon taskKilling": false, "marathon logDefinitions": true },
    { "loadBalancer drainSec": 600 },
])("a site that an earlier version has deployed with %j stays as it is", (earlier) => {
    const { state } = deploy(earlier);
    const next = deploy({}, state);
    expect(next.state).toEqual(state);
    expect(next.kept).toEqual(Object.keys(earlier).map((path) => path.replace(" ", ".")));
});

test("Marathon is not restarted for the interval at which it counts instances", () => {
    const text = JSON.stringify(deploy({}).state).replace(String.raw`MARATHON_SCALE_APPS_INTERVAL=15000\n`, "");
    const { state, kept } = deploy({}, JSON.parse(text) as RecordedResource[]);
    expect([JSON.stringify(state), kept]).toEqual([text, ["marathon.settings.scale_apps_interval"]]);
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
    const sources = { apps: [{ path: "web.json", text }], jobs: [], config: () => undefined, hasSecret: () => false };
    expect(planWork(site, plan, sources, (names) => names)).toMatchObject({
        work: { warnings: fixes.map((fix) => ({ code: "NOT_SPREAD", fix })) },
    });
});

test("a shared address must be free, and a cloud must allow it", () => {
    expect(faultsOf(declare({ "loadBalancer sharedAddress": "10.0.0.4" }))).toMatchObject([
        { message: "is the address of bm4" },
    ]);
    const inCloud = {
        openstack: openstackSection(),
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
