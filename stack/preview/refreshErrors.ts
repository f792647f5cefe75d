/** The errors of a refresh that failed, for a reader. Without credentials, a cloud has one for each of its resources. */
import { summarizeMessage } from "../../common/errors";
import { groupBy } from "../../common/groupBy";
import { sortNames, summarizeNames } from "../../common/wording";
import { failureSummary } from "./steps";

/** The resource's name and the first reason, as a bridged plugin reports them. */
const failedRead = /refreshing urn:.*::(.+?): \d+ errors? occurred:\s+\* (.+)/;

/** The OpenStack plugin fails on an instance that is in rescue, suspended or being resized. */
const UNREADABLE_STATE = "Invalid power_state";

/** @returns the URNs of the instances whose state has failed the refresh */
export const findUnreadableInstances = (messages: readonly string[]): string[] =>
    messages.flatMap((message) =>
        message.includes(UNREADABLE_STATE) ? (/refreshing (urn:\S+): /.exec(message)?.[1] ?? []) : [],
    );

const addAdvice = (reason: string, names: readonly string[]): string =>
    reason.startsWith(UNREADABLE_STATE)
        ? `${reason}; changes to the instance may be missing from this preview. Make the instance active again, or give \`up --refresh\` the option \`--exclude '**::${names.join()}'\``
        : reason;

export function describeRefreshErrors(messages: readonly string[]): string[] {
    const failures = messages.flatMap((message) => {
        const [, name, reason] = failedRead.exec(message) ?? [];
        return name === undefined || reason === undefined ? [] : [{ name, reason }];
    });
    const groups = Array.from(groupBy(failures, ({ reason }) => reason));
    // The plugin also logs each reason, with a place in its source.
    const others = messages.filter(
        (message) => message !== failureSummary && !groups.some(([reason]) => message.includes(reason)),
    );
    return [
        ...others.map(summarizeMessage),
        ...groups.map(
            ([reason, group]) =>
                `${summarizeNames(sortNames(group.map(({ name }) => name)), "resources")}: ${addAdvice(
                    reason,
                    group.map(({ name }) => name),
                )}`,
        ),
    ];
}
