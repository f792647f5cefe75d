/**
 * Writes the stack file's JSON Schema, the reference pages and the picture of the lab.
 *
 *     node bin/generate.js [--check]    `--check` only compares; exit status 1: a file is out of date
 */
import { createTree } from "./tree";
import { PassingVerb, type Verb } from "./verb";

type Row = readonly [string, string];

const code = (text: string): string => `\`${text}\``;

function renderTable(head: Row, rows: readonly Row[]): string[] {
    const renderRow = (cells: Row): string => `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`;
    return rows.length === 0 ? [] : [[head, ["---", "---"] as const, ...rows].map(renderRow).join("\n")];
}

/** Pulumi's own commands have no section: Pulumi has their help. */
function renderName(verb: Verb): string {
    const words = verb.path.slice(1);
    return verb instanceof PassingVerb ? code(words.join(" ")) : `[${code(words.join(" "))}](#${words.join("-")})`;
}

/** @returns the paragraphs for a verb and all verbs below it */
function renderVerb(verb: Verb): string[] {
    const help = verb.createHelp();
    const subverbs = verb.listSubverbs();
    const options = help.visibleOptions(verb).filter(({ long }) => long !== "--help");
    return [
        verb.parent === null
            ? "# Commands\n\n<!-- Written by `npm run generated` from cli/tree.ts. -->"
            : `## ${verb.path.slice(1).join(" ")}`,
        `\`\`\`\n${help.commandUsage(verb)}\n\`\`\``,
        verb.description(),
        ...renderTable(
            ["verb", "what it does"],
            subverbs.map((subverb) => [renderName(subverb), subverb.summary()]),
        ),
        ...renderTable(
            ["argument or option", "meaning"],
            [
                ...help
                    .visibleArguments(verb)
                    .map((argument): Row => [code(argument.name()), help.argumentDescription(argument)]),
                ...options.map((option): Row => [code(option.flags), help.optionDescription(option)]),
            ],
        ),
        ...renderTable(["exit status", "meaning"], Object.entries(verb.exitStatuses)),
        ...subverbs.filter((subverb) => !(subverb instanceof PassingVerb)).flatMap(renderVerb),
    ];
}

/** docs/commands.md, from the command tree. */
const renderCommandReference = (root: Verb): string => `${renderVerb(root).join("\n\n")}\n`;

async function main(): Promise<void> {
    const { generateFiles } = await import("./site/command");
    process.exitCode = generateFiles(renderCommandReference(createTree()), process.argv.includes("--check"));
}

void main();
