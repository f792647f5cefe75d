/**
 * The sites of a program during a rescue. The program is newer than any state or backup, so it decides; the state supplies the
 * outputs of its resources.
 */
import type { RecordedResource } from "../../clients/pulumiState";
import { firstLine, UserError } from "../../common/errors";
import { hasSecure } from "../../site/load";
import { type RecordedSite, requirePlan, type StackLocation } from "../../stack/location";
import { findOwnProgram, inspectProgram, listSettings } from "../../stack/program/inspect";
import { listRecordedSites } from "../../stack/recordedSite";
import { SiteStack } from "../../stack/siteStack";
import { formatSettingPath, type RevealedStack } from "../../stack/stackKey";
import { addMembers, type RescueSite } from "./site";

/** What a backup has in place of a lost stack. */
export interface SavedStack {
    readonly resources: readonly RecordedResource[];
    readonly settings?: RevealedStack["settings"];
}

export class ProgramSites {
    /** Of the stack's configuration, by key; undefined if it cannot be decrypted. */
    private readonly decrypted = new Map<string, string | undefined>();

    public constructor(private readonly log: (line: string) => void) {}

    private async readSecrets(
        location: StackLocation,
        stack: SiteStack,
        saved?: SavedStack,
    ): Promise<Map<string, string>> {
        const secrets = new Map<string, string>();
        for (const [key] of listSettings(location).filter(([, value]) => hasSecure(value))) {
            // The key may be lost with the state. Steps that need a secret report that.
            if (!this.decrypted.has(key))
                this.decrypted.set(key, await stack.readConfigSecret(key).catch(() => undefined));
            const value =
                this.decrypted.get(key) ?? saved?.settings?.find((one) => formatSettingPath(one) === key)?.value;
            if (value !== undefined) secrets.set(key, value);
        }
        return secrets;
    }

    /** @throws {UserError} if the program fails, and no state has its sites */
    public async list(location: StackLocation, saved?: SavedStack): Promise<readonly RecordedSite[]> {
        if (findOwnProgram(location.folder) === undefined) return [];
        const stack = new SiteStack({ ...location, recorded: undefined }).readOnly();
        const state = saved?.resources ?? ((await stack.exportState()) === undefined ? [] : await stack.revealAll());
        const { sites, failure } = await inspectProgram(location, {
            state,
            secrets: await this.readSecrets(location, stack, saved),
        });
        if (failure === undefined) return sites;
        const recorded = listRecordedSites(state);
        if (recorded.length === 0)
            throw new UserError(
                `nothing was changed: the program fails when it runs without the engine: ${failure}\n  fix: correct it; if it needs the engine, first run pulumi-mesos restore state --cluster NAME --from LOCATION -i KEY`,
            );
        this.log(
            `warning: using the site of the last up, because the program fails when it runs without the engine: ${firstLine(failure)}`,
        );
        return recorded;
    }

    public async readAgain(site: RescueSite, saved?: SavedStack): Promise<RescueSite> {
        const recorded = (await this.list(site, saved)).find(({ name }) => name === site.recorded?.name);
        if (recorded === undefined)
            throw new UserError(`the program no longer declares the cluster ${site.plan.cluster}`);
        return addMembers(requirePlan({ ...site, recorded }));
    }
}

/** Enough to find a cluster's backups in a given store. Nothing connects to its servers. */
export function describeBareSite(cluster: string): RecordedSite {
    const config = {
        cluster,
        distribution: { kind: "installed" },
        zookeeper: { existing: { servers: ["none.invalid:2181"], authenticated: false } },
        masters: { existing: { addresses: { none: "none.invalid" } } },
    };
    return { cluster, config, secrets: {}, resources: [] };
}
