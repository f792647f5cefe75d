/** A program's definitions whose values a preview does not know, and those that the state has. */
import { type Json, type JsonObject, UNKNOWN } from "../../../common/json";
import { planSite, planSiteWork } from "../../../site";
import { type ProgramWork, readProgramWork } from "../../../site/programWork";
import { declare, siteForTasks } from "../../support/taskKinds";

const planned = planSite(siteForTasks());
if ("issues" in planned) throw new Error("the site has errors");

const TYPES = { app: "MarathonApp", pod: "MarathonPod", job: "MetronomeJob" } as const;
const values = { config: () => undefined, hasSecret: () => false };

const plan = (program: ProgramWork, resources: Parameters<typeof readProgramWork>[0] = []) =>
    planSiteWork(planned.site, planned.plan, "/", { ...values, program }, { resources: () => resources });

function listCodes(...program: ProgramWork): string[] {
    const result = plan(program);
    return "issues" in result ? result.issues.map(({ code, path }) => `${code} at ${path}`) : [];
}

const resource = (kind: keyof typeof TYPES, definition: unknown, name = "a") => ({
    type: TYPES[kind],
    name,
    inputs: { definition: definition as Json },
});

/** The value with each of its parts unknown in turn. */
function listVariants(value: Json): Json[] {
    if (typeof value !== "object" || value === null) return [UNKNOWN];
    const replace = (key: string, part: Json): Json =>
        Array.isArray(value) ? Object.assign([...value], { [key]: part }) : { ...value, [key]: part };
    return [
        UNKNOWN,
        ...Object.entries(value).flatMap(([key, part]) => listVariants(part).map((one) => replace(key, one))),
    ];
}

const task = { user: "www", env: { A: "b" }, constraints: [["hostname", "LIKE", "bm4"]], uri: "http://files.test/a" };
const served = {
    labels: { HAPROXY_GROUP: "external", HAPROXY_0_VHOST: "web.test" },
    portDefinitions: [{ port: 10080, name: "http" }],
    healthChecks: [{ protocol: "MESOS_HTTP", path: "/", portIndex: 0 }],
    role: "services",
    instances: 2,
};

test.each([
    ["app", { ...declare("app", task), ...served }],
    ["pod", declare("pod", task)],
    ["job", declare("job", task)],
] as const)("a valid %s is not refused, whichever part of it is unknown", (kind, definition) => {
    expect(listCodes(resource(kind, definition))).toEqual([]);
    const refused = listVariants(definition as JsonObject).flatMap((variant) =>
        listCodes(resource(kind, variant)).map((code) => `${code} for ${JSON.stringify(variant)}`),
    );
    expect(refused).toEqual([]);
});

test.each(["cmd", "env", "user", "image", "labels"])("with an unknown %s, the known fields are checked", (field) => {
    expect(listCodes(resource("app", declare("app", { mem: 64_000, [field]: UNKNOWN })))).toEqual([
        'APP_FIT at MarathonApp "a"',
    ]);
});

test("an app may depend on one whose id is unknown", () => {
    const dependent = resource("app", { ...declare("app", {}), dependencies: ["/b"] });
    expect(listCodes(dependent)).toEqual(['APP_DEPENDENCY_UNKNOWN at MarathonApp "a"']);
    expect(listCodes(dependent, resource("app", UNKNOWN, "b"))).toEqual([]);
});

describe("the state", () => {
    const definition = declare("app", { mem: 64_000 }) as JsonObject;
    const recorded = (name: string, server: string[]) => ({
        urn: `urn:pulumi:s::p::mesos:index:MarathonApp::${name}`,
        type: "mesos:index:MarathonApp",
        inputs: { definition },
        propertyDependencies: { server },
    });
    const marathon = "urn:pulumi:s::p::pulumi-mesos:marathon:MarathonService$mesos:index:HostConfig::s:marathon-m";
    const state = [recorded("a", [marathon]), recorded("foreign", [])];

    test("has the work on the site's servers, which is planned as it is deployed, even if a check would refuse it", () => {
        expect(plan(readProgramWork(state))).toMatchObject({ work: { items: [{ definition }] } });
    });

    test("stands in for an unknown definition", () => {
        expect(plan([resource("app", UNKNOWN)], state)).toMatchObject({ work: { items: [{ id: "/a" }] } });
    });
});
