import type { WorkloadTraits } from "../../site/workloads/traits";

export const analysisTraits: WorkloadTraits = {
    kinds: {
        analysis: {
            title: "Dask",
            isName: true,
            servers: "leader",
            resource: "analysis",
            securityGroup: "workloads",
            restartSec: 15,
            job: { name: "analysis", from: "service" },
        },
    },
    program: "mesos-analysis",
    secrets: [
        {
            name: /^analysis-.+-token$/,
            isHeldByTasks: true,
            renewal:
                "the user's JupyterLab restarts, which ends its logins, kernels and Dask clusters; the new token is in the stack's outputs",
            // Keys are derived from it, so it can be guessed offline. It must also fit into an HTTP header.
            findFault: (value) =>
                /^([!-~]{24,})?$/.test(value)
                    ? undefined
                    : "has fewer than 24 characters, or contains spaces or characters outside ASCII",
        },
    ],
};
