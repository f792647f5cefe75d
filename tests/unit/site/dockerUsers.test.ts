/** Which apps and jobs get Docker's parameter for their user, and what is said about the others. */
import type { Definition } from "../../../clients/definitions/files";
import type { JsonObject } from "../../../common/json";
import { planSite } from "../../../site";
import type { StackState } from "../../../site/deployed/state";
import { keepImageUser } from "../../../site/plan/dockerUsers";
import { planWork } from "../../../site/plan/work";
import { findDifferences, findJobDifferences } from "../../../stack/declaredWork";
import { changed, type Tree } from "./sites";

const existing = { existing: { urls: ["http://10.0.0.1:8080"] } };
const users = ["web", "nobody"];
const base: Tree = {
    frameworks: { marathon: { roles: ["services"], users }, metronome: { roles: ["jobs"], users } },
    marathon: { members: ["bm1"] },
    metronome: { members: ["bm1"] },
    "pools work containerizers": ["docker", "mesos"],
    "pools work users": [{ name: "web" }],
};
const size = { cpus: 0.1, mem: 32 };
const image = (value?: string) => ({ image: "sim:1", ...(value && { parameters: [{ key: "user", value }] }) });
const app = (fields: object, value?: string): JsonObject => ({
    id: "/a",
    ...size,
    container: { docker: image(value) },
    ...fields,
});
const job = (fields: object, value?: string): JsonObject => ({
    id: "a",
    run: { cmd: "id", ...size, disk: 0, docker: image(value), ...fields },
});
const web = { user: "web" };

interface Circumstances {
    readonly site?: Tree;
    readonly deployed?: JsonObject;
    readonly isOwn?: boolean;
}

function plan(definition: JsonObject, { site = {}, deployed, isOwn = false }: Circumstances = {}) {
    const planned = planSite(changed({ ...base, ...site }));
    if ("issues" in planned) throw new Error(JSON.stringify(planned.issues));
    const kind = "run" in definition ? "job" : "app";
    const type = kind === "job" ? "mesos:index:MetronomeJob" : "mesos:index:MarathonApp";
    const resources = () => (deployed ? [{ urn: "", type, inputs: { definition: deployed } }] : []);
    const state: StackState = { resources, revealed: resources, secret: () => undefined };
    const files = isOwn ? [] : [{ path: "a.json", text: JSON.stringify(definition) }];
    const definitions: Definition[] = isOwn ? [{ kind, definition, source: "own" }] : [];
    const sources = { apps: files, jobs: [], definitions, state, config: () => undefined, hasSecret: () => false };
    const result = planWork(planned.site, planned.plan, sources, (names) => names);
    if ("issues" in result) throw new Error(JSON.stringify(result.issues));
    const { items, jobs, warnings } = result.work;
    const codes = warnings.filter(({ path }) => path.endsWith("/docker")).map(({ code }) => code);
    return { site: planned.site, items, jobs, sent: (items[0] ?? jobs[0])?.definition, codes };
}

describe.each([
    ["an app", app],
    ["a job", job],
])("%s", (_, make) => {
    const asTask = (fields: object) => make(fields, "mesos-task-user");
    const [plain, separate] = [make(web), { taskUsers: "separate" }];

    test.each<[string, JsonObject, Circumstances, JsonObject, string[]]>([
        ["with a user", plain, {}, asTask(web), []],
        ["with separate users", make({}), { site: separate }, asTask({}), []],
        ["without either", make({}), {}, make({}), []],
        ["with a parameter of its own", make(web, "7"), {}, make(web, "7"), []],
        ["that was deployed as root", plain, { deployed: plain }, plain, ["DEFAULT_KEPT"]],
        ["that stays root", make(web, "image-user"), { deployed: plain }, plain, []],
        ["that leaves root", asTask(web), { deployed: plain }, asTask(web), []],
        ["that has left root", plain, { deployed: asTask(web) }, asTask(web), []],
        ["that gets another user", plain, { deployed: make({}) }, asTask(web), []],
        ["on an existing server", plain, { site: { marathon: existing, metronome: existing } }, plain, ["DOCKER_USER"]],
        [
            "on agents without the wrapper",
            plain,
            { site: { "pools work flags": { docker_mesos_image: "m" } } },
            plain,
            ["DOCKER_USER"],
        ],
        ["of a program", plain, { isOwn: true }, plain, ["DOCKER_USER"]],
    ])("%s", (_what, declared, circumstances, sent, codes) => {
        const result = plan(declared, circumstances);
        expect([result.sent, result.codes]).toEqual([sent, codes]);
    });

    test("that is captured is declared as it runs", () => {
        expect(plan(keepImageUser(plan(plain).site, plain)).sent).toEqual(plain);
    });
});

test("the Mesos containerizer needs no parameter", () => {
    const declared = app({ ...web, container: { type: "MESOS", docker: image() } });
    expect(plan(declared, { site: { "pools work imageProviders": ["docker"] } }).sent).toEqual(declared);
});

test("why finds no difference in work that has kept its user", () => {
    expect(findDifferences(plan(app(web)).items[0], app(web), { role: "services", features: [] })).toEqual([]);
    expect(findJobDifferences(plan(job(web)).jobs[0], job(web))).toEqual([]);
});
