/** YAML as Ansible reads it. Its parser, libyaml, takes the last of repeated keys, and needs no indentation within brackets or quotes. */
import type { Key } from "../../common/source/positions";
import { YamlReader } from "../../common/source/yamlReader";

/** A line up to its value. The group is what stands before the key. */
const BEFORE_VALUE = /( *(?:- +)*)(?:(?:"[^"\n]*"|'[^'\n]*'|[^\s"'[{#].*?):[ \t]+)?(?:[&!]\S* +)*/y;
/** Elsewhere, a quote is an ordinary character, as in `it's`. */
const AT_VALUE = String.raw`(?=["'])(?<=(?:^|[\n[{,:]|[&!][\w!-]{1,64} )[ \t]*)`;
const FLOW_TOKEN = new RegExp(String.raw`${AT_VALUE}(?:"(?:[^"\\]|\\[^])*"|'(?:[^']|'')*')|(?<=\s)#.*|[[\]{}]`, "g");

/** @returns the offset after the bracket or quote that closes the one at `start`; undefined if there is none */
function findClosing(text: string, start: number): number | undefined {
    let depth = 0;
    for (const { 0: token, index } of text.slice(start).matchAll(FLOW_TOKEN)) {
        if (depth === 0 && index > 0) break;
        if (token === "[" || token === "{") depth++;
        if (token === "]" || token === "}") depth--;
        if (depth === 0) return start + index + token.length;
    }
    return undefined;
}

/** Indents the lines that continue a value in brackets or quotes. Every line keeps its number. */
export function indentContinuations(text: string): string {
    let result = "";
    // Lines that are indented further continue a text, in which brackets and quotes mean nothing.
    let textIndent = Infinity;
    for (let offset = 0; offset < text.length;) {
        BEFORE_VALUE.lastIndex = offset;
        const [before = "", beforeKey = ""] = BEFORE_VALUE.exec(text) ?? [];
        const start = offset + before.length;
        const first = text.charAt(start);
        const isText = before.search(/[^ ]|$/) > textIndent || (first === "\n" && before.trim() === "");
        const closing = !isText && /["'[{]/.test(first) ? findClosing(text, start) : start;
        if (closing === undefined) return result + text.slice(offset);
        const end = text.indexOf("\n", closing) + 1 || text.length;
        if (!isText) {
            const isScalar = closing === start && !/^\s*(#|---|$)|^[^#]*:\s*$/.test(text.slice(start, end));
            textIndent = isScalar ? beforeKey.length - Number(before === beforeKey) : Infinity;
        }
        result += text.slice(offset, closing).replaceAll("\n", `\n ${" ".repeat(beforeKey.length)}`);
        result += text.slice(closing, end);
        offset = end;
    }
    return result;
}

export class AnsibleYamlReader extends YamlReader {
    public readonly repeatedLines: number[] = [];

    public constructor(
        text: string,
        private readonly kind: "inventory" | "variables",
    ) {
        super(text);
    }

    /** A repeated group or list of hosts stays an error: the hosts of the first one would leave the site. */
    protected override acceptsDuplicate(path: readonly Key[], line: number): boolean {
        const isVariable = this.kind === "variables" || path.includes("vars") || path.slice(0, -1).includes("hosts");
        if (isVariable) this.repeatedLines.push(line);
        return isVariable;
    }
}
