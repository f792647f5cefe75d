/**
 * Keeps Marathon's services at their full number of instances while agents are drained.
 *
 * A drain ends an agent's tasks, and only then does Marathon start others. So the same number is started elsewhere first, as in one of
 * Marathon's own updates, and the old tasks end when the new ones serve.
 */
import { type Endpoint, HttpError } from "../../clients/http/group";
import type { Accepted } from "../../clients/marathon/changes";
import { type App, type Demand, demandOfApp, demandOfPod, maxExtraInstances } from "../../definitions/marathon";
import { outgrowsGroups } from "../../definitions/marathon/upgrade";
import { explainDelay } from "../../clients/marathon/progress";
import type { AppStatus } from "../../clients/marathon/status";
import { MarathonTasks, type TasksOnAgent } from "../../clients/marathon/tasks";
import { realClock } from "../../common/clock";
import { firstLine } from "../../common/errors";
import type { MarathonConnection } from "../resources/marathonServer";

/** An agent that is about to be drained, and gets no new tasks. */
export interface DepartingAgent {
    readonly agentId: string;
    /** An interrupted run may have begun to move its services. */
    readonly resumed: boolean;
    /** Longest time for its tasks to serve elsewhere, seconds. */
    readonly timeoutSec: number;
    /** Whether any other agent takes tasks. @param demand only those count that its constraints allow */
    readonly hasOthers: (demand?: Demand) => Promise<boolean>;
    readonly info: (line: string) => void;
    readonly warn: (line: string) => void;
}

export interface ServiceMover {
    /**
     * Returns when everything that can run elsewhere does. The rest is left for the drain to end, with a warning.
     *
     * @param marathon the current endpoint and the one before this run: the server may not have changed yet
     * @throws {Error} when Marathon does not answer or refuses a request
     */
    moveServices(marathon: readonly Endpoint[], agent: DepartingAgent): Promise<void>;
}

export type MoverConnection = Pick<MarathonConnection, "client" | "watch">;

export interface MoverTimes {
    /** A task that no agent has accepted by then has no room. It covers an eviction with the default grace period. */
    readonly roomSec: number;
    /** Interval between checks for room. */
    readonly checkSec: number;
    /**
     * Between the health of the last new task and the end of the first old one. Load balancers and name servers follow Marathon, and
     * must know the new tasks before the last old one is gone.
     */
    readonly followSec: number;
}

const defaultTimes: MoverTimes = { roomSec: 60, checkSec: 5, followSec: 5 };
/** How long a server may take to show that it answers. */
const ANSWER_MS = 3000;
/** Attempts to scale back. The last one only reads the result. */
const MAX_ATTEMPTS = 4;

const countInstances = (count: number): string => `${count} instance${count === 1 ? "" : "s"}`;

/** Moves the tasks of one app or pod. */
class Move {
    private readonly tasks: MarathonTasks;

    public constructor(
        private readonly connection: MoverConnection,
        private readonly placed: TasksOnAgent,
        private readonly agent: DepartingAgent,
        private readonly times: MoverTimes,
    ) {
        this.tasks = new MarathonTasks(connection.client);
    }

    public async moveTasks(): Promise<void> {
        const { id, tasks } = this.placed;
        const running = await this.readRunning();
        if (running === undefined) return;
        // Undoing a futile scaling would end the app now, although the agent's running work may need it.
        const demand = (this.placed.kind === "app" ? demandOfApp : demandOfPod)(running.definition as App);
        if (!(await this.agent.hasOthers(demand))) {
            this.agent.warn(
                `${id} will be short of ${countInstances(tasks.length)}: its constraints allow no other agent`,
            );
            return;
        }
        const batchSize = maxExtraInstances(running.definition);
        const declared = await this.readDeclared(running);
        const facts = await this.connection.client.getFacts();
        if (batchSize === 0 || outgrowsGroups(running.definition as App, declared + 1, facts)) {
            // The previous drain may have ended one of its instances just now.
            if (batchSize > 0) await this.waitForInstances({});
            this.agent.info(
                `${id} is stopped on this agent before it starts elsewhere: it allows no additional instances`,
            );
            return;
        }

        for (let start = 0; start < tasks.length; start += batchSize)
            if (!(await this.replaceTasks(tasks.slice(start, start + batchSize), declared))) return;
        this.agent.info(`${id}: ${countInstances(tasks.length)} moved`);
    }

    private readRunning(): Promise<AppStatus | undefined> {
        return this.connection.client.getDetailedStatus(this.placed.kind, this.placed.id);
    }

    /** The declared number of instances, without those that an interrupted run has added. */
    private async readDeclared({ instances }: AppStatus): Promise<number> {
        const former = this.agent.resumed ? await this.tasks.findPreviousCount(this.placed) : undefined;
        return former === instances - this.placed.tasks.length ? former : instances;
    }

    /** Starts the same number of tasks elsewhere, and ends these when all serve. @returns whether it did */
    private async replaceTasks(tasks: readonly string[], declared: number): Promise<boolean> {
        const running = await this.readRunning();
        if (running === undefined) return false;
        const problem = await this.scaleUp(running, declared + tasks.length).catch(async (error: unknown) => {
            await this.scaleBack(tasks, declared, false);
            throw error;
        });
        if (problem === undefined) await realClock.sleep(this.times.followSec * 1000);
        if (!(await this.scaleBack(tasks, declared, problem === undefined))) return false;
        if (problem !== undefined)
            this.agent.warn(
                `${this.placed.id} will be short of ${countInstances(tasks.length)} until there is room: ${problem}`,
            );
        return problem === undefined;
    }

