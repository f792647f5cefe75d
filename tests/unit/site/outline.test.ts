/** An outline must tell a query the same as the whole plan. */
import { join } from "node:path";
import { matchTargets, mayMeanHost } from "../../../operations/observe/findTarget";
import type { SitePlan } from "../../../site";
import { outlineSite } from "../../../site/outline";
import { routeToOthers } from "../../../site/plan/routes";
import { listAgents, listServices } from "../../../site/plan/services";
import { listItems, listJobs, planDeclaredWork } from "../../../stack/declaredWork";
import { requirePlan } from "../../../stack/location";
import { changed, planOf } from "./sites";

const folder = join(__dirname, "../../..");
const location = { stack: "prod", folder, file: join(folder, "Pulumi.prod.yaml") };
const whole = requirePlan(location);
const outline = requirePlan(location, { isWanted: () => false });
const others = outline.plan.otherAgents ?? [];

const sortAgents = (plan: SitePlan) => listAgents(plan).sort((a, b) => a.host.localeCompare(b.host));

test("the model site has the same agents, though some are not planned", () => {
    expect(others.length).toBeGreaterThan(0);
    expect(sortAgents(outline.plan)).toEqual(sortAgents(whole.plan));
});

test("it has the same apps, jobs and secrets", () => {
    const [first, second] = [whole, outline].map(({ site, plan }) => {
        const work = planDeclaredWork(location, site, plan);
        return work && [work.secrets, [...listItems(work), ...listJobs(work)].map(({ definition }) => definition)];
    });
    expect(first).toBeDefined();
    expect(second).toEqual(first);
});

test.each(others.map(({ host }) => host))("%s has the same services when it is asked for", (name) => {
    const [first, second] = [whole, requirePlan(location, { isWanted: mayMeanHost(name) })].map(({ plan }) =>
        listServices(plan)
            .filter(({ host }) => host === name)
            .map(({ connection, service, units }) => ({ connection, service, units })),
    );
    expect(second).toEqual(first);
});

test("every part of a name that finds a host also plans it", () => {
    const host = { name: "rack-07", hostname: "Node_7.example.org", address: "10.0.3.7" };
    const target = { kind: "host", name: host.name, aliases: [host.hostname, host.address] };
    const parts = Object.values(host).flatMap((text) =>
        Array.from(text).flatMap((_, start) => [1, 4, 30].map((length) => text.slice(start, start + length))),
    );
    for (const query of [...parts, "RACK", "node 7", "/rack", "rack-08"])
        expect([query, mayMeanHost(query)(host)]).toEqual([query, matchTargets(query, [target]).length === 1]);
});

test("a large pool is planned with one agent of each route", () => {
    const config = changed({
        "hosts near[001-200]": { kind: "bareMetal", address: "10.8.0.[1-200]" },
        "hosts far[001-200]": { kind: "bareMetal", address: "10.9.0.[1-200]", ssh: { proxyJump: "gate" } },
        "pools many": { hosts: ["near[001-200]", "far[001-200]"], resources: { cpus: 1, memMiB: 1024, diskMiB: 1024 } },
    });
    const short = outlineSite(config, mayMeanHost("near077"));
    const pool = short?.plan.pools.find(({ name }) => name === "many");
    expect(pool?.agents.map(({ host }) => host)).toEqual(["near001", "near077", "far001"]);
    expect(short && routeToOthers(short)).toEqual(routeToOthers({ site: { ssh: {} }, plan: planOf(config) }));
});

test.each([{ cluster: 7 }, { "masters members": ["nobody"] }, { "ssh bastion": "nobody" }])(
    "%j is left to the whole check",
    (changes) => expect(outlineSite(changed(changes), () => false)).toBeUndefined(),
);
