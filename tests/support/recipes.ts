/** The recipes of docs/recipes.md that are written for the lab, followed as a reader would. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { parse, stringify } from "yaml";
import { isObject, type Json, type JsonObject } from "../../common/json";

export interface Recipe {
    readonly title: string;
    /** Without `file`, it is a part of the stack file. */
    readonly blocks: readonly { readonly file?: string; readonly text: string }[];
}

/** As age-keygen prints one. */
const RECIPIENT = "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p";

export function listRecipes(): Recipe[] {
    const [page = ""] = readFileSync(join(__dirname, "..", "..", "docs", "recipes.md"), "utf8").split(
        "\n## On your own hosts",
    );
    return page
        .split("\n### ")
        .slice(1)
        .map((section) => ({
            title: section.slice(0, section.indexOf("\n")),
            blocks: Array.from(
                section.matchAll(/(?:`(lab-work\/\S+)`:\n\n)?```(?:yaml|sh)\n([^]*?)```/g),
                ([, file, text = ""]) => ({
                    file,
                    text: text.replace("age1…", RECIPIENT),
                }),
            ),
        }))
        .filter(({ blocks }) => blocks.length > 0);
}

/** Merges a part of a stack file as a reader would: lists are replaced. */
export function merge(present: Json | undefined, added: Json): Json {
    if (!isObject(present) || !isObject(added)) return added;
    const merged = Object.entries(added).map(([key, value]) => [key, merge(present[key], value)]);
    return { ...present, ...(Object.fromEntries(merged) as JsonObject) };
}

/** Changes the files of a project, and calls `apply` whenever `up` is due. */
export function applyRecipe(
    { blocks }: Recipe,
    siteDir: string,
    apply: () => unknown,
    localize = (text: string) => text,
): void {
    const stackFile = join(siteDir, "Pulumi.lab.yaml");
    for (const [index, { file, text }] of blocks.entries()) {
        if (file === undefined) {
            const part = { config: { "pulumi-mesos:site": parse(localize(text)) as Json } };
            writeFileSync(stackFile, stringify(merge(parse(readFileSync(stackFile, "utf8")) as Json, part)));
        } else {
            mkdirSync(dirname(join(siteDir, file)), { recursive: true });
            writeFileSync(join(siteDir, file), localize(text));
        }
        if (file === undefined || index === blocks.length - 1) apply();
    }
}
