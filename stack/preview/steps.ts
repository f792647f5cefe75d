/** Reads a preview from the engine's events: what happens to each resource, and the provider's messages and facts about it. */
import { nameOf, stackOf } from "../../clients/pulumiUrn";
import { groupBy } from "../../common/groupBy";
import type { LoggedFact } from "../../provider/facts";
import { findPending } from "../../provider/pending";
import { splitRecorded } from "../../provider/unfinishedReason";
import type { Selection } from "../deploy/deployment";
import {
    type Diagnostic,
    type EngineEvent,
    factOf,
    type PolicyViolation,
    removeFormatting,
    type ResourceState,
    type StepMetadata,
} from "./events";

export type Change = "same" | "create" | "update" | "delete" | "replace";

/** What happens to one resource. */
export interface Step {
    readonly change: Change;
    readonly urn: string;
    readonly type: string;
    readonly name: string;
    readonly before?: ResourceState;
    readonly after?: ResourceState;
    /** Paths of all properties that differ. */
    readonly paths: readonly string[];
    /** Paths of the properties that cause a replacement. */
    readonly replacing: readonly string[];
    /** The provider's messages about the change, for display only. */
    readonly messages: readonly string[];
    readonly facts: readonly LoggedFact[];
}

/** The result of refreshing one resource. */
export interface RefreshedResource {
    readonly urn: string;
    readonly name: string;
    readonly type: string;
    readonly gone: boolean;
    /** Paths of all properties that differ from the state. */
    readonly paths: readonly string[];
    /** The provider's messages, such as the reason why the resource could not be read. */
    readonly messages: readonly string[];
    readonly facts: readonly LoggedFact[];
    readonly before?: ResourceState;
    readonly after?: ResourceState;
}

export interface Preview {
    readonly stack: string;
    /** The stack's `pulumi-mesos:site`, as the engine passes it. */
    readonly site: unknown;
    readonly steps: readonly Step[];
    /** Undefined for a preview without a refresh. */
    readonly refreshed: readonly RefreshedResource[] | undefined;
    /** With this, `up` reads the site as this preview did. @default - it is a recorded one */
    readonly selection?: Selection;
    /** Errors that ended the refresh early. */
    readonly refreshErrors?: readonly string[];
    readonly errors: readonly Diagnostic[];
    /** Warnings about the whole stack, not about a resource. */
    readonly warnings: readonly string[];
    /** Those of all resources and of the program. */
    readonly facts: readonly LoggedFact[];
    readonly violations: readonly PolicyViolation[];
    readonly failed: boolean;
    /** Outputs of the stack. */
    readonly outputs: { readonly before: unknown; readonly after: unknown };
}

/** The engine's last error, which names no reason. */
export const failureSummary = "preview failed";

/** Whether the preview ended early, so that resources are missing. A preview that violates a policy is complete. */
export const isPartial = ({ failed, errors }: Pick<Preview, "failed" | "errors">): boolean =>
    failed && errors.some(({ message }) => message !== failureSummary);

const changes: Readonly<Record<string, Change>> = {
    same: "same",
    create: "create",
    update: "update",
    delete: "delete",
    replace: "replace",
    "create-replacement": "replace",
    "delete-replaced": "replace",
    import: "create",
};

const stackType = "pulumi:pulumi:Stack";

function parseSite(config: Readonly<Record<string, string>> = {}): unknown {
    const text = Object.entries(config).find(([key]) => key.endsWith(":site"))?.[1];
    try {
        return text === undefined ? undefined : JSON.parse(text);
    } catch {
        return undefined;
    }
}

const mergePaths = (known: readonly string[] = [], added: readonly string[] = []): string[] =>
    [...new Set([...known, ...added])].sort();

/** A replacement consists of several events. The first state before it and the last state after it count. */
function mergeStep(known: Step | undefined, metadata: StepMetadata): Step {
    const { op, urn, type, old, new: next, keys, detailedDiff } = metadata;
    // What an interrupted `--replace` has left is the declared resource itself, so the plugin keeps it.
    if (
        op === "delete-replaced" &&
        type.startsWith("mesos:") &&
        known !== undefined &&
        known.change !== "replace" &&
        known.before?.id === old?.id
    )
        return known;
    const after = op === "delete-replaced" ? known?.after : (next ?? known?.after);
    return {
        change: known?.change === "replace" ? "replace" : (changes[op] ?? "same"),
        urn,
        type,
        name: nameOf(urn),
        before: known?.before ?? old ?? undefined,
        after: op === "delete" ? undefined : after,
        paths: mergePaths(known?.paths, Object.keys(detailedDiff ?? {})),
        replacing: mergePaths(known?.replacing, keys ?? []),
        messages: [],
        facts: [],
    };
}

const readRefreshed = ({ urn, type, old, new: next, detailedDiff }: StepMetadata): RefreshedResource => ({
    urn,
    type,
    name: nameOf(urn),
    gone: !next || (next.id === "" && old?.id !== ""),
    paths: Object.keys(detailedDiff ?? {}).sort(),
    messages: [],
    facts: [],
    before: old ?? undefined,
    after: next ?? undefined,
});

