/** The contents of bin/sdk.js: the SDK and its runner in one bundle. Each part is loaded when it is first required. */
/* oxlint-disable typescript/no-require-imports -- an import would load all at once */

/** By path under @pulumi/pulumi; "" is the SDK itself. */
export const parts: Readonly<Record<string, () => unknown>> = {
    "": (): unknown => require("@pulumi/pulumi"),
    runtime: (): unknown => require("@pulumi/pulumi/runtime"),
    "runtime/state": (): unknown => require("@pulumi/pulumi/runtime/state"),
    "cmd/run": (): unknown => require("@pulumi/pulumi/cmd/run/index.js"),
};
