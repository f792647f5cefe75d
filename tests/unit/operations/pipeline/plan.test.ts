/** What counts as the reviewed plan. */
import { openForge } from "../../../../operations/pipeline/forge";
import { identifyPlan } from "../../../../operations/pipeline/plan";
import type { Step } from "../../../../stack/preview/steps";
import { FakeForge } from "../../../fakes/forge";

const type = "mesos:index:HostConfig";
const stateOf = (content: string, privateKeyFile = "/root/key") => ({
    type,
    urn: "a",
    inputs: { content, connection: { privateKeyFile } },
});
const step: Step = {
    type,
    urn: "a",
    name: "a",
    change: "update",
    before: stateOf("old"),
    after: stateOf("new"),
    paths: ["content"],
    replacing: [],
    messages: [],
    facts: [],
};
const other: Step = { ...step, urn: "b" };
const identify = (...steps: Step[]): string => identifyPlan({ steps });

test("the order, unchanged resources and the runner's home folder do not count", () => {
    expect(identify(step, other)).toBe(identify(other, step));
    expect(
        identify(
            { ...step, after: stateOf("new", "/home/key") },
            { ...other, change: "same", after: stateOf("old", "/home/key") },
        ),
    ).toBe(identify(step));
});

test.each<[string, Step[]]>([
    ["another target", [{ ...step, after: stateOf("other") }]],
    ["another start", [{ ...step, before: stateOf("other") }]],
    ["a replacement", [{ ...step, change: "replace" }]],
    ["a secret that changes too", [{ ...step, paths: ["content", "password"] }]],
    ["one more resource", [step, other]],
    ["a setting that is only recorded", [step, { ...other, change: "same" }]],
    ["a lost protection", [step, { ...other, change: "same", before: { ...stateOf("new"), protect: true } }]],
])("%s makes another plan", (_, steps) => {
    expect(identify(...steps)).not.toBe(identify(step));
});

test.each(["GITHUB_API_URL", "CI_API_V4_URL"])("with %s, comments of others do not count", async (variable) => {
    const server = new FakeForge();
    server.kept = ["stranger", "pipeline"].map((owner, id) => ({ id, owner, body: `of ${owner}` }));
    const env = jest.replaceProperty(process, "env", {
        [variable]: await server.start(),
        GITHUB_TOKEN: server.token,
        GITHUB_REPOSITORY: "site/mesos",
        GITLAB_TOKEN: server.token,
        CI_PROJECT_ID: "42",
    });
    try {
        expect(await openForge().listOwnComments("7")).toEqual(["of pipeline"]);
        expect(await openForge().isApproved()).toBe(false);
    } finally {
        env.restore();
        await server.stop();
    }
});
