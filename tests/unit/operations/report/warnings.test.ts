/** What the screen above the question says of warnings, and of ports that are no longer served. */
import { renderText } from "../../../../cli/reportText";
import { secretText } from "../../../../clients/pulumiState";
import { formatIssues, type Issue } from "../../../../common/issue";
import { UNKNOWN } from "../../../../common/json";
import { findFailures } from "../../../../operations/report/policy";
import { createReport, type ChangeReport } from "../../../../operations/report/report";
import { renderMarkdown, renderShortPage } from "../../../../operations/report/reportPage";
import { encodeFact } from "../../../../provider/facts";
import { planSite } from "../../../../site";
import type { EngineEvent } from "../../../../stack/preview/events";
import { describeRefreshErrors } from "../../../../stack/preview/refreshErrors";
import { readPreview } from "../../../../stack/preview/steps";
import { changed } from "../../site/sites";

const log = (severity: string, message: string): EngineEvent => ({ diagnosticEvent: { severity, message } });
const reportOf = (...events: EngineEvent[]): ChangeReport => createReport(readPreview(events));
const showShort = (report: ChangeReport): string =>
    renderText(renderShortPage(report), { columns: 999, hasColors: false });

test("each issue of a long warning has a line, and is whole in the report", () => {
    const issues = Array.from({ length: 30 }, (_, number): Issue => {
        const file = `apps/a${number}.yaml`;
        return { code: "SOME_CODE", path: `${file}/mem`, message: "is small", value: "1", fix: "add", file, line: 4 };
    });
    const text = `in the site of stack s\n${formatIssues(issues, "warning")}`;
    const report = reportOf(log("warning", text), log("debug", encodeFact({ kind: "issues", issues }, text)));
    expect(showShort(report).match(/^- (SOME_CODE|in the site).*/gm)).toEqual(
        issues.map((_, number) => `- SOME_CODE at apps/a${number}.yaml:4, mem = 1: is small`),
    );
    expect(renderMarkdown(report).match(/fix: +add/g)).toHaveLength(30);
    expect(report.warnings).toEqual([text]);
});

test("a message whose first line is a heading keeps its content", () => {
    const message = "2 errors occurred:\n  * the first\n  * the second";
    const line = "2 errors occurred: * the first; * the second";
    expect(showShort(reportOf(log("warning", message)))).toContain(`- ${line}\n`);
    expect(describeRefreshErrors([message])).toEqual([line]);
});

function step(kind: string, name: string, before: object | undefined, after: object | undefined): EngineEvent {
    const type = `mesos:index:${kind}`;
    const urn = `urn:pulumi:s::p::${type}::${name}`;
    const [old, next] = [before, after].map((inputs) => inputs && { type, urn, inputs: { ...inputs } });
    const op = (before === undefined && "create") || (after === undefined && "delete") || "update";
    return { resourcePreEvent: { metadata: { op, urn, type, old, new: next } } };
}

function planBalancer(settings: object = {}): object | undefined {
    const result = planSite(
        changed({
            frameworks: { marathon: { roles: ["services"], users: ["nobody"] } },
            marathon: { members: ["bm1"] },
            loadBalancer: { hosts: ["bm1"], ...settings },
        }),
    );
    if ("issues" in result) throw new Error(formatIssues(result.issues));
    return result.plan.services.loadBalancer[0];
}

const plain = planBalancer({ tls: false });
const app = (labels: object = {}, port = 10_000, id = "/web"): object => ({
    definition: { id, portDefinitions: [{ port }], labels: { HAPROXY_GROUP: "external", ...labels } },
});
const named = (labels: object = {}, port?: number): object => app({ HAPROXY_0_VHOST: "a.test", ...labels }, port);

const findUnserved = (...events: EngineEvent[]): string[] =>
    reportOf(...events).dangers.flatMap(({ kind, text }) =>
        kind === "unserved" ? text.replace(/^.*? serve /, "") : [],
    );

