/** The site of the stack file in the package's own program, which shares its process with no code of the user's. */
import * as pulumi from "@pulumi/pulumi";
import { tuneSdk } from "../sdkTuning";
import { packHostInputs } from "../shared/serviceHost";
import { stackSecrets } from "../shared/stackConfig";
import { createSite } from "./createSite";
import { selectOutputs, type StackOutputs } from "./outputs";
import { wholeLayout } from "./wholeLayout";

/** Like `new MesosSite()`, without a component of its own. @throws {pulumi.RunError} with every error in the declaration */
export function createStackFileSite(): { readonly outputs: StackOutputs } {
    tuneSdk();
    // All expected errors are the user's, and need no trace. This variable shows those of the others.
    if (process.env["PULUMI_MESOS_STACK_TRACES"] === undefined) {
        Error.stackTraceLimit = 0;
        Reflect.deleteProperty(Error, "prepareStackTrace");
        // The SDK lifts that limit for each resource.
        Reflect.set(pulumi.Resource, "callsites", () => []);
    }
    packHostInputs();
    const site = Promise.resolve(createSite({ secrets: stackSecrets }, wholeLayout()));
    return { outputs: selectOutputs((select) => site.then(select)) };
}
