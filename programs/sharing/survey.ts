/** Reads what is free on the site, and what waits. */
import type { ContainerSupport } from "../../definitions/marathon";
import { type AgentState, readAgentList } from "../../clients/mesos/agentList";
import { readRoles, type RoleState } from "../../clients/mesos/state";
import { lookUp } from "../../common/lookup";
import type { MasterReader, Queue } from "./queues";
import type { SharingConfig } from "./settings";
import type { Waiting } from "./waiting";

/** Long enough for the election of a new leader. */
const SILENCE_MS = 120_000;

export interface Survey {
    readonly agents: readonly AgentState[];
    /** Undefined if the masters do not show them. They then also hide what is in use. */
    readonly roles: readonly RoleState[] | undefined;
    /** In other schedulers. */
    readonly waiting: readonly Waiting[];
}

export interface SurveyorParts extends Pick<SharingConfig, "agentKinds"> {
    readonly readMaster: MasterReader;
    readonly readsRoles: boolean;
    readonly queues: readonly Queue[];
}

export class Surveyor {
    private readonly containers: ReadonlyMap<string, ContainerSupport>;
    private readonly lastAnswers = new Map<Queue, readonly Waiting[]>();
    /** By what could not be read. */
    private readonly failures = new Map<string, { readonly sinceMs: number; readonly reason: string }>();

    public constructor(private readonly parts: SurveyorParts) {
        this.containers = new Map(
            parts.agentKinds.flatMap(({ hosts, containers }) => hosts.map((host) => [host, containers])),
        );
    }

    private async tryRead<T>(subject: string, answer: Promise<T>, nowMs: number): Promise<T | undefined> {
        const found = await lookUp(answer);
        if (found.kind === "known") {
            this.failures.delete(subject);
            return found.value;
        }
        this.failures.set(subject, { sinceMs: this.failures.get(subject)?.sinceMs ?? nowMs, reason: found.reason });
        return undefined;
    }

    private async readRoles(): Promise<RoleState[]> {
        const roles = await readRoles({ readPath: this.parts.readMaster });
        if (roles.length === 0)
            throw new Error("the masters' ACLs do not grant view_roles to this framework's principal");
        return roles;
    }

    /** While a scheduler is silent, its work keeps the room that it has, and gets no more. */
    private async readQueue(queue: Queue, nowMs: number): Promise<readonly Waiting[]> {
        const subject = `the waiting work in ${queue.title}`;
        const waiting = await this.tryRead(subject, queue.read(), nowMs);
        if (waiting !== undefined) this.lastAnswers.set(queue, waiting);
        else if (nowMs - (this.failures.get(subject)?.sinceMs ?? 0) > SILENCE_MS) this.lastAnswers.delete(queue);
        return waiting ?? (this.lastAnswers.get(queue) ?? []).map((work) => ({ ...work, isUnconfirmed: true }));
    }

    /** @returns undefined if the masters do not answer */
    public async survey(nowMs: number): Promise<Survey | undefined> {
        const { readMaster, readsRoles, queues } = this.parts;
        const [list, roles] = await Promise.all([
            this.tryRead("the agents", readAgentList({ readPath: readMaster }), nowMs),
            readsRoles ? this.tryRead("the roles", this.readRoles(), nowMs) : undefined,
        ]);
        if (list === undefined) return undefined;
        // After the agents: work that starts in between must not seem to wait on a full site.
        const waiting = await Promise.all(queues.map((queue) => this.readQueue(queue, nowMs)));
        const agents = list.agents.map((agent) => ({
            ...agent,
            total: { ...agent.total, containers: this.containers.get(agent.hostname) },
        }));
        return { agents, roles, waiting: waiting.flat().filter(({ count }) => count > 0) };
    }

    public listTroubles(nowMs: number): string[] {
        return [...this.failures]
            .filter(([, { sinceMs }]) => nowMs - sinceMs > SILENCE_MS)
            .map(
                ([subject, { reason }]) =>
                    `cannot read ${subject}, so workers might not give way to waiting work: ${reason}`,
            );
    }
}
