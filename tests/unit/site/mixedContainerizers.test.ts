/** A task goes only to agents that can start its container. */
import type { Issue } from "../../../common/issue";
import { planSite } from "../../../site";
import type { StackState } from "../../../site/deployed/state";
import { planWork } from "../../../site/plan/work";
import { changed, type Tree } from "./sites";

const resources = { cpus: 4, memMiB: 4000, diskMiB: 4000 };
const IN_DOCKER = { id: "/web", cpus: 1, mem: 64, container: { type: "DOCKER", docker: { image: "web:1" } } };
const JOB = { id: "nightly", run: { cmd: "true", cpus: 1, mem: 64, disk: 0, docker: { image: "web:1" } } };
const POD = {
    id: "/pod",
    containers: [{ name: "c", resources: { cpus: 1, mem: 64 }, image: { kind: "DOCKER", id: "web:1" } }],
};

function check(definition: object, able: Tree = {}, plain: Tree = {}, state?: StackState) {
    const planned = planSite(
        changed({
            frameworks: { marathon: { roles: ["services"] }, metronome: { roles: ["jobs"] } },
            marathon: { members: ["bm1"] },
            metronome: { members: ["bm2"] },
            pools: {
                docker: {
                    hosts: ["bm2"],
                    resources,
                    containerizers: ["docker", "mesos"],
                    imageProviders: ["docker"],
                    ...able,
                },
                plain: { hosts: ["bm3"], resources, imageProviders: [], ...plain },
            },
        }),
    );
    if ("issues" in planned) throw new Error(JSON.stringify(planned.issues));
    const apps = [{ path: "a.json", text: JSON.stringify(definition) }];
    const sources = { apps, jobs: [], config: () => undefined, hasSecret: () => true, state };
    const result = planWork(planned.site, planned.plan, sources, (names) => names);
    const errors: readonly Issue[] = "issues" in result ? result.issues : [];
    return { errors, warnings: "work" in result ? result.work.warnings.map(({ code }) => code) : [] };
}

const marked = { attributes: { kind: "box" } };

test.each([
    [IN_DOCKER, "APP", "the containerizer docker", '[kind, IS, "box"]'],
    [JOB, "JOB", "the containerizer docker", '{attribute: kind, operator: IS, value: "box"}'],
    [POD, "POD", "the image provider docker", '{fieldName: kind, operator: IS, value: "box"}'],
])("work that may reach a pool without its container is refused, with the constraint (%#)", (one, code, need, fix) => {
    const message = `may be sent to plain, where its tasks fail without ${need}`;
    expect(check(one, marked).errors).toMatchObject([
        { code: `${code}_FIT_MIXED`, message, fix: expect.stringContaining(fix) as string },
    ]);
});

test("without an attribute that tells the pools apart, the fix adds one, and works", () => {
    expect(check(IN_DOCKER, marked, marked).errors[0]?.fix).toBe(
        'give docker the attribute `docker: enabled`, and add [docker, IS, "enabled"] to constraints',
    );
    const constrained = { ...IN_DOCKER, constraints: [["docker", "IS", "enabled"]] };
    expect(check(constrained, { attributes: { docker: "enabled" } }).errors).toEqual([]);
});

test("a plain command must keep off a pool that has only Docker", () => {
    const { errors } = check({ id: "/web", cmd: "serve" }, { containerizers: ["docker"], imageProviders: [] });
    expect(errors[0]?.message).toContain("sent to docker, where its tasks fail without the containerizer mesos");
});

test("a pool that is too small for it does not count", () => {
    expect(check(IN_DOCKER, {}, { resources: { ...resources, cpus: 0.5 } }).errors).toEqual([]);
});

test("a restore only warns", () => {
    const { errors, warnings } = check(IN_DOCKER, {}, {}, { resources: () => [], isOutdated: true });
    expect([errors, warnings]).toEqual([[], expect.arrayContaining(["APP_FIT_MIXED"])]);
});
