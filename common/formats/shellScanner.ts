/** Follows the quoting of a POSIX shell command, to tell how a value must be escaped at a place in it. */
import type { Escape } from "./escapes";

interface Scope {
    readonly kind:
        "command" | "backticks" | "arithmetic" | "single" | "double" | "default" | "comment" | "document" | "literal";
    /** The text that closes it; for a here-document, the line. */
    readonly end: string;
}

const escapesByKind: Readonly<Record<Scope["kind"], readonly Escape[]>> = {
    command: ["word"],
    backticks: ["word"],
    arithmetic: ["word"],
    single: ["singleQuoted"],
    double: ["doubleQuoted"],
    default: ["default"],
    comment: ["comment"],
    document: ["expanded"],
    literal: [],
};

const expansions: readonly (readonly [string, Scope])[] = [
    ["$((", { kind: "arithmetic", end: "))" }],
    ["$(", { kind: "command", end: ")" }],
    ["${", { kind: "default", end: "}" }],
    ["`", { kind: "backticks", end: "`" }],
];

export interface ShellPlace {
    readonly escapes: readonly Escape[];
    /** A backslash stands before it, and would apply to the first character of the value. */
    readonly isAfterBackslash: boolean;
    /** The line that would end the here-document around it. */
    readonly endLine?: string;
}

const isDocument = ({ kind }: Scope): boolean => kind === "document" || kind === "literal";

export class ShellScanner {
    private position = 0;
    private readonly scopes: Scope[] = [];
    /** Here-documents that begin with the next line. */
    private readonly announced: Scope[] = [];

    public constructor(private readonly command: string) {}

    /** @param offset must grow from call to call */
    public placeAt(offset: number): ShellPlace {
        while (this.position < offset) this.advance();
        const outer = this.scopes.filter(({ kind }) => kind === "backticks").map((): Escape => "expanded");
        return {
            escapes: [...escapesByKind[this.scope.kind], ...outer],
            isAfterBackslash: this.position > offset && this.command[offset - 1] === "\\",
            endLine: this.scopes.find(isDocument)?.end,
        };
    }

    private get scope(): Scope {
        return this.scopes.at(-1) ?? { kind: "command", end: "\0" };
    }

    private advance(): void {
        const rest = this.command.slice(this.position);
        this.position += this.closeScope(rest) ?? this.openScope(rest);
    }

    /** @returns the number of characters read, or undefined if the scope goes on */
    private closeScope(rest: string): number | undefined {
        const { kind, end } = this.scope;
        if (isDocument(this.scope)) {
            if (this.command[this.position - 1] !== "\n") return undefined;
            const [line = ""] = rest.split("\n", 1);
            if (line.replace(/^\t+/, "") !== end) return undefined;
            this.scopes.pop();
            return line.length;
        }
        if (!rest.startsWith(end)) return undefined;
        this.scopes.pop();
        // The line break after a comment may begin a here-document.
        return kind === "comment" ? 0 : end.length;
    }

    /** @returns the number of characters read */
    private openScope(rest: string): number {
        const { kind } = this.scope;
        if (kind === "single" || kind === "comment" || kind === "literal") return 1;
        if (rest.startsWith("\\")) return 2;
        const expansion = expansions.find(([start]) => rest.startsWith(start));
        if (expansion !== undefined) {
            this.scopes.push(expansion[1]);
            return expansion[0].length;
        }
        if (kind === "double" || kind === "document") return 1;
        if (rest.startsWith('"')) this.scopes.push({ kind: "double", end: '"' });
        else if (rest.startsWith("'") && !this.isQuotedDefault()) this.scopes.push({ kind: "single", end: "'" });
        else if (kind === "command" || kind === "backticks") return this.readOperator(rest);
        else if (kind === "arithmetic" && rest.startsWith("(")) this.scopes.push({ kind, end: ")" });
        return 1;
    }

    private isQuotedDefault(): boolean {
        const outer = this.scopes.filter(({ kind }) => kind !== "default").at(-1)?.kind;
        return outer === "double" || outer === "document";
    }

    private readOperator(rest: string): number {
        if (rest.startsWith("<<<")) return 3;
        const [operator = "", word] = /^<<-?[ \t]*('[^']*'|"[^"]*"|[^\s;&|<>()]+)/.exec(rest) ?? [];
        if (word !== undefined) {
            const end = word.replace(/['"\\]/g, "");
            this.announced.push({ kind: end === word ? "document" : "literal", end });
            return operator.length;
        }
        const beginsWord = /[\s;&|(]/.test(this.command[this.position - 1] ?? " ");
        if (rest.startsWith("#") && beginsWord) this.scopes.push({ kind: "comment", end: "\n" });
        else if (rest.startsWith("(")) this.scopes.push({ kind: "command", end: ")" });
        else if (rest.startsWith("\n")) this.scopes.push(...this.announced.splice(0, 1));
        return 1;
    }
}