const isAboutStack = ({ urn = "" }: Diagnostic): boolean => urn === "" || urn.includes(`::${stackType}::`);

const metadataOf = ({ resourcePreEvent, resOutputsEvent, resOpFailedEvent }: EngineEvent): StepMetadata | undefined =>
    (resourcePreEvent ?? resOutputsEvent ?? resOpFailedEvent)?.metadata;

interface LogEntry extends Diagnostic {
    readonly isRefreshing: boolean;
}

const findFacts = (entries: readonly LogEntry[]): (LogEntry & { readonly fact: LoggedFact })[] =>
    entries.flatMap((entry) => {
        const fact = factOf(entry);
        return fact === undefined ? [] : { ...entry, fact: { ...fact, message: removeFormatting(fact.message) } };
    });

/** The engine refreshes resources whose last change is unfinished or pending, even when the others are not checked. */
const isAlwaysRefreshed = ({ before }: RefreshedResource): boolean =>
    (before?.initErrors ?? []).length > 0 ||
    splitRecorded(before?.outputs ?? {}).reason !== undefined ||
    wasPending(before);

export const wasPending = (state: ResourceState | undefined): boolean => findPending(state?.outputs) !== undefined;

const keyOf = ({ isRefreshing, urn = "" }: Pick<LogEntry, "isRefreshing" | "urn">): string => `${isRefreshing} ${urn}`;

export function readPreview(events: readonly EngineEvent[]): Preview {
    const steps = new Map<string, Step>();
    const refreshed = new Map<string, RefreshedResource>();
    const stackStates: StepMetadata[] = [];
    const diagnostics: LogEntry[] = [];
    // The engine refreshes all resources before the program runs.
    let isRefreshing = false;
    for (const event of events) {
        const { resOutputsEvent, diagnosticEvent } = event;
        const metadata = metadataOf(event);
        if (metadata !== undefined) {
            const { urn, type, op } = metadata;
            isRefreshing = op === "refresh";
            if (isRefreshing && resOutputsEvent !== undefined) refreshed.set(urn, readRefreshed(metadata));
            else if (!isRefreshing && type === stackType) stackStates.push(metadata);
            else if (!isRefreshing) steps.set(urn, mergeStep(steps.get(urn), metadata));
        }
        if (diagnosticEvent !== undefined && diagnosticEvent.ephemeral !== true)
            diagnostics.push({ ...diagnosticEvent, message: removeFormatting(diagnosticEvent.message), isRefreshing });
    }
    const messages = groupBy(
        diagnostics.filter(({ severity }) => ["warning", "info", "info#err"].includes(severity)),
        keyOf,
    );
    const factEntries = findFacts(diagnostics);
    const factsByResource = groupBy(factEntries, keyOf);
    const facts = factEntries.map(({ fact }) => fact);
    const addMessages = <Resource extends { readonly urn: string }>(resource: Resource, duringRefresh: boolean) => {
        const key = keyOf({ isRefreshing: duringRefresh, urn: resource.urn });
        return {
            ...resource,
            messages: [...new Set(messages.get(key)?.map(({ message }) => message))],
            facts: factsByResource.get(key)?.map(({ fact }) => fact) ?? [],
        };
    };
    const isRefreshed = Array.from(refreshed.values()).some((resource) => !isAlwaysRefreshed(resource));
    const errors = diagnostics.filter(({ severity }) => severity === "error");
    // Such a warning comes with one job or schedule, but is about other jobs.
    const missedRuns = facts.filter(({ kind }) => kind === "missedRun").map(({ message }) => message);
    const warnings = diagnostics.filter(
        (diagnostic) =>
            diagnostic.severity === "warning" && (isAboutStack(diagnostic) || missedRuns.includes(diagnostic.message)),
    );
    const config = events.find(({ preludeEvent }) => preludeEvent !== undefined)?.preludeEvent?.config;
    return {
        stack: stackOf(events.flatMap((event) => metadataOf(event)?.urn ?? [])[0] ?? ""),
        site: parseSite(config),
        steps: Array.from(steps.values(), (step) => addMessages(step, false)),
        refreshed: isRefreshed ? Array.from(refreshed.values(), (resource) => addMessages(resource, true)) : undefined,
        errors,
        warnings: [...new Set(warnings.map(({ message }) => message))],
        facts,
        violations: events.flatMap(({ policyEvent }) =>
            policyEvent === undefined ? [] : [{ ...policyEvent, message: removeFormatting(policyEvent.message) }],
        ),
        failed: errors.length > 0 || events.some(({ summaryEvent }) => summaryEvent?.result === "failed"),
        outputs: {
            before: stackStates.find(({ old }) => old?.outputs !== undefined)?.old?.outputs,
            after: stackStates.findLast(({ new: next }) => next?.outputs !== undefined)?.new?.outputs,
        },
    };
}

/** Those that the stack's sites declare in `confirm`. */
export const listConsents = ({ facts }: Pick<Preview, "facts">): string[] =>
    facts.flatMap((fact) => (fact.kind === "consents" ? fact.consents : [])).sort();
