/** Changes services whose hosts do not depend on each other: a few at a time, so that one of several always serves. */
import type { readDiscoveryReport } from "../../clients/discoveryReport";
import type { ProbeClient } from "../../clients/probe";
import { type Clock, realClock } from "../../common/clock";
import { isRunFor } from "../../common/runContext";
import type { AccessService } from "../../site/plan/types";
import { titleInSentence, toProbed } from "../../site/serviceKinds";
import type { HostConfigInputs } from "../host/config";
import { planPoolWaves, type Role } from "./order";
import { healthError, type PreparedHost, type Strategy, waitForHost } from "./strategy";

export interface AccessClient extends ProbeClient {
    /** @default - a load balancer is healthy when it answers */
    readonly readReport?: typeof readDiscoveryReport;
}

function independentStrategy(
    isServing: (config: HostConfigInputs) => Promise<boolean>,
    waitUntilHealthy: Strategy["waitUntilHealthy"],
): Strategy {
    const readRole = async (config: HostConfigInputs): Promise<[string, Role]> => [
        config.host,
        (await isServing(config)) ? "serving" : "down",
    ];
    return {
        isQuorum: false,
        readRoles: async (configs) => new Map(await Promise.all(configs.map(readRole))),
        planWaves: (batch) => Promise.resolve(planPoolWaves(batch, batch[0]?.config.rollout.maxUnavailable ?? 1)),
        waitUntilHealthy,
    };
}

/** A timer is never out of service, and its unit is checked after the change. */
export const timerStrategy = (): Strategy =>
    independentStrategy(
        () => Promise.resolve(true),
        () => Promise.resolve(),
    );

function locateService(config: HostConfigInputs): Parameters<ProbeClient["isHealthy"]> {
    const service = config.service as AccessService;
    const member = service.members.find(({ name }) => name === config.host);
    return [toProbed(service), member?.address ?? config.connection.address, config.connection];
}

/** Load balancers, name servers, monitoring, and the independent services of workloads. */
export function accessStrategy(client: AccessClient, clock: Clock = realClock): Strategy {
    const isServing = (config: HostConfigInputs): Promise<boolean> => client.isHealthy(...locateService(config));

    /** HAProxy answers with its former settings until it has reloaded, and for good if it refuses the new ones. */
    async function isUpToDate(config: HostConfigInputs): Promise<boolean> {
        // A restore stops the program that reloads it, and restarts that afterwards.
        if (config.service.kind !== "loadBalancer" || client.readReport === undefined || isRunFor("repair"))
            return true;
        return (await client.readReport(...locateService(config)))?.hasLoadedSettings === true;
    }

    async function waitUntilHealthy(host: PreparedHost): Promise<void> {
        const { config, info } = host;
        const { healthTimeoutSec } = config.rollout;
        const { kind, port } = config.service as AccessService;
        let answers = false;
        const probe = async (): Promise<true | undefined> => {
            answers = await isServing(config);
            return (answers && (await isUpToDate(config))) || undefined;
        };
        const createError = (): Error => {
            const fault = answers ? "has not loaded its new settings" : `does not answer on port ${port}`;
            return healthError(config, `${titleInSentence(kind)} ${fault} within ${healthTimeoutSec} s`);
        };
        await waitForHost(host, probe, createError, clock);
        info("answers");
    }

    return independentStrategy(isServing, waitUntilHealthy);
}
