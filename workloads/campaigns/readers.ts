/** Reads a campaign's `/status.json`. */
import { asNumber, asObject, asString, type JsonObject } from "../../common/json";
import { listTroubles, type WorkReader, type WorkState } from "../../site/workloads/work";

/** Versions up to 1.2 answer in another format. */
export const isOutdated = (status: JsonObject): boolean => status["failures"] === undefined;

export const listTexts = (value: unknown): string[] => (Array.isArray(value) ? value.map(String) : []);

export const listNotes = (status: JsonObject): string[] => [...listTroubles(status), ...listTexts(status["warnings"])];

export function summarizeCampaign(status: JsonObject): WorkState {
    if (isOutdated(status)) return { state: "failing", text: "runs an older version: run `pulumi-mesos up` first" };
    const state = asString(status["state"]);
    const tasks = asObject(status["tasks"]);
    const [done, total, failed] = [asNumber(tasks["done"]), asNumber(tasks["total"]), asNumber(tasks["failed"])];
    const version = asString(asObject(status["release"])["version"]);
    const [note] = listNotes(status);
    const counts = `${state}${version && ` with ${version}`}, ${done} of ${total} tasks done${failed > 0 ? `, ${failed} failed` : ""}`;
    const details = { text: note === undefined ? counts : `${counts}: ${note}`, progress: { used: done, total } };
    if (state === "failed" || (listTroubles(status).length > 0 && status["isWaiting"] !== true))
        return { state: "failing", ...details };
    return { state: state === "passed" || state === "cancelled" ? "ok" : "busy", ...details };
}

const reader: WorkReader = { describe: summarizeCampaign };

export const campaignReaders = { validation: reader, production: reader };
