/** Follows a refusal for changed defaults, as an administrator would. */
import { Document, parse, parseDocument } from "yaml";
import type { RecordedResource } from "../../clients/pulumiState";
import { formatIssues, planSite } from "../../site";
import { parsePath } from "../../site/fieldPath";

const CHOICE =
    /(?:^ *(\w+ ".*")\n *)?(?:error|warning) DEFAULT_(?:CHANGED|UNDECIDED) at (\S+): .*\n.*\n *to keep it: +(.*)\n *to change it: +(.*)/gm;

export interface Choice {
    /** Such as `AgentPool "work"`. @default - a stack file declares the site */
    readonly component?: string;
    readonly path: readonly (string | number)[];
    readonly keep: unknown;
    readonly safe: unknown;
}

/** @param text what a command has printed */
export const readChoices = (text: string): Choice[] =>
    Array.from(text.matchAll(CHOICE), ([, component, field = "", keep = "", safe = ""]) => {
        const path = parsePath(field);
        const readValue = (line: string): unknown => (parse(line) as Record<string, unknown>)[path.at(-1) ?? ""];
        return { component, path, keep: readValue(keep), safe: readValue(safe) };
    });

/** @returns the text of the stack file with one line of each choice */
export function addLines(stackFile: string, choices: readonly Choice[], which: "keep" | "safe" = "keep"): string {
    const document = parseDocument(stackFile);
    for (const choice of choices)
        document.setIn(["config", "pulumi-mesos:site", ...choice.path], document.createNode(choice[which]));
    return document.toString({ lineWidth: 0 });
}

const MAKE = `
const merge = (args, [key, ...rest], value) => ({ ...args, [key]: rest.length === 0 ? value : merge(args?.[key], rest, value) });
const make = (Component, lines, name, args) => new Component(name, lines.reduce((all, line) => merge(all, ...line), args));`;

/** @returns the JavaScript of a program, in which each component has its keeping lines */
export function addArguments(program: string, choices: readonly Choice[]): string {
    const edited = program.replaceAll(/new (\w+)\(("[^"]+")/g, (_, type: string, name: string) => {
        const sectionLength = { ComponentSite: 0, AgentPool: 2 }[type] ?? 1;
        const own = choices.filter(({ component }) => component === `${type} ${name}`);
        return `make(${type}, ${JSON.stringify(own.map(({ path, keep }) => [path.slice(sectionLength), keep]))}, ${name}`;
    });
    return `${MAKE}\n${edited}`;
}

/** The declaration with the lines that `up` would ask for on this state. */
export function decide<T>(config: T, resources: readonly RecordedResource[], which: "keep" | "safe" = "keep"): T {
    const result = planSite(config, () => resources);
    if ("plan" in result) return config;
    const document = new Document(config, { aliasDuplicateObjects: false });
    for (const choice of readChoices(formatIssues(result.issues)))
        document.setIn(choice.path, document.createNode(choice[which]));
    return document.toJS() as T;
}
