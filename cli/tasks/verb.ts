import { type HeadStart, withHeadStart } from "../headStart";
import { clusterOption, kindOption, type OptionsOf, stackVerb } from "../verb";

const declareTasks = () =>
    stackVerb("tasks", {
        summary: "list what runs where, with health and use",
        description:
            "Lists tasks with their hosts, health, age, and use against their limits. For an app, pod or job, the list includes the last five that have ended. For a campaign, it has the running and failed tasks, with the causes of their failures.",
        changesSite: false,
        exitStatuses: {
            0: "the list is complete",
            1: "some servers did not answer; warnings name them",
            2: "wrong usage, or the name is unknown or ambiguous",
            3: "neither a leading master nor an agent could be read",
        },
    })
        .argument(
            "[NAME]",
            "an app or pod (/shop/web), a job, a host, a framework or a task; any unique part of a name is enough. Or a campaign (pilot, production/pilot); default: all tasks",
        )
        .addOption(kindOption(["app", "pod", "job", "host", "framework", "task"] as const))
        .option("-a, --all", "also list all ended tasks that the leading master remembers, or all tasks of a campaign")
        .addOption(clusterOption())
        .option("--json", "print JSON");

export type TasksOptions = OptionsOf<typeof declareTasks> & HeadStart;

export const tasksVerb = () =>
    declareTasks().action(async (name, options) => {
        const started = await withHeadStart(options);
        const { showTasks } = await import("./command");
        process.exitCode = await showTasks(name, started);
    });
