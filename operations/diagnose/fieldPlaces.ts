/** A field that a fix names may stand in a file of its own, such as a campaign's. */
import { makeIssue } from "../../common/issue";
import { loadStack } from "../../site/load";
import type { StackLocation } from "../../stack/location";
import type { Answer, Reason } from "./answer";

/** Adds the file and line of each such field to the evidence. */
export function addFieldPlaces(answer: Answer, { file, recorded }: StackLocation): Answer {
    if (recorded !== undefined || answer.reasons.every(({ field }) => field === undefined)) return answer;
    const stack = loadStack(file);
    const addPlace = (reason: Reason): Reason => {
        if (reason.field === undefined) return reason;
        const [place] = stack.locate([makeIssue("FIELD", reason.field, reason.text)], file);
        if (place?.file === undefined || place.line === undefined) return reason;
        return { ...reason, evidence: [...(reason.evidence ?? []), `declared in ${place.file}:${place.line}`] };
    };
    return { ...answer, reasons: answer.reasons.map(addPlace) };
}
