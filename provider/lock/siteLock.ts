/**
 * The lock of a site. It is kept on a few of its hosts, because they are all that administrators still share when the state is lost or
 * ZooKeeper is down. A holder needs the share of every one that answers, so two commands exclude each other if both reach one host.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { UserError } from "../../common/errors";
import { formatNames } from "../../common/wording";
import { pollUntil } from "../../common/poll";
import { describeHolder, type Holder } from "./holder";
import { LEASE_SEC, type LockHost, Share, type ShareState } from "./share";

const WAIT_VARIABLE = "PULUMI_MESOS_LOCK_WAIT";
const ROUTINE_WAIT_SEC = 1800;
/** The plugin of a killed engine needs a moment to end. */
const DEFAULT_WAIT_SEC = 3;
const ANSWER_POLL_MS = 20;
/** The following are multiples of `tickMs`. Once most hosts have answered, dead ones delay a command no longer than this. */
const STRAGGLER_TICKS = 2;
const RETRY_TICKS = 5;
/** Repeated failed logins get a machine banned. */
const REFUSED_RETRY_TICKS = 300;

export class SiteLocked extends UserError {
    public constructor(public readonly holder: Holder) {
        super(
            `the site is locked by ${describeHolder(holder)}\n  fix: run this again when that command has ended, or set ${WAIT_VARIABLE}=SECONDS to wait for it. In an emergency, stop it: pulumi-mesos unlock --force`,
        );
    }
}

/** The hosts that keep the lock do not accept this user. */
export class LockRefused extends UserError {}

export interface LockOptions {
    /** Called once, when another command may have changed the site. The holder must stop. */
    readonly onLost: (error: UserError) => void;
    /** @default - as `PULUMI_MESOS_LOCK_WAIT` says, or else long if one of the two commands is routine */
    readonly waitSec?: number | undefined;
    /** Time between renewals. @default 1000 */
    readonly tickMs?: number;
}

/** The kinds of service whose hosts always keep the lock. */
export const keepsLock = (kind: string): boolean => kind === "zookeeper" || kind === "mesosMaster";

function readWaitSec(): number | undefined {
    const text = process.env[WAIT_VARIABLE];
    if (!text) return undefined;
    if (/^\d+$/.test(text)) return Number(text);
    throw new UserError(`${WAIT_VARIABLE} is "${text}": it must be a whole number of seconds, such as 600`);
}

/** A rival that is not the owner is still trying for the other shares. */
const findActiveRival = (state: ShareState): Holder | undefined =>
    state.kind === "busy" && state.rival.id === state.owner?.id ? state.rival : undefined;

export class SiteLock {
    /** These get the reason when it is lost. */
    public readonly listeners = new Set<(message: string) => void>();
    /** By host. */
    private readonly shares = new Map<string, Share>();
    /** Hosts that have recorded this holder as the owner. */
    private readonly owned = new Set<string>();
    private readonly tickMs: number;
    private timer: NodeJS.Timeout | undefined;
    private renewedMs = 0;
    private isHeld = false;
    private loss: UserError | undefined;

    public constructor(
        private readonly holder: Holder,
        private readonly options: LockOptions,
    ) {
        this.tickMs = options.tickMs ?? 1000;
    }

    private get states(): ShareState[] {
        return Array.from(this.shares.values(), ({ state }) => state);
    }

    /** `USER@MACHINE` of the commands with the same verb that have had the lock, and have it no longer. */
    public listPredecessors(): string[] {
        const earlier = [...this.shares.values()].flatMap(({ state, history }) =>
            state.kind === "granted" ? history : [],
        );
        return [...new Set(earlier.filter(({ verb }) => verb === this.holder.verb).map(({ user }) => user))];
    }

    /** Notices a suspension at once, even before the timers have run. */
    public isLost(): boolean {
        if (this.isHeld) this.tick();
        return this.loss !== undefined;
    }

    private count(kind: ShareState["kind"]): number {
        return this.states.filter((state) => state.kind === kind).length;
    }

    private connect(target: LockHost): void {
        void this.shares.get(target.host)?.close();
        this.shares.set(target.host, new Share(target, "take", this.holder));
    }

    private async waitForAnswers(): Promise<void> {
        let patienceMs = STRAGGLER_TICKS * this.tickMs;
        const isOver = (): boolean => {
            if (this.count("connecting") === 0 || patienceMs <= 0) return true;
            if (this.count("busy") > 0 || this.count("granted") > this.shares.size / 2) patienceMs -= ANSWER_POLL_MS;
            return false;
        };
        await pollUntil(Infinity, isOver, Boolean, { pauseMs: ANSWER_POLL_MS });
    }

    private async closeShares(): Promise<void> {
        const shares = [...this.shares.values()];
        this.shares.clear();
        await Promise.all(shares.map((share) => share.close()));
    }

