/**
 * Reads YAML into plain values and their lines. The library only parses: its own checks of keys and aliases take quadratic time,
 * refuse an anchor that is used 100 times, and do not know the line.
 */
import {
    type Alias,
    type Document,
    isAlias,
    isMap,
    isScalar,
    LineCounter,
    parseAllDocuments,
    type ParsedNode,
    type Scalar,
    type YAMLMap,
    type YAMLSeq,
} from "yaml";
import { isObject, type Json } from "../json";
import { suggestName } from "../nearest";
import { type Key, type Position, Positions } from "./positions";
import type { SourceFault } from "./text";
import { explainYamlErrors, syntaxFault } from "./yamlSyntax";

/** Stops aliases of aliases before they exhaust the memory. Pulumi gives up earlier. */
const MAX_REPEATED_VALUES = 2_000_000;

/** Reads the YAML 1.2 of one file, with merge keys. Subclasses can read scalars in another way. */
export class YamlReader {
    public readonly faults: SourceFault[] = [];
    public readonly positions = new Positions();
    private readonly lines = new LineCounter();
    private readonly anchors = new Map<string, { readonly value: Json; readonly size: number }>();
    private readonly unknownAnchors = new Set<string>();
    private writtenValues = 0;
    private repeatedValues = 0;

    /** @param text as returned by `normalizeText` */
    public constructor(protected readonly text: string) {}

    public parse(): Document.Parsed[] {
        const options = { lineCounter: this.lines, uniqueKeys: false, prettyErrors: false, keepSourceTokens: true };
        return [...parseAllDocuments(this.text, options)];
    }

    /** @returns null for an empty document. The result is incomplete if there are {@link faults}. */
    public readDocument(document: Document.Parsed): Json {
        const faults = explainYamlErrors(this.text, document);
        this.faults.push(...faults);
        this.anchors.clear();
        return faults.length > 0 ? null : this.readNode(document.contents, []);
    }

    public lineOf(node: ParsedNode): number {
        return this.lines.linePos(node.range[0]).line;
    }

    protected refuse(node: ParsedNode, message: string, fix: string): null {
        this.faults.push(syntaxFault(this.lineOf(node), message, fix));
        return null;
    }

    protected readScalar(_path: readonly Key[], node: Scalar.Parsed): Json {
        return node.value as Json;
    }

    protected readKey(_path: readonly Key[], node: Scalar.Parsed): string {
        return node.value === null ? "" : node.toString();
    }

    protected isMergeKey({ source, type }: Scalar.Parsed): boolean {
        return source === "<<" && type === "PLAIN";
    }

    protected readNode(node: ParsedNode | null, path: readonly Key[]): Json {
        if (node === null) return null;
        if (isAlias(node)) return this.readAlias(node);
        const before = this.writtenValues++ + this.repeatedValues;
        const value = isScalar(node) ? this.readScalar(path, node) : this.readCollection(node, path);
        if (node.anchor !== undefined)
            this.anchors.set(node.anchor, { value, size: this.writtenValues + this.repeatedValues - before });
        return value;
    }

    private readAlias(node: Alias.Parsed): Json {
        const name = node.source;
        const anchor = this.anchors.get(name);
        if (this.repeatedValues > MAX_REPEATED_VALUES) return null;
        if (anchor === undefined) {
            if (this.unknownAnchors.has(name)) return null;
            this.unknownAnchors.add(name);
            const fix =
                suggestName(name, this.anchors.keys()) ??
                "define it first; text that begins with * needs quotation marks";
            return this.refuse(node, `no value before this one has the anchor &${name}`, fix);
        }
        this.repeatedValues += anchor.size;
        if (this.repeatedValues <= MAX_REPEATED_VALUES) return anchor.value;
        return this.refuse(node, `aliases repeat more than ${MAX_REPEATED_VALUES} values`, "nest fewer aliases");
    }

    private readCollection(node: YAMLMap.Parsed | YAMLSeq.Parsed, path: readonly Key[]): Json {
        if (isMap(node)) return this.readMap(node, path);
        const list = node.items.map((item, index) => this.readNode(item, [...path, index]));
        const entries = new Map(node.items.map((item, index) => [String(index), { line: this.lineOf(item) }]));
        this.positions.record(list, this.lineOf(node), entries);
        return list;
    }

    private readName(key: ParsedNode, path: readonly Key[]): string | null {
        if (isScalar(key) && key.anchor === undefined) return this.readKey(path, key);
        const value = this.readNode(key, path);
        if (value === null) return null;
        if (typeof value !== "object") return String(value);
        return this.refuse(
            key,
            "a map or a list cannot be a name",
            "fill in the placeholder, or put the text in quotation marks",
        );
    }

    /** A map's own entries win over merged ones, and earlier merged ones over later ones. */
    protected readMap(node: YAMLMap.Parsed, path: readonly Key[]): Json {
        const values = new Map<string, Json>();
        const entries = new Map<string, Position>();
        const ownLines = new Map<string, number>();
        let emptyLine = 0;
        for (const { key, value } of node.items) {
            const line = this.lineOf(key);
            if (isScalar(key) && this.isMergeKey(key)) {
                this.merge(key, this.readNode(value, path), values, entries);
                continue;
            }
            const name = this.readName(key, path);
            if (name === null) continue;
            const first = ownLines.get(name);
            if (first !== undefined) this.refuseDuplicate(name, first, line, emptyLine);
            if (isScalar(value) && value.value === null && value.source === "") emptyLine = line;
            ownLines.set(name, line);
            entries.set(name, { line });
            values.set(name, this.readNode(value, [...path, name]));
        }
        const map = Object.fromEntries(values);
        this.positions.record(map, this.lineOf(node), entries);
        return map;
    }

    /** @param emptyLine of the last name without a value: if that is indented too far, its entries repeat those of its neighbour */
    private refuseDuplicate(name: string, firstLine: number, line: number, emptyLine: number): void {
        const message = `"${name}" is already set in line ${firstLine}`;
        if (emptyLine <= firstLine)
            this.faults.push({ kind: "duplicate", line, message, fix: "keep only one of them" });
        else if (this.faults.at(-1)?.line !== emptyLine)
            this.faults.push(syntaxFault(emptyLine, `this name has no value, and ${message}`, "check its indentation"));
    }

    private merge(key: ParsedNode, merged: Json, values: Map<string, Json>, entries: Map<string, Position>): void {
        for (const map of Array.isArray(merged) ? merged : [merged]) {
            if (!isObject(map)) {
                // An alias that could not be read has its own fault.
                if (this.faults.length === 0) this.refuse(key, "only maps can be merged", "write <<: *ANCHOR");
                continue;
            }
            for (const [name, value] of Object.entries(map)) {
                if (values.has(name)) continue;
                values.set(name, value);
                entries.set(name, this.positions.find(map, [name]) ?? { line: this.lineOf(key) });
            }
        }
    }
}
