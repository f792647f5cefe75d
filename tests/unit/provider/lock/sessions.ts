/**
 * Scripted answers to the lock's logins, on a clock that the test moves. The suite must mock clients/ssh/ssh.
 * tests/python36/provider/siteLock.test.ts has the hosts' real program.
 */
import { PassThrough } from "node:stream";
import timers from "node:timers/promises";
import type { Ending, RemoteCommand } from "../../../../clients/ssh/command";
import { startCommand } from "../../../../clients/ssh/ssh";
import type { Holder } from "../../../../provider/lock/holder";

interface Answer {
    readonly rival?: Holder;
    readonly owner?: Holder;
    readonly history?: readonly unknown[];
}

export const SILENT = Symbol("silent");
export const DOWN = "ssh: connect to host: Connection refused\n";
export const DENIED = "root@host: Permission denied (publickey).\n";

export const toHost = (host: string, address = host) => ({ host, connection: { address } });
export const holderOf = (verb: string, more: Partial<Holder> = {}): Holder => ({
    id: verb,
    user: "ann@laptop",
    pid: 7,
    verb,
    sinceMs: 0,
    isRoutine: false,
    ...more,
});
/** The answer of a host whose share another command has taken, and uses. */
export const heldBy = (holder: Holder): Answer => ({ rival: holder, owner: holder });

export const pass = (ms: number): Promise<void> => jest.advanceTimersByTimeAsync(ms);

export class Session {
    /** The program, then the lines that follow it. */
    public readonly input: string[] = [];
    public readonly stdout = new PassThrough();
    public readonly stdin = {
        write: (text: string) => this.input.push(text),
        end: () => this.isResponsive && this.end(),
    };
    public isOpen = true;
    public isResponsive = false;
    public isKilled = false;
    private onEnd: (ending: Ending) => void = () => undefined;
    public readonly ended = new Promise<Ending>((resolve) => (this.onEnd = resolve));

    public constructor(public readonly address: string) {}

    public answer(answer: Answer): void {
        this.isResponsive = true;
        this.stdout.write(`pulumi-mesos lock: ${JSON.stringify(answer)}\n`);
        if (answer.rival !== undefined) this.end();
    }

    public end(errors = ""): void {
        this.isOpen = false;
        setTimeout(() => this.onEnd({ code: 255, stderr: errors }), 1);
    }

    public kill(): void {
        this.isKilled = true;
        this.end();
    }
}

/** Sets up each test of the suite. */
export function scriptSessions() {
    /** By address: an answer, or the errors of ssh. @default - the share is free */
    const replies = new Map<string, Answer | string | typeof SILENT>();
    const sessions: Session[] = [];
    const signals: [number, unknown][] = [];

    function start(address: string): RemoteCommand {
        const session = new Session(address);
        const reply = replies.get(address) ?? {};
        sessions.push(session);
        if (typeof reply === "string") session.end(reply);
        else if (reply !== SILENT) session.answer(reply);
        return session as unknown as RemoteCommand;
    }

    beforeEach(() => {
        replies.clear();
        sessions.length = signals.length = 0;
        jest.useFakeTimers({ now: 0, doNotFake: ["nextTick", "setImmediate"] });
        jest.replaceProperty(process, "env", { ...process.env, PULUMI_MESOS_RUN: "", PULUMI_MESOS_LOCK_WAIT: "" });
        jest.spyOn(timers, "setTimeout").mockImplementation((ms) => new Promise((wake) => setTimeout(wake, ms)));
        jest.spyOn(process, "kill").mockImplementation((pid, signal) => {
            signals.push([pid, signal]);
            return true;
        });
        jest.mocked(startCommand).mockImplementation((_, { address }) => Promise.resolve(start(address)));
    });
    afterEach(() => {
        jest.useRealTimers();
        jest.restoreAllMocks();
    });

    const listAddresses = (isWanted: (session: Session) => boolean): string[] =>
        sessions.filter(isWanted).map(({ address }) => address);
    return {
        replies,
        sessions,
        signals,
        listKilled: () => listAddresses(({ isKilled }) => isKilled),
        listOpen: () => listAddresses(({ isOpen }) => isOpen),
        listOwned: () => listAddresses(({ input }) => input.includes("own\n")),
        countLogins: (address: string) => listAddresses((session) => session.address === address).length,
    };
}

/** `now` is "waits", then "done" or the error's message. */
export function watch(promise: Promise<unknown> | undefined): { now: string } {
    const outcome = { now: "waits" };
    promise?.then(
        () => (outcome.now = "done"),
        (error: unknown) => (outcome.now = (error as Error).message),
    );
    return outcome;
}
