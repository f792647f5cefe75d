import type { WorkloadTraits } from "../../site/workloads/traits";
import { campaignWorkTraits } from "./lostWork";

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
            work: campaignWorkTraits,
        },
    },
    program: "mesos-campaign",
    sizeAdvice:
        "move a validation's `inputs` to a file (inputList: inputs.txt), or take a production's results (inputsFrom: NAME)",
    secrets: [
        {
            name: /^campaign-(?:production|validation)-.+-password$/,
            mayBeAbsent: true,
            isHeldByTasks: true,
            renewal:
                "the campaign restarts, repeats its running jobs and keeps the finished ones; copy the new password from the stack's outputs to any workers that you start by hand",
        },
        {
            name: /^campaign-(?:production|validation)-.+-token$/,
            mayBeAbsent: true,
            isOneLine: true,
            renewal:
                "the campaign refuses the old token at once, and its jobs keep running; give its owner the new token from the stack's outputs",
            findFault: (value) =>
                /^[\x21-\x7e]{24,}$/.test(value)
                    ? undefined
                    : "has fewer than 24 characters, or contains a space or a character outside ASCII",
        },
    ],
};