    private async contend(hosts: readonly LockHost[], log: (line: string) => void): Promise<void> {
        const givenSec = this.options.waitSec ?? readWaitSec();
        const startedMs = Date.now();
        let announced: string | undefined;
        for (;;) {
            for (const target of hosts)
                if ((this.shares.get(target.host)?.state.kind ?? "busy") === "busy") this.connect(target);
            await this.waitForAnswers();
            const rivals = this.states.flatMap((state) => (state.kind === "busy" ? [state.rival] : []));
            const active = this.states.map(findActiveRival).find(Boolean);
            const rival = active ?? rivals[0];
            if (rival === undefined) return;
            // Of commands that start together, the one with the lowest id keeps its shares.
            if (active !== undefined || rivals.some(({ id }) => id < this.holder.id)) await this.closeShares();
            const isRoutine = this.holder.isRoutine || rival.isRoutine;
            const waitSec = givenSec ?? (isRoutine ? ROUTINE_WAIT_SEC : DEFAULT_WAIT_SEC);
            const limitSec = active === undefined ? waitSec + LEASE_SEC : waitSec;
            if (Date.now() - startedMs >= limitSec * 1000) throw new SiteLocked(rival);
            const isLong = active !== undefined && waitSec > DEFAULT_WAIT_SEC;
            if (isLong && announced !== rival.id) {
                announced = rival.id;
                log(`waiting up to ${waitSec} s for ${describeHolder(rival)}; pulumi-mesos unlock --force stops it`);
            }
            await sleep(this.tickMs * (isLong ? RETRY_TICKS : 0.5 + Math.random()));
        }
    }

    /** Most hosts that answer must accept the login. Two users then have one in common, and a reinstalled host stops nobody. */
    private checkRefusals(log: (line: string) => void): void {
        const refusals = [...this.shares].flatMap(([host, { state }]) =>
            state.kind === "unknown" && state.refusal !== undefined ? { host, ...state.refusal } : [],
        );
        const [first] = refusals;
        if (first === undefined) return;
        const message = `cannot take the site's lock on ${formatNames(refusals.map(({ host }) => host))}: ${first.reason}`;
        if (refusals.length < this.count("granted")) return log(message);
        const fixes = [
            ...(first.fix === undefined ? [] : [first.fix]),
            "a colleague can let you in with ssh.authorizedKeys (docs/teamwork.md)",
        ];
        throw new LockRefused(`${message}\n  fix: ${fixes.join("; ")}`);
    }

    /**
     * Takes the lock, or extends it to further hosts. Hosts that do not answer are tried again until {@link release}. Calls must not overlap.
     *
     * @throws {SiteLocked} when another command has it
     * @throws {LockRefused} when too many hosts refuse the login
     * @throws {UserError} when it was lost since an earlier call
     */
    public async acquire(hosts: readonly LockHost[], log: (line: string) => void): Promise<void> {
        if (this.loss === undefined && hosts.length > 0) {
            if (this.isHeld) await this.extend(hosts);
            else await this.take(hosts, log);
            this.tick();
        }
        if (this.loss !== undefined) throw this.loss;
    }

    private async take(hosts: readonly LockHost[], log: (line: string) => void): Promise<void> {
        this.timer = setInterval(() => this.tick(), this.tickMs).unref();
        try {
            await this.contend(hosts, log);
            this.checkRefusals(log);
        } catch (error) {
            await this.release();
            throw error;
        }
        this.isHeld = true;
        const [first] = this.shares.values();
        if (this.count("granted") === 0 && first?.state.kind === "unknown")
            log(
                `the site is not locked until one of ${[...this.shares.keys()].join(", ")} answers (${first.target.host}: ${first.state.reason})`,
            );
    }

    private async extend(hosts: readonly LockHost[]): Promise<void> {
        const added = hosts.filter(({ host, connection }) => {
            const known = this.shares.get(host)?.target.connection;
            return JSON.stringify(known) !== JSON.stringify(connection);
        });
        for (const target of added) this.connect(target);
        if (added.length > 0) await this.waitForAnswers();
    }

    /** @returns why the lock can no longer be relied on, or undefined */
    private findLoss(): string | undefined {
        const pauseSec = Math.round((Date.now() - this.renewedMs) / 1000);
        if (this.owned.size > 0 && pauseSec >= LEASE_SEC)
            return `has expired, because this command was suspended for ${pauseSec} s`;
        for (const [host, { state }] of this.shares) {
            const owner = this.owned.has(host) && "owner" in state ? state.owner : findActiveRival(state);
            if (owner !== undefined && owner.id !== this.holder.id) return `was taken by ${describeHolder(owner)}`;
        }
        return undefined;
    }

    private tick(): void {
        const reason = this.isHeld ? this.findLoss() : undefined;
        if (reason !== undefined) {
            this.loss = new UserError(
                `stopping: the site's lock ${reason}\n  fix: pull the changes that others have deployed, and run the command again; it resumes from the site's current state`,
            );
            void this.release();
            for (const listener of this.listeners) listener(this.loss.message);
            this.options.onLost(this.loss);
            return;
        }
        this.renewedMs = Date.now();
        for (const share of this.shares.values()) {
            share.renew();
            if (this.isHeld) this.maintain(share);
        }
    }

    private maintain(share: Share): void {
        const { state, target, startedMs } = share;
        if (state.kind === "connecting") return;
        if (state.kind === "granted") {
            share.own(this.holder);
            this.owned.add(target.host);
            return;
        }
        const isRefused = state.kind === "unknown" && /denied|authentication|verification|sudo/i.test(state.reason);
        const pauseMs = this.tickMs * (isRefused ? REFUSED_RETRY_TICKS : RETRY_TICKS);
        if (Date.now() - startedMs >= pauseMs) this.connect(target);
    }

    public async release(): Promise<void> {
        clearInterval(this.timer);
        this.isHeld = false;
        await this.closeShares();
    }
}
