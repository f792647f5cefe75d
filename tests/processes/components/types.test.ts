/** What compiles in a program that imports the package. One run of the compiler serves all tests. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import * as ts from "typescript";
import { objectsIn } from "../../../common/json";
import { exampleFiles, publicFiles, readAccepted } from "../../unit/provider/definitionSamples";

const repository = join(__dirname, "../../..");
const folder = mkdtempSync(join(tmpdir(), "definition-types-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const IMPORTS = `
import * as pulumi from "@pulumi/pulumi";
import * as mesos from "pulumi-mesos";
import { MarathonApp, MarathonPod, MetronomeJob, MetronomeSchedule } from "pulumi-mesos";
`;

/** Definitions that a program reads or computes, so that only the preview can check them. */
const untyped = `
import type { JsonObject } from ${JSON.stringify(join(repository, "common/json"))};
import imported from "./web.json";
declare const record: Record<string, unknown>;
declare const json: JsonObject;
declare const input: pulumi.Input<Record<string, unknown>>;
declare const inputs: pulumi.Inputs;
declare const word: string;
declare const maybe: pulumi.Output<string | undefined>;
const config = new pulumi.Config();
const check = { protocol: "HTTP", path: "/" };
const widened = { id: "/web", killSelection: "OLDEST_FIRST", healthChecks: [check], constraints: [["rack", "UNIQUE"]] };
const constant = { id: "/web", args: ["serve"], networks: [{ mode: "host" }] } as const;
${["record", "json", "input", "inputs", "imported", "widened", "constant", 'JSON.parse("{}")']
    .flatMap((value) => [value, `pulumi.output(${value})`, `pulumi.secret(${value})`])
    .concat("Promise.resolve(widened)", "{ ...record, id: word }", "{ ...json, id: word }", "{ [word]: 1 }", "{}")
    .concat('{ id: record["id"] }', '{ labels: { a: json["a"] } }', '{ id: pulumi.output(record["id"]) }')
    .concat("{ id: word, args: Object.values(record) }", "{ id: word, former: null }", "{ former: undefined }")
    .concat('config.requireObject("web")', 'config.requireSecretObject<Record<string, unknown>>("web")')
    .map(
        (definition) => `
new MarathonApp("a", { definition: ${definition} });
new MarathonPod("a", { definition: ${definition} });
new MetronomeJob("a", { definition: ${definition} });
new MetronomeSchedule("a", { jobId: "a", definition: ${definition} });`,
    )
    .join("")}
new MarathonApp("parts", {
    definition: {
        ...imported,
        id: maybe,
        cmd: config.require("cmd"),
        cpus: config.getNumber("cpus"),
        container: record,
        env: json,
        labels: Object.fromEntries([[word, word]]),
        healthChecks: [check, record],
        networks: constant.networks,
        constraints: widened.constraints,
        user: null,
        role: undefined,
        uris: [word],
        version: word,
    },
});
new MarathonApp("applied", { definition: maybe.apply((id) => ({ id, cmd: "serve", healthChecks: [{ protocol: "TCP" }] })) });
new MetronomeJob("with schedules", { definition: { id: "a", run: record, schedules: [] } });
new (word === "app" ? MarathonApp : MarathonPod)("either", { definition: { id: "/a", labels: { a: "b" } } });

export function createApp<Definition extends Record<string, unknown>>(definition: Definition): MarathonApp {
    return new MarathonApp("generic", { definition });
}
interface WebArgs extends mesos.MarathonDefinitionArgs {
    readonly team: string;
}
export class Web extends MarathonApp {
    constructor(name: string, args: WebArgs) {
        super(name, args);
        pulumi.output(args.definition).apply((definition) => definition["id"]);
    }
}
export class Loose extends MarathonApp {
    constructor(name: string) {
        super(name, { definition: { id: record["id"], former: null } });
    }
}
export function createJob(job: mesos.MetronomeJobArgs, schedule: mesos.MetronomeScheduleArgs): unknown {
    new MetronomeSchedule("a", { ...schedule, jobId: new MetronomeJob("a", job).jobId });
    return pulumi.output(job.definition).apply((definition) => definition["run"]);
}
`;

