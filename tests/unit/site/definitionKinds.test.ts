/** A mistake is found in apps, pods and jobs alike, and the fixes that `check` suggests for them pass it. */
import { parse } from "yaml";
import { readBalancerLabels } from "../../../definitions/balancer/labels";
import { checkApp, checkPod, plainMarathon } from "../../../definitions/marathon";
import type { Issue } from "../../../common/issue";
import { isObject } from "../../../common/json";
import { planSite } from "../../../site";
import { planWork } from "../../../site/plan/work";
import { declare, type Kind, kinds, mistakes, siteForTasks } from "../../support/taskKinds";
import type { Tree } from "./sites";

/** Returns a function that checks one definition on a site. */
function openSite(changes: Tree = {}): (definition: Tree) => readonly Issue[] {
    const planned = planSite(siteForTasks(changes));
    if ("issues" in planned) throw new Error(JSON.stringify(planned.issues));
    return (definition) => {
        const apps = [{ path: "a.json", text: JSON.stringify(definition).replaceAll("\u00A0", "\\u00a0") }];
        const sources = { apps, jobs: [], config: () => undefined, hasSecret: () => true };
        const result = planWork(planned.site, planned.plan, sources, (names) => names);
        return "issues" in result ? result.issues : result.work.warnings;
    };
}

const check = openSite();
const gpuPool = { "pools work resources gpus": 1 };

describe.each(kinds)("%s", (kind) => {
    /** With the warnings that the resources of apps and pods show. */
    function listCodes(task: Tree, site?: Tree): string {
        const definition = declare(kind, task);
        const server = { ...plainMarathon, features: ["secrets"] };
        const own = kind === "job" ? [] : (kind === "app" ? checkApp : checkPod)(definition, server);
        return [...(site ? openSite(site) : check)(definition), ...own].map(({ code }) => code).join();
    }

    test("has no finding without a mistake", () => {
        expect(listCodes({ cmd: "echo '5\u00A0km'", env: { A: "${secret:db}" } })).toBe("");
    });

    test.each(mistakes)("%j is found", (task, code) => expect(listCodes(task)).toMatch(code));

    test("the scheduler's use of GPUs is checked", () => {
        expect(listCodes({ gpus: 1 }, gpuPool)).toContain("GPUS_OFF");
        expect(listCodes({}, gpuPool)).toContain("GPU_AGENTS_ONLY");
        const settings = { gpu_scheduling_behavior: "unrestricted" };
        const fixed = {
            "marathon features": ["gpu_resources"],
            "marathon settings": settings,
            "metronome settings": settings,
        };
        expect(listCodes({}, { ...gpuPool, ...fixed })).toBe("");
    });
});

test.each([
    ["shop.test,shop.test:9000", ["shop.test"], 0],
    ["shop.test,other.test:9000", ["shop.test"], 1],
    ["shop.test:9000", [], 1],
])("an app with the host names %s is served", (names, hosts, count) => {
    const labels = { HAPROXY_GROUP: "a", HAPROXY_0_VHOST: names };
    const read = readBalancerLabels({ labels, servicePorts: [9000], checks: [] }, { group: "a", certificates: [] });
    expect(read.ports).toMatchObject([{ hosts, port: 9000 }]);
    expect(read.findings).toHaveLength(count);
});

test.each(["internal", "external2", "external,EXTERNAL"])("the group %s is no mistake", (group) => {
    expect(check(declare("app", { labels: { HAPROXY_GROUP: group } }))).toEqual([]);
});

const slips: readonly ((text: string) => string)[] = [
    (text) => text.slice(0, -1),
    (text) => text.toUpperCase(),
    (text) => text.toLowerCase(),
    (text) => `${text}:80`,
    (text) => `${text}s`,
    (text) => `${text}MiB`,
    (text) => `0 ${text}`,
];

type Spot = [text: string, replace: (other: unknown) => unknown];

/** Each key and each plain value of a definition, with a function that returns the definition with another in its place. */
function listSpots(value: unknown): Spot[] {
    if (Array.isArray(value))
        return value.flatMap((item, index) =>
            listSpots(item).map(([text, replace]): Spot => [
                text,
                (other): unknown => value.with(index, replace(other)),
            ]),
        );
    if (!isObject(value)) return [[String(value), (other) => other]];
    return Object.entries(value).flatMap(([key, item]): Spot[] => [
        [key, (other) => ({ ...value, [key]: undefined, [String(other)]: item })],
        ...listSpots(item).map(([text, replace]): Spot => [text, (other) => ({ ...value, [key]: replace(other) })]),
    ]);
}

test.each(kinds)("whatever is mistyped in the %s, a fix that names a value passes", (kind) => {
    const extras = {
        app: {
            labels: { HAPROXY_GROUP: "external", HAPROXY_0_VHOST: "web.test", HAPROXY_0_STICKY: "true" },
            healthChecks: [{ protocol: "MESOS_HTTP", path: "/", portIndex: 0, intervalSeconds: 30 }],
            killSelection: "OLDEST_FIRST",
        },
        pod: { networks: [{ mode: "host" }] },
        job: {
            schedules: [{ id: "daily", cron: "0 4 * * *", timezone: "Europe/Zurich", concurrencyPolicy: "FORBID" }],
        },
    };
    const task = { user: "www", uri: "http://files.test/a", grace: 5, constraints: [["hostname", "LIKE", "bm.*"]] };
    const failed: string[] = [];
    let count = 0;
    for (const [text, replace] of listSpots({ ...declare(kind, task), ...extras[kind] }))
        for (const slip of slips)
            for (const { fix = "" } of check(replace(slip(text)) as Tree)) {
                const named = /^(?:did you mean |write |use five.* it is |(?=[\d"]))(".*"|[\d.]+)/.exec(fix)?.[1];
                if (named === undefined) continue;
                count++;
                for (const { code } of check(replace(parse(named)) as Tree))
                    failed.push(`${slip(text)}: ${fix}: ${code}`);
            }
    expect(failed).toEqual([]);
    expect(count).toBeGreaterThan(50);
});

test.each<Kind>(["app", "pod"])("the constraint that spreads the %s passes, wherever it may run", (kind) => {
    let count = 0;
    for (const hosts of ["bm4", "bm[45]", "bm.*"])
        for (const instances of [2, 3, 4, 7]) {
            const task = { instances, labels: { HAPROXY_GROUP: "external" } };
            const constraints = [["hostname", "LIKE", hosts]];
            const before = check(declare(kind, { ...task, constraints }));
            const most = before.find(({ code }) => code === "NOT_SPREAD")?.fix?.match(/"(\d+)"/)?.[1];
            if (most === undefined) continue;
            count++;
            const after = check(
                declare(kind, { ...task, constraints: [...constraints, ["hostname", "MAX_PER", most]] }),
            );
            expect(after).toEqual(before.filter(({ code }) => code !== "NOT_SPREAD"));
        }
    expect(count).toBe(8);
});
