/** Finds the sources without a checksum in the text of a stack file, and adds checksums without changing anything else. */
import { isMap, isPair, isScalar, parseDocument, type Scalar, visit, type YAMLMap } from "yaml";

export interface UnpinnedSource {
    /** In the site, e.g. `marathon.image`. */
    readonly path: string;
    readonly source: string;
    readonly loginSecret: string | undefined;
    /** Where the checksum goes in the text. */
    readonly offset: number;
    /** What stands before and after it there. */
    readonly frame: readonly [string, string];
}

const PINNED_PATH =
    /^config\.(?:[^:]+:)?site\.((?:(?:hosts|pools)\..+\.)?distribution|nodejs|pages\.login\.tarball|(?:zookeeper|marathon|metronome)\.(?:tarball|image|packageFile))$/;

/** Here the digest is a part of the image's name. */
const WORKERS_PATH = /^config\.(?:[^:]+:)?site\.(workloads\.workQueue\.(?:projectWorkers\.)?container\.image)$/;

function describeImage(text: string, path: string, { value, range }: Scalar): UnpinnedSource | undefined {
    const source = String(value);
    if (source.includes("sha256:")) return undefined;
    const offset = text.lastIndexOf(source, (range?.[1] ?? 0) - source.length) + source.length;
    return { path, source, loginSecret: undefined, offset, frame: ["@sha256:", ""] };
}

function describeSource(text: string, path: string, map: YAMLMap): UnpinnedSource | undefined {
    const source: unknown = map.get("source", true);
    if (map.has("sha256") || !isScalar(source)) return undefined;
    const secret = map.get("loginSecret");
    const found = { path, source: String(source.value), loginSecret: typeof secret === "string" ? secret : undefined };
    const end = text.slice(0, source.range?.[1]).trimEnd().length;
    if (map.flow === true) return { ...found, offset: end, frame: [', sha256: "', '"'] };
    const start = map.range?.[0] ?? 0;
    const indent = " ".repeat(start - text.lastIndexOf("\n", start) - 1);
    const newline = text.includes("\r\n") ? "\r\n" : "\n";
    return { ...found, offset: end + text.slice(end).search(/$/m), frame: [`${newline}${indent}sha256: "`, '"'] };
}

export function findUnpinned(text: string): UnpinnedSource[] {
    const sources: UnpinnedSource[] = [];
    visit(parseDocument(text), (role, node, ancestors) => {
        const keys = ancestors.filter(isPair).map(({ key }) => String(key));
        const [, path] = (isMap(node) ? PINNED_PATH : WORKERS_PATH).exec(keys.join(".")) ?? [];
        if (path === undefined || role !== "value") return;
        const source = isMap(node)
            ? describeSource(text, path, node)
            : isScalar(node) && describeImage(text, path, node);
        if (source) sources.push(source);
    });
    return sources;
}

/** @param pins in the order of the text */
export function addPins(text: string, pins: readonly (UnpinnedSource & { readonly sha256: string })[]): string {
    return pins.reduceRight(
        (result, { offset, frame, sha256 }) => `${result.slice(0, offset)}${frame.join(sha256)}${result.slice(offset)}`,
        text,
    );
}
