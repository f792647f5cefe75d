/** Fits the sections of a page into a limited size. */
import { formatMarkdown } from "./markdownText";
import { type Block, heading, listItem } from "./pageBlocks";

/** A part of a section that is shown as a whole, in its short form, or not at all. */
export interface Piece {
    readonly text: Block;
    /** One line. @default - there is no short form */
    readonly short?: Block;
}

export interface Section {
    readonly title: string;
    readonly pieces: readonly Piece[];
}

interface FittedSections {
    readonly blocks: readonly Block[];
    /** Titles of sections that are not complete. */
    readonly incomplete: readonly string[];
}

export const toPieces = (texts: readonly Block[]): Piece[] => texts.map((text) => ({ text }));

/** Bytes as Markdown, with the empty line before them. */
export const sizeOf = (blocks: readonly Block[]): number => Buffer.byteLength(formatMarkdown(blocks)) + 1;

const costOf = (block: Block): number => sizeOf([block]);

/** Bytes for the line "- … N more" of a section, with N up to six digits. */
const moreLineBytes = 16;

/** Chooses the text of each piece: first all short forms that fit, then the whole texts of the first pieces. */
function choosePieces(sections: readonly Section[], maxBytes: number): Map<Piece, Block> {
    const texts = new Map<Piece, Block>();
    let free = maxBytes;
    for (const { title, pieces } of sections) {
        free -= costOf(heading(3, title)) + moreLineBytes;
        for (const piece of pieces) {
            const short = piece.short ?? piece.text;
            if (costOf(short) > free) break;
            free -= costOf(short);
            texts.set(piece, short);
        }
    }
    for (const [piece, short] of texts) {
        const added = costOf(piece.text) - costOf(short);
        if (added > free) continue;
        free -= added;
        texts.set(piece, piece.text);
    }
    return texts;
}

/** When the sections are too long, the details of the first pieces are kept, and the last pieces are left out. */
export function fitSections(sections: readonly Section[], maxBytes: number): FittedSections {
    const whole = sections.flatMap(({ title, pieces }) => [heading(3, title), ...pieces.map(({ text }) => text)]);
    if (sizeOf(whole) <= maxBytes) return { blocks: whole, incomplete: [] };
    const texts = choosePieces(sections, maxBytes);
    const fitted = sections.flatMap(({ title, pieces }) => {
        const shown = pieces.flatMap((piece) => texts.get(piece) ?? []);
        const missing = pieces.length - shown.length;
        if (shown.length === 0) return [];
        return [heading(3, title), ...shown, ...(missing === 0 ? [] : [listItem(`… ${missing} more`)])];
    });
    const isIncomplete = ({ pieces }: Section): boolean => pieces.some((piece) => texts.get(piece) !== piece.text);
    return { blocks: fitted, incomplete: sections.filter(isIncomplete).map(({ title }) => title) };
}
