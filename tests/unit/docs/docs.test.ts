/** What the documents say can be done: links lead somewhere, commands and their options exist, settings are those of the schema. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join, normalize } from "node:path";
import Ajv from "ajv/dist/2020";
import { parseAllDocuments } from "yaml";
import { createTree } from "../../../cli/tree";
import { PassingVerb, type Verb } from "../../../cli/verb";

interface Document {
    readonly path: string;
    readonly text: string;
}

const markdownIn = (folder: string, recursive: boolean): string[] =>
    readdirSync(folder, { recursive, encoding: "utf8" })
        .filter((name) => name.endsWith(".md"))
        .map((name) => join(folder, name));

const documents: readonly Document[] = [
    ...markdownIn(".", false),
    ...["docs", "lab", "examples"].flatMap((folder) => markdownIn(folder, true)),
].map((path) => ({ path, text: readFileSync(path, "utf8") }));

/** Fenced blocks of a document, with the language that they say they are in. */
const blocks = (text: string): { language: string; code: string }[] =>
    [...text.matchAll(/^```(\w*)\n([\s\S]*?)^```/gm)].map(([, language = "", code = ""]) => ({ language, code }));

/** Anchors as forges make them of headings, and those that are written down. */
function anchorsOf(text: string): Set<string> {
    const headings = [...text.replace(/^```[\s\S]*?^```/gm, "").matchAll(/^#+ (.*)$/gm)].map(([, title = ""]) =>
        title
            .replace(/<[^>]*>/g, "")
            .trim()
            .toLowerCase()
            .replace(/[^\p{L}\p{N}\s_-]/gu, "")
            .replaceAll(" ", "-"),
    );
    return new Set([...headings, ...[...text.matchAll(/<a id="([^"]+)">/g)].map(([, id = ""]) => id)]);
}

function deadLinks({ path, text }: Document): string[] {
    const prose = text.replace(/^```[\s\S]*?^```/gm, "").replace(/`[^`\n]*`/g, "");
    return [...prose.matchAll(/\]\(([^)\s]+)\)/g)]
        .map(([, link = ""]) => link)
        .filter((link) => !/^[a-z]+:/.test(link))
        .filter((link) => {
            const [file = "", anchor] = link.split("#");
            const target = normalize(join(dirname(path), file));
            if (file !== "" && !existsSync(target)) return true;
            return anchor !== undefined && !anchorsOf(file === "" ? text : readFileSync(target, "utf8")).has(anchor);
        });
}

const { scripts } = JSON.parse(readFileSync("package.json", "utf8")) as { scripts: Record<string, string> };

// The build defines it.
Object.assign(globalThis, { PULUMI_MESOS_VERSION: "0" });
const tree = createTree();

const optionsBelow = (verb: Verb): string[] => [
    "--help",
    ...verb.options.flatMap(({ long }) => long ?? []),
    ...verb.listSubverbs().flatMap(optionsBelow),
];

function unknownOptions(name: string | undefined, args: string): string[] {
    const verb = tree.findSubverb(name);
    if (verb === undefined || verb instanceof PassingVerb) return [];
    return (args.match(/(?<= )--[a-z][\w-]*/g) ?? []).filter((option) => !optionsBelow(verb).includes(option));
}

function unknownCommands({ text }: Document): string[] {
    const inScripts = [...text.matchAll(/\bnpm run (?:-s )?([\w:-]+)((?: +[^\n#`|&;)]+)?)/g)].flatMap(
        ([, script = "", rest = ""]) => {
            if (scripts[script] === undefined) return [`npm run ${script}`];
            const verb = /pulumi-mesos\.m?js (\w+)/.exec(scripts[script])?.[1];
            return unknownOptions(verb, rest).map((option) => `npm run ${script} -- ${option}`);
        },
    );
    const inVerbs = [...text.matchAll(/\bpulumi-mesos (\w+)( [^\n#`|&;)]+)/g)].flatMap(([, verb = "", rest = ""]) =>
        unknownOptions(verb, rest).map((option) => `pulumi-mesos ${verb} ${option}`),
    );
    return [...inScripts, ...inVerbs];
}

const whole = JSON.parse(readFileSync("schema/site.schema.json", "utf8")) as {
    $defs?: object;
    properties: { config: { properties: { "pulumi-mesos:site": { properties: Record<string, unknown> } } } };
};
const schema = { $defs: whole.$defs ?? {}, ...whole.properties.config.properties["pulumi-mesos:site"] };
const validate = new Ajv({ strict: false, allErrors: true, verbose: true, validateFormats: false }).compile(schema);

const isMap = (value: unknown): value is Record<string, unknown> =>
    typeof value === "object" && value !== null && !Array.isArray(value);

/** Declarations of sites, whole or in part, in a block of YAML. */
const sitesIn = (code: string): Record<string, unknown>[] =>
    parseAllDocuments(code).flatMap((one) => {
        expect(one.errors).toEqual([]);
        const value: unknown = one.toJS();
        if (!isMap(value)) return [];
        const config = isMap(value["config"]) ? value["config"]["pulumi-mesos:site"] : undefined;
        if (isMap(config)) return [config];
        return Object.keys(value).every((key) => key in schema.properties) ? [value] : [];
    });

function unknownSettings({ text }: Document): string[] {
    return blocks(text)
        .filter(({ language }) => language === "yaml")
        .flatMap(({ code }) => sitesIn(code))
        .flatMap((site) => {
            validate(site);
            return (
                (validate.errors ?? [])
                    // An example shows a part, and "…" where the rest is the reader's.
                    .filter(({ keyword }) => !["required", "anyOf", "oneOf", "if"].includes(keyword))
                    // The other variant of a field that may also be `false`.
                    .filter(
                        ({ schemaPath, data }) =>
                            !/\/anyOf\/0\/(type|const)$/.test(schemaPath) ||
                            typeof data !== "object" ||
                            !/backup/.test(schemaPath),
                    )
                    .filter(
                        ({ params, data }) =>
                            !JSON.stringify([params, typeof data === "string" ? data : ""]).includes("…"),
                    )
                    .map(({ instancePath, message }) => `${instancePath}: ${message ?? ""}`)
            );
        });
}

const faultsIn = (document: Document): string[] =>
    [deadLinks, unknownCommands, unknownSettings].flatMap((find) =>
        find(document).map((fault) => `${document.path}: ${fault}`),
    );

test("what documents name is there", () => {
    expect(documents.length).toBeGreaterThan(20);
    expect(documents.flatMap(faultsIn)).toEqual([]);
});

/** Comments and messages name pages by their path from the project's folder, or by a relative link. A bare `docs/NAME.md` may be Mesos' own. */
function deadReferences({ path, text }: Document): string[] {
    return [...text.matchAll(/(?<![\w/.])((?:\.\.\/)*)docs\/[\w/-]+\.md(#[\w-]+)?/g)]
        .filter(([link]) => /^\.|#|runbooks/.test(link))
        .flatMap(([link, up]) => deadLinks({ path: up ? path : "README.md", text: `[](${link})` }))
        .map((link) => `${path}: ${link}`);
}

test("the pages and headings that the sources name are there", () => {
    const { include } = JSON.parse(readFileSync("tsconfig.json", "utf8")) as { include: string[] };
    const sources = include
        .filter((name) => name !== "tests")
        .flatMap((name) =>
            name.includes(".")
                ? name
                : readdirSync(name, { recursive: true, encoding: "utf8" }).map((file) => join(name, file)),
        )
        .filter((path) => /\.(ts|mjs)$/.test(path));
    expect(sources.flatMap((path) => deadReferences({ path, text: readFileSync(path, "utf8") }))).toEqual([]);
    const text = "[a](../docs/reference.md#none), docs/runbooks/none.md, docs/reference.md#masters";
    expect(deadReferences({ path: "cli/a.ts", text })).toHaveLength(2);
});

/** `processes/components/types` compiles that example. */
test("the README's program is the example's, apart from the gaps that it marks", () => {
    const squeeze = (text: string): string => text.replaceAll(/\s/g, "");
    const [sample, ...others] = blocks(readFileSync("README.md", "utf8")).filter(({ language }) => language === "ts");
    expect([sample?.code, others]).toEqual([expect.stringContaining("new ComponentSite"), []]);
    const pieces = (sample?.code ?? "").split("// …").map((piece) => squeeze(piece).replaceAll(/\W/g, "\\$&"));
    expect(squeeze(readFileSync("examples/components/index.ts", "utf8"))).toMatch(new RegExp(pieces.join(".+")));
});

test("what is not there is found", () => {
    const text = `# Here
[no file](none.md), [no heading](#there), [a heading](#here)
\`\`\`
npm run nothing
npm run -s demo -- --nonsense
pulumi-mesos adopt --check --nonsense
\`\`\`
\`\`\`yaml
pools: { a: { colour: red, cgroupsRoot: 1, hosts: ["…"] } }
\`\`\`
`;
    expect(faultsIn({ path: "README.md", text })).toEqual([
        "README.md: none.md",
        "README.md: #there",
        "README.md: npm run nothing",
        "README.md: npm run demo -- --nonsense",
        "README.md: pulumi-mesos adopt --nonsense",
        "README.md: /pools/a: must NOT have additional properties",
        "README.md: /pools/a/cgroupsRoot: must be string",
    ]);
});
