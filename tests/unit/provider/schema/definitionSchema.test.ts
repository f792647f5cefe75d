/** The JSON Schema of definition files agrees with the checks. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import Ajv from "ajv";
import { parseAllDocuments } from "yaml";
import type { SourceFile } from "../../../../definitions/files";
import { renderDefinitionSchema } from "../../../../provider/schema/definitionSchema";
import { renderDefinitionTypes } from "../../../../provider/schema/definitionTypes";
import { noRecordings } from "../../../contract/recordings";
import { exampleFiles, publicFiles, readAccepted } from "../definitionSamples";

const validate = new Ajv({
    strictTypes: false,
    keywords: ["errorMessage", "patternErrorMessage", "deprecationMessage"],
    logger: false,
}).compile(JSON.parse(renderDefinitionSchema()) as object);

const isValid = ({ text }: SourceFile): boolean =>
    parseAllDocuments(text, { merge: true }).every((document) => validate(document.toJS()));

const listInvalid = (files: readonly SourceFile[]): string[] =>
    files.filter((file) => !isValid(file)).map(({ path }) => path);

const app = (more = ""): string => `{id: /shop/web, cmd: serve, ${more}}`;
const pod = (more = ""): string =>
    `{id: /pod, containers: [{name: a, exec: {command: {shell: serve}}, resources: {cpus: 1, mem: 64}, ${more}}]}`;
const job = (more = ""): string => `{id: backup, run: {cmd: backup, cpus: 1, mem: 64, disk: 0}, ${more}}`;

test.each([
    ["an app", app()],
    ["a pod", pod()],
    ["a job with a schedule", job('schedules: [{id: nightly, cron: "0 4 * * *", concurrencyPolicy: forbid}]')],
    ["nested groups", `{id: /, pods: [${pod()}], groups: [{id: shop, apps: [${app()}]}]}`],
    ["a group without members", "{id: /shop, enforceRole: true}"],
    ["a list", `[${app()}, [${pod()}], ${job()}]`],
    ["several documents", `${app()}\n---\n---\n${job()}`],
    ["an empty list", "[]"],
    ["wrappers", `[{app: ${app()}}, {pods: [${pod()}]}, {jobs: [{job: ${job()}}]}]`],
    ["the status of a pod", `{id: /pod, status: STABLE, spec: ${pod()}}`],
    ["what the server reports", app("version: x, tasksRunning: 2, storeUrls: []")],
    ["nulls", app("cpus: null, container: null, run: null, other: null")],
    ["another letter case", app("killSelection: oldest_First")],
    ["a value in an id", '{id: "/production/frontendservice-${config:stage}", cmd: serve}'],
    ["numbers from the stack", app('instances: "${number:n}", resourceLimits: {cpus: "${number:n}"}')],
    ["a word from the stack", app('portDefinitions: [{protocol: "${config:protocol:raw}"}]')],
    [
        "words beside other types",
        app('unreachableStrategy: "${config:strategy}", resourceLimits: {mem: "${config:limit}"}'),
    ],
    ["secrets", app('env: {A: "${secret:a}"}')],
])("the checks and the schema accept %s", (_, text) => {
    const file = { path: "a.yaml", text };
    expect(readAccepted(file)).toBeDefined();
    expect(isValid(file)).toBe(true);
});

test.each([
    ["a misspelt field", app("instance: 2")],
    ["a misspelt field in a part", app("healthChecks: [{pth: /}]")],
    ["text for a number", app("cpus: many")],
    ["a text reference for a number", app('cpus: "${config:n}"')],
    ["a fraction of an instance", app("instances: 1.5")],
    ["a number out of range", app("portDefinitions: [{port: 70000}]")],
    ["an unknown word", app("killSelection: ANY")],
    ["a number as a variable", app("env: {PORT: 80}")],
    ["an invalid id", "{id: /Shop, cmd: serve}"],
    ["a missing id", "{cmd: serve}"],
    ["a mistake in a pod", pod("env: {}")],
    ["a mistake in a job", job("label: {}")],
    ["null in a job", job("description: null")],
    ["a mistake in a schedule", job("schedules: [{id: nightly}]")],
    ["a mistake in a group's member", `{id: /, groups: [{id: shop, apps: [${app("cpu: 1")}]}]}`],
    ["a mistake in a wrapper", `{apps: [{app: ${app("cpu: 1")}}]}`],
    ["an app that is also a group", app("apps: []")],
    ["keys of no kind", "{idd: 3}"],
    ["text", "web"],
])("the checks and the schema refuse %s", (_, text) => {
    const file = { path: "a.yaml", text };
    expect(readAccepted(file)).toBeUndefined();
    expect(isValid(file)).toBe(false);
});

test("the examples are valid", () => {
    expect(exampleFiles()).not.toEqual([]);
    expect(listInvalid(exampleFiles())).toEqual([]);
});

(noRecordings === undefined ? test : test.skip)("public definitions that the checks accept are valid", () => {
    const files = publicFiles();
    expect(files.length).toBeGreaterThan(100);
    expect(listInvalid(files)).toEqual([]);
});

test("the generated files follow the tables (else: npm run generated)", () => {
    const texts = { ...renderDefinitionTypes(), "schema/definitions.schema.json": renderDefinitionSchema() };
    for (const [path, text] of Object.entries(texts))
        expect(readFileSync(join(__dirname, "../../../..", path), "utf8")).toBe(text);
});
