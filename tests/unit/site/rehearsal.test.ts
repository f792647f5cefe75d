/** Every field of the stack file is kept, dropped or refused in a rehearsal. */
import { join } from "node:path";
import { type JsonSchema, listVariants, siteJsonSchema } from "../../../site/jsonSchema";
import { loadStack } from "../../../site/load";
import { dropped, each, type FieldClass, keep } from "../../../site/rehearsal/fieldClass";
import { siteClasses } from "../../../site/rehearsal/siteClasses";
import { validateSite } from "../../../site/validate";
import { siteSchema } from "../../../site/workloads/siteSchema";
import { changed, faultsOf, planOf, type Tree } from "./sites";

const isSchema = (value: unknown): value is JsonSchema => typeof value === "object";

function findMismatches(schemas: readonly JsonSchema[], own: FieldClass | undefined, path: string): string[] {
    if (own === undefined) return [`${path} has no class`];
    if (schemas.length === 0) return [`${path} is not in the schema`];
    if (own.kind === "dropped" || own.kind === "refused") return [];
    const variants = schemas.flatMap(listVariants);
    const classes = own.kind === "section" ? own.fields : {};
    const names = new Set([classes, ...variants.map(({ properties = {} }) => properties)].flatMap(Object.keys));
    const ofFields = [...names].flatMap((name) =>
        findMismatches(
            variants.map(({ properties }) => properties?.[name]).filter(isSchema),
            classes[name],
            `${path}.${name}`,
        ),
    );
    const entries = variants
        .flatMap(({ items, additionalProperties }) => items ?? additionalProperties)
        .filter(isSchema);
    if (entries.length === 0 && own.kind !== "each") return ofFields;
    return [...ofFields, ...findMismatches(entries, own.kind === "each" ? own.entry : { kind: "kept" }, `${path}.*`)];
}

test("every field has a class, in site/rehearsal/siteClasses.ts or in its workload's `rehearsal`", () => {
    expect(findMismatches([siteJsonSchema()], siteClasses(), "site")).toEqual([]);
});

test.each([
    [keep("", { list: each(keep("old")) }), ["site.list.*.added has no class"]],
    [keep("list"), ["site.list.*.old has no class", "site.list.*.added has no class"]],
    [keep("gone", { list: dropped([]) }), ["site.gone is not in the schema"]],
])("the comparison finds new and removed fields, except in dropped sections: %#", (classes, expected) => {
    const items: JsonSchema = { anyOf: [{ properties: { old: {} } }, { properties: { added: {} } }] };
    expect(findMismatches([{ properties: { list: { items } } }], classes, "site")).toEqual(expected);
});

const { config } = loadStack(join(__dirname, "../../../Pulumi.prod.yaml"));
const model = (changes: Tree): Tree => changed(changes, structuredClone(config) as Tree);
const rehearsal = { apps: [] };

test.each([
    ["loadBalancer sharedAddress", "198.51.100.250"],
    ["marathon settings backup_location", "s3://original/marathon"],
    ["marathon settings logstash", "tcp://original.test:5000"],
    ["marathon settings sentry", "https://original.test/1"],
    ["marathon settings metrics_datadog_host", "original.test"],
    ["metronome settings statsd_host", "original.test"],
    ["workloads analysis users jets home", "/nfs/original"],
])("%s is left out of the plan, and named", (field, value) => {
    expect(JSON.stringify(planOf(model({ [field]: value }))).includes(value)).toBe(true);
    const plan = planOf(model({ [field]: value, rehearsal }));
    expect([value, "vrrp", "keepalived.conf"].filter((text) => JSON.stringify(plan).includes(text))).toEqual([]);
    expect(plan.warnings.find(({ code }) => code === "REHEARSAL_DROPPED")?.message).toContain(
        field.replaceAll(" ", "."),
    );
});

test("the copy keeps other settings, and lacks no field that has a default", () => {
    const { site } = validateSite(model({ "marathon settings max_apps": 77, rehearsal }));
    expect(site?.marathon?.settings).toEqual({ max_apps: 77 });
    expect(siteSchema().parse(site)).toEqual(site);
});

test.each([
    ["metronome.existing", { metronome: { existing: { urls: ["http://original.test:9000"] } } }],
    ["zookeeper.existing", { zookeeper: { existing: { servers: ["original.test:2181"] } } }],
    ["metronome.javaOptions[1]", { "metronome javaOptions": ["-Xss1m", "-Dmetronome.zk.url=zk://original.test/m"] }],
])("%s is refused", (path, changes) => {
    const listRefusals = (site: Tree) => faultsOf(site).filter(({ code }) => code === "REHEARSAL_SHARED");
    expect(listRefusals(model({ ...changes, rehearsal }))).toMatchObject([{ path }]);
    expect(listRefusals(model(changes))).toEqual([]);
});

test.each([
    ["DDS_ROOM", { "workloads dds sessions": { big: { package: "/srv/DDSWorker.sh", agents: 900, cpus: 1 } } }],
    ["HOST_UNKNOWN", { "workloads dds members": ["gone"] }],
    ["HOST_UNKNOWN", { "workloads productions minimum-bias host": "gone" }],
])("%s in work that is left out does not stop a rehearsal: %j", (code, changes) => {
    expect(faultsOf(model(changes)).map((fault) => fault.code)).toContain(code);
    expect(planOf(model({ ...changes, rehearsal })).warnings.map((one) => one.code)).toContain("REHEARSAL_DROPPED");
});

test("an error in a field that is kept stops a rehearsal", () => {
    const site = model({ "marathon members": ["gone"], "workloads dds members": ["lost"], rehearsal });
    expect(faultsOf(site)).toMatchObject([{ code: "HOST_UNKNOWN", path: "marathon.members[0]" }]);
});
