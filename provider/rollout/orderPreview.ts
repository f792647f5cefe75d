/** Predicts the rollout of a quorum for a preview: the order of its members, or the refusal. */
import type { Ssh } from "../../clients/ssh/ssh";
import type { HostError } from "../../common/errors";
import type { TurnFact } from "../facts";
import { type HostConfigInputs, planRestarts } from "../host/config";
import { findUnreachable } from "../host/inspect";
import { isServing, planQuorumWaves, type Role } from "./order";
import { isRemedy } from "./remedy";
import type { RollCall } from "./rollCall";
import type { Strategy } from "./strategy";
import { unreachableMemberError } from "./unreachable";

interface PreviewRequest {
    readonly config: HostConfigInputs;
    readonly before: HostConfigInputs;
    readonly resolve: (turn: TurnFact | undefined) => void;
    readonly reject: (error: HostError) => void;
}

const restartsService = ({ before, config }: PreviewRequest): boolean => planRestarts(before, config).length > 0;

/** Collects the previewed changes of one tier, and answers each with its place in the order. */
export class OrderPreview {
    private readonly requests: PreviewRequest[] = [];

    public constructor(
        private readonly strategy: Strategy,
        private readonly ssh: Ssh,
        private readonly rollCall: RollCall,
    ) {}

    /**
     * @returns undefined when the host does not restart in a turn of its own
     * @throws {HostError} when the rollout would refuse the change
     */
    public findTurn(config: HostConfigInputs, before: HostConfigInputs): Promise<TurnFact | undefined> {
        return new Promise((resolve, reject) => {
            this.requests.push({ config, before, resolve, reject });
            this.rollCall.noteHeard(config.host);
            if (this.requests.length === 1) void this.rollCall.waitForAll(config.service).then(() => this.answerAll());
        });
    }

    /** When no member serves, the whole site may be out of this machine's reach, as in many pipelines: then no host is asked. */
    private async refuseUnreachable(
        requests: readonly PreviewRequest[],
        roles: ReadonlyMap<string, Role>,
    ): Promise<boolean> {
        const isSiteReached = [...roles.values()].some(isServing);
        const refusals = await Promise.all(
            requests.map(async ({ config, before, reject }) => {
                const isSuspect = config.offline === true || (isSiteReached && !isServing(roles.get(config.host)));
                const error = isSuspect ? await findUnreachable(this.ssh, config) : undefined;
                if (error !== undefined) reject(isRemedy(config, before) ? error : unreachableMemberError(error));
                return error;
            }),
        );
        return refusals.some((error) => error !== undefined);
    }

    private refuseQuorumLoss(requests: readonly PreviewRequest[], roles: ReadonlyMap<string, Role>): void {
        const repaired = new Set(requests.map(({ config }) => config.host));
        // A virtual machine that is down may be replaced in this run, and then has no request here.
        if (requests.some(({ config }) => config.machine !== undefined)) return;
        for (const { config, before, reject } of requests.filter(restartsService)) {
            const refusal = this.strategy.findRefusal?.(config, before, roles, repaired);
            if (refusal !== undefined) return reject(refusal);
        }
    }

    private async answerAll(): Promise<void> {
        const requests = this.requests.splice(0);
        const roles = await this.strategy
            .readRoles(requests.map(({ before }) => before))
            .catch(() => new Map<string, Role>());
        if (!(await this.refuseUnreachable(requests, roles))) this.refuseQuorumLoss(requests, roles);
        const isLeaderKnown = [...roles.values()].includes("leader");
        const candidates = requests.map((request) => ({
            host: request.config.host,
            role: roles.get(request.config.host) ?? "down",
            restarts:
                restartsService(request) &&
                this.strategy.describeOutage?.(request.config, request.before) === undefined,
            isNew: false,
            resolve: request.resolve,
        }));
        // The order of a healthy rollout, in which all members serve.
        const state = { serving: roles.size, members: roles.size, quorum: 1, newcomersFirst: true };
        const turns = planQuorumWaves(candidates, state)
            .flat()
            .filter(({ restarts }) => restarts)
            .map(({ host }) => host);
        for (const { host, restarts, role, resolve } of candidates)
            if (!restarts) resolve(undefined);
            else if (isLeaderKnown) resolve({ kind: "turn", turn: turns.indexOf(host) + 1, turns: turns.length, role });
            else resolve({ kind: "leaderUnknown" });
    }
}
