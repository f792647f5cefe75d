/** Values that examples and templates have in place of real ones. Only the placeholder itself is shown, never the text around it. */
import type { Definition } from "../../definitions/files";
import { groupBy } from "../../common/groupBy";
import { type Issue, makeIssue } from "../../common/issue";
import { isObject, type JsonObject } from "../../common/json";
import type { Key } from "../../common/source/positions";
import { isCommandField } from "../../common/source/slips";

interface PlaceholderKind {
    readonly pattern: RegExp;
    readonly message: string;
    readonly fix: string;
    /** @default - it is looked for everywhere */
    readonly appliesTo?: (path: readonly Key[]) => boolean;
}

const fieldOf = (path: readonly Key[]): string => path.findLast((key) => typeof key === "string") ?? "";

/** A shell or a program may fill these in. */
const isExpanded = (path: readonly Key[]): boolean =>
    isCommandField(fieldOf(path)) || path.some((key) => /^(environment|flags|settings|arguments)$/.test(String(key)));

/** RFC 2606. Names in `.test` and `.localhost` are left alone: labs use them for real. */
const exampleDomain: PlaceholderKind = {
    pattern:
        /(?<![\w-])([\w-]+\.){0,8}(example\.(com|net|org)|(your|my)-?(domain|company)\.(com|net|org))(?!\.?[\w-])|(?<=:\/\/)([\w-]+\.){1,8}(example|invalid)(?!\.?[\w-])/i,
    message: "is a placeholder: the domain is an example domain",
    fix: "write the real name",
};

const exampleAddress: PlaceholderKind = {
    // RFC 5737 and RFC 3849.
    pattern: /(?<![\d.])(192\.0\.2|198\.51\.100|203\.0\.113)\.(\d+|\[[\d,-]+\])|\b2001:0?db8:[\da-f:]*/i,
    message: "is a placeholder: the address is reserved for documentation",
    fix: "write the real address",
};

/** No host has it. */
export const isExampleAddress = (address: string): boolean =>
    [exampleAddress, exampleDomain].some(({ pattern }) => pattern.test(address));

const everywhere: readonly PlaceholderKind[] = [
    exampleDomain,
    exampleAddress,
    {
        pattern: /\b(([\da-f]{1,8}?)\2{7,63}|(0123456789abcdef){4}|(1234567890abcdef){4})(?<=\b[\da-f]{64})\b/,
        message: "is a placeholder: no file has this checksum",
        fix: "remove it and run pulumi-mesos pin, or write what sha256sum prints for the file",
    },
    {
        pattern: /\b([\dx])\1{7}(-\1{4}){3}-[\da-fx]{12}\b|\b12345678-1234-[\da-f-]{22}\b/i,
        message: "is a placeholder: nothing has this id",
        fix: "write the real id; `openstack network list` and `openstack image list` print those of a cloud",
    },
    {
        pattern: /\bage1(\w)\1{57}\b/,
        message: "is a placeholder: no backup can be encrypted for this key",
        fix: "write the public key that age-keygen prints",
    },
    {
        pattern: /(?<![a-z\d])(change|replace)[-_]?(me|this)(?![a-z\d])|^(todo|tbd|fixme|x{3,}|\.{3}|…)$/i,
        message: "is a placeholder",
        fix: "write the real value; set a secret with pulumi-mesos config set --secret NAME",
    },
];

/** The field tables of definitions find the placeholders of templates themselves. */
const inStackFiles: readonly PlaceholderKind[] = [
    {
        ...exampleDomain,
        message: "is a placeholder: Mesos cannot be installed from there",
        fix: "use clusterd's published repository, or a package or tarball of your own: see docs/systems.md#mesos",
        appliesTo: (path) => path.includes("distribution"),
    },
    ...everywhere,
    {
        // dnf fills in its own variables.
        pattern:
            /\{\{ *[\w.|]+ *\}\}|\$\{(?!releasever|basearch|arch|secret:)[\w:-]+\}|^\$[A-Z_]+$|<[A-Za-z][\w -]*>|\bYOUR[_-][A-Z_-]+/,
        message: "is a placeholder: variables are not expanded here",
        fix: "write the value itself",
        appliesTo: (path) => path.length > 1 && !isExpanded(path),
    },
];

/** A warning whose path is still a list of keys. */
type Placeholder = Issue & { readonly keys: readonly Key[] };

function findKinds(kinds: readonly PlaceholderKind[], value: unknown, keys: readonly Key[]): Placeholder[] {
    if (Array.isArray(value)) return value.flatMap((item, index) => findKinds(kinds, item, [...keys, index]));
    if (isObject(value))
        return Object.entries(value).flatMap(([key, item]) =>
            key === "description" || key === "secure" ? [] : findKinds(kinds, item, [...keys, key]),
        );
    if (typeof value !== "string") return [];
    for (const { pattern, message, fix, appliesTo } of kinds) {
        const [found] = pattern.exec(value) ?? [];
        if (found !== undefined && appliesTo?.(keys) !== false)
            return [{ ...makeIssue("PLACEHOLDER", "", message, { value: found, fix }), keys }];
    }
    return [];
}

/** @param config of a stack file: the site and the stack's other values */
export const findStackPlaceholders = (config: JsonObject): Placeholder[] => findKinds(inStackFiles, config, []);

const formatKey = (key: Key): string => (typeof key === "number" ? `(${key})` : `/${key}`);

export const findDefinitionPlaceholders = ({ definition, source }: Definition): Issue[] =>
    findKinds(everywhere, definition, []).map(({ keys, ...issue }) => ({
        ...issue,
        path: source + keys.map(formatKey).join(""),
    }));

/** @param path of the field that names the script's file */
export const findScriptPlaceholders = (script: string, file: string, path: string): Issue[] =>
    findKinds(everywhere, script.replace(/^[ \t]*#.*/gm, "").split("\n"), []).map(({ keys, ...issue }) => ({
        ...issue,
        path,
        file,
        line: Number(keys[0]) + 1,
    }));

const MAX_LISTED_LINES = 20;

function listLines(lines: readonly number[]): string {
    const rest = lines.length > MAX_LISTED_LINES ? ` and ${lines.length - MAX_LISTED_LINES} more` : "";
    return `line${lines.length === 1 ? "" : "s"} ${lines.slice(0, MAX_LISTED_LINES).join(", ")}${rest}`;
}

/** One warning for each kind of placeholder in a file, which lists the other lines. */
export function mergePlaceholders(located: readonly Issue[]): Issue[] {
    const groups = groupBy(located, ({ file, message }) => JSON.stringify([file, message]));
    return [...groups.values()].map(([first, ...others]) => {
        const lines = [
            ...new Set(others.flatMap(({ line }) => (line === undefined || line === first.line ? [] : line))),
        ];
        if (lines.length === 0) return first;
        return { ...first, message: `${first.message} (more in ${listLines(lines.sort((a, b) => a - b))})` };
    });
}
