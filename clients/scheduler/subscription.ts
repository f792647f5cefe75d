/** Keeps a framework subscribed at the leading master, as the state machine in `protocol.ts` decides. */
import { type ConnectionOptions, MasterConnection } from "./connection";
import { buildFrameworkInfo, buildOfferConstraints, type FrameworkDescription } from "./description";
import { CallFailed, type SubscriptionEnded } from "./errors";
import type { LeaderDetector } from "./masters";
import type { Call, Event } from "./messages";
import { type Effect, initialState, type Input, type ProtocolOptions, type State, step } from "./protocol";

/** Pauses between failed connections. */
interface Backoff {
    /** After the first failure. @default 100 */
    readonly baseMs?: number;
    /** Longest pause. @default 10000 */
    readonly maxMs?: number;
}

/**
 * Doubles the pause with each failure. Half of it is random, so that a site's frameworks do not all connect to a new master at once.
 * @param failures in a row, 1 or more
 * @param random 0 … 1
 */
export function backoffMs(failures: number, random: number, { baseMs = 100, maxMs = 10_000 }: Backoff = {}): number {
    const limit = Math.min(maxMs, baseMs * 2 ** Math.min(failures - 1, 30));
    return Math.round(limit / 2 + (limit / 2) * random);
}

export interface SubscriptionOptions extends ConnectionOptions {
    readonly masters: LeaderDetector;
    readonly framework: FrameworkDescription;
    readonly backoff?: Backoff;
    readonly missedHeartbeats?: number;
    readonly subscribeTimeoutMs?: number;
    /** @default - no log */
    readonly log?: (line: string) => void;
}

export interface SubscriptionListener {
    /** SUBSCRIBED and, after it, all other events. */
    onEvent(event: Event): void;
    onDisconnected(reason: string): void;
    /** Called once, after a stop or when Mesos has ended the subscription. */
    onEnded(error?: SubscriptionEnded): void;
}

export class Subscription {
    /** Roles without offers. They stay suppressed when the leader changes. */
    public readonly suppressedRoles = new Set<string>();
    private readonly protocol: ProtocolOptions;
    private state: State = initialState();
    private connection: MasterConnection | undefined;
    private closeStream: (() => void) | undefined;
    private retryTimer: NodeJS.Timeout | undefined;
    private silenceTimer: NodeJS.Timeout | undefined;
    private isTearingDown = false;

    public constructor(
        private readonly options: SubscriptionOptions,
        private readonly listener: SubscriptionListener,
    ) {
        const { framework, credential, missedHeartbeats, subscribeTimeoutMs } = options;
        const principal = credential?.principal;
        this.protocol = { name: framework.name, principal, missedHeartbeats, subscribeTimeoutMs };
    }

    public get frameworkId(): string | undefined {
        return this.state.frameworkId;
    }

    /** `host:port`; undefined while the framework is not subscribed. */
    public get master(): string | undefined {
        return this.state.phase === "subscribed" ? this.state.master : undefined;
    }

    /** Identifies the current connection, so that work for an earlier one can be dropped. */
    public get currentConnection(): object | undefined {
        return this.connection;
    }

    /** @param frameworkId of an earlier run; undefined for a new framework */
    public start(frameworkId: string | undefined): void {
        this.state = initialState(frameworkId);
        this.options.masters.onChange((master) => this.handleInput({ type: "leaderChanged", master }));
        this.handleInput({ type: "start" });
    }

    public stop(): void {
        this.handleInput({ type: "stop" });
    }

    /** Ends the framework and its tasks. */
    public async tearDown(): Promise<void> {
        // The master closes the stream, often before it answers the call.
        this.isTearingDown = true;
        try {
            await this.sendCall({ type: "TEARDOWN" });
        } catch (error) {
            this.isTearingDown = false;
            this.handleInput({ type: "lost", reason: String(error) });
            throw error;
        }
        this.stop();
    }

