/** The verbs that read a stack file and need no engine. */
import { renderCommandReference } from "../reference";
import { clusterOption, cwdOption, Verb } from "../verb";

function stackFileVerb(name: "check" | "plan" | "picture", summary: string, json: string) {
    return new Verb(name, {
        summary,
        exitStatuses: {
            0: "the stack file has no errors",
            1: "it has errors, or cannot be read",
            2: "wrong usage, or there is no such stack file",
        },
        errorStatus: 1,
        ignoredOptions: ["--check"],
        ignoredWhere: `on ${name}, which never writes`,
    })
        .option(
            "-s, --stack <NAME>",
            "the stack, or the path of its file; default: the selected stack, or the only one that has a file",
        )
        .addOption(cwdOption())
        .addOption(clusterOption())
        .option("--json", json)
        .action(async (options) => {
            const { showStackFile } = await import("./cli");
            process.exitCode = await showStackFile(name, options);
        });
}

export const checkVerb = () =>
    stackFileVerb(
        "check",
        "list every error and placeholder in a stack file or program, and the open ports",
        "print JSON",
    );
export const planVerb = () =>
    stackFileVerb("plan", "show what a stack file or program declares: hosts, apps and jobs", "print JSON");
export const pictureVerb = () =>
    stackFileVerb("picture", "draw the site as a Mermaid diagram", "print the errors of the stack file as JSON");

const generateVerb = (root: Verb) =>
    new Verb("generate", {
        summary: "rewrite the JSON Schema, the reference pages and the picture of the lab",
        exitStatuses: { 0: "success", 1: "a file is out of date, or cannot be written" },
        errorStatus: 1,
        ignoredOptions: ["--json", "-s, --stack <NAME>", "-C, --cwd <DIR>"],
        ignoredWhere: "on generate",
    })
        .option("--check", "only report which files are out of date")
        .action(async ({ check = false }) => {
            const { generateFiles } = await import("./cli");
            process.exitCode = generateFiles(renderCommandReference(root), check);
        });

/** `npm run site` */
export const siteVerb = (root: Verb) =>
    new Verb("site", {
        summary: "read a stack file, or rewrite the generated files",
        exitStatuses: { 0: "success", 1: "there are errors" },
    })
        .addCommand(checkVerb())
        .addCommand(planVerb())
        .addCommand(pictureVerb())
        .addCommand(generateVerb(root));
