import type { RecordedResource } from "../clients/pulumiState";
import type { ProcessResult } from "../common/process";
import type { HeadStart } from "./headStart";
import type { CommandOptions } from "./engine/stackCommands";
import { PulumiStack } from "./pulumiStack";
import type { StackFiles } from "./stackFiles";

/** A stack for queries. Its exports may lack most agents and node exporters, and show secrets, so they must never be stored or imported. */
export class ExcerptStack extends PulumiStack {
    protected override isReadOnly = true;
    private revealed: Promise<readonly RecordedResource[]> | undefined;
    private exported: HeadStart["exported"];

    /** All of its exports are then that of the head start. */
    public static open({ folder, stack }: StackFiles, { exported }: HeadStart = {}): ExcerptStack {
        const state = new ExcerptStack(folder, stack);
        state.exported = exported;
        return state;
    }

    /** Reads only once: each start of the engine derives the key again, and downloads a remote state. */
    public override revealResources(): Promise<readonly RecordedResource[]> {
        return (this.revealed ??= super.revealResources());
    }

    public override async tryCommand(args: readonly string[], options: CommandOptions = {}): Promise<ProcessResult> {
        const exported = args[1] === "export" ? await this.exported : undefined;
        return exported ?? super.tryCommand(args, { ...options, isExcerpt: true });
    }
}
