/** How the commands write names, counts and sizes. */

const collator = new Intl.Collator("en", { numeric: true });

/** Natural order: `w9` before `w10`. */
export const compareNames = (a: string, b: string): number => collator.compare(a, b);

export const sortNames = (names: Iterable<string>): string[] => [...names].sort(compareNames);

/** `08` and `10` can be in the same brackets, but `8` and `08` cannot. */
const canShareBrackets = (a: string, b: string): boolean =>
    a.length === b.length || !(a.startsWith("0") || b.startsWith("0") || a === "" || b === "");

/** `01`, `02`, `03`, `05` as `01-03,05`. */
function formatNumbers(numbers: readonly string[]): string {
    const runs: { first: string; last: string }[] = [];
    for (const number of numbers) {
        const run = runs.at(-1);
        if (run !== undefined && Number(number) === Number(run.last) + 1) run.last = number;
        else runs.push({ first: number, last: number });
    }
    return runs.map(({ first, last }) => (first === last ? first : `${first}-${last}`)).join(",");
}

/** Names as ranges like those of the stack file: `bm1, alibuild[01-24]-data, alientest[02,06-07]`. */
export function formatNames(names: Iterable<string>): string {
    const groups: { readonly prefix: string; readonly suffix: string; readonly numbers: string[] }[] = [];
    for (const name of sortNames(new Set(names))) {
        const [, prefix = name, number = "", suffix = ""] = /^(.*?)(\d+)(\D*)$/.exec(name) ?? [];
        const group = groups.at(-1);
        const belongs = group?.prefix === prefix && group.suffix === suffix;
        if (belongs && canShareBrackets(group.numbers.at(-1) ?? "", number)) group.numbers.push(number);
        else groups.push({ prefix, suffix, numbers: [number] });
    }
    return groups
        .map(({ prefix, suffix, numbers }) =>
            numbers.length <= 2
                ? numbers.map((number) => `${prefix}${number}${suffix}`).join(", ")
                : `${prefix}[${formatNumbers(numbers)}]${suffix}`,
        )
        .join(", ");
}

/** Up to three names, or the number of names with their ranges: `24 hosts: alibuild[01-24]`. */
export function summarizeNames(names: readonly string[], noun = "hosts"): string {
    return names.length <= 3 ? sortNames(names).join(", ") : `${names.length} ${noun}: ${formatNames(names)}`;
}

/** `1 agent`, `2 agents`. */
export const formatCount = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? "" : "s"}`;

/** With one decimal place. */
export const toGiB = (mib: number): number => Math.round(mib / 102.4) / 10;

/** `120 MiB`, `3.5 GiB` */
export const formatMiB = (mib: number): string => (mib < 1024 ? `${Math.ceil(mib)} MiB` : `${toGiB(mib)} GiB`);

/** Pads the cells of each column to the same width. */
export function alignColumns(rows: readonly (readonly string[])[]): string[] {
    const widths = (rows[0] ?? []).map((_, column) =>
        rows.reduce((width, row) => Math.max(width, row[column]?.length ?? 0), 0),
    );
    return rows.map((row) =>
        row
            .map((cell, column) => cell.padEnd(widths[column] ?? 0))
            .join("  ")
            .trimEnd(),
    );
}

/** The first names of a long list, for a message. */
export const abbreviateList = (names: readonly string[]): readonly string[] =>
    names.length > 5 ? [...names.slice(0, 5), `and ${names.length - 5} more`] : names;

/** `45 s`, `12 min`, `3 h`, `2 days` */
export function formatDuration(seconds: number): string {
    if (seconds < 120) return `${Math.round(seconds)} s`;
    if (seconds < 7200) return `${Math.round(seconds / 60)} min`;
    return seconds < 172_800 ? `${Math.round(seconds / 3600)} h` : `${Math.round(seconds / 86_400)} days`;
}

export const capitalize = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);
