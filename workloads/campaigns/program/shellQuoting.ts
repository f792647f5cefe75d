/** Follows the quoting of a shell command, as in the POSIX Shell Command Language, sections 2.2, 2.3 and 2.7.4. */

const HERE_DOCUMENT = /^<<(-?)[ \t]*((?:'[^']*'|"[^"]*"|\\.|[^\s;&|<>()'"\\])+)/;

class Scanner {
    public readonly expandable = new Set<number>();
    private position = 0;
    /** Here-documents that begin after the current line. */
    private readonly documents: { readonly word: string; readonly stripsTabs: boolean }[] = [];

    public constructor(private readonly text: string) {}

    /** @param closer the character that ends the commands. @default - the end of the text */
    public scanCommands(closer?: string): void {
        const { text } = this;
        while (this.position < text.length) {
            const start = this.position;
            const character = this.take();
            if (character === closer) return;
            if (character === "'") this.position = this.find("'") + 1;
            else if (character === '"') this.scanText(text.length, '"');
            else if (character === "(") this.scanCommands(")");
            else if (character === "<") this.noteDocument(start);
            else if (character === "\n") this.scanDocuments();
            else if (character === "#" && /[\s;&|(]/.test(text[start - 1] ?? " ")) this.takeUntil(this.find("\n"));
            else this.scanExpansion(character);
        }
    }

    /** Text in which only expansions and backslashes are special. */
    private scanText(end: number, closer?: string): void {
        while (this.position < end) {
            const character = this.take();
            if (character === closer) return;
            if (character === "(" && closer === ")") this.scanText(end, ")");
            else this.scanExpansion(character);
        }
    }

    private scanExpansion(character: string): void {
        if (character === "\\") this.position += 1;
        else if (character === "`") this.scanCommands("`");
        else if (character === "$" && this.text[this.position] === "(") {
            this.position += 1;
            // In arithmetic, `<<` is a shift.
            if (this.text[this.position] === "(") this.scanText(this.text.length, ")");
            else this.scanCommands(")");
        }
    }

    private noteDocument(start: number): void {
        const [operator, dash, word] = HERE_DOCUMENT.exec(this.text.slice(start)) ?? [];
        if (operator === undefined || word === undefined || this.text[start - 1] === "<") return;
        this.documents.push({ word, stripsTabs: dash === "-" });
        this.position = start + operator.length;
    }

    private scanDocuments(): void {
        for (const { word, stripsTabs } of this.documents.splice(0)) {
            const delimiter = word.replace(/['"\\]/g, "");
            let end = this.position;
            for (const line of this.text.slice(end).split("\n")) {
                end += line.length + 1;
                if ((stripsTabs ? line.replace(/^\t+/, "") : line) === delimiter) break;
            }
            if (delimiter === word) this.scanText(end);
            this.position = end;
        }
    }

    private take(): string {
        this.expandable.add(this.position);
        this.position += 1;
        return this.text.charAt(this.position - 1);
    }

    private takeUntil(end: number): void {
        while (this.position < end) this.take();
    }

    private find(character: string): number {
        const index = this.text.indexOf(character, this.position);
        return index < 0 ? this.text.length : index;
    }
}

/** The positions outside single quotes and quoted here-documents that no backslash escapes. */
export function findExpandable(command: string): ReadonlySet<number> {
    const scanner = new Scanner(command);
    scanner.scanCommands();
    return scanner.expandable;
}
