/** What one master says about itself. */
import type { MasterAddress } from "./leader";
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

type Ask = (path: string) => Promise<MesosResponse>;

/** Needs no credential. @returns the leader's name or address; undefined if the master knows none, "" if its answer names none */
export async function askForLeader(ask: Ask): Promise<string | undefined> {
    const { status, location } = await ask("/redirect");
    return status === 503 ? undefined : (/^(?:https?:)?\/\/([^/:]+)/.exec(location)?.[1] ?? "");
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
        if (!leader) return undefined;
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
