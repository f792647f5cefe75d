/** Hosts with the same changes, as one entry. */
import { escapePattern } from "../../common/formats/pattern";
import { groupBy } from "../../common/groupBy";
import { sortNames } from "../../common/wording";
import type { HostChange } from "./hostChanges";

type IndividualField = "host" | "address" | "turn" | "role" | "protect";

export interface HostGroup extends Omit<HostChange, IndividualField> {
    readonly hosts: readonly string[];
    /** Whether the texts contain HOST and ADDRESS in place of names and addresses. */
    readonly folded: boolean;
}

export function omit<T extends object, K extends keyof T>(value: T, ...keys: readonly K[]): Omit<T, K> {
    const copy = { ...value };
    for (const key of keys) Reflect.deleteProperty(copy, key);
    return copy;
}

const sharedFields = (change: HostChange): Omit<HostChange, IndividualField> =>
    omit(change, "host", "address", "turn", "role", "protect");

/** Replaces whole occurrences: not `bm1` in `bm10`, and not `10.0.0.1` in `10.0.0.1.5`. */
function replaceName(text: string, name: string, placeholder: string): string {
    if (name === "") return text;
    return text.replace(new RegExp(`(?<![\\w.-])${escapePattern(name)}(?![\\w-]|\\.\\d)`, "g"), placeholder);
}

/** The change as JSON, without the host's own name and address. */
function generalize(change: HostChange): string {
    const { host, address } = change;
    return JSON.stringify(sharedFields(change), (_key, value: unknown) =>
        typeof value === "string" ? replaceName(replaceName(value, address, "ADDRESS"), host, "HOST") : value,
    );
}

/** @returns groups in the order of their first hosts */
export const groupHosts = (changes: readonly HostChange[]): HostGroup[] =>
    Array.from(groupBy(changes, generalize), ([text, group]) => ({
        ...(group.length > 1 ? (JSON.parse(text) as Omit<HostChange, IndividualField>) : sharedFields(group[0])),
        hosts: sortNames(group.map(({ host }) => host)),
        folded: group.length > 1,
    }));
