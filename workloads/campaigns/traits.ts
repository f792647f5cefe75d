import type { WorkloadTraits } from "../../site/workloads/traits";

export const campaignTraits: WorkloadTraits = {
    kinds: {
        campaign: {
            title: "campaign",
            servers: "independent",
            resource: "campaign",
            securityGroup: "workloads",
            restartSec: 5,
            job: { name: "campaign", from: "service" },
            healthPath: "/health",
            hasNamedInstances: true,
        },
    },
    program: "mesos-campaign",
};
