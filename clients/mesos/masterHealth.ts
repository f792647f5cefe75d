/** What one master says about itself. */
import * as z from "zod";
import { parseAnswer } from "../answer";
import { parseDurationSec } from "./flagRules";
import type { MasterAddress } from "./leader";
import type { MasterPages } from "./messages";
import type { MesosResponse } from "./request";

export interface MasterHealth {
    readonly elected: boolean;
    /** Its replica of the registry is complete. */
    readonly recovered: boolean;
    /** See {@link isOutsideQuorum}. @default false */
    readonly knowsNoLeader?: true;
    readonly activeAgents: number;
    /** The master does not accept the credential, or withholds its metrics otherwise, so that only `elected` is known. @default false */
    readonly rejectsCredential?: true;
}

/** How the master notices a lost agent. */
export interface Pings {
    /** Also the time between two pings. */
    readonly timeoutSec: number;
    /** After so many in a row, the agent is unreachable. */
    readonly maxTimeouts: number;
}

const flagsSchema = z.object({ flags: z.record(z.string(), z.string()) });

/** A flag is listed under the name that it was set with. */
export const readMasterFlags = async (master: MasterPages): Promise<Partial<Record<string, string>>> =>
    parseAnswer(flagsSchema, await master.readPath("/flags"), "the master's flags").flags;

export async function readPings(master: MasterPages): Promise<Pings> {
    const flags = await readMasterFlags(master);
    return {
        timeoutSec: parseDurationSec(flags["agent_ping_timeout"] ?? flags["slave_ping_timeout"] ?? ""),
        maxTimeouts: Number(flags["max_agent_ping_timeouts"] ?? flags["max_slave_ping_timeouts"]),
    };
}

type Ask = (path: string) => Promise<MesosResponse>;

/**
 * Needs no credential. A starting master serves its metrics before this page, and answers 404 here meanwhile.
 *
 * @returns the leader's name or address; undefined if the master names none
 */
export async function askForLeader(ask: Ask): Promise<string | undefined> {
    const { location } = await ask("/redirect");
    return /^(?:https?:)?\/\/([^/:]+)/.exec(location)?.[1];
}

/**
 * A master that has not reached ZooKeeper is neither a candidate nor a replica of the registry. Its metrics do not show that: with an
 * intact log, `registrar/log/recovered` is 1 from the start (src/log/recover.cpp of Mesos). While no master leads, none can know a leader.
 */
export const isOutsideQuorum = (
    master: { readonly knowsNoLeader?: boolean } | undefined,
    hasLeader: boolean,
): boolean => hasLeader && master?.knowsNoLeader === true;

/** @returns undefined when the master does not answer */
export async function readMasterHealth(master: MasterAddress, ask: Ask): Promise<MasterHealth | undefined> {
    const findLeader = (): Promise<string | undefined> => askForLeader(ask).catch(() => undefined);
    const response = await ask("/metrics/snapshot").catch(() => undefined);
    if (response === undefined) return undefined;
    if (response.status !== 200) {
        // A master that withholds its metrics is not down.
        const leader = [401, 403, 500].includes(response.status) ? await findLeader() : undefined;
        if (leader === undefined) return undefined;
        const elected = leader === master.name || leader === master.address;
        return { elected, recovered: true, activeAgents: 0, rejectsCredential: true };
    }
    const metrics = JSON.parse(response.body) as Record<string, number>;
    const elected = metrics["master/elected"] === 1;
    return {
        elected,
        ...(!elected && (await findLeader()) === undefined && { knowsNoLeader: true }),
        recovered: metrics["registrar/log/recovered"] === 1,
        activeAgents: metrics["master/slaves_active"] ?? 0,
    };
}