    /** @returns why not all instances serve */
    private async scaleUp({ instances, definition }: AppStatus, wanted: number): Promise<string | undefined> {
        const accepted = instances === wanted ? {} : await this.tasks.scaleTo(this.placed.kind, definition, wanted);
        return this.waitForInstances(accepted);
    }

    /**
     * Removes the additional instances, and checks the result: the same run may restart Marathon, and a request is then lost.
     *
     * @returns whether the number is the declared one again
     */
    private async scaleBack(tasks: readonly string[], declared: number, areReplaced: boolean): Promise<boolean> {
        const { kind, id } = this.placed;
        let failure = "Marathon has not scaled it back down";
        for (let attempt = 1; attempt <= MAX_ATTEMPTS; attempt++)
            try {
                const scaled = await this.readRunning();
                // If another number was declared meanwhile, that one counts.
                if (scaled?.instances !== declared + tasks.length) return scaled?.instances === declared;
                if (attempt === MAX_ATTEMPTS) break;
                const deployment = areReplaced
                    ? await this.tasks.endTasks({ kind, id, tasks }, scaled.definition)
                    : await this.undoScaling(scaled, declared, tasks);
                await this.connection.watch.waitUntilGone(deployment?.deploymentId, this.agent.timeoutSec);
            } catch (error) {
                failure = firstLine(error);
            }
        this.agent.warn(
            `${id} may have ${countInstances(tasks.length)} more than declared: ${failure}\n  fix: run up --refresh`,
        );
        return false;
    }

    /** A deployment that waits for room locks the definition: it must be replaced or rolled back. */
    private async undoScaling(
        { definition, deployments }: AppStatus,
        declared: number,
        tasks: readonly string[],
    ): Promise<Accepted | undefined> {
        const { kind, id } = this.placed;
        // A scaling ends running tasks before waiting ones, on any agent. Those that the drain ends anyway take their place.
        if (kind === "app" && (await this.connection.client.getQueueStatus(id)).waiting > 0)
            return this.tasks.endTasks({ kind, id, tasks }, definition, { own: new Set(deployments) });
        const [deployment] = deployments;
        return deployment === undefined
            ? this.tasks.scaleTo(this.placed.kind, definition, declared)
            : this.connection.client.rollBack(deployment);
    }

    /** Waits until all instances serve. @returns why they do not */
    private async waitForInstances(accepted: Accepted): Promise<string | undefined> {
        const { client, watch } = this.connection;
        const { kind, id } = this.placed;
        const { roomSec, checkSec } = this.times;
        const wanted = { kind, id, accepted, timeoutSec: checkSec, log: () => undefined, findDifferences: () => [] };
        for (let waitedSec = checkSec; ; waitedSec += checkSec) {
            const outcome = await watch.waitForOutcome(wanted);
            if (outcome.kind === "done") return undefined;
            if (outcome.kind !== "late") return outcome.reason;
            const { waiting } = await client.getQueueStatus(id);
            const hasNoRoom = waiting > 0 && (waitedSec >= roomSec || !(await this.agent.hasOthers()));
            if (hasNoRoom || waitedSec >= this.agent.timeoutSec)
                return explainDelay(client, id, await this.readRunning(), waitedSec);
        }
    }
}

export class MarathonServiceMover implements ServiceMover {
    /** The last work on each definition. Two agents may have tasks of one app, and each move needs the declared number. */
    private readonly turns = new Map<string, Promise<void>>();

    public constructor(
        private readonly connect: (marathon: Endpoint) => MoverConnection,
        private readonly times = defaultTimes,
    ) {}

    private async findAnswering(endpoints: readonly Endpoint[]): Promise<MoverConnection | undefined> {
        for (const connection of endpoints.map((endpoint) => this.connect(endpoint)))
            if ((await connection.client.http.tryGet("/v2/deployments", ANSWER_MS)) !== undefined) return connection;
        return undefined;
    }

    /** Nothing can be moved, so a Marathon that is gone, as in a `destroy`, is no obstacle. */
    private async warnOfStops(marathon: readonly Endpoint[], agent: DepartingAgent): Promise<void> {
        const connection = await this.findAnswering(marathon);
        if (connection === undefined) return;
        for (const { id, tasks } of await new MarathonTasks(connection.client)
            .listOnAgent(agent.agentId)
            .catch(() => []))
            agent.warn(`${id} will be short of ${countInstances(tasks.length)}: no other agent takes tasks`);
    }

    public async moveServices(marathon: readonly Endpoint[], agent: DepartingAgent): Promise<void> {
        if (!(await agent.hasOthers())) return this.warnOfStops(marathon, agent);
        const last = marathon.at(-1);
        if (last === undefined) return;
        // If no server answers, their leader may be away for a moment.
        const connection = (await this.findAnswering(marathon)) ?? this.connect(last);
        const placed = await new MarathonTasks(connection.client).listOnAgent(agent.agentId);
        const moves = placed.map((one) => this.moveInTurn(connection, one, agent));
        // A failure must not leave the other apps with additional instances.
        await Promise.allSettled(moves);
        await Promise.all(moves);
    }

    private moveInTurn(connection: MoverConnection, placed: TasksOnAgent, agent: DepartingAgent): Promise<void> {
        const move = (): Promise<void> =>
            new Move(connection, placed, agent, this.times).moveTasks().catch((error: unknown) => {
                // An app whose deployment is stuck cannot be scaled, and must not block the work on its agents.
                if (!(error instanceof HttpError && error.status === 409)) throw error;
                agent.warn(`${placed.id} is not started elsewhere first: ${error.message}`);
            });
        const turn = (this.turns.get(placed.id) ?? Promise.resolve()).then(move, move);
        this.turns.set(placed.id, turn);
        return turn;
    }
}
