/** The schemas of the clients accept every recorded answer of a real Marathon and Metronome. */
import { parseAnswer } from "../../clients/answer";
import { appSchema, appsSchema, deploymentSchema, infoSchema, podSchema } from "../../clients/marathon/answers";
import { parseQueue } from "../../clients/marathon/queue";
import { parseAgentList } from "../../clients/mesos/agentList";
import { jobSchema, jobsSchema, runSchema } from "../../clients/metronome/answers";
import { asObject } from "../../common/json";
import { exchanges } from "./recordings";

const READERS: readonly (readonly [RegExp, (body: unknown) => unknown])[] = [
    [/^\/v2\/apps$/, (body) => appsSchema.parse(body)],
    [/^\/v2\/apps\/(?!.*(versions|tasks|\*))/, (body) => appSchema.parse(asObject(body)["app"])],
    [/^\/v2\/pods\/\w.*::status$/, (body) => podSchema.parse(body)],
    [/^\/v2\/deployments$/, (body) => deploymentSchema.array().parse(body)],
    [/^\/v2\/queue$/, parseQueue],
    [/^\/v2\/info$/, (body) => infoSchema.parse(body)],
    [/^\/v1\/jobs$/, (body) => jobsSchema.parse(body)],
    [/^\/v1\/jobs\/[^/]+$/, (body) => jobSchema.parse(body)],
    [/^\/v1\/jobs\/[^/]+\/runs\/[^/]+$/, (body) => runSchema.parse(body)],
];

const answers = ["marathon-1.11", "marathon-1.11-real-mesos", "metronome-0.6"]
    .flatMap(exchanges)
    .filter(({ request, response }) => request.method === "GET" && response.status === 200);

test.each(READERS)("%s", (pattern, read) => {
    const matching = answers.filter(({ request }) => pattern.test(request.path.replace(/\?.*/, "")));
    expect(matching).not.toEqual([]);
    for (const { response } of matching) expect(read(response.body)).toBeDefined();
});

test("a missing field is an error that names it, and quotes no value", () => {
    expect(() => parseAgentList({})).toThrow("cannot read the master's list of agents: slaves: expected array");
    expect(() => parseAnswer(appsSchema, { apps: [{ id: "/web", version: "1", instances: "s3cret" }] }, "it")).toThrow(
        /^cannot read it: apps\[0\]\.instances: expected number, received string$/,
    );
});
