/** Whatever `init` writes as a comment works once the `#` is removed, and `pin` has run. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { exampleAnswers } from "../../../cli/init/answers";
import { renderStack } from "../../../cli/init/files";
import { addPins, findUnpinned } from "../../../cli/pin/sources";
import { sha256 } from "../../../operations/rescue/manifest";
import { planSite, planSiteWork } from "../../../site";
import { parseStack } from "../../../site/load";

const root = mkdtempSync(join(tmpdir(), "init-comments-"));
afterAll(() => rmSync(root, { recursive: true }));

beforeAll(() => {
    for (const folder of ["apps", "jobs"]) mkdirSync(join(root, folder));
    writeFileSync(join(root, "apps", "web.yaml"), "{id: /web, cmd: sleep 100, cpus: 0.1, mem: 32}");
    writeFileSync(join(root, "jobs", "tidy.yaml"), '{id: tidy, run: {cmd: "true", cpus: 0.1, mem: 32, disk: 0}}');
});

/** Consecutive comments that are settings. Sentences begin with a capital. */
const listBlocks = (text: string): string[] => text.match(/(^ +# +[a-z][\w-]*:( .*)?\n)+/gm) ?? [];

function uncomment(text: string, blocks: readonly string[]): string {
    const active = blocks.reduce((result, block) => result.replace(block, block.replace(/^( +)# /gm, "$1")), text);
    const pins = findUnpinned(active).map((found) => ({ ...found, sha256: sha256(found.source) }));
    return addPins(active, pins);
}

/** @returns the ids of the apps and jobs, if there is neither an error nor a warning */
function check(text: string): string[] {
    const stack = parseStack(text);
    expect([...stack.issues, ...stack.warnings]).toEqual([]);
    const result = planSite(stack.config);
    if ("issues" in result) throw new Error(JSON.stringify(result.issues));
    const planned = planSiteWork(result.site, result.plan, root, stack.values);
    if ("issues" in planned) throw new Error(JSON.stringify(planned.issues));
    expect([...result.plan.warnings, ...planned.work.warnings]).toEqual([]);
    const { apps, jobs } = planned.work.summary;
    return [...apps, ...jobs].map(({ id }) => id);
}

describe.each([
    ["the examples", {}],
    ["real addresses", { masters: ["10.0.0.1", "10.0.0.2", "10.0.0.3"], agents: ["10.0.0.4"] }],
])("%s", (_, answers) => {
    const text = renderStack({ name: "new", ...exampleAnswers, ...answers });
    const blocks = listBlocks(text);

    test.each(blocks)("alone:\n%s", (block) => {
        check(uncomment(text, [block]));
        const added = parseStack(uncomment(text, [block])).findPlaceholders();
        expect(added).toHaveLength(parseStack(text).findPlaceholders().length);
    });

    test("all together", () => {
        expect(check(uncomment(text, blocks))).toEqual(["/web", "tidy"]);
    });
});

test("all together on a single host", () => {
    const text = renderStack({ name: "new", ...exampleAnswers, masters: ["10.0.0.1"], agents: ["10.0.0.1"] });
    expect(planSite(parseStack(uncomment(text, listBlocks(text))).config)).toHaveProperty("plan");
});

test.each(["010", "1e3", "true", "2027-01-31"])("the name %s stays a text", (name) => {
    expect(parseStack(renderStack({ name, ...exampleAnswers })).config).toMatchObject({ cluster: name });
});
