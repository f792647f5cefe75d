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
                "the store refuses the old token at once; copy the new token from the stack's outputs to the scripts that start builds",
        },
        {
            name: /^builds-zookeeper$/,
            mayBeAbsent: true,
            isOneLine: true,
            renewal:
                "the store picks up the new secret without a restart, but cannot confirm decisions for a few seconds",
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
                "the store refuses the old token at once; give the release managers the new token from the stack's outputs",
        },
    ],
};
