/** Explains why agents are ruled out for an instance, whatever their free resources. */
import { groupBy } from "../../../common/groupBy";
import { summarizeNames } from "../../../common/wording";
import type { Reason } from "../answer";
import type { Exclusion, Judgement } from "./obstacles";

const unavailableFixes: Readonly<Record<string, string>> = {
    disconnected: "ask `why` about the agent",
    deactivated: "`up` reactivates it, unless the stack file declares it drained",
    draining: "`up` reactivates it, unless the stack file declares it drained",
    drained: "`up` reactivates it, unless the stack file declares it drained",
};

function explainExclusion({ kind, detail }: Exclusion, hostnames: readonly string[]): Reason {
    const names = summarizeNames(hostnames, "agents");
    const [are, have] = hostnames.length === 1 ? ["is", "has"] : ["are", "have"];
    switch (kind) {
        case "constraint":
            return {
                code: "constraint",
                text: `The constraint ${detail} excludes ${names}.`,
                fix: "change the constraint, run fewer instances, or add an agent that it allows",
            };
        case "role":
            return {
                code: "role",
                text: `${names} ${have} no resources for the role ${detail}.`,
                fix: "accept resources of other roles (`acceptedResourceRoles`), or reserve some for this role",
            };
        case "maintenance":
            return {
                code: "maintenance",
                text: `${names} ${are} in a maintenance window.`,
                fix: "wait for the window to end, or change `maintenance` in the stack file",
            };
        case "unavailable":
            return { code: "agent", text: `${names} ${are} ${detail}.`, fix: unavailableFixes[detail] };
        case "gpuAgent":
            return {
                code: "gpus",
                text: `${names} ${have} GPUs, which Marathon keeps for apps that request GPUs.`,
                fix: 'give the app the label `GPU_SCHEDULING_BEHAVIOR: "unrestricted"`; `marathon.features` must have `gpu_resources`',
            };
        case "reservation":
            return {
                code: "reservation",
                text: `The instance's reserved resources and volumes are not on ${names}.`,
                fix: "bring back the agent that has them",
            };
        case "region":
            return {
                code: "region",
                text: `${names} ${are} in another region than the masters.`,
                fix: "add a constraint on `@region`",
            };
    }
}

/** One reason for all agents that are ruled out for the same reason. */
export function explainExclusions(agents: readonly Judgement[]): Reason[] {
    const excluded = agents.flatMap(({ hostname, exclusion }) => (exclusion ? [{ hostname, exclusion }] : []));
    const groups = groupBy(excluded, ({ exclusion: { kind, detail } }) => `${kind} ${detail}`);
    return Array.from(groups.values(), (group) =>
        explainExclusion(
            group[0].exclusion,
            group.map(({ hostname }) => hostname),
        ),
    );
}
