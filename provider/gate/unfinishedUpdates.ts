/**
 * Keeps Marathon's leader in place while an update is unfinished. A new leader takes the update's new instances for an excess, and ends as
 * many old ones, even if only those serve (computeRestartStrategy in TaskReplaceActor.scala of Marathon 1.11).
 */
import type { Endpoint } from "../../clients/http/group";
import type { MarathonClient } from "../../clients/marathon/client";
import { countOld, describeFailure, formatProgress, isNewestServing } from "../../clients/marathon/progress";
import { endWaitIfCancelled } from "../../common/cancellation";
import { type Clock, realClock } from "../../common/clock";
import { HostError } from "../../common/errors";
import { UNKNOWN } from "../../common/json";
import { pollUntil } from "../../common/poll";
import { serviceKinds } from "../../site/serviceKinds";
import type { HostConfigInputs } from "../host/config";

export interface StoppingServer {
    readonly config: HostConfigInputs;
    /** Marathon may still have its previous password or port. */
    readonly before?: HostConfigInputs;
    readonly warn: (line: string) => void;
}

interface Update {
    readonly text: string;
    readonly isFailing: boolean;
}

const ANSWER_MS = 5000;
const WAIT_SEC = 120;
const POLL_MS = 2000;

const listTexts = (updates: readonly Update[]): string => updates.map(({ text }) => `\n    ${text}`).join("");

async function readUpdates(client: MarathonClient): Promise<Update[]> {
    const affected = (await client.listDeployments()).flatMap(({ affectedApps, affectedPods }) => [
        ...affectedApps.map((id) => ({ kind: "app" as const, id })),
        ...affectedPods.map((id) => ({ kind: "pod" as const, id })),
    ]);
    const updates = affected.map(async ({ kind, id }): Promise<Update[]> => {
        const status = await client.getDetailedStatus(kind, id);
        if (status === undefined || countOld(status) === 0 || isNewestServing(status)) return [];
        const text = [`${id}: ${formatProgress(status)}`, ...describeFailure(status.lastFailure)].join("; ");
        return [{ text, isFailing: status.lastFailure !== undefined && status.newest?.healthy === 0 }];
    });
    return (await Promise.all(updates)).flat();
}

export class UpdateGate {
    public constructor(
        private readonly connect: (marathon: Endpoint) => MarathonClient,
        private readonly clock: Clock = realClock,
    ) {}

    /** A Marathon that does not answer holds nothing up: this may be its repair. */
    private async listUpdates({ config, before }: StoppingServer): Promise<Update[]> {
        if (serviceKinds()[config.service.kind].upholdsMarathon !== true) return [];
        const endpoints = [before?.marathon, config.marathon].flatMap((endpoint) =>
            endpoint === undefined || JSON.stringify(endpoint).includes(UNKNOWN) ? [] : [endpoint],
        );
        for (const client of new Set(endpoints.map(this.connect))) {
            const deployments = await client.http.tryGet("/v2/deployments", ANSWER_MS);
            if (Array.isArray(deployments)) return deployments.length === 0 ? [] : readUpdates(client);
        }
        return [];
    }

    private createRefusal({ config }: StoppingServer, updates: readonly Update[]): HostError {
        return new HostError(
            config.host,
            "preflight",
            `stopping this server can change Marathon's leader, and the new leader would kill the serving instances of apps whose updates are unfinished:${listTexts(updates)}`,
            "let the updates finish, or first deploy a working version in an up that changes no server; then run again",
        );
    }

    /** @returns whether {@link admit} would wait @throws {HostError} when it would refuse at once */
    public async preview(server: StoppingServer): Promise<boolean> {
        const updates = await this.listUpdates(server);
        if (updates.some(({ isFailing }) => isFailing)) throw this.createRefusal(server, updates);
        if (updates.length > 0)
            server.warn(
                `waits up to ${WAIT_SEC} s for these updates, and is not stopped unless they finish:${listTexts(updates)}`,
            );
        return updates.length > 0;
    }

    /** Runs just before a server stops. @throws {HostError} when an update fails, or does not finish in time */
    public async admit(server: StoppingServer): Promise<void> {
        if (!(await this.preview(server))) return;
        const read = () => {
            endWaitIfCancelled("the server was not stopped, because updates of apps are unfinished");
            return this.listUpdates(server);
        };
        const updates = await pollUntil(WAIT_SEC, read, ({ length }) => length === 0, {
            clock: this.clock,
            pauseMs: POLL_MS,
        });
        if (updates.length > 0) throw this.createRefusal(server, updates);
    }
}
