import { Option } from "@commander-js/extra-typings";
import { type OptionsOf, Verb } from "../verb";

const declareDemo = () =>
    new Verb("demo", {
        summary: "preview changes of an example site, without hosts or credentials",
        description:
            "Shows the example site Pulumi.prod.yaml, deploys it on simulated hosts, and previews two changes with the real engine: one that restarts servers and moves tasks, and one that is refused. It needs no root, hosts, credentials or passphrase, and asks nothing. The stack is kept in a temporary folder and deleted at the end. The first run may have to download or compile the engine.",
        exitStatuses: {
            0: "success",
            1: "the preview has failed",
            3: "the engine is not available, or a file could not be written",
        },
    })
        .addOption(
            new Option("--json [FILE]", "write the report of the first change as JSON; - is standard output").preset(
                "-",
            ),
        )
        .option("--markdown <FILE>", "write Markdown instead of the text; - is standard output")
        .option("--html <FILE>", "where to write the page for a browser; default: demo.html in the cache folder");

export type DemoOptions = OptionsOf<typeof declareDemo>;

export const demoVerb = () =>
    declareDemo().action(async (options) => {
        const { runDemo } = await import("./cli");
        process.exitCode = await runDemo(options);
    });
