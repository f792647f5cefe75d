import type { RecordedResource } from "../clients/pulumiState";
import type { ProcessResult } from "../common/process";
import type { CommandOptions } from "./engine/stackCommands";
import type { StartEngine } from "./engine/start";
import type { HeadStart } from "./headStart";
import type { StackLocation } from "./location";
import { SiteStack } from "./siteStack";

/**
 * A stack for queries. Its exports may lack most agents and node exporters, and show secrets, so they must never be stored or imported.
 *
 * It decrypts the state only once: each start of the engine derives the key again, and downloads a remote state.
 */
export class ExcerptStack extends SiteStack implements HeadStart {
    protected override isReadOnly = true;
    /** Once there is one, it answers all exports. */
    public exported: HeadStart["exported"];
    private parsed: Promise<readonly RecordedResource[]> | undefined;

    /** @param headStart also another stack of this kind, whose export is then shared */
    public constructor(site: Omit<StackLocation, "file">, headStart: HeadStart = {}, start?: StartEngine) {
        super(site, start);
        this.exported = headStart.exported;
    }

    public override revealAll(): Promise<readonly RecordedResource[]> {
        return (this.parsed ??= super.revealAll());
    }

    public override async tryCommand(args: readonly string[], options: CommandOptions = {}): Promise<ProcessResult> {
        const isExport = args[1] === "export";
        const exported = isExport ? await this.exported : undefined;
        const result = exported ?? (await super.tryCommand(args, { ...options, isExcerpt: true }));
        if (isExport && args.includes("--show-secrets") && result.code === 0) this.exported = Promise.resolve(result);
        return result;
    }
}
