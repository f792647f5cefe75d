import { Option } from "@commander-js/extra-typings";
import { UsageError } from "../../common/errors";
import { clusterOption, type OptionsOf, stackVerb } from "../verb";

const declareRun = () =>
    stackVerb("run", {
        summary: "start or stop a job, or try, continue, pause or cancel a campaign",
        description:
            "Starts a run of a job now, whatever its schedule says. With --wait, it shows the run's output and ends with its result, and Ctrl-C stops the run.\n\nA campaign is resumed, and its failed tasks are retried. With --wait, the command shows its progress until it ends, pauses or is cancelled; Ctrl-C leaves it running.\n\nWith --try, one job of a production, or one input of a validation with all stages, runs on this machine. That needs no site, state or secret.",
        // It only starts and stops work, as the site's schedules do at any time.
        changesSite: false,
        exitStatuses: {
            0: "the run has started, or with --wait or --try has succeeded",
            1: "the run has failed, or was not started; the output says why",
            2: "wrong usage, or the name is unknown or ambiguous",
            3: "Metronome or the run's host could not be reached, so the result is unknown",
        },
    })
        .argument(
            "<JOB>",
            "the id of a job, or a campaign (pilot, production/pilot); with --try also a campaign's own file",
        )
        .option("-w, --wait", "show the output of the run, and wait for its end")
        .option("--force", "start the job even if a run is active and its `concurrencyPolicy` is FORBID")
        .addOption(
            new Option("--pause", "let the campaign's running tasks finish, and start no others").conflicts([
                "cancel",
                "verify",
                "task",
                "wait",
            ]),
        )
        .addOption(
            new Option(
                "--cancel",
                "end the job's active runs, even on a lost host; or end the campaign's running tasks and start no others, keeping its results",
            ).conflicts(["verify", "wait"]),
        )
        .addOption(
            new Option(
                "--verify",
                "check a campaign's results, including uploaded ones, and recreate any that are missing or damaged; also check whether its remote inputs have changed",
            ).conflicts("task"),
        )
        .option(
            "--task <TASK>",
            "run only this task of the campaign again, even if it is running or done; with --cancel, cancel only this task, or this run of a job; with --try, the job or input to try",
        )
        .addOption(
            new Option(
                "--new-run",
                "start a new run of the campaign after a change to its workers, or to its files or inputs on the host; earlier results are kept",
            ).conflicts(["pause", "cancel", "verify", "task"]),
        )
        .addOption(
            new Option("--list", "list the campaign's runs with their commands, and change nothing").conflicts([
                "pause",
                "cancel",
                "verify",
                "task",
                "newRun",
                "wait",
                "force",
            ]),
        )
        .addOption(
            new Option(
                "--try",
                "run one job of the campaign on this machine, and show its output, time and results",
            ).conflicts(["pause", "cancel", "verify", "newRun", "list", "force", "cluster"]),
        )
        .option("--input <FILE>", "with --try: the validation's input; default: its first one")
        .option("--release <DIR>", "with --try: a folder with the release's env.sh; default: your own software")
        .addOption(clusterOption())
        .option("--json", "print the run as JSON; with --wait also its result and output");

export type RunOptions = OptionsOf<typeof declareRun>;

export const runVerb = () =>
    declareRun().action(async (name, options) => {
        if (options.try) {
            const { tryHere } = await import("./tryWork");
            process.exitCode = await tryHere(name, options);
            return;
        }
        if ((options.input ?? options.release) !== undefined) throw new UsageError("--input and --release need --try");
        const { runNow } = await import("./command");
        process.exitCode = await runNow(name, options);
    });
