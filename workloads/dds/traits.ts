import type { WorkloadTraits } from "../../site/workloads/traits";

export const ddsTraits: WorkloadTraits = {
    kinds: {
        dds: {
            title: "DDS",
            isName: true,
            servers: "leader",
            resource: "dds",
            securityGroup: "workloads",
            restartSec: 15,
            job: { name: "dds", from: "service" },
        },
    },
    program: "mesos-dds",
};
