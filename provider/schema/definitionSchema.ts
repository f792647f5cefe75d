/**
 * Generates the JSON Schema of definition files from the tables that check them. It accepts every file that the checks accept, and
 * leaves rules between fields to them. One schema serves all kinds, because a document's keys tell its kind, not its folder.
 */
import type { Dialect, Field, Fields } from "../../definitions/fields";
import { appKeys } from "../../definitions/files";
import { BOOLEAN_REFERENCE, NUMBER_REFERENCE, REFERENCE } from "../../definitions/references";
import { appDialect, appFields } from "../../definitions/marathon/appFields";
import { groupDialect, groupFields } from "../../definitions/marathon/group";
import { podDialect, podFields } from "../../definitions/marathon/podFields";
import { jobDialect, jobFields, scheduleDialect, scheduleFields } from "../../definitions/metronome/fields";
import { escapePattern } from "../../common/formats/pattern";
import { describeAllowed, describeIgnored } from "./definitionFields";

/** The keywords that end in `Message` are extensions of VS Code and the YAML language server. Validators ignore them. */
type Schema = Readonly<Record<string, unknown>>;

const refer = (name: string): Schema => ({ $ref: `#/definitions/${name}` });

const mapValues = <From, To>(object: Readonly<Record<string, From>>, map: (value: From) => To): Record<string, To> =>
    Object.fromEntries(Object.entries(object).map(([key, value]) => [key, map(value)]));

/** JSON Schema has no flag for ignoring the letter case. */
function matchAnyCase(words: readonly string[]): string {
    const patterns = words.map((word) =>
        escapePattern(word).replace(/[a-z]/gi, (letter) => `[${letter.toUpperCase()}${letter.toLowerCase()}]`),
    );
    return `^(?:${patterns.join("|")})$`;
}

/** The forms that a value may have. Editors report the error of the closest one, or else of the first. */
function listForms(field: Field, dialect: Dialect): Schema[] {
    switch (field.type) {
        case "any":
            return [{}];
        case "text": {
            const text = { type: "string", minLength: field.minLength, pattern: field.pattern?.source };
            if (field.pattern === undefined) return [text];
            return [{ ...text, patternErrorMessage: describeAllowed(field) }, refer("textReference")];
        }
        case "number":
        case "integer":
            return [{ type: field.type, minimum: field.min, maximum: field.max }, refer("numberReference")];
        case "boolean":
            return [{ type: "boolean" }, refer("booleanReference")];
        case "enum":
            return [
                { enum: field.values },
                { type: "string", pattern: matchAnyCase(field.values) },
                refer("textReference"),
            ];
        case "list":
            return [{ type: "array", items: describeValue(field.items, dialect), minItems: field.min }];
        case "map":
            return [{ type: "object", additionalProperties: describeValue(field.items, dialect) }];
        case "object":
            return [{ type: "object", ...describeObject(field.fields, dialect) }];
        case "textOrObject": {
            const texts =
                field.values === undefined ? [{ type: "string" }] : [{ enum: field.values }, refer("textReference")];
            return [...texts, { type: "object", ...describeObject(field.fields, dialect) }];
        }
        case "numberOrWord":
            return [{ type: "number", minimum: field.min }, { enum: field.words }, refer("textReference")];
    }
}

function joinForms(forms: readonly Schema[]): Schema {
    const [first = {}] = forms;
    return forms.length === 1 ? first : { anyOf: forms };
}

const describeValue = (field: Field, dialect: Dialect): Schema => joinForms(listForms(field, dialect));

function describeMember(field: Field, dialect: Dialect): Schema {
    const forms = listForms(field, dialect);
    // Marathon reads null as a field that is left out.
    const isNullable = dialect.server === "marathon" && field.required !== true && field.type !== "any";
    return {
        description: describeAllowed(field),
        deprecationMessage: describeIgnored(field),
        default: field.default,
        ...joinForms(isNullable ? [...forms, { type: "null" }] : forms),
    };
}

