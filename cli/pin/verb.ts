import { clusterOption, type OptionsOf, stackVerb } from "../verb";

const declarePin = () =>
    stackVerb("pin", {
        summary: "add the missing checksums of images, archives and package files",
        description:
            "Reads each `source` in the stack file that has no `sha256`, and writes its checksum beside it. The images of Work Queue's workers get their digest appended to their name. Hosts then install exactly the content that was pinned. Existing checksums are not changed: remove one to pin its source again. For the site of a program, it only prints the checksums.",
        changesSite: false,
        exitStatuses: {
            0: "every source has a checksum",
            1: "some sources could not be read; the others were pinned",
            3: "the stack file could not be read or written",
        },
    })
        .addOption(clusterOption())
        .option("--ca <FILE>", "certificates of further authorities to trust, PEM");

export type PinOptions = OptionsOf<typeof declarePin>;

export const pinVerb = () =>
    declarePin().action(async (options) => {
        const { pinSources } = await import("./command");
        process.exitCode = await pinSources(options);
    });
