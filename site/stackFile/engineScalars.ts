/**
 * Unquoted values as the engine reads them: a mixture of YAML 1.1 and 1.2. The rules are those of `resolve.go` in gopkg.in/yaml.v3,
 * and of `resource/config/object.go` in Pulumi's Go SDK.
 */

export type ScalarValue = string | number | boolean | null;

const timePattern = /^(\d{4})-(\d\d?)-(\d\d?)(?:([Tt]| +)(\d\d?):(\d\d?):(\d\d?)(?:[.,](\d+))?(Z|[+-]\d\d:\d\d)?)?$/;

/** The engine passes a time on as Go prints it: `2027-01-31 22:00:00 +0000 UTC`. */
function readTime(text: string): string | undefined {
    const match = timePattern.exec(text);
    if (match === null) return undefined;
    const [, year, month, day, separator = "", hour, minute, second, digits = "", zone] = match;
    if (/t/i.test(separator) !== (zone !== undefined)) return undefined;
    const pad = (part = ""): string => part.padStart(2, "0");
    const date = [year, month, day].map((part) => pad(part)).join("-");
    const clock = [hour, minute, second].map((part) => pad(part)).join(":");
    const time = new Date(`${date}T${clock}Z`);
    if (Number.isNaN(time.getTime()) || !time.toISOString().startsWith(date)) return undefined;
    const fraction = `.${digits.slice(0, 9)}`.replace(/\.?0*$/, "");
    const offset = (zone ?? "").replace(":", "");
    return `${date} ${clock}${fraction} ${/[1-9]/.test(offset) ? `${offset} ${offset}` : "+0000 UTC"}`;
}

/** Turns a time as the engine passes it on back into ISO 8601; any other text stays as it is. */
export function restoreTime(text: string): string {
    return text
        .replace(/^([\d-]{10}) ([\d:.]+) \+0000 \S+$/, "$1T$2Z")
        .replace(/^([\d-]{10}) ([\d:.]+) ([+-]\d\d)(\d\d) \S+$/, "$1T$2$3:$4");
}

function readNumber(text: string): number | undefined {
    if (/^([+-]?\.(inf|Inf|INF)|\.(nan|NaN|NAN))$/.test(text)) return NaN;
    if (!/^[\d+.-]/.test(text)) return undefined;
    const plain = text.replace(text.startsWith(".") ? /(?<=\d)_(?=\d)/g : /_/g, "");
    const unsigned = plain.replace(/^[+-]/, "");
    const prefixed = unsigned.replace(/^0(?=[0-7]+$)/, "0o");
    const isPrefixed = /^0[box]\w+$/i.test(prefixed) && Number(prefixed) < 2 ** 64;
    if (!isPrefixed && !/^(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i.test(unsigned)) return undefined;
    const size = Number(isPrefixed ? prefixed : unsigned);
    if (!Number.isFinite(size)) return undefined;
    return plain.startsWith("-") ? 0 - size : size;
}

/** @returns NaN for the numbers that the engine refuses */
export function readPlainScalar(text: string): ScalarValue {
    if (/^(~|null|Null|NULL|)$/.test(text)) return null;
    if (/^(true|True|TRUE)$/.test(text)) return true;
    if (/^(false|False|FALSE)$/.test(text)) return false;
    return readTime(text) ?? readNumber(text) ?? text;
}
