/** The command lines of all commands: reading options, printing usage and errors, exit statuses. */
import { homedir } from "node:os";
import { parseArgs, type ParseArgsConfig } from "node:util";

type OptionTypes = NonNullable<ParseArgsConfig["options"]>;

export type OptionValues<Options extends OptionTypes> = ReturnType<typeof parseArgs<{ options: Options }>>["values"];

/** The command line is wrong: the message is printed with the usage, and the exit status is 2. */
export class UsageError extends Error {}

export interface Command<Options extends OptionTypes> {
    readonly usage: string;
    /** As for `parseArgs`; `--help` and `--color` are added. */
    readonly options: Options;
    /** @default false */
    readonly allowPositionals?: boolean;
    /** @returns the exit status */
    readonly run: (values: OptionValues<Options>, positionals: readonly string[]) => number | Promise<number>;
    /** When `run` throws anything but a {@link UsageError}. @default 3 */
    readonly errorStatus?: number;
    /** What is printed then. @default the message, without the path of the home folder */
    readonly formatError?: (error: unknown) => string;
}

const formatMessage = (error: unknown): string => `error: ${(error as Error).message.replace(homedir(), "~")}`;

/** Node.js throws errors with these codes for wrong options, and for values that are not URLs. */
const isUsageError = (error: unknown): error is Error =>
    error instanceof UsageError || /^ERR_(PARSE_ARGS|INVALID_URL)/.test(String((error as { code?: unknown }).code));

const commonOptions = { help: { type: "boolean", short: "h" }, color: { type: "string", default: "auto" } } as const;

/** Other programs read the same variables. */
function setColors(when: string): void {
    if (!["always", "never", "auto"].includes(when))
        throw new UsageError(`--color is "${when}": always, never or auto is allowed`);
    if (when === "never") process.env["NO_COLOR"] = "1";
    if (when === "always") {
        delete process.env["NO_COLOR"];
        process.env["FORCE_COLOR"] = "1";
    }
}

/** Whether to color what is written to standard output: in a terminal, unless `NO_COLOR` or `FORCE_COLOR` says otherwise. */
export function hasColors(): boolean {
    const { NO_COLOR: never, FORCE_COLOR: always } = process.env;
    if (never) return false;
    return Boolean(always) || process.stdout.isTTY;
}

/**
 * Names the options that were given, but have no effect. They are not refused, because scripts may pass the same ones to several verbs.
 *
 * @param values of these options, by name
 * @param where for example "on backup list"
 */
export function warnOfUnusedOptions(values: Readonly<Record<string, unknown>>, where: string): void {
    for (const [name, value] of Object.entries(values)) {
        const isGiven = Array.isArray(value) ? value.length > 0 : value !== undefined && value !== false;
        if (isGiven) process.stderr.write(`warning: --${name} has no effect ${where}\n`);
    }
}

/** Runs the command with the arguments of this process, and sets the exit status. */
export async function runCommand<Options extends OptionTypes>(command: Command<Options>): Promise<void> {
    const { usage, options, allowPositionals = false, run, errorStatus = 3, formatError = formatMessage } = command;
    try {
        const { values, positionals } = parseArgs({
            args: process.argv.slice(2),
            allowPositionals,
            options: { ...options, ...commonOptions },
        });
        const { help, color } = values as OptionValues<typeof commonOptions>;
        setColors(color);
        if (help === true) process.stdout.write(usage);
        else process.exitCode = await run(values, positionals);
    } catch (error) {
        process.stderr.write(isUsageError(error) ? `${error.message}\n\n${usage}` : `${formatError(error)}\n`);
        process.exitCode = isUsageError(error) ? 2 : errorStatus;
    }
}
