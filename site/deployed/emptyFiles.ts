/** An editor or a full disk can leave a file of apps or jobs empty, which must not remove what it declared. */
import { makeIssue } from "../../common/issue";
import type { WorkReport } from "../plan/workItems";
import { isWork, recordedId, type StackState } from "./state";

/** The state does not say which file declared what, so every removal counts. @returns empty if there is none */
function describeRemovals(declaredIds: readonly string[], state: StackState | undefined): string {
    if (state === undefined || state.isOutdated === true) return "";
    const removed = state
        .resources()
        ?.filter((resource) => isWork(resource) && /:(Marathon|Metronome)Work\$/.test(resource.urn))
        .map(recordedId)
        .filter((id) => !declaredIds.includes(id));
    return removed?.join(", ") ?? "whatever it declared";
}

/** @param declaredIds of all apps, pods and jobs */
export function checkEmptyFiles(
    files: readonly string[],
    declaredIds: readonly string[],
    state: StackState | undefined,
    report: WorkReport,
): void {
    if (files.length === 0) return;
    const removed = describeRemovals(declaredIds, state);
    const message = `holds no definition${removed === "" ? "" : `, and ${removed} would be removed`}`;
    const isRefused = removed !== "";
    const fix = isRefused
        ? "restore its content; if the removal is intended, delete the file"
        : "delete the file: while it is empty, removing any app or job is refused";
    for (const file of files)
        (isRefused ? report.issues : report.warnings).push({
            ...makeIssue("FILE_EMPTY", file, message, { fix }),
            file,
        });
}
