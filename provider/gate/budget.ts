/** Counts the agents that this run has taken out of service, to restart them or to replace their machines. */
import { HostError } from "../../common/errors";
import type { HostConfigInputs } from "../host/config";
import { replacementTerms } from "./machines";

export const keyOf = ({ cluster, host }: HostConfigInputs): string => `${cluster} ${host}`;

export class AgentBudget {
    private readonly absent = new Map<string, HostConfigInputs>();

    /**
     * Refuses instead of waiting: a step that waits occupies one of the engine's workers, which the absent agents need to come back.
     *
     * @throws {HostError} when the pool cannot spare another agent
     */
    public take(config: HostConfigInputs): void {
        const { cluster, host, rollout, machine } = config;
        const limit = replacementTerms.get(machine?.instance ?? "")?.maxUnavailable ?? rollout.maxUnavailable;
        const others = [...this.absent.values()]
            .filter((other) => other.cluster === cluster && other.rollout.tier === rollout.tier && other.host !== host)
            .map((other) => other.host);
        if (others.length >= limit)
            throw new HostError(
                host,
                "rollout",
                `not changed: maxUnavailable of ${rollout.tier} is ${limit}, and this run has taken ${others.sort().join(", ")} out of service`,
                "run again to continue",
            );
        this.absent.set(keyOf(config), config);
    }

    /** The agent is healthy again, possibly in another pool. */
    public release(config: HostConfigInputs): void {
        this.absent.delete(keyOf(config));
    }
}
