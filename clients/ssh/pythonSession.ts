/** Python programs on a host share one login and one interpreter: starting those takes longer than most programs do. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { TEMPLATES_DIR } from "../../common/project";
import { type Ending, RemoteCommand, type SshResult } from "./command";
import type { Connection } from "./connection";
import { pythonCommand, RUN_FIRST_LINE } from "./python";
import { asRoot, explainResult, loginArguments, openSsh, type PythonProgram, type Ssh } from "./ssh";

/** host_session.py prints these around the output of each program. */
const BEGIN = "\npulumi-mesos: begin\n";
const END = "\npulumi-mesos: end\n";

/** Longer than a host usually waits for its turn in a quorum. */
const IDLE_MS = 60_000;
/** A brief program waits no longer for its turn: the host may be down. */
const MAX_TURN_MS = 3000;
/** Each is a process on this machine. */
const MAX_IDLE_SESSIONS = 64;

interface SessionResult extends SshResult {
    /** Whether the host has confirmed the request. */
    readonly hasBegun: boolean;
}

/** One ssh process, which runs one program at a time. A program that fails ends it. */
class Session {
    private readonly command: RemoteCommand;
    private readonly loaded = new Set<string>();
    private stdout = "";
    private ending: Ending | undefined;
    private onChange = (): void => undefined;

    public constructor(login: readonly string[], connection: Connection) {
        this.command = new RemoteCommand(login, asRoot(connection, `${pythonCommand} ${RUN_FIRST_LINE}`));
        this.command.stdout.setEncoding("utf8").on("data", (text: string) => {
            this.stdout += text;
            this.onChange();
        });
        void this.command.ended.then((ending) => {
            this.ending = ending;
            this.onChange();
        });
        // Only a running program keeps this process alive, through its timer. The session ends with its input.
        this.command.unref();
        this.send(readFileSync(join(TEMPLATES_DIR, "library", "host_session.py"), "utf8"));
    }

    public get isOpen(): boolean {
        return this.ending === undefined;
    }

    public run({ modules, code, timeoutSec }: PythonProgram): Promise<SessionResult> {
        this.stdout = "";
        this.command.clearErrors();
        this.send({ modules: modules.filter((module) => !this.loaded.has(module)), code });
        for (const module of modules) this.loaded.add(module);
        return new Promise((resolve) => {
            let isOverdue = false;
            const timer = setTimeout(() => {
                isOverdue = true;
                this.command.kill();
            }, timeoutSec * 1000);
            this.onChange = (): void => {
                const isDone = this.stdout.endsWith(END);
                if (!isDone && this.isOpen) return;
                clearTimeout(timer);
                const begin = this.stdout.indexOf(BEGIN);
                resolve({
                    stderr: "",
                    ...this.ending,
                    // Without its last line, the output is incomplete whatever the exit status says.
                    code: isDone ? 0 : this.ending?.code || null,
                    stdout: Buffer.from(isDone ? this.stdout.slice(begin + BEGIN.length, -END.length) : ""),
                    isOverdue,
                    hasBegun: begin >= 0,
                });
            };
        });
    }

    /** Python ends with its input, and ssh with Python. */
    public close(): void {
        this.command.stdin.end();
    }

    private send(value: unknown): void {
        this.command.stdin.write(`${JSON.stringify(value)}\n`);
    }
}

/** Sessions that wait for their next program, the oldest first. */
const idle = new Map<Session, { readonly key: string; readonly timer: NodeJS.Timeout }>();

function removeIdle(session: Session): Session {
    clearTimeout(idle.get(session)?.timer);
    idle.delete(session);
    return session;
}

function keepIdle(session: Session, key: string): void {
    idle.set(session, { key, timer: setTimeout(() => removeIdle(session).close(), IDLE_MS).unref() });
    const [oldest] = idle.keys();
    if (oldest !== undefined && idle.size > MAX_IDLE_SESSIONS) removeIdle(oldest).close();
}

function takeIdle(key: string): Session | undefined {
    const [session] = [...idle].findLast(([other, entry]) => entry.key === key && other.isOpen) ?? [];
    return session && removeIdle(session);
}

/** @throws {HostError} when the host's bastion cannot be used */
export async function runInSession(host: string, connection: Connection, program: PythonProgram): Promise<SshResult> {
    const args = await loginArguments(host, connection, program.step);
    // The arguments name the accepted host keys, so a machine that has been replaced gets a new session.
    const key = JSON.stringify(args);
    let session = takeIdle(key);
    let result = await session?.run(program);
    // A session that has waited may have been cut off unnoticed, for example by a reboot.
    if (session === undefined || result === undefined || !(result.hasBegun || result.isOverdue)) {
        session = new Session(args, connection);
        result = await session.run(program);
    }
    if (result.code === 0) keepIdle(session, key);
    return result;
}

/** By host, the end of the brief program that was started last. */
const lastBrief = new Map<string, Promise<unknown>>();

async function runPython(host: string, connection: Connection, program: PythonProgram): Promise<string> {
    const run = async (): Promise<string> => {
        const result = await runInSession(host, connection, program);
        if (result.code !== 0) throw await explainResult(host, connection, result, program);
        return result.stdout.toString();
    };
    if (program.isBrief !== true) return run();
    const result = Promise.race([lastBrief.get(host), sleep(MAX_TURN_MS, undefined, { ref: false })]).then(run);
    lastBrief.set(
        host,
        result.catch(() => undefined),
    );
    return result;
}

/** For the plugin, which runs many programs on each host. */
export const sessionSsh: Ssh = { ...openSsh, runPython };
