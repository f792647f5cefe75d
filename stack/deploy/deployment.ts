/** What an `up` is to do, as a value: parsed once from a user's command line, or built by a verb that deploys by itself. */
import { type EngineArguments, hasFlag } from "../engine/arguments";

export interface RunScope {
    /** It leaves out some resources. */
    readonly isTargeted: boolean;
    readonly isRefreshed: boolean;
}

export interface UpRequest extends RunScope {
    /** For the engine, beginning with `up`. */
    readonly args: readonly string[];
    /** The engine asks no question. */
    readonly isApproved: boolean;
    readonly isInteractive: boolean;
    readonly skipsPreview: boolean;
    readonly printsJson: boolean;
    readonly hasEventLog: boolean;
    /** The user wants an entry in the history. */
    readonly hasMessage: boolean;
    /** Without its approvals, `preview` accepts the same options, and they select no resources. */
    readonly isPlain: boolean;
}

export const APPROVALS = ["--yes", "-y", "--skip-preview", "-f"];
const SHARED_OPTION =
    /^(-[sCrmp]|--(stack|cwd|refresh|message|parallel|diff|color|non-interactive|suppress-\w+|policy-pack(-config)?))(=|$)/;

const hasOptionVariables = (): boolean => Object.keys(process.env).some((name) => name.startsWith("PULUMI_OPTION_"));

export const parseScope = (given: EngineArguments): RunScope => ({
    isTargeted: given.options.some((word) => /^(-[defjryQ]*[tx]|--target|--exclude(=|$))/.test(word)),
    isRefreshed: given.command === "refresh" || hasFlag(given, "--refresh", "r"),
});

export function parseUp(args: readonly string[], given: EngineArguments): UpRequest {
    const skipsPreview = hasFlag(given, "--skip-preview", "f");
    const skipsQuestions = /^(true|1)$/i.test(process.env["PULUMI_SKIP_CONFIRMATIONS"] ?? "");
    return {
        ...parseScope(given),
        args,
        isApproved: skipsPreview || skipsQuestions || hasFlag(given, "--yes", "y"),
        isInteractive: !hasFlag(given, "--non-interactive"),
        skipsPreview,
        printsJson: hasFlag(given, "--json", "j"),
        hasEventLog: given.options.some((option) => option.startsWith("--event-log")),
        hasMessage: given.options.some((option) => /^(-m|--message)/.test(option)),
        isPlain:
            !hasOptionVariables() &&
            given.options.every((option) => APPROVALS.includes(option) || SHARED_OPTION.test(option)),
    };
}

export const formatTargets = (targets: readonly string[] = []): string[] =>
    targets.flatMap((target) => ["--target", target]);

/** What a run reads and changes. */
export interface Selection {
    /** URNs or patterns. @default - the whole stack */
    readonly targets?: readonly string[];
    /** URNs that it leaves out. @default - none */
    readonly excluded?: readonly string[];
    /** @default false */
    readonly isRefreshed?: boolean;
}

export const formatSelection = ({ targets, excluded = [], isRefreshed = false }: Selection): string[] => [
    ...(isRefreshed ? ["--refresh"] : []),
    ...excluded.flatMap((urn) => ["--exclude", urn]),
    ...formatTargets(targets),
];

/**
 * An `up` without preview or question.
 *
 * @param options further ones of the engine, which select nothing
 */
export function createDeployment(selection: Selection = {}, options: readonly string[] = []): UpRequest {
    const { targets = [], excluded = [], isRefreshed = false } = selection;
    const isTargeted = targets.length + excluded.length > 0;
    return {
        args: ["up", "--yes", "--skip-preview", ...options, ...formatSelection(selection)],
        isTargeted,
        isRefreshed,
        isApproved: true,
        isInteractive: true,
        skipsPreview: true,
        printsJson: false,
        hasEventLog: false,
        hasMessage: false,
        isPlain: !isTargeted && options.length === 0 && !hasOptionVariables(),
    };
}
