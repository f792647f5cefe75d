import type { RecordedResource } from "../clients/pulumiState";
import type { ProcessResult } from "../common/process";
import { type CommandOptions, PulumiStack } from "./pulumiStack";

/** A stack for queries. Its exports may lack most agents and node exporters, so they must never be stored or imported. */
export class ExcerptStack extends PulumiStack {
    protected override isReadOnly = true;
    private revealed: Promise<readonly RecordedResource[]> | undefined;

    /** Reads only once: each start of the engine derives the key again, and downloads a remote state. */
    public override revealResources(): Promise<readonly RecordedResource[]> {
        return (this.revealed ??= super.revealResources());
    }

    public override tryCommand(args: readonly string[], options: CommandOptions = {}): Promise<ProcessResult> {
        return super.tryCommand(args, { ...options, isExcerpt: true });
    }
}
