/** Finds the sources without a checksum in the text of a stack file, and adds checksums without changing anything else. */
import { isMap, isPair, isScalar, parseDocument, visit, type YAMLMap } from "yaml";

export interface UnpinnedSource {
    /** In the site, e.g. `marathon.image`. */
    readonly path: string;
    readonly source: string;
    readonly loginSecret: string | undefined;
    /** Where the checksum goes in the text. */
    readonly offset: number;
    /** What separates it from the field before. */
    readonly separator: string;
}

const PINNED_PATH =
    /^config\.(?:[^:]+:)?site\.((?:(?:hosts|pools)\..+\.)?distribution|nodejs|pages\.login\.tarball|(?:zookeeper|marathon|metronome)\.(?:tarball|image|packageFile))$/;

function describeSource(text: string, path: string, map: YAMLMap): UnpinnedSource | undefined {
    const source: unknown = map.get("source", true);
    if (map.has("sha256") || !isScalar(source)) return undefined;
    const secret = map.get("loginSecret");
    const found = { path, source: String(source.value), loginSecret: typeof secret === "string" ? secret : undefined };
    const end = text.slice(0, source.range?.[1]).trimEnd().length;
    if (map.flow === true) return { ...found, offset: end, separator: ", " };
    const start = map.range?.[0] ?? 0;
    const indent = " ".repeat(start - text.lastIndexOf("\n", start) - 1);
    const newline = text.includes("\r\n") ? "\r\n" : "\n";
    return { ...found, offset: end + text.slice(end).search(/$/m), separator: newline + indent };
}

export function findUnpinned(text: string): UnpinnedSource[] {
    const sources: UnpinnedSource[] = [];
    visit(parseDocument(text), (_, node, ancestors) => {
        if (!isMap(node)) return;
        const keys = ancestors.filter(isPair).map(({ key }) => String(key));
        const path = PINNED_PATH.exec(keys.join("."))?.[1];
        const source = path === undefined ? undefined : describeSource(text, path, node);
        if (source !== undefined) sources.push(source);
    });
    return sources;
}

/** @param pins in the order of the text */
export function addPins(text: string, pins: readonly (UnpinnedSource & { readonly sha256: string })[]): string {
    return pins.reduceRight(
        (result, { offset, separator, sha256 }) =>
            `${result.slice(0, offset)}${separator}sha256: "${sha256}"${result.slice(offset)}`,
        text,
    );
}
