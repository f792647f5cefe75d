/** Where a text of a definition probably has passwords. A harmless value that is taken for one costs little. */
import { isObject, type Json } from "../../common/json";
import type { Key } from "../../common/source/positions";
import { findRandomTexts, isJumbled, type Span } from "./randomTexts";

export interface Field {
    readonly text: string;
    readonly path: readonly Key[];
    /** The text before it, in a list. */
    readonly previous: string;
}

const SECRET_WORD =
    /(pass(word|wd|phrase)?|pwd|secret|token|credentials?|(api|access|private|secret)_?key|basic_?auth|auth_basic|webhook|authorization)(?![a-z])|(^|_)pw(_|$)|(^|_)(pat|sig|signature|cookie)$|._(key|auth|salt)$/;
/** Such a name says where the password is, or how it is used. */
const ABOUT_SECRET = /_(file|path|dir|ttl|timeout|length|stdin)$/;
/** The password itself is elsewhere, or there is none. */
const NO_PASSWORD = /^(|true|false|[|>][+-]?|\$[A-Z_][A-Z\d_]*|\$[{(].*)$/;
/** Maps whose keys the author has chosen. */
const FREE_MAPS: readonly Key[] = ["env", "environment", "labels", "options"];

/** Checks compare the other fields with each other and with the site, and cannot read secrets. */
export const isFreeText = ({ path }: Field): boolean =>
    FREE_MAPS.includes(path.at(-2) ?? "") ||
    /(^|\/)(cmd|description|uri|path|args\/\d+|command\/.+|parameters\/\d+\/value)$/.test(path.join("/"));

/** The one rule for variables, labels, options, headers and keys of embedded files. */
function isSecretName(name: string): boolean {
    const words = name.replace(/^-+/, "").replace(/[.-]/g, "_");
    const spellings = [words, words.replace(/(?<=[a-z\d])(?=[A-Z])/g, "_")].map((one) => one.toLowerCase());
    return spellings.some((one) => SECRET_WORD.test(one)) && !spellings.some((one) => ABOUT_SECRET.test(one));
}

const QUOTED = String.raw`"((?:[^"\\]|\\.)+)"|'([^']+)'|\\"(.+?)\\"`;
const VALUE = String.raw`(?:${QUOTED}|((?:\\[^"]|[^\s"';&|])+))`;
const SCHEME = "(?:Basic|Bearer|Token) ";
const SAME_COMMAND = String.raw`\b[^\n;|&]{0,500}?`;

/** The first pattern ends where the second one begins. Its group is the name. */
const NAMED_FORMS = [
    [String.raw`(?<![\w.-])([\w.-]+)(?:=| = |\\?["']: *(?=\\?["'])|: +)(?:${SCHEME})?`, VALUE],
    [String.raw`(?<![\w.-])(x-[\w-]+):`, VALUE],
    [String.raw`(?<![\w.-])(--?[\w.-]+) +(?!-)`, VALUE],
    // A line of YAML or INI.
    [String.raw`^[ \t]*([\w.-]+)(?::| =) +(?:${SCHEME})?`, String.raw`([^\s"'](?:.*\S)?)`],
].map(([name = "", value = ""]) => [new RegExp(name, "gim"), new RegExp(value, "dy")] as const);

/** Each group is a password. */
const OTHER_FORMS = [
    String.raw`://[^\s:/@]*:(?!x-oauth-basic@)([^\s/]+)@`,
    String.raw`https?://([^\s:/@]{8,})(?::|:x-oauth-basic)?@`,
    String.raw`(?:://hooks\.slack\.com/\w+|://[^\s/]+(?:/api)?/(?:web)?hook(?:s|b2))/([\w/@-]{12,})`,
    String.raw`[Aa]uthorization: *\w+ ${VALUE}`,
    String.raw`\bcurl${SAME_COMMAND} (?:-[a-zA-Z]*u ?|--(?:proxy-)?user )(?:"[^":]*:([^"]+)"|'[^':]*:([^']+)'|[^\s:"']*:${VALUE})`,
    String.raw`\b(?:mysql|mariadb)\w*${SAME_COMMAND} -p${VALUE}`,
    String.raw`\b(?:sshpass -p|docker login${SAME_COMMAND} -p|redis-cli${SAME_COMMAND} -a) ${VALUE}`,
].map((source) => new RegExp(source, "dg"));

const listGroups = (match: RegExpExecArray | null): Span[] =>
    match?.indices?.slice(1).filter((span): span is [number, number] => Boolean(span)) ?? [];

const findInText = (text: string): Span[] => [
    ...OTHER_FORMS.flatMap((pattern) => [...text.matchAll(pattern)].flatMap(listGroups)),
    ...NAMED_FORMS.flatMap(([names, value]) =>
        [...text.matchAll(names)].flatMap(({ 0: before, 1: name = "", index }) => {
            value.lastIndex = index + before.length;
            return isSecretName(name) ? listGroups(value.exec(text)) : [];
        }),
    ),
];

/** Where a password begins that lasts to the end of the text, because no shell splits it. */
function findStart({ text, path, previous }: Field): number | undefined {
    if (FREE_MAPS.includes(path.at(-2) ?? "") && isSecretName(String(path.at(-1)))) return 0;
    if (/^-[\w.-]+$/.test(previous) && isSecretName(previous) && !text.startsWith("--")) return 0;
    if (/^(-u|--user)$/.test(previous) && /^[^:]+:(?!\d+$)/.test(text)) return text.indexOf(":") + 1;
    const name = /^([\w.-]+)=/.exec(text)?.[1] ?? "";
    const isOneWord = path.at(-3) === "parameters" || (typeof path.at(-1) === "number" && name.startsWith("-"));
    return isOneWord && isSecretName(name) ? name.length + 1 : undefined;
}

function findRandom(field: Field): Span[] {
    const { text, path } = field;
    // A generated password may have any punctuation.
    if (FREE_MAPS.includes(path.at(-2) ?? "") && !/^-|\s|:\/\//.test(text) && isJumbled(text))
        return [[0, text.length]];
    return isFreeText(field) ? findRandomTexts(text) : [];
}

/** The spans may overlap. */
export function findPasswords(field: Field): Span[] {
    const { text } = field;
    if (text.includes("PRIVATE KEY-----")) return [[0, text.length]];
    const start = findStart(field);
    const spans: Span[] = start === undefined ? [] : [[start, text.length]];
    const named = [...spans, ...findInText(text)].filter((span) => !NO_PASSWORD.test(text.slice(...span)));
    return [...named, ...findRandom(field)];
}

export function mapTexts(
    value: Json,
    change: (field: Field) => string,
    path: readonly Key[] = [],
    previous = "",
): Json {
    if (typeof value === "string") return change({ text: value, path, previous });
    if (Array.isArray(value))
        return value.map((item, index) => {
            const before = value[index - 1];
            return mapTexts(item, change, [...path, index], typeof before === "string" ? before : "");
        });
    if (!isObject(value)) return value;
    return Object.fromEntries(
        Object.entries(value).map(([key, item]) => [key, mapTexts(item, change, [...path, key])]),
    );
}
