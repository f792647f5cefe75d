/** One call of `backup`, `restore` or `adopt`, and the backups that its options choose. */
import { resolve } from "node:path";
import type { BackupStore } from "../../clients/backups/backupStore";
import { UsageError } from "../../common/errors";
import type { BackupPart } from "./manifest";
import { findSources, openBackups, type OpenedBackup } from "./openBackup";
import type { ProgramSites } from "./programSites";
import { requireBackup, requirementsFor, type RescueContext } from "./site";
import { openSiteStore } from "./siteStore";

/** Each verb has some of these. */
export interface RescueOptions {
    readonly stack?: string;
    readonly cwd?: string;
    readonly cluster?: string;
    readonly identity?: string;
    readonly from?: string;
    readonly to?: string;
    readonly backup?: string;
    readonly survivor?: string;
    readonly replace?: string;
    readonly data?: string | false;
    readonly at?: string;
    readonly rehearse?: string;
    readonly asOn?: readonly string[];
    readonly acceptOld?: boolean;
    readonly discardState?: boolean;
    readonly check?: boolean;
}

export interface Call extends RescueContext {
    readonly options: RescueOptions;
    readonly programSites: ProgramSites;
}

/** A new key would open no backup. */
const FIND_BACKUPS =
    "if the site has backups, give their location with --from LOCATION. Without any, `restore --survivor HOST` and `adopt` use what is left on the hosts (docs/runbooks/rescue.md)";

export const openDeclaredStore = (call: Call): Promise<BackupStore> =>
    openSiteStore(
        { ...call, stack: call.stack.readOnly() },
        call.options.to ?? call.options.from ?? requireBackup(call.site, FIND_BACKUPS).to,
    );

export async function openParts(call: Call, parts: readonly BackupPart[], asOf?: string): Promise<OpenedBackup> {
    const { site, options } = call;
    const store = await openDeclaredStore(call);
    const sources = await findSources(store, site.plan.cluster, options.backup, parts, asOf);
    if (options.identity === undefined)
        throw new UsageError("the backup is encrypted: give the file with its private key, -i KEYFILE");
    return openBackups(store, sources, resolve(options.identity), requirementsFor(site, options.acceptOld === true));
}
