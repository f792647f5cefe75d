import { type OptionsOf, stackVerb } from "../verb";

const declareAutoscale = () =>
    stackVerb("autoscale", {
        summary: "show waiting work, and how elastic pools would change",
        description:
            "Shows the waiting work, and what the autoscaler would do with each elastic pool. Changes nothing without --serve.",
        // The service takes the lock for each resize.
        changesSite: false,
        exitStatuses: {
            0: "success",
            1: "there are problems",
            2: "wrong usage, or the stack declares no autoscaler",
            3: "the site could not be read, or the service could not start",
        },
    })
        .option("--json", "print JSON")
        .option("--serve", "resize the pools until stopped; this is the service on autoscaler.host");

export type AutoscaleOptions = OptionsOf<typeof declareAutoscale>;

export const autoscaleVerb = () =>
    declareAutoscale().action(async (options) => {
        const { runAutoscale } = await import("./command");
        process.exitCode = await runAutoscale(options);
    });