/** @param lists the kind of the items in lists that other tables check */
function describeObject(fields: Fields, dialect: Dialect, lists: Readonly<Record<string, string>> = {}): Schema {
    const required = Object.keys(fields).filter((key) => fields[key]?.required === true);
    const type = dialect.server === "marathon" ? ["array", "null"] : "array";
    return {
        properties: {
            ...mapValues(fields, (field) => describeMember(field, dialect)),
            ...mapValues(lists, (kind) => ({ type, items: refer(kind) })),
        },
        required: required.length === 0 ? undefined : required,
        additionalProperties: dialect.unknownKeys === "dropped" ? refer("unknownField") : false,
    };
}

const hasKey = (key: string, value: Schema = { not: { type: "null" } }): Schema => ({
    required: [key],
    properties: { [key]: value },
});

const hasAnyKey = (keys: readonly string[], value?: Schema): Schema => ({
    anyOf: keys.map((key) => hasKey(key, value)),
});

/** The schema of the first case whose condition holds. */
const chooseFirst = (cases: readonly (readonly [condition: Schema, schema: Schema])[], otherwise: Schema): Schema =>
    cases.reduceRight((rest, [condition, schema]) => ({ if: condition, then: schema, else: rest }), otherwise);

/** Follows `detectKind`. While no key tells the kind, editors offer the fields of all kinds. */
const describeDefinition = (): Schema =>
    chooseFirst(
        [
            [hasKey("containers"), refer("pod")],
            [hasKey("run"), refer("job")],
            [hasAnyKey(["apps", "groups", "pods"], { type: "array" }), refer("group")],
            [hasAnyKey(appKeys), refer("app")],
        ],
        { anyOf: ["app", "pod", "job", "group"].map(refer) },
    );

/** Follows `unwrap`. */
function describeEntry(): Schema {
    const isWrapper = (keys: readonly string[], type: string): Schema => ({
        maxProperties: 1,
        ...hasAnyKey(keys, { type }),
    });
    const isPodStatus = { not: { required: ["containers"] }, ...hasKey("spec", { required: ["containers"] }) };
    return chooseFirst(
        [
            [{ type: "array" }, { items: refer("entry") }],
            [{ not: { type: "object" } }, { type: "object" }],
            [isWrapper(["app", "pod", "job"], "object"), { additionalProperties: refer("definition") }],
            [isWrapper(["apps", "pods", "jobs"], "array"), { additionalProperties: refer("entry") }],
            [isPodStatus, { properties: { spec: refer("pod") } }],
        ],
        refer("definition"),
    );
}

export function renderDefinitionSchema(): string {
    const schema = {
        // Editors support this draft in full.
        $schema: "http://json-schema.org/draft-07/schema#",
        title: "Apps and jobs of pulumi-mesos",
        description: "An app, pod or group of Marathon, a job of Metronome, or a list of them.",
        if: { type: "null" },
        else: refer("entry"),
        definitions: {
            entry: describeEntry(),
            definition: describeDefinition(),
            app: describeObject(appFields, appDialect),
            pod: describeObject(podFields, podDialect),
            group: describeObject(groupFields, groupDialect, { apps: "app", pods: "pod", groups: "group" }),
            job: describeObject(jobFields, jobDialect, { schedules: "schedule" }),
            schedule: describeObject(scheduleFields, scheduleDialect),
            textReference: { type: "string", pattern: REFERENCE.source },
            booleanReference: { type: "string", pattern: BOOLEAN_REFERENCE.source },
            numberReference: { type: "string", pattern: NUMBER_REFERENCE.source },
            // The checks accept an unknown field whose value is null.
            unknownField: { type: "null", errorMessage: "There is no such setting." },
        },
    };
    return `${JSON.stringify(schema, undefined, 2)}\n`;
}
