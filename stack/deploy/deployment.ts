/** What an `up` is to do, as a value: parsed once from a user's command line, or built by a verb that deploys by itself. */
import { type EngineArguments, hasFlag } from "../engine/arguments";
import { UNATTENDED } from "../engine/stackCommands";

export interface RunScope {
    /** It leaves out some resources. */
    readonly isTargeted: boolean;
    readonly isRefreshed: boolean;
}

export interface UpCommand extends RunScope {
    /** As given, beginning with `up`. */
    readonly args: readonly string[];
    /** The engine asks no question. */
    readonly isApproved: boolean;
    readonly isInteractive: boolean;
    readonly skipsPreview: boolean;
    readonly printsJson: boolean;
    readonly hasEventLog: boolean;
    /** Without its approvals, `preview` accepts the same options, and they select no resources. */
    readonly isPlain: boolean;
}

export const APPROVALS = ["--yes", "-y", "--skip-preview", "-f"];
const SHARED_OPTION =
    /^(-[sCrmp]|--(stack|cwd|refresh|message|parallel|diff|color|non-interactive|suppress-\w+|policy-pack(-config)?))(=|$)/;

export const parseScope = (given: EngineArguments): RunScope => ({
    isTargeted: given.options.some((word) => /^(-[defjryQ]*[tx]|--target|--exclude(=|$))/.test(word)),
    isRefreshed: given.command === "refresh" || hasFlag(given, "--refresh", "r"),
});

export function parseUp(args: readonly string[], given: EngineArguments): UpCommand {
    const skipsPreview = hasFlag(given, "--skip-preview", "f");
    const skipsQuestions = /^(true|1)$/i.test(process.env["PULUMI_SKIP_CONFIRMATIONS"] ?? "");
    const hasOptionVariables = Object.keys(process.env).some((name) => name.startsWith("PULUMI_OPTION_"));
    return {
        ...parseScope(given),
        args,
        isApproved: skipsPreview || skipsQuestions || hasFlag(given, "--yes", "y"),
        isInteractive: !hasFlag(given, "--non-interactive"),
        skipsPreview,
        printsJson: hasFlag(given, "--json", "j"),
        hasEventLog: given.options.some((option) => option.startsWith("--event-log")),
        isPlain:
            !hasOptionVariables &&
            given.options.every((option) => APPROVALS.includes(option) || SHARED_OPTION.test(option)),
    };
}

/** An `up` without preview or question. */
export interface Deployment {
    /** URNs or patterns. @default - the whole stack */
    readonly targets?: readonly string[];
    /** @default false */
    readonly isRefreshed?: boolean;
    /** @default false */
    readonly continuesOnError?: boolean;
    /** @default false */
    readonly hidesProgress?: boolean;
    /** A saved plan, which the engine does not exceed. @default - none */
    readonly planFile?: string;
    /** For the stack's history. @default - the commit's subject, and who deploys */
    readonly message?: string;
}

export const scopeOf = ({ targets = [], isRefreshed = false }: Deployment): RunScope => ({
    isTargeted: targets.length > 0,
    isRefreshed,
});

export const formatTargets = (targets: readonly string[] = []): string[] =>
    targets.flatMap((target) => ["--target", target]);

export function formatUp(deployment: Deployment & { readonly message: string }): string[] {
    const args = ["up", ...UNATTENDED, "--suppress-permalink=true", `--message=${deployment.message}`];
    if (deployment.isRefreshed === true) args.push("--refresh");
    if (deployment.continuesOnError === true) args.push("--continue-on-error");
    if (deployment.hidesProgress === true) args.push("--suppress-progress");
    if (deployment.planFile !== undefined) args.push("--plan", deployment.planFile);
    return [...args, ...formatTargets(deployment.targets)];
}
