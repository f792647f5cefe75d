/** The program of a stack: declares its site and exports what people and tools need to know. */
import { quietShutdown } from "./components/shared/quietShutdown";
import { packHostInputs } from "./components/shared/serviceHost";
import { stackSecrets } from "./components/shared/stackConfig";
import { Site } from "./components/site/site";
import { wholeLayout } from "./components/site/wholeLayout";
import "./workloads/components";

// The SDK takes a stack trace for every promise and every resource and looks each frame up in source maps: on a large site that
// is most of the program's time. This variable shows the traces of errors that are not the user's.
if (process.env["PULUMI_MESOS_STACK_TRACES"] === undefined) {
    Error.stackTraceLimit = 0;
    Reflect.deleteProperty(Error, "prepareStackTrace");
}
quietShutdown();
packHostInputs();

const site = new Site({ secrets: stackSecrets }, wholeLayout());

export const cluster = site.cluster;
export const endpoints = site.endpoints;
export const operator = site.operator;
export const authorities = site.authorities;
export const frameworks = site.frameworks;
export const workloads = site.workloads;
