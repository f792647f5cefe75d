import { Option } from "@commander-js/extra-typings";
import { type HeadStart, withHeadStart } from "../headStart";
import { clusterOption, type OptionsOf, stackVerb } from "../verb";

const declareWhy = () =>
    stackVerb("why", {
        summary: "explain why an app, a job or an agent does not run",
        description: "Says why something does not run as declared, and what would help.",
        changesSite: false,
        exitStatuses: {
            0: "it runs as declared",
            1: "something is wrong",
            2: "wrong usage, or the name is unknown or ambiguous",
            3: "the stack file or the servers could not be read",
        },
    })
        .argument(
            "<NAME>",
            'an app or pod (/shop/web), a job, a host, a framework (Marathon, "Work Queue", one of your own), or other work that `status` lists (pilot, production/pilot, quota/services); any unique part of a name is enough',
        )
        .addOption(
            new Option(
                "--kind <KIND>",
                "the kind of object, if the name is ambiguous; agent is the same as host",
            ).choices(["app", "pod", "job", "host", "agent", "framework"] as const),
        )
        .addOption(clusterOption())
        .option("--json", "print JSON");

export type WhyOptions = OptionsOf<typeof declareWhy> & HeadStart;

export const whyVerb = () =>
    declareWhy().action(async (name, options) => {
        const started = await withHeadStart(options);
        const { showAnswer } = await import("./command");
        process.exitCode = await showAnswer(name, started);
    });