/** The outputs of a whole site that the manual names. */
const wholeSite = `
declare const declaration: mesos.SiteDeclaration;
const site = new mesos.MesosSite("prod", { site: declaration }, { protect: true });
new MarathonApp("web", { server: site.marathon, definition: { id: "/web" } });
new MetronomeJob("job", { server: site.metronome, definition: { id: "job" } });
new mesos.MesosQuota("quota", { ...site.api, role: "a" });
export const outputs: pulumi.Output<unknown>[] = [site.endpointsOutput, site.workloadsOutput];
export const addresses: string[] = new mesos.MesosSite().masters.endpoints.map(({ address }) => address);
`;

/** The generated type is that of the schema, in both directions. */
const declarations = `
import type { SiteDeclaration } from ${JSON.stringify(join(repository, "site/schema"))};
export const toSchema = (site: mesos.SiteDeclaration): SiteDeclaration => site;
export const fromSchema = (site: SiteDeclaration): mesos.SiteDeclaration => site;
`;

/** What the manual's excerpts take for granted. */
const EXCERPT_CONTEXT = `
import * as openstack from "@pulumi/openstack";
import { type AppDefinition, ComponentSite, OpenStackHost } from "pulumi-mesos";
declare const database: { url: import("@pulumi/pulumi").Output<string> };
`;

/** The TypeScript blocks of all pages under `docs/`. */
const manualExamples = readdirSync(join(repository, "docs"), { recursive: true, encoding: "utf8" })
    .filter((page) => page.endsWith(".md"))
    .flatMap((page) =>
        [...readFileSync(join(repository, "docs", page), "utf8").matchAll(/^```ts\n([^]*?)^```/gm)].map(
            ([, code = ""], index) => ({
                name: `${page.replaceAll(/\W/g, "-")}-${index + 1}`,
                code: code.startsWith("import ") ? code : EXCERPT_CONTEXT + code,
            }),
        ),
    );

const parts = `
declare const site: mesos.ComponentSite;
declare const hosts: mesos.BareMetalHost[];
declare const address: pulumi.Output<string>;
`;

const typed = `
declare const text: pulumi.Output<string>;
const check: mesos.AppHealthCheck = { protocol: "MESOS_HTTP", path: text };
const web: mesos.AppDefinition = {
    id: pulumi.interpolate\`/shop/\${text}\`,
    cpus: Promise.resolve(0.5),
    args: text.apply((line) => line.split(" ")),
    env: { A: text, B: { secret: text } },
    container: { docker: pulumi.output({ image: text }), portMappings: [{ containerPort: text.length }] },
    constraints: [["rack", "LIKE", text]],
    healthChecks: [check, pulumi.output(check)],
};
const pod: mesos.PodDefinition = { id: "/a", containers: [{ name: text, resources: { cpus: 1, mem: text.length } }] };
const job: mesos.JobDefinition = { id: "a", run: { cmd: text, cpus: 1, mem: 64, disk: 0 } };
const schedule: mesos.ScheduleDefinition = { id: "nightly", cron: text };
new MarathonApp("a", { definition: web });
new MarathonApp("a", { definition: pulumi.output(web) });
new MarathonPod("a", { definition: pod });
new MetronomeSchedule("a", { jobId: new MetronomeJob("a", { definition: job }).jobId, definition: schedule });
export const args: mesos.MarathonDefinitionArgs = { definition: web };
`;

const create = (type: string, definition: string): string =>
    `new ${type}("a", { ${type === "MetronomeSchedule" ? 'jobId: "a", ' : ""}definition: ${definition} });\n`;
const app = (fields: string): string => create("MarathonApp", `{ id: "/a", ${fields} }`);

