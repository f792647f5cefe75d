/** Keeps schedulers, and the programs that follow Marathon, from acting on the state of a backup. */
import { UserError } from "../../../common/errors";
import { askTwice } from "../../../common/lookup";
import { followerPaths } from "../../../site/services/discovery/plan";
import type { HostSpec, SitePlan } from "../../../site/plan/types";
import { HostDownError, runOnEach, runOnHost } from "../../rescue/hosts";
import { listFrameworks } from "./frameworks";

export interface Hold {
    readonly spec: HostSpec;
    readonly unit: string;
    /**
     * - detached: the service is stopped; when it starts, it serves its API but finds no master
     * - stopped: the service cannot start
     * - frozen: the service keeps running, sees the hold, and keeps what it knows
     */
    readonly mode: "detached" | "stopped" | "frozen";
    /** Replace those of a detached service. */
    readonly variables?: Readonly<Record<string, string>>;
}

/** A closed port on the scheduler's own host. */
const NO_MASTER = "127.0.0.1:1";
const DETACHING: Readonly<Record<string, Hold["variables"]>> = {
    // Marathon would exit after five missed heartbeats.
    marathon: { MARATHON_MASTER: NO_MASTER, MARATHON_MESOS_HEARTBEAT_INTERVAL: "3600000" },
    metronome: { METRONOME_MESOS_MASTER_URL: NO_MASTER },
};
/** systemd gives a service 90 s to stop. */
const CONTROL_SEC = 120;

export function listHolds(plan: SitePlan): Hold[] {
    const schedulers = listFrameworks(plan).flatMap(({ kind, members }) => {
        const variables = DETACHING[kind];
        const mode = variables === undefined ? "stopped" : "detached";
        return members.flatMap((spec) =>
            Object.keys(spec.units).map((unit): Hold => ({ spec, unit, mode, variables })),
        );
    });
    // HAProxy keeps its servers while the program beside it is stopped.
    const followers = [
        ...plan.services.loadBalancer.map((spec): Hold => ({
            spec,
            unit: followerPaths("balance").unit,
            mode: "stopped",
        })),
        ...plan.services.nameServer.map((spec): Hold => ({ spec, unit: followerPaths("names").unit, mode: "frozen" })),
    ];
    const hasMarathon = plan.schedulers.some(({ kind }) => kind === "marathon");
    return [...schedulers, ...followers.filter(({ spec, unit }) => hasMarathon && unit in spec.units)];
}

type Verb = "held" | "hold" | "release" | "start" | "stop";

const runVerb = ({ spec, ...settings }: Hold, verb: Verb): Promise<Buffer> =>
    runOnHost(spec, verb, settings, { timeoutSec: CONTROL_SEC });

export async function controlHolds(holds: readonly Hold[], verb: Exclude<Verb, "held">): Promise<void> {
    await runOnEach(holds, (hold) => runVerb(hold, verb));
}

export interface HoldSurvey {
    readonly reachable: readonly Hold[];
    /** Names of hosts that are down. */
    readonly downHosts: readonly string[];
    /** Why hosts that are up cannot be used. */
    readonly errors: readonly string[];
    /** An interrupted restore has left holds. */
    readonly isHeld: boolean;
}

export async function surveyHolds(plan: SitePlan): Promise<HoldSurvey> {
    const reachable: Hold[] = [];
    const [downHosts, errors] = [new Set<string>(), new Set<string>()];
    const inspect = async (hold: Hold): Promise<boolean> => {
        try {
            const isHeld = JSON.parse(String(await askTwice(() => runVerb(hold, "held")))) === true;
            reachable.push(hold);
            return isHeld;
        } catch (error) {
            if (!(error instanceof UserError)) throw error;
            if (error instanceof HostDownError) downHosts.add(hold.spec.host);
            else errors.add(error.message);
            return false;
        }
    };
    const isHeld = (await runOnEach(listHolds(plan), inspect)).includes(true);
    // A scheduler on a host that is up would start with the old state.
    for (const { spec } of reachable)
        if (downHosts.delete(spec.host)) errors.add(`${spec.host}: it answers only some requests\n  fix: run again`);
    return { reachable, downHosts: [...downHosts].sort(), errors: [...errors], isHeld };
}

/** @returns why the schedulers cannot be held, and brought up to date */
export function findHoldFaults(plan: SitePlan, { errors, downHosts }: HoldSurvey): string[] {
    const lost = listFrameworks(plan).filter(({ members }) => members.every(({ host }) => downHosts.includes(host)));
    return [
        ...errors,
        ...lost
            .filter(({ kind }) => kind in DETACHING)
            .map(
                ({ title, members }) =>
                    `no host of ${title} can be reached, and it would later start with the old state of the backup\n  fix: bring back or reinstall ${members.map(({ host }) => host).join(" or ")}`,
            ),
    ];
}
