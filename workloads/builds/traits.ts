import type { WorkloadTraits } from "../../site/workloads/traits";

export const buildsTraits: WorkloadTraits = {
    kinds: {
        delivery: {
            title: "delivery",
            servers: "independent",
            resource: "delivery",
            securityGroup: "workloads",
            restartSec: 5,
            job: { name: "delivery", from: "service" },
            healthPath: "/health",
            hasNamedInstances: true,
        },
    },
    program: "mesos-builds",
    secrets: [
        { name: /^(builds|checks)-password$/, isOneLine: true },
        {
            name: /^builds-launch-token$/,
            mayBeAbsent: true,
            isOneLine: true,
            renewal:
                "the store refuses the old token at once; give scripts that start builds the new one from the stack's outputs",
        },
        {
            name: /^builds-zookeeper$/,
            mayBeAbsent: true,
            isOneLine: true,
            renewal: "the store gets the new one without a restart, and confirms no decision for some seconds",
        },
        {
            name: /^builds-signing-key$/,
            mayBeAbsent: true,
            isHeldByTasks: true,
            renewal:
                "the deliveries sign their packages again; every client of their repositories must fetch the new key",
            findFault: (value) => (value.length < 24 ? "has fewer than 24 characters" : undefined),
        },
        { name: /^chain-(delivery|validation|production)-.+-key$/, mayBeAbsent: true, isOneLine: true },
        {
            name: /^builds-release-token$/,
            mayBeAbsent: true,
            isOneLine: true,
            renewal:
                "the store refuses the old token at once; give the release managers the new one from the stack's outputs",
        },
    ],
};