    /** @throws {CallFailed} when the master does not accept the call, or may not have received it */
    public async sendCall(call: Call): Promise<void> {
        const { state, connection } = this;
        if (state.phase !== "subscribed" || connection === undefined)
            throw new CallFailed(call.type, 0, "the framework is not subscribed at present");
        const framework = { framework_id: { value: state.frameworkId } };
        const { status, body } = await connection.sendCall(state.streamId, { ...call, ...framework });
        if (status === 200 || status === 202) return;
        if (this.connection === connection) {
            // Another master is the leader now, or the stream is no longer valid.
            if (status === 307 || status === 503)
                this.handleInput({ type: "lost", reason: `${state.master} answered ${status} to ${call.type}` });
            // By default, Mesos keeps unanswered offers from other frameworks until the subscription ends.
            else if (status === 0 && (call.type === "ACCEPT" || call.type === "DECLINE"))
                this.handleInput({ type: "lost", reason: `${state.master} did not answer ${call.type}: ${body}` });
        }
        const reason = status === 0 ? body : `the master answered ${status} ${body.trim().slice(0, 300)}`;
        throw new CallFailed(call.type, status, reason);
    }

    private handleInput(input: Input): void {
        const [state, effects] = step(this.state, input, this.protocol);
        this.state = state;
        effects.forEach((effect) => this.perform(effect));
    }

    private perform(effect: Effect): void {
        switch (effect.type) {
            case "findLeader":
                return this.findLeader(effect.backOffFailures, effect.hint);
            case "connect":
                return this.connect(effect.master, effect.silenceMs);
            case "subscribed":
                this.limitSilence(effect.silenceMs);
                return this.listener.onEvent(effect.event);
            case "deliver":
                return this.listener.onEvent(effect.event);
            case "disconnect":
                this.disconnect();
                this.options.log?.(`${effect.wasSubscribed ? "disconnected" : "not subscribed"}: ${effect.reason}`);
                if (effect.wasSubscribed) this.listener.onDisconnected(effect.reason);
                return;
            case "end":
                this.disconnect();
                clearTimeout(this.retryTimer);
                this.options.masters.close();
                return this.listener.onEnded(effect.error);
        }
    }

    private findLeader(backOffFailures: number, hint: string | undefined): void {
        const find = async (): Promise<void> => {
            const master = await this.options.masters.findLeader(hint).catch(() => undefined);
            this.handleInput({ type: "leaderFound", master });
        };
        if (backOffFailures === 0) {
            void find();
        } else {
            const delayMs = backoffMs(backOffFailures, Math.random(), this.options.backoff);
            this.retryTimer = setTimeout(() => void find(), delayMs);
        }
    }

    private connect(master: string, silenceMs: number): void {
        const { framework, credential } = this.options;
        const { frameworkId } = this.state;
        const call = {
            type: "SUBSCRIBE",
            framework_id: frameworkId === undefined ? undefined : { value: frameworkId },
            subscribe: {
                framework_info: buildFrameworkInfo(framework, credential?.principal, frameworkId),
                suppressed_roles: [...this.suppressedRoles],
                offer_constraints: buildOfferConstraints(framework),
            },
        };
        this.connection = new MasterConnection(master, this.options);
        this.closeStream = this.connection.openStream(call, {
            onOpened: (streamId) => this.handleInput({ type: "opened", streamId }),
            onRefused: (response) => this.handleInput({ type: "refused", ...response }),
            onRecord: (text) => this.handleInput({ type: "event", event: JSON.parse(text) as Event }),
            onData: () => this.silenceTimer?.refresh(),
            onClosed: (reason) => {
                if (!this.isTearingDown) this.handleInput({ type: "lost", reason });
            },
        });
        this.limitSilence(silenceMs);
    }

    private disconnect(): void {
        clearTimeout(this.silenceTimer);
        this.closeStream?.();
        this.connection?.close();
        this.closeStream = this.connection = undefined;
    }

    /** Gives the connection up when no data arrives for this long. */
    private limitSilence(silenceMs: number): void {
        clearTimeout(this.silenceTimer);
        this.silenceTimer = setTimeout(() => this.handleInput({ type: "silent", silenceMs }), silenceMs);
    }
}
