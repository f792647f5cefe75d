/** Reads a campaign's `/status.json`. */
import * as z from "zod";
import type { WorkReader, WorkState } from "../../site/workloads/work";
import { STATES } from "./program/api";

const texts = z.array(z.string());

/** What the verbs and the front page use of `Status` in program/api.ts. Versions up to 1.2 answer in another format. */
const statusSchema = z.object({
    state: z.enum(STATES),
    tasks: z.object({ total: z.number(), done: z.number(), failed: z.number() }),
    troubles: texts,
    warnings: texts,
    isWaiting: z.boolean().optional(),
    idle: z.object({ lastGood: z.string().optional() }).optional(),
    needsNewRun: z.boolean().optional(),
    release: z.object({ run: z.string(), version: z.string() }).optional(),
    running: z.array(z.object({ task: z.string() })),
    failures: z.array(z.object({ cause: z.string(), count: z.number(), tasks: texts, hosts: texts })),
    summary: z
        .object({
            verdict: z.string().optional(),
            failures: z.array(z.object({ task: z.string(), lastLines: z.string() })),
        })
        .optional(),
});

export type CampaignStatus = z.output<typeof statusSchema>;

export function summarizeCampaign(status: CampaignStatus): WorkState {
    const { state, idle, tasks, release, troubles, warnings, isWaiting } = status;
    if (idle !== undefined)
        return { state: "ok", text: idle.lastGood ? `idle; the last good version is ${idle.lastGood}` : "idle" };
    const { done, total, failed } = tasks;
    // Only a trouble can be the reason for the state.
    const [note = ""] = [...troubles.map((text) => `: ${text}`), ...warnings.map((text) => `; warning: ${text}`)];
    const counts = `${state}${release ? ` with ${release.version}` : ""}, ${done} of ${total} tasks done${failed > 0 ? `, ${failed} failed` : ""}`;
    const details = { text: `${counts}${note}`, progress: { used: done, total } };
    if (state === "failed" || (troubles.length > 0 && isWaiting !== true)) return { state: "failing", ...details };
    return { state: state === "passed" || state === "cancelled" ? "ok" : "busy", ...details };
}

export function readCampaignStatus(answer: unknown, describe: (status: CampaignStatus) => WorkState): WorkState {
    const { data } = statusSchema.safeParse(answer);
    return data ? describe(data) : { state: "failing", text: "runs an older version: run `pulumi-mesos up` first" };
}

const reader: WorkReader = { describe: (answer) => readCampaignStatus(answer, summarizeCampaign) };

export const campaignReaders = { validation: reader, production: reader };
