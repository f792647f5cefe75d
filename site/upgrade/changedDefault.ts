/** A field that the declaration leaves out, and whose default differs from what is deployed (docs/upgrading.md). */
import type { RecordedResource } from "../../clients/pulumiState";
import { type Issue, makeIssue } from "../../common/issue";
import { isObject, type Json } from "../../common/json";
import { formatPath } from "../fieldPath";
import type { Host } from "../plan/hosts";
import type { SiteConfig, SiteDeclaration } from "../schema";

export interface ChangedDefault {
    /** The keys that lead to the field. */
    readonly path: readonly string[];
    /** The value that keeps what is deployed. Writing it must restart nothing. */
    readonly keep: Json;
    /** The value to write for what a new site gets. */
    readonly safe: Json;
    /** Of the deployed value, as a clause: "metrics can fill the disk". @default - it is as good */
    readonly risk?: string;
    /** What the change would end, delete or lock out, after "would": "end the tasks on bm4". @default - nothing, so `up` applies it */
    readonly harm?: string;
}

export interface Upgrade {
    /** With today's defaults. Its shape is right, but it may have other faults. */
    readonly site: SiteConfig;
    /** As written. */
    readonly declared: SiteDeclaration;
    readonly hosts: ReadonlyMap<string, Host>;
    /** The site's part of the state, never empty. Secrets may be encrypted. */
    readonly resources: readonly RecordedResource[];
}

/** Judges by what is deployed, whichever version did that. It may return fields that are declared: these are dropped. */
export type Finder = (upgrade: Upgrade) => readonly ChangedDefault[];

export const isHarmful = ({ harm }: ChangedDefault): boolean => harm !== undefined;

/** Both YAML and TypeScript read it. */
function formatValue(value: Json): string {
    if (Array.isArray(value)) return `[${value.map(formatValue).join(", ")}]`;
    if (!isObject(value)) return JSON.stringify(value);
    const fields = Object.entries(value).map(([key, inner]) => formatLine(key, inner));
    return fields.length === 0 ? "{}" : `{ ${fields.join(", ")} }`;
}

const formatLine = (key: string, value: Json): string =>
    `${/^[A-Za-z_]\w*$/.test(key) ? key : JSON.stringify(key)}: ${formatValue(value)}`;

const INDENT = " ".repeat("    fix:     ".length);

/** The `fix` of an issue that offers both choices. @param section in which the line belongs. @default - the issue's path says it */
export const formatChoices = (keepLine: string, safeLine: string, section = ""): string =>
    [
        `add one of these lines${section === "" ? "" : ` under ${section}`}`,
        `to keep it:    ${keepLine}`,
        `to change it:  ${safeLine}`,
    ].join(`\n${INDENT}`);

const listChoices = ({ path, keep, safe }: ChangedDefault): string =>
    formatChoices(
        formatLine(path.at(-1) ?? "", keep),
        formatLine(path.at(-1) ?? "", safe),
        formatPath(path.slice(0, -1)),
    );

const describeDeployed = ({ keep, risk }: ChangedDefault): string =>
    `is not set, and is deployed as ${formatValue(keep)}${risk === undefined ? "" : `, so ${risk}`}`;

/** An error if the change does harm, otherwise a warning. */
export function describeChange(change: ChangedDefault): Issue {
    const { path, keep, safe, harm } = change;
    if (harm !== undefined) {
        const message = `${describeDeployed(change)}; its default would ${harm}`;
        return makeIssue("DEFAULT_CHANGED", formatPath(path), message, { fix: listChoices(change) });
    }
    const message = `${describeDeployed(change)}; up changes it to its default, ${formatValue(safe)}`;
    const fix = `none is needed; to keep it, add \`${formatLine(path.at(-1) ?? "", keep)}\``;
    return makeIssue("DEFAULT_APPLIED", formatPath(path), message, { fix });
}

/** The warning of a run that must not be refused. */
export function describeKept(change: ChangedDefault): Issue {
    const message = `${describeDeployed(change)}; this run keeps the deployed value, but you must set the field before the next up`;
    return makeIssue("DEFAULT_UNDECIDED", formatPath(change.path), message, { fix: listChoices(change) });
}
