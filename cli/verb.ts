/** A verb of the command tree: a command of commander with this project's rules for options, errors and exit statuses. */
import { homedir } from "node:os";
import {
    Command,
    CommanderError,
    type CommandUnknownOpts,
    Option,
    type ParseOptionsResult,
} from "@commander-js/extra-typings";
import { isUsageError } from "../common/errors";
import { suggestName } from "../common/nearest";
import { setColors } from "./commandLine";
import type { FindChange } from "./siteChange";

export type ExitStatuses = Readonly<Record<number, string>>;

export interface VerbDetails {
    /** One line for lists of verbs. */
    readonly summary: string;
    /** Sentences for the verb's own help. @default - the summary */
    readonly description?: string;
    /** What each status means. 2 is wrong usage, unless it is given here. */
    readonly exitStatuses: ExitStatuses;
    /** A command line for which this finds a change runs under the site's lock. Required for a verb on a stack. @default false */
    readonly changesSite?: FindChange | false;
    /** The status when the action throws anything but a usage error. @default 3 */
    readonly errorStatus?: number;
    /** Whether it takes `--color`. @default true */
    readonly hasColors?: boolean;
    /** Whatever follows the first argument is an argument too, even if it starts with a dash. @default false */
    readonly hasTrailingCommand?: boolean;
}

/** The options of a verb before any is declared; the typings add them as the declaration goes on. */
// oxlint-disable-next-line typescript/no-generated-empty-object-type
type NoOptions = ReturnType<Command["opts"]>;

const HELP_FLAGS = ["-h", "--help"];

const isOption = (arg = ""): boolean => arg.length > 1 && arg.startsWith("-");

const withSubverbs = (verb: CommandUnknownOpts): CommandUnknownOpts[] => [verb, ...verb.commands.flatMap(withSubverbs)];

const onlyVerbs = (commands: readonly unknown[]): Verb[] => commands.filter((command) => command instanceof Verb);

export class Verb extends Command {
    public readonly exitStatuses: ExitStatuses;
    private hasAction = false;

    public constructor(
        name: string,
        private readonly details: VerbDetails,
    ) {
        super(name);
        const { summary, description, exitStatuses } = details;
        this.exitStatuses = { 2: "wrong usage", ...exitStatuses };
        this.summary(summary)
            .description(description ?? `${summary.charAt(0).toUpperCase()}${summary.slice(1)}.`)
            .helpOption("-h, --help", "show this help")
            .helpCommand(false)
            .configureHelp({ subcommandTerm: (verb) => verb.name() })
            .enablePositionalOptions()
            .passThroughOptions(details.hasTrailingCommand ?? false)
            .exitOverride();
    }

    /** The words that call this verb, from `pulumi-mesos` on. */
    public get path(): readonly string[] {
        return [...(this.parent instanceof Verb ? this.parent.path : []), this.name()];
    }

    /** Whether some command line of this verb takes the site's lock. */
    public get canChangeSite(): boolean {
        return Boolean(this.details.changesSite);
    }

    public findSubverb(name: string | undefined): Verb | undefined {
        return onlyVerbs(this.commands).find((verb) => verb.name() === name);
    }

    /** The subverbs that the help lists. */
    public listSubverbs(): Verb[] {
        return onlyVerbs(this.createHelp().visibleCommands(this));
    }

    /** The names that completion and suggestions offer: those in the help, and Pulumi's other commands. */
    public listSubverbNames(): string[] {
        const listed = this.listSubverbs();
        return onlyVerbs(this.commands)
            .filter((verb) => listed.includes(verb) || (verb instanceof PassingVerb && verb.summary() !== ""))
            .map((verb) => verb.name());
    }

    /** @returns the option of this verb or one below it that takes the next argument as its value, or undefined */
    public findOptionWithValue(flag: string | undefined): Option | undefined {
        return withSubverbs(this)
            .flatMap(({ options }) => options)
            .find(({ required, long, short }) => required && flag !== undefined && [long, short].includes(flag));
    }

    /** @returns the index of the first argument that is neither an option nor its value; the length if there is none */
    public findOperand(args: readonly string[]): number {
        const index = args.findIndex((arg, i) => !isOption(arg) && this.findOptionWithValue(args[i - 1]) === undefined);
        return index < 0 ? args.length : index;
    }

    /** Runs a command line, and sets the exit status. */
    public async run(args: readonly string[]): Promise<void> {
        try {
            await this.parseAsync(args, { from: "user" });
        } catch (error) {
            // Commander has printed the help, the version or the error.
            if (!(error instanceof CommanderError)) throw error;
            process.exitCode = error.exitCode;
        }
    }

