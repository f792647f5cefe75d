/** Replaces passwords by references. A value that is secret anywhere is replaced everywhere, and becomes one secret. */
import { unescape } from "node:querystring";
import type { JsonObject } from "../../common/json";
import { type Field, findPasswords, isFreeText, mapTexts } from "./findPasswords";
import type { Span } from "./randomTexts";

/** Shorter values, such as 1 or yes, are equal by chance. */
const MIN_SHARED_CHARS = 4;
/** Shorter values are part of other words by chance. */
const MIN_EMBEDDED_CHARS = 8;

export interface Extracted {
    readonly definition: JsonObject;
    /** Values by name, of those that the stack does not have yet. */
    readonly secrets: ReadonlyMap<string, string>;
    /** Whether a password is also in a field that must stay readable, such as the id or the image. */
    readonly isExposed: boolean;
}

/** As the value would be written in a URL, in JSON and between a shell's quotes. */
const listSpellings = (value: string): string[] => [
    value,
    value.trim(),
    unescape(value),
    // The buffer replaces half a surrogate pair, which cannot be encoded.
    encodeURIComponent(Buffer.from(value).toString()),
    JSON.stringify(value).slice(1, -1),
    value.replaceAll("'", "'\\''"),
    value.replace(/["$\\`]/g, "\\$&"),
];

function findValue(text: string, value: string): Span[] {
    const spans: Span[] = [];
    for (let start = text.indexOf(value); start >= 0; start = text.indexOf(value, start + value.length)) {
        const end = start + value.length;
        const before = text.slice(Math.max(0, start - 2), start);
        const isWord = /(^|[^a-z\d]|-[a-z])$/i.test(before) && !/[a-z\d]/i.test(text.charAt(end));
        if (isWord || value.length >= MIN_EMBEDDED_CHARS) spans.push([start, end]);
    }
    return spans;
}

function mergeSpans(spans: readonly Span[]): Span[] {
    const merged: [number, number][] = [];
    for (const [start, end] of spans.toSorted(([a], [b]) => a - b)) {
        const last = merged.at(-1);
        if (last !== undefined && start < last[1]) last[1] = Math.max(last[1], end);
        else merged.push([start, end]);
    }
    return merged;
}

export class Passwords {
    private readonly values: ReadonlySet<string>;
    /** Of the values, by their first characters. Thousands of passwords may begin alike, as URLs do, but they have few lengths. */
    private readonly lengths = new Map<string, Set<number>>();
    /** Of the secrets that definitions share, by value. */
    private readonly names = new Map<string, string>();
    private readonly added = new Set<string>();

    /**
     * @param definitions everything that runs, whether it is captured or not
     * @param isTaken whether the stack has a value of that name already
     * @param stored values of the stack's secrets by name
     */
    public constructor(
        definitions: JsonObject[],
        private readonly isTaken: (name: string) => boolean,
        stored: ReadonlyMap<string, string> = new Map(),
    ) {
        const found = new Set(stored.values());
        mapTexts(definitions, (field) => {
            for (const span of findPasswords(field)) found.add(field.text.slice(...span));
            return field.text;
        });
        const isShared = (value: string): boolean => value.length >= MIN_SHARED_CHARS;
        const spellings = [...found].filter(isShared).flatMap(listSpellings).filter(isShared);
        this.values = new Set(spellings);
        for (const value of this.values) {
            const start = value.slice(0, MIN_SHARED_CHARS);
            this.lengths.set(start, (this.lengths.get(start) ?? new Set<number>()).add(value.length));
        }
        for (const [name, value] of stored) if (isShared(value)) this.names.set(value, name);
    }

    private findKnown(text: string): Span[] {
        const found = new Set<string>();
        for (let at = 0; at < text.length; at++)
            for (const length of this.lengths.get(text.slice(at, at + MIN_SHARED_CHARS)) ?? []) {
                const part = text.slice(at, at + length);
                if (this.values.has(part)) found.add(part);
            }
        return [...found].flatMap((value) => findValue(text, value));
    }

    private addName(title: string, value: string): string {
        const stem = title.toLowerCase().replace(/[^a-z\d]+/g, "-");
        let name = stem;
        for (let number = 2; this.isTaken(name) || this.added.has(name); number++) name = `${stem}-${number}`;
        this.added.add(name);
        if (value.length >= MIN_SHARED_CHARS) this.names.set(value, name);
        return name;
    }

    /** @param prefix of the names of new secrets */
    public extract(live: JsonObject, prefix: string): Extracted {
        const secrets = new Map<string, string>();
        let isExposed = false;
        const refer = ({ text, path }: Field, span: Span): string => {
            const value = text.slice(...span);
            const known = this.names.get(value);
            const name =
                known ?? this.addName(`${prefix}-${path.findLast((key) => typeof key === "string") ?? ""}`, value);
            if (known === undefined) secrets.set(name, value);
            // A part of a text is escaped for its place already.
            return `\${secret:${name}${value === text ? "" : ":raw"}}`;
        };
        const definition = mapTexts(live, (field) => {
            const { text } = field;
            const repeated = this.findKnown(text);
            const spans = mergeSpans([...findPasswords(field), ...(isFreeText(field) ? repeated : [])]);
            isExposed ||= repeated.some(([from, to]) => !spans.some(([start, end]) => start <= from && to <= end));
            const pieces = spans.map((span, index) => text.slice(spans[index - 1]?.[1], span[0]) + refer(field, span));
            return pieces.join("") + text.slice(spans.at(-1)?.[1]);
        }) as JsonObject;
        return { definition, secrets, isExposed };
    }
}
