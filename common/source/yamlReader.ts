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
import { findNumberText, findSlip, QUOTE } from "./slips";
import { depthFault, findYamlFault, MAX_DEPTH, syntaxFault } from "./syntax";
import type { Cause, SourceFault } from "./text";

/** Stops aliases of aliases before they exhaust the memory. Pulumi gives up earlier. */
const MAX_REPEATED_VALUES = 2_000_000;
/** The same for aliases of long texts. */
const MAX_REPEATED_CHARACTERS = 100_000_000;

/** How much has been read, including what aliases repeat. */
interface Size {
    values: number;
    characters: number;
}

/** Reads the YAML 1.2 of one file, with merge keys. Subclasses can read scalars in another way. */
export class YamlReader {
    public readonly faults: SourceFault[] = [];
    /** Entries that are read, but probably not as they were meant. */
    public readonly slips: (Cause & { readonly path: readonly Key[] })[] = [];
    public readonly positions = new Positions();
    private readonly lines = new LineCounter();
    private readonly anchors = new Map<string, { readonly value: Json; readonly size: Size }>();
    private readonly unknownAnchors = new Set<string>();
    private readonly total: Size = { values: 0, characters: 0 };
    private readonly repeated: Size = { values: 0, characters: 0 };

    /** @param text as returned by `normalizeText` */
    public constructor(protected readonly text: string) {}

    public parse(): Document.Parsed[] {
        const options = { lineCounter: this.lines, uniqueKeys: false, prettyErrors: false };
        return [...parseAllDocuments(this.text, options)];
    }

    /** @returns null for an empty document. The result is incomplete if there are {@link faults}. */
    public readDocument(document: Document.Parsed): Json {
        const fault = findYamlFault(this.text, document);
        this.anchors.clear();
        if (fault === undefined) return this.readNode(document.contents, []);
        this.faults.push(fault);
        return null;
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

    /** Whether a repeated key of the map at this path replaces the earlier one. @default - it is a fault */
    protected acceptsDuplicate?(path: readonly Key[], line: number): boolean;

    protected readNode(node: ParsedNode | null, path: readonly Key[]): Json {
        if (node === null) return null;
        if (isAlias(node)) return this.readAlias(node);
        const { total } = this;
        const { values, characters } = total;
        total.values++;
        if (isScalar(node)) total.characters += node.source.length;
        const value = isScalar(node) ? this.readScalar(path, node) : this.readCollection(node, path);
        if (node.anchor !== undefined) {
            const size = { values: total.values - values, characters: total.characters - characters };
            this.anchors.set(node.anchor, { value, size });
        }
        return value;
    }

    private findExceededLimit(): string | undefined {
        if (this.repeated.values > MAX_REPEATED_VALUES) return `${MAX_REPEATED_VALUES} values`;
        return this.repeated.characters > MAX_REPEATED_CHARACTERS ? `${MAX_REPEATED_CHARACTERS} characters` : undefined;
    }

    private readAlias(node: Alias.Parsed): Json {
        if (this.findExceededLimit() !== undefined) return null;
        const anchor = this.anchors.get(node.source);
        if (anchor === undefined) return this.refuseAlias(node);
        for (const size of [this.total, this.repeated]) {
            size.values += anchor.size.values;
            size.characters += anchor.size.characters;
        }
        const limit = this.findExceededLimit();
        if (limit === undefined) return anchor.value;
        return this.refuse(node, `aliases repeat more than ${limit}`, "nest fewer aliases");
    }

    /** The name may be a password that begins with `*`, so it is not shown. */
    private refuseAlias(node: Alias.Parsed): null {
        const name = node.source;
        if (this.unknownAnchors.has(name)) return null;
        this.unknownAnchors.add(name);
        const fix = suggestName(name, this.anchors.keys()) ?? `define it first, or ${QUOTE}`;
        return this.refuse(
            node,
            "YAML reads a value that begins with * as an alias, but no anchor of that name is defined before it",
            fix,
        );
    }

    /**
     * @param path of the entry
     * @param key null for an item of a list
     */
    private locateEntry(path: readonly Key[], key: ParsedNode | null, node: ParsedNode | null, value: Json): Position {
        // The command of a health check is `command.value`.
        const field = path.findLast((part): part is string => typeof part === "string" && part !== "value") ?? "";
        const slip = this.findSlip(key, "") ?? this.findSlip(node, field);
        if (slip !== undefined) this.slips.push({ ...slip, path });
        const first = key ?? node;
        return { line: first === null ? 1 : this.lineOf(first), slip, numberText: findNumberText(node, value) };
    }

    private findSlip(node: ParsedNode | null, field: string): Cause | undefined {
        if (!isScalar(node)) return undefined;
        const slip = findSlip(this.text, node, field);
        return slip && { ...slip, line: this.lineOf(node) + slip.line - 1 };
    }

    private readCollection(node: YAMLMap.Parsed | YAMLSeq.Parsed, path: readonly Key[]): Json {
        if (path.length >= MAX_DEPTH) {
            if (this.faults.length === 0) this.faults.push(depthFault(this.lineOf(node)));
            return null;
        }
        if (isMap(node)) return this.readMap(node, path);
        const list = node.items.map((item, index) => this.readNode(item, [...path, index]));
        const entries = new Map<string, Position>();
        for (const [index, item] of node.items.entries())
            entries.set(String(index), this.locateEntry([...path, index], null, item, list[index] ?? null));
        this.positions.record(list, this.lineOf(node), entries);
        return list;
    }

    private readName(key: ParsedNode, path: readonly Key[]): string | null {
        if (isScalar(key) && key.anchor === undefined) {
            this.total.characters += key.source.length;
            return this.readKey(path, key);
        }
        const value = isMap(key) ? {} : this.readNode(key, path);
        if (value === null) return null;
        if (typeof value !== "object") return String(value);
        const message = isMap(key)
            ? "{{ }} is the placeholder of a template, and YAML takes it for a map"
            : "a list cannot be a name";
        return this.refuse(key, message, `fill in the placeholder, or ${QUOTE}`);
    }

    /** A map's own entries win over merged ones, and earlier merged ones over later ones. */
    protected readMap(node: YAMLMap.Parsed, path: readonly Key[]): Json {
        const values = new Map<string, Json>();
        const entries = new Map<string, Position>();
        const ownLines = new Map<string, number>();
        for (const { key, value } of node.items) {
            const line = this.lineOf(key);
            if (isScalar(key) && this.isMergeKey(key)) {
                this.merge(key, this.readNode(value, path), values, entries);
                continue;
            }
            const name = this.readName(key, path);
            if (name === null) continue;
            const first = ownLines.get(name);
            if (first !== undefined && !this.acceptsDuplicate?.(path, line)) {
                const message = `"${name}" is already set in line ${first}`;
                this.faults.push({
                    kind: "duplicate",
                    line,
                    message,
                    fix: "keep only one of them, or correct the indentation",
                });
            }
            ownLines.set(name, line);
            const entryPath = [...path, name];
            const read = this.readNode(value, entryPath);
            values.set(name, read);
            entries.set(name, this.locateEntry(entryPath, key, value, read));
        }
        const map = Object.fromEntries(values);
        this.positions.record(map, this.lineOf(node), entries);
        return map;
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
