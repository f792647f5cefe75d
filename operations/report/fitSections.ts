/** Fits the sections of a page into a limited size. */
import { joinMarkdown, markdown, type Markdown } from "./markdownText";

/** A part of a section that is shown as a whole, in its short form, or not at all. */
export interface Piece {
    readonly text: Markdown;
    /** One line. @default - there is no short form */
    readonly short?: Markdown;
}

export interface Section {
    readonly title: string;
    readonly pieces: readonly Piece[];
}

interface FittedSections {
    readonly text: Markdown;
    /** Titles of sections that are not complete. */
    readonly incomplete: readonly string[];
}

export const toPieces = (texts: readonly Markdown[]): Piece[] => texts.map((text) => ({ text }));

export const sizeOf = ({ source }: Markdown): number => Buffer.byteLength(source);

const isListItem = (text: Markdown | undefined): boolean => /^- .*$/.test(text?.source ?? "");

/** Puts an empty line between pieces, but not between the items of a list. */
function renderSection(title: string, texts: readonly Markdown[]): Markdown {
    const lines = texts.flatMap((text, index) =>
        isListItem(text) && isListItem(texts[index - 1]) ? [text] : ["", text],
    );
    return texts.length === 0 ? markdown`` : markdown`\n### ${title}\n${joinMarkdown(lines, "\n")}\n`;
}

/** With the empty line before it. */
const costOf = (text: Markdown): number => sizeOf(text) + 2;

/** Bytes for the line "- … N more" of a section, with N up to six digits. */
const moreLineBytes = 16;

/** Chooses the text of each piece: first all short forms that fit, then the whole texts of the first pieces. */
function choosePieces(sections: readonly Section[], maxBytes: number): Map<Piece, Markdown> {
    const texts = new Map<Piece, Markdown>();
    let free = maxBytes;
    for (const { title, pieces } of sections) {
        free -= sizeOf(renderSection(title, [markdown``])) + moreLineBytes;
        for (const piece of pieces) {
            const short = piece.short ?? piece.text;
            if (costOf(short) > free) break;
            free -= costOf(short);
            texts.set(piece, short);
        }
    }
    for (const [piece, short] of texts) {
        const added = sizeOf(piece.text) - sizeOf(short);
        if (added > free) continue;
        free -= added;
        texts.set(piece, piece.text);
    }
    return texts;
}

/** When the sections are too long, the details of the first pieces are kept, and the last pieces are left out. */
export function fitSections(sections: readonly Section[], maxBytes: number): FittedSections {
    const complete = sections.map(({ title, pieces }) =>
        renderSection(
            title,
            pieces.map(({ text }) => text),
        ),
    );
    const whole = joinMarkdown(complete, "");
    if (sizeOf(whole) <= maxBytes) return { text: whole, incomplete: [] };
    const texts = choosePieces(sections, maxBytes);
    const fitted = sections.map(({ title, pieces }) => {
        const shown = pieces.flatMap((piece) => texts.get(piece) ?? []);
        const missing = pieces.length - shown.length;
        if (shown.length === 0) return "";
        return renderSection(title, missing === 0 ? shown : [...shown, markdown`- … ${missing} more`]);
    });
    const isIncomplete = ({ pieces }: Section): boolean => pieces.some((piece) => texts.get(piece) !== piece.text);
    return { text: joinMarkdown(fitted, ""), incomplete: sections.filter(isIncomplete).map(({ title }) => title) };
}
