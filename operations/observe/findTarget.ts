/** Finds what a question is about, from a whole name or a part of it. */
import { UsageError } from "../../common/errors";
import { findNearest } from "../../common/nearest";
import { compareNames } from "../../common/wording";
import type { Host } from "../../site/plan/hosts";
import { joinWords } from "./amounts";

export type TargetKind = "app" | "pod" | "job" | "agent" | "host" | "framework";

export interface Target<Kind extends string = Exclude<TargetKind, "agent">> {
    readonly kind: Kind;
    readonly name: string;
    /** Other names for it, e.g. an agent's host name in Mesos. @default - none */
    readonly aliases?: readonly string[];
}

const maxListed = 10;

const normalize = (name: string): string => name.toLowerCase().replace(/^\//, "").replace(/[ _]/g, "");
const namesOf = ({ name, aliases = [] }: Target<string>): string[] => [name, ...aliases].map(normalize);

/** How well a name fits a question; the first of these tests that any name passes decides. */
const tests: readonly ((name: string, query: string) => boolean)[] = [
    (name, query) => name === query,
    // The last part of an id, or the first part of a host name.
    (name, query) => name.endsWith(`/${query}`) || name.startsWith(`${query}.`),
    (name, query) => name.includes(query),
];

const describe = ({ kind, name }: Target<string>): string => `${kind} ${name}`;

function listTargets(targets: readonly Target<string>[]): string {
    const shown = targets.map(describe).sort(compareNames).slice(0, maxListed);
    const hidden = targets.length - shown.length;
    return `${shown.join(", ")}${hidden > 0 ? ` and ${hidden} more` : ""}`;
}

/** The targets that fit a name, or a part of one, best. */
export function matchTargets<T extends Target<string>>(query: string, targets: readonly T[]): T[] {
    const wanted = normalize(query);
    const isId = query.startsWith("/");
    const candidates = targets.filter(({ kind }) => !isId || kind === "app" || kind === "pod");
    for (const test of tests) {
        const matches = candidates.filter((one) => namesOf(one).some((name) => test(name, wanted)));
        if (matches.length > 0) return matches;
    }
    return [];
}

/** @returns a test that passes every host that {@link matchTargets} can find for the query */
export function mayMeanHost(query: string): (host: Pick<Host, "name" | "hostname" | "address">) => boolean {
    const wanted = normalize(query);
    if (query === "" || query.startsWith("/")) return () => false;
    return ({ name, hostname, address }) => normalize(`${name}/${hostname}/${address}`).includes(wanted);
}

/**
 * @param query a whole name, or a part that only one name has
 * @returns undefined when no name has this part
 * @throws {UsageError} when several have it
 */
export function findTarget<T extends Target<string>>(query: string, targets: readonly T[]): T | undefined {
    const matches = matchTargets(query, targets);
    if (matches.length <= 1) return matches[0];
    const hasKinds = new Set(matches.map(({ kind }) => kind)).size > 1;
    throw new UsageError(
        `"${query}" matches ${listTargets(matches)}: give the whole name${hasKinds ? ", or --kind" : ""}`,
    );
}

/** Whether the query is the target's whole name or the last part of its id, and not just any part. */
export const isNamedBy = (query: string, target: Target<string>): boolean =>
    namesOf(target).some((name) => name === normalize(query) || name.endsWith(`/${normalize(query)}`));

/**
 * The error for a name that nothing has.
 *
 * @param kinds what it might have been
 */
export function unknownTarget(
    query: string,
    targets: readonly Target<string>[],
    kinds: readonly string[] = ["app", "pod", "job", "host", "framework"],
): UsageError {
    const message = `there is no ${joinWords(kinds, "or")} "${query}"`;
    if (targets.length === 0) return new UsageError(message);
    const names = new Map(targets.flatMap((target) => namesOf(target).map((name) => [name, target] as const)));
    const lastParts = [...names.keys()].map((name) => [name.split("/").at(-1) ?? name, name] as const);
    const nearest = findNearest(normalize(query), [...names.keys(), ...lastParts.map(([part]) => part)]);
    const target = names.get(nearest ?? "") ?? names.get(new Map(lastParts).get(nearest ?? "") ?? "");
    const suggestion = target === undefined ? `there are ${listTargets(targets)}` : `did you mean ${describe(target)}?`;
    return new UsageError(`${message}; ${suggestion}`);
}
