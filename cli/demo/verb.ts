import { Option } from "@commander-js/extra-typings";
import { type OptionsOf, Verb } from "../verb";

const declareDemo = () =>
    new Verb("demo", {
        summary: "preview changes of an example site, without hosts or credentials",
        description:
            "In a terminal, gives a tour: shows the example site Pulumi.prod.yaml, deploys it on simulated hosts, and previews two changes with the real engine: one that restarts servers and moves tasks, and one that is refused. In a pipe, or with --json or --markdown, it previews the creation of the whole site instead, and writes that report. It needs no root, hosts, credentials or passphrase, and asks nothing. The stack is kept in a temporary folder and deleted at the end. The first run may have to download or compile the engine and its plugins.",
        exitStatuses: {
            0: "success",
            1: "the preview has failed",
            3: "the engine is not available, or a file could not be written",
        },
    })
        .addOption(
            new Option("--tour", "give the tour even if the output is not a terminal").conflicts(["json", "markdown"]),
        )
        .addOption(
            new Option(
                "--html <FILE>",
                "give the tour, and write it as a web page to this file; default: demo.html in the cache folder",
            ).conflicts(["json", "markdown"]),
        )
        .addOption(new Option("--json [FILE]", "write the report as JSON; - is standard output").preset("-"))
        .option("--markdown <FILE>", "write the report as Markdown; - is standard output");

export type DemoOptions = OptionsOf<typeof declareDemo>;

export const demoVerb = () =>
    declareDemo().action(async (options) => {
        const { runDemo } = await import("./command");
        process.exitCode = await runDemo(options);
    });
