/** How the page stays short. */
import { fitSections, type Section } from "../../../../operations/report/fitSections";
import { changedLines } from "../../../../operations/report/lineDiff";
import { formatMarkdown } from "../../../../operations/report/markdownText";
import { listItem, paragraph } from "../../../../operations/report/pageBlocks";

const acls = (principals: string): string =>
    [
        '{ "permissive": false,',
        '  "run_tasks": [',
        `    ${principals}`,
        "  ],",
        '  "view": [',
        "    all",
        "  ] }",
        "",
    ].join("\n");

test("a changed line is shown with the line that it belongs to", () => {
    expect(changedLines(acls("nobody"), acls("all"))).toEqual(['   "run_tasks": [', "-    nobody", "+    all"]);
    expect(changedLines("A=1\nB=2\nC=3\n", "A=1\nB=3\nC=3\nD=4\n")).toEqual(["-B=2", "+B=3", "+D=4"]);
    // A parent that is new itself is shown once.
    expect(changedLines("a:\n", "a:\nb:\n  c: 1\n")).toEqual(["+b:", "+  c: 1"]);
    expect(changedLines("a", "a\n")).toEqual(["(the line break at the end)"]);
    expect(changedLines("a\n", "a\n")).toEqual([]);
});

const details = (name: string): Section["pieces"][number] => ({
    text: paragraph(name.repeat(320)),
    short: listItem(name),
});
const page: readonly Section[] = [
    { title: "Dangers", pieces: [{ text: listItem("lost") }] },
    { title: "Hosts", pieces: ["a", "b", "c"].map(details) },
    { title: "Capacity", pieces: [{ text: paragraph("| 1 |") }, { text: paragraph("Enough.") }] },
];

test("details are left out before sections, and incomplete sections are named", () => {
    const whole = fitSections(page, 10_000);
    expect(whole.incomplete).toEqual([]);
    const { blocks, incomplete } = fitSections(page, 900);
    expect(Buffer.byteLength(formatMarkdown(blocks))).toBeLessThanOrEqual(900);
    expect(incomplete).toEqual(["Hosts"]);
    expect(formatMarkdown(blocks)).toBe(formatMarkdown(whole.blocks).replace(/c{320}/, "- c"));
});

test("on a very short page, the first pieces remain, and the missing ones are counted", () => {
    const list: Section = {
        title: "Dangers",
        pieces: Array.from({ length: 50 }, (_, i) => ({ text: listItem(`danger ${i}`) })),
    };
    const { blocks, incomplete } = fitSections([list, ...page.slice(1)], 200);
    expect(Buffer.byteLength(formatMarkdown(blocks))).toBeLessThanOrEqual(200);
    expect(formatMarkdown(blocks)).toMatch(/^### Dangers\n\n- danger 0\n.*- … \d+ more\n$/s);
    expect(incomplete).toEqual(["Dangers", "Hosts", "Capacity"]);
});