/** The code, and a part of the compiler's message. */
const mistakes: readonly (readonly [string, string])[] = [
    [create("MarathonApp", '{ idd: 3, cpus: "many" }'), "Type 'string' is not assignable"],
    [create("MarathonApp", '{ idd: "/a" }'), "'idd' does not exist"],
    [create("MarathonApp", '"/a"'), "Type 'string' is not assignable"],
    [create("MarathonApp", '[{ id: "/a" }]'), "is not assignable"],
    [app('cmd: pulumi.output("a" as string | undefined), args: [], instnces: 2'), "'instnces' does not exist"],
    [app("instance: 2"), "'instance' does not exist"],
    [app('cpus: pulumi.output("1")'), "Type 'Output<string>' is not assignable"],
    [app('...({} as Record<string, unknown>), mem: "1G"'), "Type 'string' is not assignable"],
    [app('container: { docker: { imag: "a" } }'), "'imag' does not exist"],
    [app("container: { docker: { image: 3 } }"), "Type 'number' is not assignable"],
    [app('healthChecks: [{ protocol: "TCP", prt: 80 }]'), "'prt' does not exist"],
    [app('healthChecks: { path: "/" }'), "'path' does not exist"],
    [app("env: { PORT: 80 }"), "is not assignable"],
    [app('env: { A: { secrt: "a" } }'), "'secrt' does not exist"],
    [app('labels: ["a"]'), "is not assignable"],
    [app('healthChecks: [{ protocol: "MESOS_HTPP" }]'), `Type '"MESOS_HTPP"' is not assignable`],
    [app('networks: [{ mode: "bridge" }]'), `Type '"bridge"' is not assignable`],
    [app('resourceLimits: { cpus: "all" }'), `Type '"all"' is not assignable`],
    [create("MetronomeSchedule", '{ id: "a", concurrencyPolicy: "NEVER" }'), `Type '"NEVER"' is not assignable`],
    [app("killSelection: 1"), "is not assignable"],
    [app("containers: []"), "'containers' does not exist"],
    [create("MarathonPod", '{ id: "/a", cmd: "serve" }'), "'cmd' does not exist"],
    [create("MarathonPod", '{ containers: [{ resources: { cpus: "1" } }] }'), "Type 'string' is not assignable"],
    [create("MetronomeJob", '{ id: "a", run: { cpu: 1 } }'), "'cpu' does not exist"],
    [create("MetronomeSchedule", '{ id: "a", timeZone: "UTC" }'), "'timeZone' does not exist"],
    ['const web: mesos.AppDefinition = { cmd: "serve" };', "'id' is missing"],
    [`${parts} new mesos.BareMetalHost("a", { adress: address });`, "'adress' does not exist"],
    [`${parts} new mesos.ZooKeeperEnsemble("a", { hosts });`, "'site' is missing"],
    [`${parts} new mesos.AgentPool("a", { site, hosts });`, "'resources' is missing"],
    ['new mesos.ComponentSite("a", { rehearsal: {} });', "'rehearsal' does not exist"],
    [`${parts} new mesos.MarathonService("a", { site, hosts, prot: 1 });`, "'prot' does not exist"],
];

/** Every sample that the checks accept, as a literal. */
function renderSamples(): string {
    const types = { app: "MarathonApp", pod: "MarathonPod", job: "MetronomeJob" };
    // The checks accept any field whose value is null; the types only those that exist.
    const render = (value: unknown): string => JSON.stringify(value, (_, item: unknown) => item ?? undefined);
    return [...exampleFiles(), ...publicFiles()]
        .flatMap((file) => readAccepted(file) ?? [])
        .flatMap(({ kind, definition }) => [
            create(types[kind], render(definition)),
            ...objectsIn(definition["schedules"]).map((schedule) => create("MetronomeSchedule", render(schedule))),
        ])
        .join("");
}

const pathOf = (name: string): string => join(folder, `${name}.ts`);
const example = join(repository, "examples/components/index.ts");
const api = join(repository, "api.ts");
let program: ts.Program;

beforeAll(() => {
    const sources = Object.entries({ untyped, wholeSite, declarations, typed, samples: renderSamples() });
    mistakes.forEach(([code], index) => sources.push([`mistake${index}`, code]));
    for (const [name, code] of sources) writeFileSync(pathOf(name), IMPORTS + code);
    for (const { name, code } of manualExamples) writeFileSync(pathOf(name), code);
    const web = { id: "/web", networks: [{ mode: "host" }], healthChecks: [{ protocol: "TCP" }, { path: "/" }] };
    writeFileSync(join(folder, "web.json"), JSON.stringify(web));
    const options: ts.CompilerOptions = {
        strict: true,
        target: ts.ScriptTarget.ES2022,
        module: ts.ModuleKind.Preserve,
        esModuleInterop: true,
        resolveJsonModule: true,
        lib: ["lib.es2023.d.ts"],
        types: ["jest"],
        typeRoots: [join(repository, "node_modules/@types")],
        // The manual's examples import the files of this one.
        rootDirs: [folder, dirname(example)],
        paths: {
            "pulumi-mesos": [api],
            "@pulumi/pulumi": [join(repository, "node_modules/@pulumi/pulumi/index.d.ts")],
            "@pulumi/openstack": [join(repository, "node_modules/@pulumi/openstack/index.d.ts")],
        },
    };
    const names = [...sources.map(([name]) => name), ...manualExamples.map(({ name }) => name)];
    const host = ts.createCompilerHost(options);
    const read = host.getSourceFile.bind(host);
    // Comments are most of the libraries' text, and no test reads those.
    host.getSourceFile = (file, settings) =>
        read(file, {
            ...(settings as ts.CreateSourceFileOptions),
            jsDocParsingMode: ts.JSDocParsingMode[file.includes("/node_modules/") ? "ParseNone" : "ParseAll"],
        });
    program = ts.createProgram([...names.map(pathOf), example], options, host);
}, 180_000);

