/**
 * The engine's events, as `pulumi preview --event-log FILE` writes them: one JSON object for each line
 * (sdk/go/common/apitype/events.go in Pulumi). Only fields that a report needs are declared.
 */
import { secretText } from "../../clients/pulumiState";
import type { JsonObject } from "../../common/json";
import { decodeFact, type LoggedFact } from "../../provider/facts";

export interface ResourceState {
    readonly type: string;
    readonly urn: string;
    readonly id?: string;
    readonly parent?: string;
    /** It is not a component. */
    readonly custom?: boolean;
    readonly protect?: boolean;
    readonly retainOnDelete?: boolean;
    /** Why the last change is unfinished. */
    readonly initErrors?: readonly string[];
    readonly inputs?: JsonObject;
    readonly outputs?: JsonObject;
}

export interface StepMetadata {
    /** Such as `create`, `create-replacement` or `refresh`. */
    readonly op: string;
    readonly urn: string;
    readonly type: string;
    readonly old?: ResourceState | null;
    readonly new?: ResourceState | null;
    /** Paths of the properties that cause a replacement. */
    readonly keys?: readonly string[] | null;
    /** By path of each property that differs. */
    readonly detailedDiff?: Readonly<Record<string, unknown>> | null;
}

export interface Diagnostic {
    readonly urn?: string;
    readonly message: string;
    readonly severity: string;
    readonly ephemeral?: boolean;
}

export interface PolicyViolation {
    readonly resourceUrn?: string;
    readonly message: string;
    readonly policyName: string;
    readonly enforcementLevel: string;
}

export interface EngineEvent {
    readonly preludeEvent?: { readonly config: Readonly<Record<string, string>> };
    readonly resourcePreEvent?: { readonly metadata: StepMetadata };
    readonly resOutputsEvent?: { readonly metadata: StepMetadata; readonly planning?: boolean };
    readonly resOpFailedEvent?: { readonly metadata: StepMetadata };
    readonly diagnosticEvent?: Diagnostic;
    readonly policyEvent?: PolicyViolation;
    readonly summaryEvent?: {
        readonly result?: string;
        /** Numbers of resources, by operation. */
        readonly resourceChanges: Readonly<Record<string, number>>;
    };
}

/** The key that marks a secret value (sdk/v3/go/common/resource/sig in Pulumi). */
const signatureKey = "4dabf18193072939515e22adb298388d";

function maskSecret(_key: string, value: unknown): unknown {
    return typeof value === "object" && value !== null && signatureKey in value ? secretText : value;
}

/**
 * Parses an event log and masks all secrets in it. The last line is ignored if it is incomplete.
 *
 * @throws {Error} when another line is not JSON
 */
export function parseEvents(text: string): EngineEvent[] {
    const lines = text.split("\n").filter((line) => line.trim() !== "");
    return lines.flatMap((line, index) => {
        try {
            return [JSON.parse(line, maskSecret) as EngineEvent];
        } catch {
            if (index === lines.length - 1) return [];
            throw new Error(`line ${index + 1} of the event log is not JSON: ${line.slice(0, 80)}`);
        }
    });
}

/** Removes the engine's colour tags and escape characters. */
export function removeFormatting(message: string): string {
    return message
        .replace(/<\{%[^%]*%\}>/g, "")
        .replaceAll("\u001b", "")
        .trim();
}

/** @returns undefined for a diagnostic that is not a fact */
export const factOf = ({ severity, message }: Diagnostic): LoggedFact | undefined =>
    severity === "debug" ? decodeFact(removeFormatting(message)) : undefined;
