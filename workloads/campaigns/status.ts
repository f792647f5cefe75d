/** Reads a campaign's `/status.json`. */
import { asNumber, asObject, asString, type JsonObject, objectsIn } from "../../common/json";
import { resourcePrefix } from "../../site/serviceKinds";
import { listTroubles, type ReportedWork, type WorkCause, type WorkState } from "../../site/workloads/work";
import { campaignProjectName } from "./plan";
import type { CampaignPlan } from "./types";

/** The tasks of a campaign mostly fail for one reason. */
const MAX_FAILURES = 3;
const EVIDENCE_LINES = 5;

/** Whether the host still runs a version up to 1.2. */
const isMakeflow = (status: JsonObject): boolean => status["failures"] === undefined;

const listTexts = (value: unknown): string[] => (Array.isArray(value) ? value.map(String) : []);

function listFailures(status: JsonObject, { kind, name, member }: CampaignPlan): WorkCause[] {
    const ended = objectsIn(asObject(status["summary"])["failures"]);
    const readEvidence = (task: unknown): string[] =>
        asString(ended.find((failure) => failure["task"] === task)?.["lastLines"])
            .split("\n")
            .filter(Boolean)
            .slice(-EVIDENCE_LINES);
    if (isMakeflow(status))
        return ended.slice(0, MAX_FAILURES).map(({ task, log }) => ({
            text: `Task ${asString(task)} has failed. Its log is ${asString(status["run"])}/${asString(log)} on ${member.host}.`,
            evidence: readEvidence(task),
        }));
    return objectsIn(status["failures"])
        .slice(0, MAX_FAILURES)
        .map(({ cause, count, tasks, hosts }) => {
            const [task = ""] = listTexts(tasks);
            const subject = count === 1 ? task : `${asNumber(count)} tasks`;
            const place = listTexts(hosts).length === 0 ? "" : ` on ${listTexts(hosts).join(", ")}`;
            return {
                text: `${subject} failed${place} (${asString(cause)}). \`pulumi-mesos logs ${kind}/${name} ${task}\` shows the output.`,
                evidence: readEvidence(task),
            };
        });
}

function findFix(status: JsonObject, { kind, name, member }: CampaignPlan): string | undefined {
    const { state } = status;
    const tasks = asObject(status["tasks"]);
    const run = `pulumi-mesos run ${kind}/${name}`;
    if (state === "failed" && isMakeflow(status))
        return "remove the cause; `pulumi-mesos up` then upgrades the campaign and retries";
    if (asObject(status["summary"])["verdict"] === "differs" || state === "passed") return undefined;
    if (state === "failed" || asNumber(tasks["failed"]) > 0) return `remove the cause, then retry with \`${run}\``;
    if (state === "paused" || state === "cancelled") return `\`${run}\` resumes it`;
    if (listTroubles(status).length === 0) return undefined;
    if (state !== "running") return `\`pulumi-mesos logs ${member.host} ${resourcePrefix(member)}\` shows its log`;
    const [oldest] = objectsIn(status["running"]);
    return oldest === undefined
        ? '`pulumi-mesos why "Work Queue"` shows what its workers wait for'
        : `\`${run} --task ${asString(oldest["task"])}\` starts that task again`;
}

function describeCampaign(status: JsonObject, campaign: CampaignPlan): WorkState {
    const state = asString(status["state"]);
    const tasks = asObject(status["tasks"]);
    const [done, total, failed] = [asNumber(tasks["done"]), asNumber(tasks["total"]), asNumber(tasks["failed"])];
    const troubles = listTroubles(status);
    const notes = [...troubles, ...listTexts(status["warnings"])];
    const counts = `${state}, ${done} of ${total} tasks done${failed > 0 ? `, ${failed} failed` : ""}`;
    const text = notes[0] === undefined ? counts : `${counts}: ${notes[0]}`;
    const page = { text: `Its page is ${campaign.url}.`, evidence: notes.slice(1), fix: findFix(status, campaign) };
    const project = state === "running" ? campaignProjectName(`${campaign.kind}s`, campaign.name) : undefined;
    const details = {
        text,
        project,
        progress: { used: done, total },
        causes: [...listFailures(status, campaign), page],
    };
    const isWaiting = isMakeflow(status) ? state === "checking" && done === 0 : status["isWaiting"] === true;
    if (state === "failed" || (failed > 0 && isMakeflow(status)) || (troubles.length > 0 && !isWaiting))
        return { state: "failing", ...details };
    return { state: state === "passed" || state === "cancelled" ? "ok" : "busy", ...details };
}

export const reportCampaign = (campaign: CampaignPlan): ReportedWork => ({
    kind: campaign.kind,
    name: campaign.name,
    host: campaign.member.host,
    url: campaign.url,
    tokenSecret: campaign.tokenSecret,
    describe: (status) => describeCampaign(status, campaign),
});
