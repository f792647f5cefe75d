/** Explains a campaign's state for `why`. */
import { asNumber, asObject, asString, type JsonObject, objectsIn } from "../../common/json";
import { resourcePrefix } from "../../site/serviceKinds";
import { listTroubles, type ReportedWork, type WorkCause, type WorkState } from "../../site/workloads/work";
import { campaignProjectName } from "./plan";
import { isOutdated, listNotes, listTexts, summarizeCampaign } from "./readers";
import type { CampaignPlan } from "./types";

/** The tasks of a campaign mostly fail for one reason. */
const MAX_FAILURES = 3;
const EVIDENCE_LINES = 5;

function listFailures(status: JsonObject, { kind, name }: CampaignPlan): WorkCause[] {
    const ended = objectsIn(asObject(status["summary"])["failures"]);
    const readEvidence = (task: unknown): string[] =>
        asString(ended.find((failure) => failure["task"] === task)?.["lastLines"])
            .split("\n")
            .filter(Boolean)
            .slice(-EVIDENCE_LINES);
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
    const differs = asObject(status["summary"])["verdict"] === "differs";
    const published = asString(asObject(status["release"])["run"]);
    if (differs && published !== "")
        return `if the difference is intended, run \`pulumi-mesos build ${published.split(".")[0]} --accept ${published}\`; otherwise, use --withdraw`;
    if (status["offersNewRun"] === true && listTroubles(status).some((text) => text.includes("--new-run")))
        return `\`${run} --new-run\` starts a run with the present files, inputs and workers`;
    if (differs || state === "passed") return undefined;
    const isPausedByFailures =
        state === "paused" && objectsIn(status["failures"]).length > 0 && listTroubles(status).length > 0;
    if (state === "failed" || isPausedByFailures || asNumber(tasks["failed"]) > 0)
        return `remove the cause, then retry with \`${run}\`; if you edit its files or settings, run \`pulumi-mesos up\` instead`;
    if (state === "paused" || state === "cancelled") return `\`${run}\` resumes it`;
    if (listTroubles(status).length === 0) return undefined;
    if (state !== "running") return `\`pulumi-mesos logs ${member.host} ${resourcePrefix(member)}\` shows its log`;
    const [oldest] = objectsIn(status["running"]);
    return oldest === undefined
        ? '`pulumi-mesos why "Work Queue"` shows what its workers wait for'
        : `\`${run} --task ${asString(oldest["task"])}\` starts that task again`;
}

function describeCampaign(status: JsonObject, campaign: CampaignPlan): WorkState {
    if (isOutdated(status)) return summarizeCampaign(status);
    const page = {
        text: `Its page is ${campaign.link ?? campaign.url}.`,
        evidence: listNotes(status).slice(1),
        fix: findFix(status, campaign),
    };
    const project = status["state"] === "running" ? campaignProjectName(`${campaign.kind}s`, campaign.name) : undefined;
    return { ...summarizeCampaign(status), project, causes: [...listFailures(status, campaign), page] };
}

export const reportCampaign = (campaign: CampaignPlan): ReportedWork => ({
    kind: campaign.kind,
    name: campaign.name,
    host: campaign.member.host,
    url: campaign.url,
    tokenSecret: campaign.tokenSecret,
    describe: (status) => describeCampaign(status, campaign),
});
