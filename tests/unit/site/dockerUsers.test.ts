/** Which apps and jobs get Docker's parameter for their user, and what is said about the others. */
import { adviseOnDockerUser } from "../../../definitions/mesos/dockerUser";
import type { JsonObject } from "../../../common/json";
import { planSite } from "../../../site";
import type { StackState } from "../../../site/deployed/state";
import { keepImageUser } from "../../../site/plan/dockerUsers";
import { planWork } from "../../../site/plan/work";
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
    readonly keepsDeployed?: boolean;
}

function plan(definition: JsonObject, { site = {}, deployed, isOwn = false, keepsDeployed }: Circumstances = {}) {
    const planned = planSite(changed({ ...base, ...site }));
    if ("issues" in planned) throw new Error(JSON.stringify(planned.issues));
    const kind = "run" in definition ? "job" : "app";
    const type = kind === "job" ? "mesos:index:MetronomeJob" : "mesos:index:MarathonApp";
    const resources = () => (deployed ? [{ urn: "", type, inputs: { definition: deployed } }] : []);
    const state: StackState = { resources, keepsDeployed };
    const files = isOwn ? [] : [{ path: "a.json", text: JSON.stringify(definition) }];
    const program = isOwn ? [{ type: type.replace("mesos:index:", ""), name: "own", inputs: { definition } }] : [];
    const sources = { apps: files, jobs: [], program, state, config: () => undefined, hasSecret: () => false };
    const result = planWork(planned.site, planned.plan, sources, (names) => names);
    if ("issues" in result) throw new Error(JSON.stringify(result.issues));
    const { items, jobs, warnings } = result.work;
    const codes = warnings.filter(({ path }) => path.endsWith("/docker")).map(({ code }) => code);
    return { site: planned.site, sent: (items[0] ?? jobs[0])?.definition, codes };
}

describe.each([
    ["an app", app],
    ["a job", job],
])("%s", (_, make) => {
    const asTask = (fields: object) => make(fields, "mesos-task-user");
    const plain = make(web);

    test.each<[string, JsonObject, Circumstances, JsonObject, string[]]>([
        ["with a user", plain, {}, asTask(web), []],
        ["without a user", make({}), {}, asTask({}), []],
        ["with shared users", make({}), { site: { taskUsers: "shared" } }, make({}), []],
        ["with a parameter of its own", make(web, "7"), {}, make(web, "7"), []],
        ["that is restored as root", plain, { deployed: plain, keepsDeployed: true }, plain, ["DOCKER_IMAGE_USER"]],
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
        ["of a program", plain, { isOwn: true }, asTask(web), []],
    ])("%s", (_what, declared, circumstances, sent, codes) => {
        const result = plan(declared, circumstances);
        expect([result.sent, result.codes]).toEqual([sent, codes]);
    });

    test("that was deployed as root is refused with both choices", () => {
        expect(() => plan(plain, { deployed: plain })).toThrow(
            /DOCKER_IMAGE_USER.*to keep it: +- {key: user, value: image-user}.*to change it: +- {key: user, value: mesos-task-user}/,
        );
    });

    test("that fails is told its user and the remedy, if it got that user from the plan", () => {
        const advise = (declared: JsonObject) => adviseOnDockerUser(plan(declared).sent ?? {}, "task-x");
        expect(advise(make({}))).toMatch(
            /runs as task-x; .*value: image-user}` to (container|run)\.docker\.parameters$/,
        );
        expect(advise(plain)).toContain("runs as web;");
        expect([advise(make(web, "7")), advise(make(web, "image-user"))]).toEqual([undefined, undefined]);
    });

    test("that is captured is declared as it runs", () => {
        expect(plan(keepImageUser(plan(plain).site, plain)).sent).toEqual(plain);
    });
});

test("the Mesos containerizer needs no parameter", () => {
    const declared = app({ ...web, container: { type: "MESOS", docker: image() } });
    expect(plan(declared, { site: { "pools work imageProviders": ["docker"] } }).sent).toEqual(declared);
});
