import type { WorkloadTraits } from "../../site/workloads/traits";

export const workQueueTraits: WorkloadTraits = {
    kinds: {
        workQueueCatalog: {
            title: "Work Queue catalog",
            servers: "independent",
            resource: "catalog",
            securityGroup: "workloads",
            restartSec: 5,
            job: { name: "work-queue-catalog", from: "exporter" },
        },
        workQueue: {
            title: "Work Queue",
            isName: true,
            servers: "leader",
            resource: "workQueue",
            securityGroup: "workloads",
            restartSec: 15,
            job: { name: "work-queue", from: "service" },
        },
    },
    program: "mesos-workqueue",
    secrets: [
        {
            name: /^workqueue-password$/,
            isHeldByTasks: true,
            renewal:
                "running workers have the old password: managers with the new password refuse them, and new workers are started; give the new password to managers outside this site",
        },
    ],
};
