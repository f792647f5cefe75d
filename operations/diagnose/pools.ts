/** Adds the autoscaler's view to an answer about work that waits, or about a host of an elastic pool. */
import type { SitePlan } from "../../site";
import { listElasticPools, listPoolHosts } from "../../site/plan/elastic";
import type { AutoscalerStatus } from "../observe/pools/status";
import type { Answer } from "./answer";

/** @param readStatus called only if something is wrong */
export async function addPoolTroubles(
    answer: Answer,
    plan: Pick<SitePlan, "pools">,
    readStatus: () => Promise<AutoscalerStatus | undefined>,
): Promise<Answer> {
    const { kind, name, state } = answer;
    const isHost = kind === "host" || kind === "agent";
    const isElastic = listElasticPools(plan).some((pool) => listPoolHosts(pool).includes(name));
    if (state === "asDeclared" || (isHost && !isElastic)) return answer;
    const { troubles = [], waiting = [] } = (await readStatus()) ?? {};
    const texts = troubles.map((trouble) => `Autoscaler: ${trouble}.`);
    if (isHost) {
        const loss = texts.find((text) => text.includes(` has lost ${name}: `));
        if (loss === undefined) return { ...answer, notes: [...answer.notes, ...texts] };
        // Advice about its power, or about a refresh, would mislead.
        const fix =
            "none needed: the autoscaler or the next `up` removes the host, and the pool gets another machine if work needs one";
        return { ...answer, reasons: [{ code: "pool", text: loss, fix }] };
    }
    if (waiting.length === 0) return { ...answer, notes: [...answer.notes, ...texts] };
    const reasons = texts.map((text) => ({ code: "pool", text }));
    return { ...answer, reasons: [...answer.reasons, ...reasons] };
}
