/** Generates the TypeScript types of apps, pods, jobs and schedules from the tables that check them. */
import { capitalize } from "../../common/wording";
import type { Field, Fields } from "../../definitions/fields";
import { appFields } from "../../definitions/marathon/appFields";
import { podFields } from "../../definitions/marathon/podFields";
import { scheduleFields } from "../../definitions/metronome/fields";
import { describeAllowed, describeIgnored, formatDefault, jobResourceFields } from "./definitionFields";

const kinds: readonly { readonly name: string; readonly comment: string; readonly fields: Fields }[] = [
    { name: "App", comment: "An app, as in Marathon's API.", fields: appFields },
    { name: "Pod", comment: "A pod, as in Marathon's API.", fields: podFields },
    { name: "Job", comment: "A job, as in Metronome's API.", fields: jobResourceFields },
    { name: "Schedule", comment: "A schedule of a job, as in Metronome's API.", fields: scheduleFields },
];

/** `AppHealthChecks` → `AppHealthCheck`, `AppEnv` → `AppEnvValue` */
const nameItem = (name: string): string =>
    name.endsWith("s") ? name.replace(/ies$/, "y").replace(/s$/, "") : `${name}Value`;

const renderWords = (words: readonly string[]): string => words.map((word) => JSON.stringify(word)).join(" | ");

function renderComment(field: Field): string {
    const ignored = describeIgnored(field);
    const value = formatDefault(field);
    const parts = [describeAllowed(field), value && `@default ${value}`, ignored && `@deprecated ${ignored}`];
    const text = parts.filter((part) => part !== undefined).join(" ");
    return text === "" ? "" : `    /** ${text} */\n`;
}

/** Collects the declarations of one file. Each object gets a type that is named after its path, e.g. `AppContainerDocker`. */
class TypeWriter {
    public readonly declarations: string[] = [];

    /** @param prefix of the names of its members' types */
    public declareObject(name: string, fields: Fields, prefix = name): string {
        const position = this.declarations.length;
        const members = Object.entries(fields).map(([key, field]) => {
            const type = this.renderInput(field, `${prefix}${capitalize(key)}`);
            return `${renderComment(field)}    ${key}${field.required === true ? "" : "?"}: ${type};\n`;
        });
        // Unlike an interface, an alias is assignable to `Record<string, unknown>`.
        this.declarations.splice(position, 0, `export type ${name} = {\n${members.join("")}};\n`);
        return name;
    }

    private renderInput(field: Field, name: string): string {
        return field.type === "any" ? "unknown" : `FieldInput<${this.renderValue(field, name)}>`;
    }

    private renderValue(field: Field, name: string): string {
        switch (field.type) {
            case "any":
                return "unknown";
            case "text":
                return "string";
            case "number":
            case "integer":
                return "number";
            case "boolean":
                return "boolean";
            case "enum":
                return `OneOf<${renderWords(field.values)}>`;
            case "list":
                return `readonly ${this.renderInput(field.items, nameItem(name))}[]`;
            case "map":
                return `Open<Record<string, ${this.renderInput(field.items, nameItem(name))}>>`;
            case "object":
                return `Open<${this.declareObject(name, field.fields)}>`;
            case "textOrObject": {
                const text = field.values === undefined ? "string" : renderWords(field.values);
                return `${text} | Open<${this.declareObject(name, field.fields)}>`;
            }
            case "numberOrWord":
                return `number | ${renderWords(field.words)}`;
        }
    }
}

function renderFile({ name, comment, fields }: (typeof kinds)[number]): string {
    const writer = new TypeWriter();
    writer.declareObject(`${name}Definition`, fields, name);
    const body = writer.declarations.join("\n");
    const imports = ["FieldInput", "OneOf", "Open"].filter((helper) => body.includes(`${helper}<`));
    return `// Generated from the field tables of the checks by \`npm run generated\`. Do not edit.
import type { ${imports.join(", ")} } from "./inputs";

/** ${comment} */
${body}`;
}

/** @returns the text of each file, by its path in the project */
export const renderDefinitionTypes = (): Record<string, string> =>
    Object.fromEntries(
        kinds.map((kind) => [`provider/sdk/definitions/${kind.name.toLowerCase()}.ts`, renderFile(kind)]),
    );
