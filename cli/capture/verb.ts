import { clusterOption, type OptionsOf, stackVerb } from "../verb";

const declareCapture = () =>
    stackVerb("capture", {
        summary: "write files for the apps, pods and jobs that already run",
        description:
            "Reads Marathon and Metronome, and writes a file for each app, pod and job that the stack does not declare. The files leave out the servers' defaults. Values that look like passwords become secrets of the stack, wherever they occur. Prints the errors that check would find in the files. Changes neither the servers nor existing files. The next up takes over the apps, pods and jobs without a restart.",
        changesSite: false,
        exitStatuses: {
            0: "all files were written",
            1: "some were skipped; the others were written",
            2: "wrong usage, or an id is unknown",
            3: "the stack has errors, or a server could not be read",
        },
    })
        .argument("[ID...]", "only these apps, pods, groups or jobs, and what they depend on")
        .option("--dry-run", "list the files and secrets, and write nothing")
        .addOption(clusterOption());

export type CaptureOptions = OptionsOf<typeof declareCapture>;

export const captureVerb = () =>
    declareCapture().action(async (ids, options) => {
        const { captureWork } = await import("./command");
        process.exitCode = await captureWork(ids, options);
    });
