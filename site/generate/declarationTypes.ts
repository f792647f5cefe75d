/**
 * Generates the type of a site's declaration for programs. Unlike the type that zod infers, it has the descriptions for editors, and
 * costs a program's compiler almost nothing.
 */
import { describeBounds, type JsonSchema, listVariants, siteJsonSchema } from "../jsonSchema";

const INDENT = "    ";

/** An empty default says nothing that the description does not. */
function formatDefault({ default: value }: JsonSchema): string | undefined {
    const text = JSON.stringify(value) as string | undefined;
    return text === undefined || ["{}", "[]"].includes(text) ? undefined : `@default ${text}`;
}

function renderComment(field: JsonSchema): string {
    // Links between the manual's pages lead nowhere in an editor.
    const description = field.description?.replaceAll(/\[([^\]]+)\]\((?!https?:)([^)#]*)[^)]*\)/g, (_, text, page) =>
        page === "" ? String(text) : `${String(text)} (docs/${String(page)})`,
    );
    const bounds = describeBounds(field);
    const parts = [description, bounds && `Allowed: ${bounds}.`, formatDefault(field)];
    return `/** ${parts.filter(Boolean).join(" ").replaceAll("*/", "*\\/")} */`;
}

function renderObject({ properties, required = [], additionalProperties }: JsonSchema, indent: string): string {
    if (properties === undefined) return `Record<string, ${renderType(additionalProperties as JsonSchema, indent)}>`;
    const inner = indent + INDENT;
    const members = Object.entries(properties as Record<string, JsonSchema>).map(([key, field]) => {
        const name = /^[A-Za-z_]\w*$/.test(key) ? key : JSON.stringify(key);
        const type = renderType(field, inner);
        const member = required.includes(key) ? `${name}: ${type}` : `${name}?: ${type} | undefined`;
        return `${inner}${renderComment(field)}\n${inner}${member};\n`;
    });
    return members.length === 0 ? "Record<string, never>" : `{\n${members.join("")}${indent}}`;
}

function listTypes(schema: JsonSchema, indent: string): string[] {
    if (schema.const !== undefined) return [JSON.stringify(schema.const)];
    if (schema.enum !== undefined) return schema.enum.map((value) => JSON.stringify(value));
    if (schema.type === "object") return [renderObject(schema, indent)];
    if (schema.type === "array") return [`Array<${renderType(schema.items as JsonSchema, indent)}>`];
    return [schema.type ?? "unknown"].flat().map((type) => (type === "integer" ? "number" : type));
}

function renderType(schema: JsonSchema, indent: string): string {
    return [...new Set(listVariants(schema).flatMap((variant) => listTypes(variant, indent)))].join(" | ");
}

export const renderDeclarationTypes = (): string =>
    `// Generated from the schema of the stack file by \`npm run generated\`. Do not edit.

/** A site as written in the stack file. */
export type SiteDeclaration = ${renderType(siteJsonSchema(), "")};
`;
