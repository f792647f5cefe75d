/** The changes that the demo makes to its copy of the example site. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isNode, parseDocument } from "yaml";
import type { Json } from "../../common/json";
import { SITE_PATH, STACK_FILE } from "./project";

export interface Edit {
    readonly file: string;
    /** Keys joined by dots; in the stack file, from the site on. */
    readonly field: string;
    readonly value: Json;
}

export const rollingEdits: readonly Edit[] = [
    { file: STACK_FILE, field: "zookeeper.heapMiB", value: 4096 },
    { file: STACK_FILE, field: "pools.relval.resources.memMiB", value: 40_000 },
    { file: "prod/apps/pages.json", field: "mem", value: 256 },
];

export const refusedEdits: readonly Edit[] = [{ file: STACK_FILE, field: "masters.members", value: ["alimesos01"] }];

/**
 * Runs `work` on the edited files, and restores them.
 *
 * @returns its result, and the edits as the lines of a diff
 */
export async function withEdits<Result>(
    project: string,
    edits: readonly Edit[],
    work: () => Promise<Result>,
): Promise<{ result: Result; diff: string[] }> {
    const read = (file: string): string => readFileSync(join(project, file), "utf8");
    const originals = new Map(edits.map(({ file }) => [file, read(file)]));
    const diff: string[] = [];
    for (const { file, field, value } of edits) {
        const document = parseDocument(read(file));
        const path = [...(file === STACK_FILE ? SITE_PATH : []), ...field.split(".")];
        const before = document.getIn(path, true);
        if (!isNode(before))
            throw new Error(`the demo needs the example as it was published, but ${file} has no ${field}`);
        if (!diff.includes(file)) diff.push(file);
        diff.push(`- ${field}: ${JSON.stringify(before)}`, `+ ${field}: ${JSON.stringify(value)}`);
        document.setIn(path, value);
        writeFileSync(join(project, file), file.endsWith(".json") ? JSON.stringify(document) : String(document));
    }
    try {
        return { result: await work(), diff };
    } finally {
        for (const [file, text] of originals) writeFileSync(join(project, file), text);
    }
}