test.each<[string, object | undefined, object | undefined, string?]>([
    [
        "a label that cannot be honoured",
        named(),
        named({ HAPROXY_0_REDIRECT_TO_HTTPS: "true" }),
        "port 10000, a.test (",
    ],
    ["another group", app(), app({ HAPROXY_GROUP: "extrenal" }), "port 10000"],
    ["a disabled port that Marathon has assigned", app({}, 0), app({ HAPROXY_0_ENABLED: "false" }, 0), "its port with"],
    ["another number", app(), app({}, 10_001), "port 10000"],
    ["only its host name", named(), named({ HAPROXY_0_PORT: "none" }), "port 10000"],
    ["a narrower path", named(), named({ HAPROXY_0_PATH: "/api" }), "a.test"],
    ["a deletion", app(), undefined, "port 10000"],
    ["a wider path", named({ HAPROXY_0_PATH: "/api" }), named()],
    ["a number that Marathon keeps", named(), named({}, 0)],
    ["a secret label", named(), named({ HAPROXY_0_AUTH: secretText })],
    ["a secret definition", app(), { definition: secretText }],
    ["a port that was not served before", app({ HAPROXY_0_MODE: "x" }), app({ HAPROXY_0_MODE: "y" })],
    ["a new app that is not served", undefined, app({ HAPROXY_0_MODE: "x" })],
])("an app with %s", (...[, before, after, lost]) => {
    const found = findUnserved(step("HostConfig", "lb", plain, plain), step("MarathonApp", "web", before, after));
    expect(found).toEqual(lost === undefined ? [] : [expect.stringContaining(`/web at ${lost}`)]);
});

test("an app that takes a port over leaves no danger", () => {
    const moves = [
        step("MarathonApp", "web", app(), undefined),
        step("MarathonApp", "new", undefined, app({}, 10_000, "/new")),
    ];
    expect(findUnserved(step("HostConfig", "lb", plain, plain), ...moves)).toEqual([]);
});

test("a change of the load balancers is a danger for apps that stay as they are, with its own word for --fail-on", () => {
    const secure = named({ HAPROXY_0_REDIRECT_TO_HTTPS: "true" });
    const [tls, web] = [planBalancer({ tls: { names: ["a.test"] } }), step("MarathonApp", "web", secure, secure)];
    expect(findUnserved(step("HostConfig", "lb", tls, plain), web)).toEqual([
        expect.stringMatching(/^\/web at port 10000, a.test .*no TLS/),
        "host names at port 443",
    ]);
    expect(findUnserved(step("HostConfig", "lb", tls, { ...tls, files: UNKNOWN }), web)).toEqual([]);
    const report = reportOf(step("HostConfig", "lb", tls, undefined), web);
    expect(findFailures(report, ["tasks", "capacity", "tls", "refused"])).toEqual([]);
    expect(findFailures(report, ["unserved"])).toEqual(["danger: unserved"]);
});

test.each([
    [{}, true],
    [{ healthChecks: [] }, false],
    [{ upgradeStrategy: { minimumHealthCapacity: 0, maximumOverCapacity: 0 } }, false],
    [{ constraints: [["hostname", "UNIQUE"]] }, false],
    [{ constraints: [["hostname", "UNIQUE"]], instances: 2 }, true],
])("the update of an app with %j is routine: %s, and --fail-on tasks matches it", (fields, isRoutine) => {
    const app = { definition: { id: "/web", instances: 1, healthChecks: [{ protocol: "MESOS_TCP" }], ...fields } };
    const update = step("MarathonApp", "web", app, app);
    const message = encodeFact({ kind: "workEffect", restartedTasks: 1, text: "restarts 1 task: cmd" });
    const urn = update.resourcePreEvent?.metadata.urn;
    const report = reportOf(update, { diagnosticEvent: { severity: "debug", message, urn } });
    expect(showShort(report)).toContain(isRoutine ? "No dangers found" : "Tasks: app /web restarts");
    expect((["tasks", "loss"] as const).map((word) => findFailures(report, [word]).length)).toEqual([
        1,
        isRoutine ? 0 : 1,
    ]);
});
