/** Inputs of programs in languages whose compilers do not know the schema. */
import { UNKNOWN } from "../../../../common/json";
import { checkInputs, type InputFindings } from "../../../../provider/schema/inputs";
import { loadPackageSchema } from "../../../../provider/schema/packageSchema";
import type { Properties } from "../../../../provider/wire";

async function check(type: string, inputs: Properties): Promise<InputFindings> {
    const { resources, types } = await loadPackageSchema();
    const resource = resources[`mesos:index:${type}`];
    if (resource === undefined) throw new Error(`no resource type ${type}`);
    return checkInputs(resource, types, inputs);
}

const definition = { id: "/web", cmd: "serve", anything: [1, { goes: true }] };

test("valid inputs have no findings", async () => {
    const server = { urls: ["http://10.0.0.1:8080"], features: ["vips"] };
    const findings = await check("MarathonApp", { definition, server, timeoutSec: 60, onFailure: "rollBack" });
    expect(findings).toMatchObject({ failures: [], secrets: [] });
});

test("values that a preview does not know yet are accepted", async () => {
    const { failures } = await check("MetronomeSchedule", { jobId: UNKNOWN, definition: UNKNOWN, server: UNKNOWN });
    expect(failures).toEqual([]);
});

test.each<[string, string, Properties, string, string]>([
    ["a missing property", "MetronomeSchedule", { definition }, "jobId", "is missing"],
    ["a missing nested property", "MarathonApp", { definition, server: {} }, "server.urls", "is missing"],
    ["text for a list", "MarathonApp", { definition, server: { urls: "http://x" } }, "server.urls", "must be a list"],
    ["text for a number", "MarathonApp", { definition, timeoutSec: "60" }, "timeoutSec", "must be a whole number"],
    ["a fraction for a whole number", "GeneratedSecret", { length: 24.5 }, "length", "must be a whole number"],
    ["an unknown word", "MarathonApp", { definition, onFailure: "stop" }, "onFailure", 'must be "keep" or "rollBack"'],
    ["text in a map of numbers", "MesosQuota", { role: "a", limits: { cpus: "2" } }, "limits.cpus", "must be a number"],
    ["a list for a map", "MesosQuota", { role: "a", limits: [] }, "limits", "must be a map"],
])("%s is refused", async (_title, type, inputs, property, reason) => {
    expect((await check(type, inputs)).failures).toEqual([{ property, reason }]);
});

test("a misspelt property is refused with the right name", async () => {
    const { failures } = await check("MesosQuota", { role: "services", limit: { cpus: 2 } });
    expect(failures).toEqual([{ property: "limit", reason: 'there is no such property; did you mean "limits"?' }]);
});

test("passwords are found wherever they are declared", async () => {
    const server = { urls: ["http://10.0.0.1:8080"], username: "admin", password: "hidden" };
    const agents = { operator: { principal: "ops", secret: "hidden" } };
    const { secrets } = await check("MarathonApp", { definition, server, agents });
    expect(secrets).toEqual([
        ["server", "password"],
        ["agents", "operator", "secret"],
    ]);
});
