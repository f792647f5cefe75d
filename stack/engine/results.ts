/** How a command of Pulumi has ended. */
import { formatCommand } from "../../common/commandText";
import { UserError } from "../../common/errors";
import type { ProcessOptions, ProcessResult } from "../../common/process";
import type { EngineEvent } from "../preview/events";
import { says } from "./formats";

/** Operations that change no resource, as in the engine's own summary (pkg/backend/display/diff.go of Pulumi). */
const UNCHANGED: readonly string[] = ["same", "read", "read-replacement", "discard"];

/** The number of resources that a deployment has changed. */
export function countChanges(events: readonly EngineEvent[]): number {
    const counts = events.flatMap(({ summaryEvent }) => Object.entries(summaryEvent?.resourceChanges ?? {}));
    return counts.reduce((sum, [operation, count]) => (UNCHANGED.includes(operation) ? sum : sum + count), 0);
}

/** Whether a run has updated its targets, and failed only because it must not delete other resources, which comes last. */
export function hasOnlyDeferredDeletions(events: readonly EngineEvent[]): boolean {
    const errors = events
        .flatMap(({ diagnosticEvent }) => (diagnosticEvent?.severity === "error" ? diagnosticEvent.message : []))
        .filter((message) => !says(message.trim(), "updateFailed"));
    return errors.length > 0 && errors.every((message) => says(message, "untargetedDeletion"));
}

export const isUnknownStack = ({ code, stderr }: ProcessResult): boolean => code !== 0 && says(stderr, "unknownStack");

/** A command without its options, for messages. */
export const titleOf = (args: readonly string[]): string =>
    ["pulumi", ...args.slice(0, 2).filter((word) => !word.startsWith("-"))].join(" ");

export function commandError(
    args: readonly string[],
    { code, stdout, stderr }: ProcessResult,
    options: Pick<ProcessOptions, "showOutput">,
): UserError {
    if (isUnknownStack({ code, stdout, stderr }))
        return new UserError(
            `this stack has not been deployed yet\n  fix: ${formatCommand("up")}; if its state is lost, see docs/runbooks/rescue.md`,
        );
    const printed = args.includes("--show-secrets") ? "" : stdout.toString();
    const output = options.showOutput === true ? "see the messages above" : `${printed}\n${stderr}`.trim();
    return new UserError(`${titleOf(args)}: exit status ${code}: ${output}`);
}
