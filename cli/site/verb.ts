/** The verbs that read a stack file and need no engine. */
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
    })
        .option(
            "-s, --stack <NAME>",
            "the stack, or the path of its file; default: the selected stack, or the only one that has a file",
        )
        .addOption(cwdOption())
        .addOption(clusterOption())
        .option("--json", json)
        .action(async (options) => {
            const { showStackFile } = await import("./command");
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
