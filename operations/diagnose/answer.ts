/** The answer of `why`: how a thing is, the reasons for that, and what would help. */
import { createColors } from "picocolors";

export interface Reason {
    /** Stable, for programs, e.g. "quota". */
    readonly code: string;
    /** Sentences. */
    readonly text: string;
    /** What the servers report, one line each. @default - the text contains it */
    readonly evidence?: readonly string[];
    /** What would help. @default - nothing has to be done */
    readonly fix?: string;
    /** The field of the site's declaration that the fix changes. @default - none */
    readonly field?: string;
}

export interface Answer {
    readonly version: 1;
    /** A `TargetKind`, "quota", "alert", or what a workload calls its work. */
    readonly kind: string;
    readonly name: string;
    /** `unknown`: the servers that know it could not be read. */
    readonly state: "asDeclared" | "wrong" | "unknown";
    /** One sentence. */
    readonly summary: string;
    /** The most important one first. */
    readonly reasons: readonly Reason[];
    /** Facts that are no reason, but may explain something that happened earlier. */
    readonly notes: readonly string[];
}

type AnswerParts = Pick<Answer, "kind" | "name" | "summary"> & Partial<Pick<Answer, "reasons" | "notes" | "state">>;

/** Without reasons, it is as declared. */
export const makeAnswer = ({ kind, name, summary, reasons = [], notes = [], state }: AnswerParts): Answer => ({
    version: 1,
    kind,
    name,
    state: state ?? (reasons.length === 0 ? "asDeclared" : "wrong"),
    summary,
    reasons,
    notes,
});

const maxEvidence = 6;

function formatReason({ text, evidence = [], fix }: Reason): string[] {
    const hidden = evidence.length - maxEvidence;
    return [
        "",
        text,
        ...evidence.slice(0, hidden === 1 ? undefined : maxEvidence).map((line) => `    ${line}`),
        ...(hidden > 1 ? [`    … and ${hidden} more; --json shows all`] : []),
        ...(fix === undefined ? [] : [`  fix: ${fix}`]),
    ];
}

const colors = { asDeclared: "green", wrong: "red", unknown: "yellow" } as const;

/**
 * For a terminal: the summary, then a paragraph for each reason.
 * @param hasColors whether to color the summary
 */
export function formatAnswer({ state, summary, reasons, notes }: Answer, hasColors = false): string {
    const title = createColors(hasColors)[colors[state]](summary);
    return [title, ...reasons.flatMap(formatReason), ...(notes.length === 0 ? [] : ["", ...notes])].join("\n");
}

/** 0: as declared; 1: something is wrong; 3: the servers could not be read. */
export const exitStatusOf = ({ state }: Answer): number => ({ asDeclared: 0, wrong: 1, unknown: 3 })[state];
