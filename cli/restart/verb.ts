import { changesStack } from "../siteChange";
import { clusterOption, type OptionsOf, stackVerb } from "../verb";

const declareRestart = () =>
    stackVerb("restart", {
        summary: "replace the instances of an app or pod, keeping it available",
        description:
            "Replaces all instances of an app as its `upgradeStrategy` allows, and waits until the new ones are healthy. For a pod, or an app that has no room for an extra instance, the instances are stopped one at a time. The definition does not change.",
        changesSite: changesStack({ isRoutine: true }),
        exitStatuses: {
            0: "all instances are new and healthy",
            1: "the restart was refused or has not finished; the output says why",
            2: "wrong usage, or the name is unknown or ambiguous",
            3: "Marathon could not be reached",
        },
    })
        .argument("<APP>", "an app or pod (/shop/web); its last part is enough if only one id ends with it")
        .option("--timeout <SEC>", "how long to wait for healthy instances; default: `marathon.timeoutSec`")
        .addOption(clusterOption())
        .option("--json", "print the result as JSON");

export type RestartOptions = OptionsOf<typeof declareRestart>;

export const restartVerb = () =>
    declareRestart().action(async (name, options) => {
        const { restartNow } = await import("./command");
        process.exitCode = await restartNow(name, options);
    });
