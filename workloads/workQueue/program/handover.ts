/**
 * Passes a production's workers on to other projects, on a site without `filling` or `lifeSec`. Its queue never runs empty, so it would
 * otherwise keep them for weeks. There, the masters hide the roles, so the framework cannot plan room: it only swaps workers one for one,
 * in the hope that the agent has the memory and disk space that the new one needs beyond the old one's.
 */
import type { Occupant } from "../../../programs/sharing/room";
import { Shares } from "../../../programs/sharing/shares";
import type { Notice } from "../../../programs/sharing/yielding";
import type { Backlog } from "./demand";
import { type MissingWorkers, resourcesOfSize } from "./placing";

/** Time for a project to take the room that is free. */
const PATIENCE_MS = 15_000;

type Shortage = Pick<MissingWorkers, "key" | "project" | "role" | "size" | "count">;

interface Wait {
    readonly sinceMs: number;
    /** The workers that may be asked. Their successors stay, in case the project cannot use the room. */
    workerIds?: ReadonlySet<string>;
}

/** The name is not enough: a leaving worker would start a job of someone else's manager twice. */
export const isProduction = ({ project, jobs = [] }: Backlog): boolean =>
    project.startsWith("production-") && jobs.some(({ isOfCampaign }) => isOfCampaign);

export class Handover {
    private waits = new Map<string, Wait>();

    /** @param shortages regardless of the ceiling */
    public review(
        shortages: readonly Shortage[],
        occupants: readonly Occupant[],
        productions: ReadonlySet<string>,
        nowMs: number,
    ): Notice[] {
        this.waits = new Map(shortages.map(({ key }) => [key, this.waits.get(key) ?? { sinceMs: nowMs }]));
        for (const wait of this.waits.values())
            if (nowMs - wait.sinceMs >= PATIENCE_MS) wait.workerIds ??= new Set(occupants.map(({ id }) => id));
        const shares = new Shares(occupants, []);
        const takers = shortages.map((shortage) => ({ ...shortage, need: resourcesOfSize(shortage.size) }));
        // Workers that leave anyway come first, and then those with old jobs, which end soonest.
        const givers = occupants
            .filter(({ project, canFinish }) => canFinish && productions.has(project))
            .sort((a, b) => Number(b.isLeaving) - Number(a.isLeaving) || b.coreSec - a.coreSec);
        return givers.flatMap((occupant): Notice[] => {
            const [taker] = takers
                .filter(({ key, count }) => count > 0 && this.waits.get(key)?.workerIds?.has(occupant.id) === true)
                .filter((one) => one.need.cpus <= occupant.size.cpus && one.need.gpus > 0 === occupant.size.gpus > 0)
                .filter((one) => shares.isFair(one, one.need.cpus, occupant, []))
                .sort((a, b) => shares.compare(a, b));
            if (taker === undefined) return [];
            taker.count -= 1;
            shares.add(taker, taker.need.cpus);
            shares.add(occupant, -occupant.size.cpus);
            return occupant.isLeaving ? [] : [{ occupant, kind: "finish", reason: `for project ${taker.project}` }];
        });
    }
}