function listErrors(name: string): string[] {
    const source = program.getSourceFile(name === "example" ? example : pathOf(name));
    if (source === undefined) throw new Error(`${name} was not compiled`);
    return [...program.getSyntacticDiagnostics(source), ...program.getSemanticDiagnostics(source)].map(
        ({ start = 0, messageText }) =>
            `${source.text.slice(start, start + 60)}: ${ts.flattenDiagnosticMessageText(messageText, "\n")}`,
    );
}

test("untyped definitions compile", () => {
    expect(listErrors("untyped")).toEqual([]);
});

test("a program that uses the outputs of a whole site compiles", () => {
    expect(listErrors("wholeSite")).toEqual([]);
});

test("the type of a declaration is that of the schema", () => {
    expect(listErrors("declarations")).toEqual([]);
});

/** @returns the paths of all fields below a type, with what an editor shows about them */
function listFields(type: ts.Type, path: string, seen: Set<ts.Type>): [string, string][] {
    const checker = program.getTypeChecker();
    if (seen.has(type)) return [];
    seen.add(type);
    if (type.isUnion()) return type.types.flatMap((variant) => listFields(variant, path, seen));
    // Objects that a program passes on, but does not write.
    if (
        ["ComponentSite", "DeclaredHost", "Resource", "OutputInstance", "Promise"].includes(
            type.getSymbol()?.name ?? "",
        )
    )
        return [];
    if ((type.flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection)) === 0) return [];
    const item = type.getStringIndexType() ?? type.getNumberIndexType();
    if (item !== undefined) return listFields(item, `${path}[]`, seen);
    return type.getProperties().flatMap((field) => {
        const own = `${path}.${field.name}`;
        // The servers' own manuals explain definitions, and routes come from a site's outputs.
        const inner = /^(definition|route|connection)$/.test(field.name)
            ? []
            : listFields(checker.getTypeOfSymbol(field), own, seen);
        return [[own, ts.displayPartsToString(field.getDocumentationComment(checker))], ...inner];
    });
}

test("the editor explains every argument of every exported class, at any depth", () => {
    const checker = program.getTypeChecker();
    const entry = checker.getSymbolAtLocation(program.getSourceFile(api) as ts.Node) as ts.Symbol;
    const seen = new Set<ts.Type>();
    const fields = checker.getExportsOfModule(entry).flatMap((exported) =>
        checker
            .getTypeOfSymbol(exported)
            .getConstructSignatures()
            .flatMap(({ parameters }) => parameters.filter(({ name }) => name === "args" || name.startsWith("__")))
            .flatMap((args) => listFields(checker.getTypeOfSymbol(args), exported.name, seen)),
    );
    expect(Object.fromEntries(fields)).toMatchObject({
        "AgentPool.resources.memMiB": expect.stringContaining("MiB") as string,
        "ZooKeeperEnsemble.heapMiB": expect.stringContaining("Java heap") as string,
    });
    expect(fields.filter(([, description]) => description === "").map(([path]) => path)).toEqual([]);
});

test.each(manualExamples)("the manual's example $name compiles", ({ name }) => {
    expect(listErrors(name)).toEqual([]);
});

test("the example with single components compiles, and the manual shows it", () => {
    expect(listErrors("example")).toEqual([]);
    // The formatter treats code in documents differently.
    const squeeze = (text: string): string => text.replaceAll(/\s/g, "");
    const code = readFileSync(example, "utf8").replace(/^.*\n/, "");
    expect(squeeze(readFileSync(join(repository, "docs/programs.md"), "utf8"))).toContain(squeeze(code));
});

test("the types are exported, and take inputs at any depth", () => {
    expect(listErrors("typed")).toEqual([]);
});

test("definitions that the checks accept compile as literals", () => {
    expect(listErrors("samples")).toEqual([]);
});

test.each(mistakes.map(([code, message], index) => ({ code: code.trim(), message, index })))(
    "does not compile: $code",
    ({ message, index }) => {
        expect(listErrors(`mistake${index}`).join("\n")).toContain(message);
    },
);
