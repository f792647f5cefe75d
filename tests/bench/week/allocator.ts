/**
 * A real master whose allocator runs only on request, so that the simulation's clock can stand still meanwhile.
 *
 * One subscription holds all roles. The allocator treats them as it would treat a framework for each, and sends all offers of a round in
 * one event. That event always comes, because one more role has an agent to itself. A limit keeps it off all others.
 */
import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { HttpMesosClient } from "../../../clients/mesos/client";
import {
    launchTasks,
    MastersList,
    MemoryIdStore,
    type Offer,
    type Resource,
    Scheduler,
    type TaskStatus,
} from "../../../clients/scheduler";
import type { OfferCalls } from "../../../programs/service/offerInterest";
import { type AgentShape, MASTER_PORT, MockAgent } from "./agents";

export const MARKER: AgentShape = { hostname: "marker", pool: "", role: "marker", cpus: 0.01, memMiB: 32, diskMiB: 1 };
/** Refusals would expire by the real clock. */
const FOR_EVER_SEC = 86_400;

export interface Start {
    readonly offer: Offer;
    readonly tasks: readonly { readonly id: string; readonly resources: readonly Resource[] }[];
}

export class Allocator {
    public readonly operator = new HttpMesosClient(
        [{ name: "master", address: "127.0.0.1", port: MASTER_PORT }],
        undefined,
        { answerMs: 60_000 },
    );
    /** By host name. */
    public readonly agents: ReadonlyMap<string, MockAgent>;
    private readonly scheduler: Scheduler;
    private readonly news = new EventEmitter();
    private readonly unanswered = new Set<Offer>();
    /** Starts and ends that the master has yet to confirm. */
    private unconfirmed = 0;

    public constructor(shapes: readonly AgentShape[], roles: readonly string[], onEnd: (status: TaskStatus) => void) {
        this.agents = new Map(
            [...shapes, MARKER].map((shape, index) => [shape.hostname, new MockAgent(shape, 6000 + index)]),
        );
        this.scheduler = new Scheduler({
            masters: new MastersList([`127.0.0.1:${MASTER_PORT}`]),
            store: new MemoryIdStore(),
            framework: { name: "week", user: "nobody", roles: [...roles, MARKER.role] },
            log: (line) => process.stderr.write(`${line}\n`),
            handler: {
                listTasks: () => [],
                onOffers: (offers) => {
                    offers.forEach((offer) => this.unanswered.add(offer));
                    this.news.emit("news");
                },
                onUpdate: (status) => {
                    assert.match(status.state, /FINISHED|KILLED/, status.message);
                    onEnd(status);
                    this.confirm();
                },
            },
        });
    }

    private confirm(): void {
        this.unconfirmed -= 1;
        this.news.emit("news");
    }

    private async until(isSo: () => boolean): Promise<void> {
        while (!isSo()) await once(this.news, "news");
    }

    public async registerAgents(): Promise<void> {
        await Promise.all([...this.agents.values()].map((agent) => agent.register(() => this.confirm())));
    }

    public async subscribe(): Promise<void> {
        await this.scheduler.start();
        await this.answerRound(() => []);
    }

    public settle(): Promise<void> {
        return this.until(() => this.unconfirmed === 0);
    }

    public endTask(host: string, id: string, isKilled = false): void {
        this.unconfirmed += 1;
        this.agents.get(host)?.endTask(this.scheduler.frameworkId ?? "", id, isKilled);
    }

    private launch({ offer, tasks }: Start): Promise<void> {
        this.unconfirmed += tasks.length;
        const common = { name: "task", agent_id: offer.agent_id, command: { value: "true" } };
        const infos = tasks.map(({ id, resources }) => ({ ...common, task_id: { value: id }, resources }));
        return this.scheduler.acceptOffers([offer.id], [launchTasks(...infos)], { refuse_seconds: FOR_EVER_SEC });
    }

    private async answerRound(answer: (offers: readonly Offer[]) => readonly Start[]): Promise<number> {
        await this.until(() => [...this.unanswered].some(({ hostname }) => hostname === MARKER.hostname));
        const offers = [...this.unanswered];
        this.unanswered.clear();
        const starts = answer(offers.filter(({ hostname }) => hostname !== MARKER.hostname));
        const declined = offers.filter((offer) => !starts.some((start) => start.offer === offer)).map(({ id }) => id);
        await Promise.all([
            ...starts.map((start) => this.launch(start)),
            this.scheduler.declineOffers(declined, FOR_EVER_SEC),
        ]);
        await this.settle();
        return offers.length - 1;
    }

    /** Runs one round of allocation. @returns the number of offers */
    public async allocate(
        { suppress, revive }: OfferCalls,
        answer: (offers: readonly Offer[]) => readonly Start[],
    ): Promise<number> {
        if (suppress.length > 0) await this.scheduler.suppressOffers(suppress);
        await this.scheduler.reviveOffers([...revive, MARKER.role]);
        return this.answerRound(answer);
    }
}
