/** Reads a stack file as the engine does, and refuses what its parser refuses (`scannerc.go` and `readerc.go` in gopkg.in/yaml.v3). */
import { isCollection, isPair, isScalar, type ParsedNode, type Scalar, type YAMLMap } from "yaml";
import type { Json } from "../../common/json";
import type { Key } from "../../common/source/positions";
import { QUOTE } from "../../common/source/slips";
import { lineAt } from "../../common/source/text";
import { YamlReader } from "../../common/source/yamlReader";
import { syntaxFault } from "../../common/source/syntax";
import { readPlainScalar, type ScalarValue } from "./engineScalars";

/** A value or a name that the engine passes on with another text than it has in the file. */
export interface Respelling {
    readonly path: readonly Key[];
    readonly written: string;
    readonly value: Exclude<ScalarValue, null>;
    readonly isName: boolean;
}

function resolveScalar({ source, type, tag = "!" }: Scalar.Parsed): ScalarValue {
    if (tag.endsWith(":binary")) return Buffer.from(source, "base64").toString();
    const isResolved = tag === "!" ? type === "PLAIN" : /:(int|float|bool|null|timestamp)$/.test(tag);
    return isResolved ? readPlainScalar(source) : source;
}

export class EngineReader extends YamlReader {
    public readonly respellings: Respelling[] = [];
    /** First line of a further document with content: the engine reads only one. */
    public ignoredLine?: number;
    /** Marks the characters in quotation marks, brackets and block scalars, where a line may begin with a tab. */
    private readonly enclosed = new Uint8Array(this.text.length);

    /** The result is incomplete if there are {@link faults}. */
    public readFile(): Json {
        this.checkCharacters();
        const [first, ...others] = this.parse();
        if (first === undefined || this.faults.length > 0) return null;
        const ignored = others.map(({ contents }) => contents).find((node) => isCollection(node));
        if (ignored) this.ignoredLine = this.lineOf(ignored);
        const value = this.readDocument(first);
        if (this.faults.length === 0) this.checkTabs(first.range[2]);
        return value;
    }

    private refuseAt(offset: number, message: string, fix: string): void {
        if (offset >= 0) this.faults.push(syntaxFault(lineAt(this.text, offset), message, fix));
    }

    private checkCharacters(): void {
        const { text } = this;
        // The engine refuses control characters, and takes U+0085, U+2028 and U+2029 for line breaks.
        const offset = text.search(/(?![\t\n])[\p{Cc}\u2028\u2029\uFFFE\uFFFF]/u);
        const code = text.charCodeAt(offset).toString(16).toUpperCase().padStart(4, "0");
        const fix =
            code === "001B" ? "remove the terminal's color codes, which begin with this character" : "remove it";
        this.refuseAt(offset, `the line contains the invisible character U+${code}`, fix);
        this.refuseAt(
            text.search(/^%YAML (?!1\.1)/m),
            "Pulumi does not accept this version of YAML",
            "remove the line",
        );
    }

    private checkTabs(end: number): void {
        // The engine skips tabs between comments.
        const matches = this.text.slice(0, end).matchAll(/^ *#.*(?:\s*#.*)*|^ *(?:- *)?(\t)/gm);
        const tab = [...matches].find((match) => match[1] !== undefined && this.enclosed[match.index] === 0);
        this.refuseAt(tab?.index ?? -1, "Pulumi does not accept a tab here", "use spaces");
    }

    protected override readNode(node: ParsedNode | null, path: readonly Key[]): Json {
        if (node === null) return null;
        if (/[^\w-]/.test(node.anchor ?? ""))
            this.refuse(node, "Pulumi does not accept the name of this anchor", "use letters, digits, _ and -");
        const isFlow = isCollection(node) && node.flow === true;
        if (isFlow || isScalar(node)) this.enclosed.fill(1, node.range[0], node.range[1]);
        if (isFlow) for (const item of node.items) this.checkInBrackets(item);
        return super.readNode(node, path);
    }

    private checkInBrackets(item: unknown): void {
        for (const node of isPair(item) ? [item.key, item.value] : [item]) {
            if (!isScalar(node) || node.type !== "PLAIN") continue;
            const [start = 0, end = 0] = node.range ?? [];
            if (/^:|\?/.test(node.source ?? "") || /^:[,[\]{}]/.test(this.text.slice(end, end + 2)))
                this.refuseAt(
                    start,
                    "within brackets, Pulumi misreads this ? or :",
                    `${QUOTE}, or a space after a name's colon`,
                );
        }
    }

    protected override readScalar(path: readonly Key[], node: Scalar.Parsed): Json {
        const value = resolveScalar(node);
        if (Number.isNaN(value))
            return this.refuse(node, `Pulumi cannot pass on the number ${node.source}`, "write a finite number");
        this.checkEscapes(node);
        if (value !== null && node.tag === undefined && String(value) !== node.source)
            this.respellings.push({ path, written: node.source, value, isName: false });
        return value;
    }

    protected override readKey(path: readonly Key[], node: Scalar.Parsed): string {
        const name = String(resolveScalar(node) ?? "<nil>");
        this.checkEscapes(node);
        if (name !== node.source)
            this.respellings.push({ path: [...path, name], written: node.source, value: name, isName: true });
        return name;
    }

    private checkEscapes(node: Scalar.Parsed): void {
        // A stack file in JSON has another reader.
        if (node.type !== "QUOTE_DOUBLE" || this.text.startsWith("{")) return;
        const written = this.text.slice(node.range[0], node.range[1]).replaceAll("\\\\", "");
        const escape = /\\(\/|u[dD][89a-fA-F]..)/.exec(written)?.[0];
        if (escape !== undefined)
            this.refuse(node, `Pulumi does not accept the escape ${escape}`, "write the character itself");
    }

    /** The engine reads, writes and reads the file again, and loses the quotation marks on the way. */
    protected override isMergeKey({ source }: Scalar.Parsed): boolean {
        return source === "<<";
    }

    protected override readMap(node: YAMLMap.Parsed, path: readonly Key[]): Json {
        const [, second] = node.items.filter(({ key }) => isScalar(key) && this.isMergeKey(key));
        if (second !== undefined)
            this.refuse(second.key, "Pulumi accepts only one << in a map", "write <<: [*FIRST, *SECOND]");
        // In `{zone: a,b,c}` and `{cpus: 1,5}`, the comma starts a new entry. No setting of a site is without a value.
        const lone = node.items.find(({ key, value }) => value === null && isScalar(key));
        if (lone === undefined || !/(^|:)site$/.test(String(path[1]))) return super.readMap(node, path);
        const fix =
            isScalar(lone.key) && /[:=]/.test(lone.key.source)
                ? "write NAME: VALUE, with a space after the colon"
                : "a comma ends a value here: write a list as [a, b, c], a number as 1500.5, and text in quotation marks";
        return this.refuse(lone.key, "an entry in braces has no value", fix);
    }
}
