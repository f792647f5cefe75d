import { UNKNOWN } from "../../../common/json";
import {
    checkSecretsTogether,
    isRefusedByMasters,
    refusesAgents,
    refusesExecutors,
    describeSecretRenewal,
} from "../../../site/change/secretChange";
import { siteSecrets } from "../../../site/plan/generations";
import { validateSite } from "../../../site/validate";
import { changed, faultsOf, planOf, type Tree } from "./sites";

const credentials = (agent: string, more: object[] = []) => ({
    "/etc/mesos/credentials.json": {
        content: JSON.stringify({ credentials: [{ principal: "agent", secret: agent }, ...more] }),
    },
});
const agent = (credential: string, key: string) => ({
    "/etc/mesos/agent-credential.json": { content: credential },
    "/etc/mesos/executor-key": { content: key },
});

test("masters refuse agents only if the agents' own secret changes", () => {
    expect(refusesAgents(credentials("a"), credentials("b"))).toBe(true);
    expect(refusesAgents(credentials("a"), credentials("a", [{ principal: "new", secret: "x" }]))).toBe(false);
    expect(refusesAgents({}, credentials("b"))).toBe(false);
    expect(refusesAgents({ "/etc/mesos/credentials.json": { content: "edited by hand" } }, credentials("b"))).toBe(
        false,
    );
});

test("an agent's two secrets cannot change together, even if they are not known yet", () => {
    expect([
        isRefusedByMasters(agent("a", "k"), agent("b", "k")),
        refusesExecutors(agent("a", "k"), agent("b", "k")),
    ]).toEqual([true, false]);
    expect([isRefusedByMasters({}, agent("b", "k")), refusesExecutors({}, agent("b", "k"))]).toEqual([false, false]);
    expect(checkSecretsTogether(agent("a", "k"), agent(UNKNOWN, "k"))).toEqual([]);
    expect(checkSecretsTogether(agent("a", "k"), agent("a", UNKNOWN))).toEqual([]);
    expect(checkSecretsTogether(agent("a", "k"), agent(UNKNOWN, UNKNOWN))).toMatchObject([
        { code: "SECRETS_TOGETHER", path: "secrets.generations.executor-key" },
    ]);
});

const full = (): Tree =>
    changed({
        "frameworks marathon": { roles: ["services"], users: ["www"] },
        "pools work users": [{ name: "www" }],
        marathon: { members: ["bm1"] },
        workloads: {
            workQueue: {
                catalog: { hosts: ["bm3"] },
                members: ["bm2"],
                principal: "marathon",
                sizes: [{ name: "s", memMiB: 100, diskMiB: 100 }],
            },
        },
    });

test("describes what happens when each generated secret of a site is replaced", () => {
    const { site } = validateSite(full());
    if (site === undefined) throw new Error("the site has faults");
    const texts = Object.fromEntries(siteSecrets(site).map(({ name }) => [name, describeSecretRenewal(name)]));
    expect(texts["principal-agent"]).toMatch(/agents are refused until .* masters\.agentReregisterTimeoutSec/);
    expect(texts["principal-marathon"]).toMatch(/the framework is refused .* its tasks keep running/);
    expect(texts["zookeeper-digest"]).toMatch(/no client is refused/);
    expect(texts["marathon-zookeeper"]).toMatch(/the old secret also gives access/);
    expect(texts["executor-key"]).toMatch(/drained/);
    expect(texts["workqueue-password"]).toMatch(/new workers are started/);
    expect(Object.keys(texts)).toEqual(expect.arrayContaining(["marathon-http", "workqueue-zookeeper"]));
});

test("`generation` applies to all secrets except those that running tasks use; `generations` to single ones", () => {
    const plan = planOf(
        changed({ secrets: { generation: 2, generations: { "marathon-http": 3, "executor-key": 4 } } }, full()),
    );
    const of = Object.fromEntries(
        plan.secrets.map(({ name, generation, ownGeneration }) => [name, [generation, ownGeneration]]),
    );
    expect(of["principal-agent"]).toEqual([2, undefined]);
    expect(of["marathon-http"]).toEqual([2, 3]);
    expect(of["executor-key"]).toEqual([undefined, 4]);
    expect(of["workqueue-password"]).toEqual([undefined, undefined]);
    expect(plan.masters.state).toMatchObject({ path: "/mesos", user: "mesos", secret: "zookeeper-digest" });
    // Where nothing is said of secrets, nothing of it is in the plan.
    const silent = planOf(full());
    expect(silent.secrets.filter(({ generation, ownGeneration }) => generation ?? ownGeneration)).toEqual([]);
    expect([silent.masters.state, silent.renewsSecrets]).toEqual([undefined, undefined]);
});

test.each<[string, Tree, string, RegExp]>([
    ["a mistyped name", { "principal-agnet": 2 }, "SECRET_UNKNOWN", /did you mean "principal-agent"\?/],
    [
        "a secret that is given",
        { "zookeeper-digest": 2 },
        "SECRET_GIVEN",
        /pulumi-mesos config set --secret zookeeper-digest/,
    ],
])("refuses %s", (_, generations, code, fix) => {
    const existing = code === "SECRET_GIVEN" ? { zookeeper: { existing: { servers: ["10.0.0.9:2181"] } } } : {};
    expect(faultsOf(changed({ ...existing, secrets: { generations } }, full()))).toMatchObject([
        { code, path: `secrets.generations.${Object.keys(generations)[0]}`, fix: expect.stringMatching(fix) as string },
    ]);
});

test.each(["executor-key", "principal-web", "workqueue-password"])(
    "a program's preview says the same about %s as a stack file's",
    (name) => expect(describeSecretRenewal(`shop:${name}`)).toBe(describeSecretRenewal(name)),
);
