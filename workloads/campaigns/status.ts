/** Explains a campaign's state for `why`. */
import { resourcePrefix } from "../../site/serviceKinds";
import type { ReportedWork, WorkCause, WorkState } from "../../site/workloads/work";
import { campaignProjectName } from "./plan";
import { type CampaignStatus, readCampaignStatus, summarizeCampaign } from "./readers";
import type { CampaignPlan } from "./types";

/** The tasks of a campaign mostly fail for one reason. */
const MAX_FAILURES = 3;
const EVIDENCE_LINES = 5;

function listFailures({ failures, summary }: CampaignStatus, { kind, name }: CampaignPlan): WorkCause[] {
    return failures.slice(0, MAX_FAILURES).map(({ cause, count, tasks: [task = ""], hosts }) => {
        const subject = count === 1 ? task : `${count} tasks`;
        const place = hosts.length === 0 ? "" : ` on ${hosts.join(", ")}`;
        const lastLines = summary?.failures.find((failure) => failure.task === task)?.lastLines;
        return {
            text: `${subject} failed${place} (${cause}). \`pulumi-mesos logs ${kind}/${name} ${task}\` shows the output.`,
            evidence: lastLines?.split("\n").filter(Boolean).slice(-EVIDENCE_LINES),
        };
    });
}

function findFix(status: CampaignStatus, { kind, name, member }: CampaignPlan): string | undefined {
    const { state, tasks, release, troubles, failures, running } = status;
    const run = `pulumi-mesos run ${kind}/${name}`;
    const differs = status.summary?.verdict === "differs";
    if (differs && release !== undefined)
        return `if the difference is intended, run \`pulumi-mesos build ${release.run.split(".")[0]} --accept ${release.run}\`; otherwise, use --withdraw`;
    if (status.needsNewRun === true)
        return `\`${run} --new-run\` starts a run with the present files, inputs and workers`;
    if (differs || state === "passed" || status.idle !== undefined) return undefined;
    const isPausedByFailures = state === "paused" && failures.length > 0 && troubles.length > 0;
    if (state === "failed" || isPausedByFailures || tasks.failed > 0)
        return `remove the cause, then retry with \`${run}\`; if you edit its files or settings, run \`pulumi-mesos up\` instead`;
    if (state === "paused" || state === "cancelled") return `\`${run}\` resumes it`;
    if (troubles.length === 0) return undefined;
    if (state !== "running") return `\`pulumi-mesos logs ${member.host} ${resourcePrefix(member)}\` shows its log`;
    return running[0] === undefined
        ? '`pulumi-mesos why "Work Queue"` shows what its workers wait for'
        : `\`${run} --task ${running[0].task}\` starts that task again`;
}

function describeCampaign(status: CampaignStatus, campaign: CampaignPlan): WorkState {
    const page = {
        text: `Its page is ${campaign.link ?? campaign.url}.`,
        evidence: [...status.troubles, ...status.warnings].slice(1),
        fix: findFix(status, campaign),
    };
    const project = status.state === "running" ? campaignProjectName(`${campaign.kind}s`, campaign.name) : undefined;
    return { ...summarizeCampaign(status), project, causes: [...listFailures(status, campaign), page] };
}

export const reportCampaign = (campaign: CampaignPlan): ReportedWork => ({
    kind: campaign.kind,
    name: campaign.name,
    host: campaign.member.host,
    url: campaign.url,
    tokenSecret: campaign.tokenSecret,
    describe: (answer) => readCampaignStatus(answer, (status) => describeCampaign(status, campaign)),
});
