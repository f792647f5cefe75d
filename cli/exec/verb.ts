import { CommandVerb } from "../commandVerb";
import { clusterOption, cwdOption, kindOption, type OptionsOf, stackOption } from "../verb";

const declareExec = () =>
    new CommandVerb("exec", {
        summary: "run a command or a shell in a task's container",
        description:
            "Runs a command in the container of a running task, with the task's user, environment, files and limits. Connects over SSH, forwards standard input, and exits with the exit status of the command.",
        exitStatuses: {
            0: "the command has succeeded",
            2: "wrong usage, or the name is unknown or ambiguous",
            126: "the command is not executable",
            127: "the command was not found",
            255: "no task runs, or its host or container could not be reached",
        },
        errorStatus: 255,
        hasTrailingCommand: true,
    })
        .addOption(stackOption())
        .addOption(cwdOption())
        .argument("<NAME>", "a task as `tasks` lists it; or an app, pod or job, for its oldest running task")
        .argument("[COMMAND...]", "a program and its arguments, run without a shell; default: sh")
        .option("--container <NAME>", "which container of a pod")
        .option(
            "-t, --tty",
            "give the command a terminal; this is the default if standard input and output are terminals",
        )
        .option("-T, --no-tty", "give the command no terminal")
        .addOption(kindOption(["app", "pod", "job", "task"] as const))
        .addOption(clusterOption())
        .option("--json", "print the command's output and exit status as JSON");

export type ExecOptions = OptionsOf<typeof declareExec>;

export const execVerb = () =>
    declareExec().action(async (name, command, options) => {
        const { execInTask } = await import("./command");
        process.exitCode = await execInTask(name, command, options);
    });
