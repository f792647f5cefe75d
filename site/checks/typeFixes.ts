/** What to write instead of a value of the wrong type. */
import { isObject } from "../../common/json";
import { suggestQuoting } from "../../common/source/slips";
import { convertAmount } from "../../common/units";
import { hideUrlCredentials } from "../../common/urlCredentials";

/** The items of `a,b,c` or `a b c`. Commas within a range do not separate. */
export const splitList = (text: string): string[] => text.match(/(?:\[[^\]]*\]|\{[^}]*\}|[^\s,;])+/g) ?? [];

/** Whether YAML reads it as this text without quotation marks. */
const isPlain = (item: string): boolean => /^[a-z][\w./-]*$/i.test(item) && !/^(true|false|null)$/i.test(item);

export const formatList = (items: readonly string[]): string =>
    `[${items.map((item) => (isPlain(item) ? item : JSON.stringify(item))).join(", ")}]`;

function suggestNumber(field: string, text: string): string {
    const conversion = convertAmount(field, text);
    if (conversion !== undefined) return "fix" in conversion ? conversion.fix : String(conversion.amount);
    if (/^\d+(\.\d+)?$/.test(text)) return `${Number(text)}, without quotation marks`;
    return "write it without a unit or separators of thousands, and with a point before decimals";
}

/** @param types of JSON Schema that the field allows */
export function suggestType(field: string, value: unknown, types: readonly string[]): string | undefined {
    if (isObject(value) && "secure" in value)
        return "write it in plain text: only the Pulumi engine can decrypt a `secure` value inside the site's declaration";
    if (typeof value !== "string") {
        const otherTypes = typeof value === "object" ? ["array", "object"] : ["boolean"];
        const isText = types.includes("string") && !types.some((type) => otherTypes.includes(type));
        return isText ? suggestQuoting(value) : undefined;
    }
    if (types.includes("boolean") && /^(y|yes|on|true)$/i.test(value)) return "true";
    if (types.includes("boolean") && /^(n|no|off|false)$/i.test(value)) return "false";
    if (types.includes("number") || types.includes("integer")) return suggestNumber(field, value);
    if (!types.includes("array")) return undefined;
    // Mesos writes ranges of ports in brackets, and a whole list may have been quoted.
    const items = /^\s*\[(.*)\]\s*$/.exec(value)?.[1] ?? value;
    return formatList(splitList(hideUrlCredentials(/^[^[]*\]/.test(items) ? value : items)));
}
