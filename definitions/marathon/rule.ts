import type { JsonObject } from "../../common/json";
import type { Findings } from "../finding";
import type { App } from "./normalizeApp";
import type { MarathonFacts } from "./server";

export interface RuleInput {
    /** As read from the declaration; may have deprecated fields. */
    readonly read: JsonObject;
    /** Its normal form. */
    readonly app: App;
    readonly server: MarathonFacts;
}

/** Checks what the field table of apps cannot express. */
export type Rule = (input: RuleInput, findings: Findings) => void;
