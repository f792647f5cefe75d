/** "Set, deploy, unset, deploy" ends where "never set" does, for the optional fields of the schema, on new sites and on released ones. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import fc from "fast-check";
import { parseExport, type RecordedResource } from "../../../clients/pulumiState";
import { isObject, type JsonObject } from "../../../common/json";
import { formatIssues, planSite } from "../../../site";
import { CHOICES } from "../../../site/deployed/choices";
import { SECRETS_TYPE } from "../../../site/deployed/record";
import { type JsonSchema, listVariants, siteJsonSchema } from "../../../site/jsonSchema";
import { loadStack } from "../../../site/load";
import { listServices } from "../../../site/plan/services";
import { validateSite } from "../../../site/validate";
import { decide } from "../../support/keepingLines";
import { fieldsOf, valuesOf } from "../../support/schemaValues";
import { countRuns } from "../../support/searches";
import { changed, type Tree } from "./sites";

type State = readonly RecordedResource[];

const seed = Number(process.env["PULUMI_MESOS_SEED"] ?? 1);
const TESTS = join(__dirname, "..", "..");
const readSite = (file: string): Tree => loadStack(join(TESTS, file)).config as Tree;
const withField = (site: Tree, path: string, value: unknown): Tree =>
    changed({ [path]: value }, JSON.parse(JSON.stringify(site)) as Tree);

/** The plan, and what the program records for it. `tests/engine-long/reverts.test.ts` has the real engine. */
function deploy(declaration: Tree, before: State) {
    const result = planSite(declaration, () => before);
    if ("issues" in result) throw new Error(formatIssues(result.issues));
    const state: State = [
        { urn: "", type: SECRETS_TYPE, outputs: { [CHOICES]: [...(result.choices ?? [])] } },
        ...listServices(result.plan).map((spec) => ({
            urn: "",
            type: "mesos:index:HostConfig",
            inputs: spec as unknown as JsonObject,
            outputs: { packages: Object.fromEntries(spec.packages.map(({ name }) => [name, "1"])) },
        })),
    ];
    const warnings = result.plan.warnings.filter(({ code }) => code !== "DEFAULT_APPLIED");
    return { result: { ...result, plan: { ...result.plan, warnings } }, state };
}

function expectReverted(site: Tree, path: string, values: readonly unknown[], start: State = []): void {
    const never = deploy(site, start);
    for (const value of values) {
        const { state } = deploy(withField(site, path, value), start.length === 0 ? [] : never.state);
        // If the default would do harm, `up` first asks for it in writing.
        const decided = deploy(decide(site, state, "safe"), state);
        expect({ path, value, ...deploy(site, decided.state).result }).toEqual({ path, value, ...never.result });
    }
}

interface Field {
    readonly path: string;
    readonly schema: JsonSchema;
    readonly declared: unknown;
}

/** The optional fields of all sections that a site has. The first entry of a map or list stands for the others. */
function listFields(schema: JsonSchema, value: unknown, path: readonly string[] = []): Field[] {
    return listVariants(schema).flatMap((variant) => {
        if (Array.isArray(value)) return listFields((variant.items ?? {}) as JsonSchema, value[0], [...path, "0"]);
        if (!isObject(value)) return [];
        const { additionalProperties: entry, required = [] } = variant;
        const [first = ""] = Object.keys(value);
        if (typeof entry === "object") return listFields(entry, value[first], [...path, first]);
        return Object.entries(fieldsOf(variant)).flatMap(([name, field]) => [
            ...(required.includes(name)
                ? []
                : [{ path: [...path, name].join(" "), schema: field, declared: value[name] }]),
            ...listFields(field, value[name], [...path, name]),
        ]);
    });
}

const isValid = (site: Tree): boolean => validateSite(site).issues.length === 0;

/** @returns false if `check` or `up` refuses the site without the field, or with each of the values */
function tryField(base: Tree, { path, schema, declared }: Field, start?: State): boolean {
    const site = withField(base, path, undefined);
    // A released site cannot do without the lines that keep its defaults.
    if (!isValid(site) || "issues" in planSite(site, () => start ?? [])) return false;
    const generated = fc.sample(valuesOf(schema, path, {}), { seed, numRuns: 6 });
    const values = [...new Set([declared, schema.default, ...generated, "/srv/other"])].filter(
        (value) => value !== undefined && isValid(withField(site, path, value)),
    );
    expectReverted(site, path, values.slice(0, 3), start);
    return values.length > 0;
}

function search(site: Tree, start?: State): void {
    // A rehearsal is refused on the state of a real site.
    const all = listFields(siteJsonSchema(), site).filter(({ path }) => path !== "rehearsal");
    const shuffled = fc.sample(fc.shuffledSubarray(all, { minLength: all.length }), { seed, numRuns: 1 }).flat();
    const wanted = countRuns(1);
    let count = 0;
    for (const field of shuffled) if (count < wanted && tryField(site, field, start)) count++;
    expect(count).toBeGreaterThanOrEqual(Math.min(wanted, all.length / 2));
}

test.each(["analysis", "builds", "dds", "hybrid", "workloads"])("the fields of a new site with %s", (name) =>
    search(readSite(`sites/Pulumi.${name}.yaml`)),
);

describe.each(["09ab702", "52f782f", "a66aec9", "d138a8f", "c5ccdbd", "6d63fc8", "c46d03b"])(
    "the lab of %s",
    (commit) => {
        const all = parseExport(readFileSync(join(TESTS, "released", commit, "lab/stack-export.json"), "utf8"));
        // The first `up` deletes these for good.
        const released = all.filter(({ urn }) => !urn.includes("ReleaseBuilder$mesos:index:Metronome"));
        const site = decide(readSite(`released/${commit}/lab/Pulumi.lab.yaml`), released);

        test("keeps its ports and users by the record alone, as after the loss of all hosts", () => {
            const { result, state } = deploy(site, released);
            const record = state.filter(({ type }) => type === SECRETS_TYPE);
            expect(deploy(site, record).result).toEqual(result);
        });

        test("returns to its settings after a revert", () => search(site, released));
    },
);
