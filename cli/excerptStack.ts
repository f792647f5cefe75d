import type { ProcessOptions, ProcessResult } from "../common/process";
import { EXCERPT_VARIABLE } from "./engine/stateExcerpt";
import { PulumiStack } from "./rescue/pulumiStack";

/** A stack for queries. Its exports may lack most agents and node exporters, so they must never be stored or imported. */
export class ExcerptStack extends PulumiStack {
    protected override tryCommand(
        args: readonly string[],
        options: Partial<ProcessOptions> = {},
    ): Promise<ProcessResult> {
        return super.tryCommand(args, {
            ...options,
            env: { ...(options.env ?? process.env), [EXCERPT_VARIABLE]: "true" },
        });
    }
}
