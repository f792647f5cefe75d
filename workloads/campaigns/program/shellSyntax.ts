/** Finds the pipelines of a script, by the grammar of the POSIX shell (section 2.10) and bash's additions to it. */

export interface Span {
    readonly start: number;
    readonly end: number;
}

export interface Command extends Span {
    /** Of a simple command: its name and arguments, as written. Empty for any other. */
    readonly words: readonly (Span & { readonly text: string })[];
}

export interface Pipeline extends Span {
    /** One or more. */
    readonly commands: readonly Command[];
    /** Its status chooses what happens next, as after `if` or before `||`. */
    isTested: boolean;
    isInBackground: boolean;
}

/** In both lists, inner ones come before those that contain them. */
export interface Script {
    readonly pipelines: Pipeline[];
    /** The commands between the parentheses of `$(…)` or of a process substitution. */
    readonly substitutions: Span[];
}

const END_OF_WORD = String.raw`(?=[\s;&|<>()]|$)`;
const keyword = (pattern: string): RegExp => new RegExp(`(?:${pattern})${END_OF_WORD}`, "y");

const BLANKS = /(?:[ \t]|\\\n)*(?:#.*)?/y;
const END_OF_LIST = new RegExp(String.raw`$|\)|;[;&]|(?:then|elif|else|fi|do|done|esac|\})${END_OF_WORD}`, "y");
const REDIRECTION = /\d*(?:<<<|<<-?|<[&>]|>[>&|]|[<>](?!\())|&>>?/y;
const FUNCTION = /function[ \t]+[^\s(]+(?:[ \t]*\([ \t]*\))?|[\w.:-]+[ \t]*\([ \t]*\)/y;
const ASSIGNMENT = /^\w+(?:\[.*\])?\+?=/;

class UnknownSyntax extends Error {}

class Parser {
    /** Here-documents that begin after the current line. */
    private readonly documents: { readonly word: string; readonly stripsTabs: boolean }[] = [];

    public constructor(
        private readonly text: string,
        private position: number,
        private readonly found: Script,
    ) {}

    public readScript(): void {
        this.readList();
        this.expect(/$/y);
    }

    private peek(pattern: RegExp): string | undefined {
        pattern.lastIndex = this.position;
        return pattern.exec(this.text)?.[0];
    }

    private accept(pattern: RegExp): boolean {
        const found = this.peek(pattern);
        this.position += found?.length ?? 0;
        return found !== undefined;
    }

    private expect(pattern: RegExp): void {
        if (!this.accept(pattern)) throw new UnknownSyntax();
    }

    private acceptToken(pattern: RegExp): boolean {
        this.accept(BLANKS);
        return this.accept(pattern);
    }

    private skipLineBreaks(): void {
        while (this.acceptToken(/\n/y)) this.readDocuments();
    }

    /** For the part of the text that ends at `end`. */
    private createInner = (end: number): Parser => new Parser(this.text.slice(0, end), this.position, this.found);

    private readDocuments(): void {
        for (const { word, stripsTabs } of this.documents.splice(0)) {
            const delimiter = word.replace(/['"\\]/g, "");
            let end = this.position;
            for (const line of this.text.slice(end).split("\n")) {
                end += line.length + 1;
                if ((stripsTabs ? line.replace(/^\t+/, "") : line) === delimiter) break;
            }
            if (delimiter === word) this.createInner(end).readText(/$/y);
            this.position = Math.min(end, this.text.length);
        }
    }

    private readList(isCondition = false): void {
        for (this.skipLineBreaks(); this.peek(END_OF_LIST) === undefined; this.skipLineBreaks()) {
            let last = this.readPipeline();
            while (this.acceptToken(/&&|\|\|/y)) {
                last.isTested = true;
                this.skipLineBreaks();
                last = this.readPipeline();
            }
            last.isTested ||= isCondition;
            last.isInBackground = this.accept(/&/y);
            this.accept(/;(?![;&])/y);
        }
    }

    private readPipeline(): Pipeline {
        const isTested = this.acceptToken(keyword("!"));
        this.accept(BLANKS);
        const start = this.position;
        const commands = [this.readCommand()];
        while (this.acceptToken(/\|(?!\|)&?/y)) {
            this.skipLineBreaks();
            commands.push(this.readCommand());
        }
        const pipeline = { start, end: commands.at(-1)?.end ?? start, commands, isTested, isInBackground: false };
        this.found.pipelines.push(pipeline);
        return pipeline;
    }

    private readCommand(): Command {
        const start = this.position;
        if (this.accept(keyword("time(?: +-p)?"))) this.accept(BLANKS);
        if (this.accept(FUNCTION)) {
            this.skipLineBreaks();
            return { start, end: this.readCommand().end, words: [] };
        }
        const isCompound = this.readCompound();
        const words = [];
        let end = this.position;
        for (this.accept(BLANKS); ; this.accept(BLANKS)) {
            if (!this.readRedirection()) {
                const wordStart = this.position;
                const text = isCompound ? "" : this.readWord();
                if (text === "") break;
                if (words.length > 0 || !ASSIGNMENT.test(text))
                    words.push({ start: wordStart, end: this.position, text });
            }
            end = this.position;
        }
        if (end === start) throw new UnknownSyntax();
        return { start, end, words };
    }

    private readRedirection(): boolean {
        const operator = this.peek(REDIRECTION);
        if (operator === undefined) return false;
        this.position += operator.length;
        this.accept(BLANKS);
        const word = this.readWord();
        if (/^\d*<<-?$/.test(operator)) this.documents.push({ word, stripsTabs: operator.endsWith("-") });
        return true;
    }

    private readCompound(): boolean {
        if (this.readArithmetic()) return true;
        if (this.accept(/\(/y)) this.readListUntil(/\)/y);
        else if (this.accept(keyword("\\{"))) this.readListUntil(/\}/y);
        else if (this.accept(keyword("\\[\\["))) this.readWordsUntil(keyword("\\]\\]"));
        else if (this.accept(keyword("if"))) this.readIf();
        else if (this.accept(keyword("case"))) this.readCase();
        else if (this.accept(keyword("while|until"))) {
            this.readListUntil(/do/y, true);
            this.readListUntil(/done/y);
        } else if (this.accept(keyword("for|select"))) {
            this.accept(BLANKS);
            this.readArithmetic();
            this.readWordsUntil(keyword("do"));
            this.readListUntil(/done/y);
        } else return false;
        return true;
    }

    private readListUntil(closer: RegExp, isCondition = false): void {
        this.readList(isCondition);
        this.expect(closer);
    }

    private readSubstitution(): void {
        const start = this.position;
        this.readListUntil(/\)/y);
        this.found.substitutions.push({ start, end: this.position - 1 });
    }

    /** Operators mean nothing here. */
    private readWordsUntil(closer: RegExp): void {
        for (this.skipLineBreaks(); !this.accept(closer); this.skipLineBreaks())
            if (this.readWord() === "") this.expect(/[;&|<>()]/y);
    }

    private readIf(): void {
        do {
            this.readListUntil(/then/y, true);
            this.readList();
        } while (this.accept(/elif/y));
        this.accept(/else/y);
        this.readListUntil(/fi/y);
    }

    private readCase(): void {
        this.accept(BLANKS);
        this.readWord();
        this.readWordsUntil(keyword("in"));
        for (this.skipLineBreaks(); !this.accept(keyword("esac")); this.skipLineBreaks()) {
            this.readWordsUntil(/\)/y);
            this.readList();
            this.accept(/;;&?|;&/y);
        }
    }

    /** `((a); b)` begins in the same way, but is two subshells. */
    private readArithmetic(): boolean {
        const { pipelines, substitutions } = this.found;
        const [start, pipelineCount, substitutionCount] = [this.position, pipelines.length, substitutions.length];
        if (!this.accept(/\(\(/y)) return false;
        this.readParentheses();
        if (this.accept(/\)/y)) return true;
        this.position = start;
        pipelines.length = pipelineCount;
        substitutions.length = substitutionCount;
        return false;
    }

    private readParentheses(): void {
        while (!this.accept(/\)/y)) {
            if (this.accept(/\(/y)) this.readParentheses();
            else if (!this.readQuoted()) this.readCharacter();
        }
    }

    private readWord(): string {
        const start = this.position;
        for (;;) {
            if (this.accept(/[<>]\(/y)) this.readSubstitution();
            // An array.
            else if (this.accept(/=\(/y)) this.readWordsUntil(/\)/y);
            // An extended pattern.
            else if (this.accept(/[?*+@!]\(/y)) this.readParentheses();
            else if (this.peek(/[ \t\n;&|<>()]|$/y) !== undefined) return this.text.slice(start, this.position);
            else if (!this.readQuoted()) this.readCharacter();
        }
    }

    private readQuoted(): boolean {
        if (this.accept(/\$'(?:\\[^]|[^'\\])*'|'[^']*'/y)) return true;
        if (this.peek(/'/y) !== undefined) throw new UnknownSyntax();
        if (!this.accept(/"/y)) return false;
        this.readText(/"/y);
        return true;
    }

    /** Text in which only expansions and backslashes are special. */
    private readText(closer: RegExp): void {
        while (!this.accept(closer)) this.readCharacter();
    }

    /** Or the expansion that it begins. */
    private readCharacter(): void {
        const backquoted = this.peek(/`(?:\\[^]|[^`\\])*`/y);
        if (backquoted !== undefined) {
            const end = this.position + backquoted.length;
            this.position += 1;
            // The shell removes these backslashes before it reads the commands.
            if (!/\\[\\$`"]/.test(backquoted)) this.createInner(end - 1).readScript();
            this.position = end;
        } else if (this.accept(/\$(?=\()/y)) {
            if (this.readArithmetic()) return;
            this.position += 1;
            this.readSubstitution();
        } else if (this.accept(/\$\{/y)) {
            while (!this.accept(/\}/y)) if (!this.readQuoted()) this.readCharacter();
        } else this.expect(/\$\$|\\?[^]/y);
    }
}

/** @returns undefined if the script is wrong, or has syntax that is not known here */
export function parseScript(text: string): Script | undefined {
    const script: Script = { pipelines: [], substitutions: [] };
    try {
        new Parser(text, 0, script).readScript();
    } catch (error) {
        if (error instanceof UnknownSyntax) return undefined;
        throw error;
    }
    return script;
}
