/** The errors of a refresh that failed, for a reader. Without credentials, a cloud has one for each of its resources. */
import { groupBy } from "../../common/groupBy";
import { sortNames, summarizeNames } from "../text";
import { failureSummary } from "./steps";

/** The resource's name and the first reason, as a bridged plugin reports them. */
const failedRead = /refreshing urn:.*::(.+?): \d+ errors? occurred:\s+\* (.+)/;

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
        ...others.map((message) => message.split("\n")[0] ?? ""),
        ...groups.map(
            ([reason, group]) => `${summarizeNames(sortNames(group.map(({ name }) => name)), "resources")}: ${reason}`,
        ),
    ];
}
