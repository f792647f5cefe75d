/** Tells the store which hosts now continue the backups, so that their predecessors cannot if they return. */
import { firstLine } from "../../common/errors";
import { askTwice } from "../../common/lookup";
import { claimArguments } from "../../site/services/backup/plan";
import { listDataSets } from "../../site/services/backup/dataSets";
import { HostData } from "../rescue/data/hostData";
import { COPY_SEC, runOnEach, runPython } from "../rescue/hosts";
import type { RescueContext, RescueSite } from "../rescue/site";

type Claim = () => Promise<unknown>;

/** One for each timer. @param silent names of hosts that are not asked */
export function listHostClaims({ site, plan }: RescueSite, silent: readonly string[]): Claim[] {
    const servers = plan.services.backup.filter(({ host, offline }) => !silent.includes(host) && offline !== true);
    const stores = listDataSets(site).map((set) => new HostData(plan, set, silent));
    return [
        ...servers.map((spec) => () => runPython(spec, "claim", claimArguments, { timeoutSec: COPY_SEC })),
        ...stores.flatMap((store) => store.hosts.map((host) => () => store.claim(host, []))),
    ];
}

/** A rehearsal leaves none. A full store must not stop a restore, and each backup claims again. */
export async function leaveClaims({ site, progress }: RescueContext, claims: readonly Claim[]): Promise<void> {
    if (site.site.rehearsal !== undefined) return;
    const warn = (error: unknown): void =>
        progress.conclude(
            `warning: this restore could not be recorded in the backup store, so keep the old hosts off until the next backup: ${firstLine(error)}`,
        );
    await runOnEach(claims, (claim) => askTwice(claim).catch(warn));
}
