import { Option, type ParseOptionsResult } from "@commander-js/extra-typings";
import { readArguments } from "../../stack/engine/arguments";
import { exitWithReader } from "../closedPipes";
import { type HeadStart, withHeadStart } from "../headStart";
import { clusterOption, cwdOption, kindOption, type OptionsOf, stackOption, Verb } from "../verb";

/** The subcommands of `pulumi logs`, with their aliases. They manage the engine's own log files. */
const PULUMI_SUBCOMMANDS = ["decrypt", "list", "ls", "remove", "rm", "delete", "share"];

/** Pulumi has a command of the same name, whose subcommands get their arguments unchanged. */
class LogsVerb extends Verb {
    public pulumiArguments: readonly string[] | undefined;

    public override parseOptions(args: string[]): ParseOptionsResult {
        const { words, options } = readArguments(["logs", ...args]);
        const [first = ""] = words;
        if (!PULUMI_SUBCOMMANDS.includes(first) || options.some((option) => option.startsWith("--kind")))
            return super.parseOptions(args);
        this.pulumiArguments = ["logs", ...args];
        return { operands: [first], unknown: [] };
    }
}

const createVerb = () =>
    new LogsVerb("logs", {
        summary: "show the output of an app, a job, a campaign or a task, or the log of a service",
        description: `Shows the output of the active tasks of an app, pod or job; if none is active, it shows the output of the task that ended last. For a host, it shows the journal of the site's services there. For a campaign, it shows the output of a failed task, or else of the one that has run the longest.

\`logs list\`, \`decrypt\`, \`remove\` and \`share\` are Pulumi's commands for its own log files. Use --kind for an app or a job with such a name.`,
        exitStatuses: {
            0: "the output was shown, or --follow was stopped",
            1: "there is no task, or the output of some tasks could not be read",
            2: "wrong usage, or the name is unknown or ambiguous",
            3: "no output could be read",
        },
    });

const declareLogs = (verb: Verb = createVerb()) =>
    verb
        .addOption(stackOption())
        .addOption(cwdOption())
        .argument(
            "[NAME]",
            "an app or pod (/shop/web), a job, a task as `tasks` lists it, or a host; any unique part of a name is enough. Or a campaign (pilot, production/pilot)",
        )
        .argument(
            "[SERVICE]",
            "one service of the host, such as master, agent or zookeeper; default: all. Or one task of the campaign, such as job-000017",
        )
        .option("-f, --follow", "keep showing new lines: until a job or task ends, otherwise until Ctrl-C")
        .option("--stderr", "show the tasks' standard error instead of their standard output")
        .option(
            "-n, --lines <N>",
            "begin with the last N lines of each task or of the journal; `all` shows every line; default: 100",
        )
        .addOption(
            new Option("--run <ID>", "read an earlier run of the campaign, as `run NAME --list` names it").conflicts(
                "kind",
            ),
        )
        .addOption(kindOption(["app", "pod", "job", "task", "host"] as const))
        .addOption(clusterOption())
        .option("--json", "print each line as a JSON object");

export type LogsOptions = OptionsOf<typeof declareLogs> & HeadStart;

export function logsVerb() {
    const verb = createVerb();
    return declareLogs(verb).action(async (name, service, options) => {
        if (verb.pulumiArguments !== undefined) {
            const { runPulumiVerb } = await import("../passThrough");
            return runPulumiVerb(verb.pulumiArguments);
        }
        if (options.follow === true) exitWithReader();
        if (name === undefined) return verb.outputHelp();
        const started = await withHeadStart(options);
        const { showLogs } = await import("./command");
        process.exitCode = await showLogs(name, service, started);
    });
}
