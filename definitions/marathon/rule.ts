import type { Findings } from "../finding";
import type { MarathonFacts } from "./server";
import type { ParsedApp } from "./parsed";

/** The normal form of an app or a pod, for its rules. */
export type CheckedDefinition = ParsedApp & { readonly id: string };

export interface RuleInput {
    /** As read from the declaration; may have deprecated fields. */
    readonly read: ParsedApp;
    /** Its normal form. */
    readonly app: CheckedDefinition;
    readonly server: MarathonFacts;
}

/** Checks what the field table of apps cannot express. */
export type Rule = (input: RuleInput, findings: Findings) => void;