    /** Hands the options before a subverb to that subverb, so that each verb reads all of its own and no others. */
    public override parseOptions(args: string[]): ParseOptionsResult {
        // The root cannot tell a verb from the value of one of Pulumi's options, so its verb comes first.
        const index = this.parent === null && this.commands.length > 0 ? 0 : this.findOperand(args);
        const name = args[index];
        if (this.commands.length > 0 && name !== undefined && ![...HELP_FLAGS, "--version"].includes(name)) {
            if (this.findSubverb(name) === undefined) this.refuseSubverb(name);
            return { operands: [name], unknown: args.toSpliced(index, 1) };
        }
        if (name === undefined && !this.hasAction && !args.some((arg) => HELP_FLAGS.includes(arg)))
            this.error(`give one of ${this.listSubverbNames().join(", ")}`);
        this.requireValues(this.details.hasTrailingCommand === true ? args.slice(0, index + 1) : args);
        return super.parseOptions(args);
    }

    private refuseSubverb(name: string): never {
        const suggestion = suggestName(name, this.listSubverbNames());
        return this.error(`"${name}" is not a verb of ${this.path.join(" ")}${suggestion ? `; ${suggestion}` : ""}`);
    }

    /** Commander would take `--check` in `--backup --check` as the backup's name, and a dry run would become a real one. */
    private requireValues(args: readonly string[]): void {
        for (const [index, arg] of args.entries()) {
            if (arg === "--") return;
            const option = this.findOptionWithValue(arg);
            const next = args[index + 1];
            if (option !== undefined && isOption(next))
                this.error(`${arg} needs a value; if that is "${next ?? ""}", write --${option.name()}=${next ?? ""}`);
        }
    }

    /** Ends the command with the status for wrong usage. */
    public override error(message: string): never {
        const usage = `Usage: ${this.createHelp().commandUsage(this)}\nRun ${this.path.join(" ")} --help for more.`;
        return super.error(`${message.replace(/^error: /, "")}\n\n${usage}`, { exitCode: 2 });
    }

    public override helpInformation(): string {
        const help = this.createHelp();
        const statuses = Object.entries(this.exitStatuses);
        const width = Math.max(...statuses.map(([status]) => status.length));
        const lines = statuses.map(([status, meaning]) => help.formatItem(status, width, meaning, help));
        return `${super.helpInformation()}\nExit status:\n${lines.join("\n")}\n`;
    }

    /** Adds `--color`. The action sets `process.exitCode`; what it throws is printed. */
    public override action(run: (this: this, options: NoOptions, verb: this) => void | Promise<void>): this {
        this.hasAction = true;
        const { hasColors = true } = this.details;
        if (hasColors) this.addOption(colorOption());
        return super.action(async (...args) => {
            try {
                if (hasColors) setColors(this.getOptionValue("color"));
                await this.runUnderLock(async () => run.apply(this, args));
            } catch (error) {
                if (isUsageError(error)) this.error(error.message);
                process.stderr.write(`error: ${(error as Error).message.replace(homedir(), "~")}\n`);
                process.exitCode = this.details.errorStatus ?? 3;
            }
        });
    }

    private async runUnderLock(action: () => Promise<void>): Promise<void> {
        const { changesSite } = this.details;
        const change = changesSite && changesSite(this.opts(), this.args);
        if (!change) return action();
        const { runLocked } = await import("./lock/command");
        await runLocked(this.path.slice(1).join(" "), change, action);
    }
}

/** A verb whose action gets all arguments as they are, also `--`, `--help` and unknown options. */
export class PassingVerb extends Verb {
    /** @param summary "" for a verb that completion does not offer */
    public constructor(
        name: string,
        summary: string,
        run: (args: readonly string[]) => Promise<void>,
        changesSite?: FindChange,
    ) {
        super(name, { summary, exitStatuses: {}, changesSite });
        this.allowExcessArguments().action(() => run(this.args));
    }

    public override parseOptions(args: string[]): ParseOptionsResult {
        return { operands: args, unknown: [] };
    }
}

const colorOption = () =>
    new Option("--color <WHEN>", "when to print colors").choices(["always", "never", "auto"] as const).default("auto");

export const stackOption = () =>
    new Option("-s, --stack <NAME>", "the stack; default: the selected one, or the only one that has a file");

export const cwdOption = () => new Option("-C, --cwd <DIR>", "a folder of the project; default: the current one");

/** A verb that works on a stack. */
export const stackVerb = (name: string, details: VerbDetails & Required<Pick<VerbDetails, "changesSite">>) =>
    new Verb(name, details).addOption(stackOption()).addOption(cwdOption());

/** The parser of an option that can be repeated. */
export const collect = (value: string, earlier: string[] | undefined): string[] => [...(earlier ?? []), value];

/** The values of the options that a function declares. */
export type OptionsOf<Declare extends () => { opts: () => unknown }> = ReturnType<ReturnType<Declare>["opts"]>;

/** For verbs that also work on sites that a program declares. */
export const clusterOption = () => new Option("--cluster <NAME>", "the site, if the stack's program declares several");

/** For verbs whose argument is the name of one of several kinds of thing. */
export const kindOption = <Kinds extends readonly string[]>(kinds: Kinds) =>
    new Option("--kind <KIND>", "the kind of object, if the name is ambiguous").choices(kinds);
