/** Deactivates the agents that a run removes. The engine deletes last, so they would otherwise get the run's new tasks and volumes. */
import { firstLine } from "../../common/errors";
import type { HostConfigInputs } from "../host/config";
import type { HostConfigDependencies } from "../resources/hostConfig";
import type { PluginFunction } from "../resources/resource";

interface CloseAgentsArgs {
    /** Only their service, and the present way to the masters. */
    readonly agents: readonly HostConfigInputs[];
    /** Ids of the apps and pods that stay declared. */
    readonly keptApps: readonly string[];
}

export interface CloseAgentsResult {
    readonly closed?: readonly string[];
    readonly problems?: readonly string[];
}

export const closeAgents =
    (dependencies: Pick<HostConfigDependencies, "strategy">): PluginFunction =>
    async (args) => {
        const { agents, keptApps } = args as unknown as CloseAgentsArgs;
        const [closed, problems]: [string[], string[]] = [[], []];
        const close = async (config: HostConfigInputs): Promise<void> => {
            try {
                if (await dependencies.strategy(config).closeAgent?.(config, keptApps)) closed.push(config.host);
            } catch (error) {
                // Its removal still keeps whatever volume it gets.
                problems.push(`${config.host}: may get new tasks until it is removed: ${firstLine(error)}`);
            }
        };
        await Promise.all(agents.map(close));
        return { closed: closed.sort(), problems };
    };
