import fc from "fast-check";
import { renderText } from "../../../../cli/reportText";
import { codeBlock, listItem, strong, tableBlock } from "../../../../operations/report/pageBlocks";
import { renderHtml } from "../../../../operations/report/renderHtml";

const plain = { columns: 200, hasColors: false };

test("any name appears as it is, in lists and tables", () => {
    const names = fc.stringMatching(/^[a@\\`*_[\]<>|#&-]{1,8}( [a|*]{1,3})?$/);
    fc.assert(
        fc.property(names, (name) => {
            expect(renderText([listItem(strong(name), ` ${name}`)], plain)).toBe(`- ${name} ${name}\n`);
            expect(renderText([tableBlock(["a", "b"], [[name, name]])], plain)).toContain(`\n${name}  ${name}\n`);
        }),
        { seed: 1 },
    );
});

test("lines of a file are not read as Markdown, and cannot control the terminal", () => {
    const page = [codeBlock(["```", "</details>", "+**a**\u001b[2J"], "diff")];
    expect(renderText(page, { ...plain, hasColors: true })).toBe(
        "  ```\n  </details>\n  \u001b[32m+**a**[2J\u001b[39m\n",
    );
});

test("a browser gets lists and diffs, but no tags from names or files", () => {
    const page = [listItem(strong("<a>")), listItem("b"), codeBlock(["+<script>"], "diff")];
    expect(renderHtml("title", page)).toContain(
        "<ul><li><strong>&lt;a&gt;</strong></li>\n<li>b</li></ul>\n<pre><ins>+&lt;script&gt;</ins></pre>",
    );
});
