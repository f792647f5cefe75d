/**
 * Placeholders in commands. Their values need no quotes, so they are written into the command as they are, which works inside any quotes.
 * `${seed}` is left to the shell, which has each value as a variable too.
 */
import { locateInShell } from "../../../common/formats/shellSyntax";
import type { Stage } from "./stages";

export const PLACEHOLDERS: Readonly<Record<Stage["kind"], readonly string[]>> = {
    job: ["seed", "events", "job", "output"],
    each: ["input", "output"],
    merge: ["inputs", "output"],
};

export const RELEASE_PLACEHOLDERS = ["release", "reference"];

interface Use {
    readonly name: string;
    readonly before: string;
    readonly after: string;
    /** Whether the shell would expand a variable in its place. */
    readonly isExpandable: () => boolean;
    /** It is written as `${NAME}`. */
    readonly isVariable: boolean;
}

/** @param hasRelease without one, `{release}` and `{reference}` are ordinary text */
function listUses(command: string, hasRelease = false): Use[] {
    const placeAt = locateInShell(command);
    const names = [...Object.values(PLACEHOLDERS).flat(), ...(hasRelease ? RELEASE_PLACEHOLDERS : [])];
    return Array.from(command.matchAll(new RegExp(`\\{(${names.join("|")})\\}`, "g")), (match) => {
        const [text, name = ""] = match;
        const before = command.slice(0, match.index);
        const after = command.slice(match.index + text.length);
        // `$$` is the shell's process id.
        const isVariable = /(?<!\$)(?:\$\$)*\$$/.test(before);
        return { name, before, after, isExpandable: () => placeAt(match.index).isExpandable, isVariable };
    });
}

export const listPlaceholders = (command: string, hasRelease = false): string[] => [
    ...new Set(listUses(command, hasRelease).flatMap(({ name, isVariable }) => (isVariable ? [] : name))),
];

/** Names that are written as `${NAME}` where the shell leaves that as it is, such as in single quotes. */
export const listQuotedVariables = (command: string): string[] =>
    listUses(command).flatMap(({ name, isVariable, isExpandable }) => (isVariable && !isExpandable() ? name : []));

/** The value itself would change the syntax in `all={inputs}`, `echo {seed}>file` and `$prefix{seed}`. */
const needsVariable = ({ name, before, after, isExpandable }: Use): boolean =>
    (name === "inputs" || /^\d*[<>]/.test(after) || /\$\w+$/.test(before)) && isExpandable();

/** @returns texts, with the name of a value between each two. They expect each value in the shell's variable `_NAME`. */
export function compileCommand(command: string, hasRelease = false): string[] {
    const parts: string[] = [];
    let text = "";
    let position = 0;
    for (const use of listUses(command, hasRelease).filter(({ isVariable }) => !isVariable)) {
        text += use.before.slice(position);
        position = command.length - use.after.length;
        if (needsVariable(use)) {
            text += `\${_${use.name}}`;
        } else {
            parts.push(text, use.name);
            text = "";
        }
    }
    return [...parts, text + command.slice(position)];
}

/** The same command with variables where they are needed, so that it keeps its meaning when a part of it is quoted for `eval`. */
export const insertVariables = (command: string, hasRelease = false): string =>
    compileCommand(command, hasRelease)
        .map((part, index) => (index % 2 === 1 ? `{${part}}` : part))
        .join("");

function overwritesVariable({ name, before }: Use): boolean {
    const assignment = String.raw`(?:^|[;&(\n]|\bexport )\s*${name}=(?!"?\{${name}\}"?[\s;&])[^;&\n]*[;&\n]`;
    return new RegExp(String.raw`${assignment}|\bfor ${name} in\b[^]*\bdo\b`).test(before);
}

/** Whether versions up to 1.2, which wrote `$seed` for `{seed}`, ran this command with wrong values. */
export const wasMisread = (command: string): boolean =>
    listUses(command).some(
        (use) => !use.isExpandable() || use.isVariable || /^\w/.test(use.after) || overwritesVariable(use),
    );
