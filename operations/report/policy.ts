/** Which reports fail, by `--fail-on`. */
import { dangerKinds, listLosses } from "./dangers/danger";
import type { ChangeReport } from "./report";

export const policyWords = ["refused", "loss", "change", "drift", "unseen", "never"] as const;
export type PolicyWord = (typeof policyWords)[number] | (typeof dangerKinds)[number];

/** @param text words separated by commas */
export function parsePolicy(text: string): { words: readonly PolicyWord[] } | { unknown: readonly string[] } {
    const words = text
        .split(",")
        .map((word) => word.trim())
        .filter((word) => word !== "");
    const known: readonly string[] = [...policyWords, ...dangerKinds];
    const unknown = words.filter((word) => !known.includes(word));
    return unknown.length > 0 ? { unknown } : { words: words as PolicyWord[] };
}

/** @returns the reasons why the report fails */
export function findFailures(report: ChangeReport, words: readonly PolicyWord[]): string[] {
    if (words.includes("never")) return [];
    const found = new Set(report.dangers.map(({ kind }) => kind));
    const losses = new Set(listLosses(report.dangers).map(({ kind }) => kind));
    const reasons: Partial<Record<PolicyWord, string | false>> = {
        refused: report.verdict === "refused" && "the preview was refused",
        change: report.verdict === "changes" && "there are changes",
        loss: losses.size > 0 && `dangers: ${[...losses].join(", ")}`,
        drift: (report.drift?.length ?? 0) > 0 && "there is drift",
        unseen: report.unseen.length > 0 && "some hosts or APIs were not checked",
    };
    for (const kind of found) reasons[kind] ??= `danger: ${kind}`;
    return Object.entries(reasons).flatMap(([word, reason]) =>
        reason && words.includes(word as PolicyWord) ? [reason] : [],
    );
}
