/** The command line of Pulumi, as far as it matters before Pulumi starts. */

export interface EngineArguments {
    /** The subcommand, such as `up` or `stack`; "" when there is none. */
    readonly command: string;
    /** The arguments after it that are neither options nor values of global options. */
    readonly words: readonly string[];
    /** Without their values, unless those are in the same argument. */
    readonly options: readonly string[];
    readonly stack: string | undefined;
    readonly cwd: string | undefined;
}

/** Subcommands that change the state. */
export const WRITING_COMMANDS: readonly string[] = ["up", "update", "destroy", "refresh"];
export const PREVIEW_COMMANDS: readonly string[] = ["preview", "pre"];
/** Subcommands that start plugins for a stack. */
export const DEPLOYING_COMMANDS: readonly string[] = [...WRITING_COMMANDS, ...PREVIEW_COMMANDS, "import", "watch"];
/** The names of `pulumi stack rm`. */
export const STACK_REMOVALS: readonly string[] = ["rm", "remove", "delete"];

/** Short options without a value may share their dash with the next one, as in `-ys prod`. */
const STACK = /^(?:--stack(?:=|$)|-[defjryQ]*s=?)(.*)/;
const CWD = /^(?:--cwd(?:=|$)|-[defjryQ]*C=?)(.*)/;
const OTHERS_WITH_VALUE = ["--color", "-v", "--verbose", "--tracing", "--profiling", "--memprofilerate"];

/** @returns the arguments before `--`, which may be options, and the others, with the `--` */
export function splitAtDashes(args: readonly string[]): [readonly string[], readonly string[]] {
    const end = args.includes("--") ? args.indexOf("--") : args.length;
    return [args.slice(0, end), args.slice(end)];
}

/** As in Pulumi, the last of a repeated option counts. */
export function readArguments(args: readonly string[]): EngineArguments {
    const [before, operands] = splitAtDashes(args);
    const rest = [...before];
    const words: string[] = [];
    const options: string[] = [];
    let stack: string | undefined;
    let cwd: string | undefined;
    for (let arg = rest.shift(); arg !== undefined; arg = rest.shift()) {
        (arg.startsWith("-") ? options : words).push(arg);
        const takeValue = (attached = ""): string | undefined =>
            attached || arg.endsWith("=") ? attached : rest.shift();
        if (STACK.test(arg)) stack = takeValue(STACK.exec(arg)?.[1]);
        else if (CWD.test(arg)) cwd = takeValue(CWD.exec(arg)?.[1]);
        else if (OTHERS_WITH_VALUE.includes(arg)) rest.shift();
    }
    const [command = "", ...others] = [...words, ...operands.slice(1)];
    return { command, words: others, options, stack, cwd };
}

/** Whether an option without a value is switched on. @param letter its short form */
export const hasFlag = ({ options }: EngineArguments, name: string, letter?: string): boolean =>
    options.some(
        (option) =>
            [name, `${name}=true`].includes(option) ||
            (letter !== undefined && new RegExp(`^-[defjryQ]*${letter}`).test(option)),
    );
