/** The one way to run a command on another machine and read its answer, whatever the account's shell is and prints. */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import type { Socket } from "node:net";
import { Readable, Transform, type TransformCallback, type Writable } from "node:stream";
import { quoteForAnyShell } from "../../common/formats/shell";
import { endGroup } from "../../common/process";
import { WITHOUT_TERMINAL } from "./arguments";

/** The exit status of ssh when it has failed itself. */
export const SSH_FAILED = 255;

/** A line on both outputs, before the command starts. programs/backup/mesos_ssh.py does the same on hosts. */
export const START_MARK = "pulumi-mesos:start";

/**
 * What the account's shell gets. That may be csh or fish, which quote no line breaks, so each line is a word. `exec` leaves the shell no
 * chance to print anything afterwards.
 *
 * @param command for a POSIX shell
 */
export const formatForLogin = (command: string): string =>
    `exec /bin/sh -c 'eval "$(printf "%s\\n" "$@")"' sh ${command.split("\n").map(quoteForAnyShell).join(" ")}`;

/** The same, for a command whose output is read. */
export const markCommand = (command: string): string =>
    formatForLogin(`echo ${START_MARK}; echo ${START_MARK} >&2; ${command}`);

/** Passes on what follows the mark of {@link markCommand}. */
export class LoginFilter extends Transform {
    public hasStarted = false;
    private head = Buffer.alloc(0);

    /** What has come before the mark. */
    public get skipped(): string {
        return this.head.toString();
    }

    public override _transform(chunk: Buffer, _: BufferEncoding, done: TransformCallback): void {
        if (this.hasStarted) return done(null, chunk);
        const [bytes, mark] = [Buffer.concat([this.head, chunk]), `${START_MARK}\n`];
        const at = bytes.indexOf(mark);
        this.hasStarted = at >= 0;
        this.head = this.hasStarted ? bytes.subarray(0, at) : bytes;
        done(null, this.hasStarted ? bytes.subarray(at + mark.length) : undefined);
    }
}

export interface Ending {
    /** Null after a signal. Never 0 unless the command has run. */
    readonly code: number | null;
    /** The command's messages, or why it has not started. */
    readonly stderr: string;
    /** Why ssh could not be started. */
    readonly startError?: Error;
}

export interface SshResult extends Ending {
    readonly stdout: Buffer;
    readonly isOverdue: boolean;
}

const running = new Set<RemoteCommand>();

/** Ends all connections. They have process groups of their own, so they would outlive this process. */
export function endSshCommands(): void {
    for (const command of running) command.kill();
}

export class RemoteCommand {
    public readonly stdin: Writable;
    /** Only what the command itself prints. */
    public readonly stdout = new LoginFilter();
    /** Comes when `stdout` has been read to its end. Never rejects. */
    public readonly ended: Promise<Ending>;
    private readonly child: ChildProcessWithoutNullStreams;
    private readonly stderr = new LoginFilter();
    private errors = "";

    /**
     * @param login the arguments of ssh, up to the address
     * @param command for a POSIX shell
     */
    public constructor(login: readonly string[], command: string) {
        const args = [...WITHOUT_TERMINAL, ...login, markCommand(command)];
        this.child = spawn("ssh", args, { detached: true, env: process.env });
        // ssh may end before it has read everything: its exit status reports that.
        this.stdin = this.child.stdin.on("error", () => undefined);
        this.child.stdout.pipe(this.stdout, { end: false });
        this.child.stderr.pipe(this.stderr, { end: false });
        this.stderr.setEncoding("utf8").on("data", (text: string) => (this.errors += text));
        running.add(this);
        this.ended = this.waitForEnd();
    }

    /** What ssh and the login have written to standard error. */
    public get loginLog(): string {
        return this.stderr.skipped;
    }

    public clearErrors(): void {
        this.errors = "";
    }

    public kill(): void {
        if (running.has(this)) endGroup(this.child.pid);
    }

    /** Lets this process end while the command runs. */
    public unref(): void {
        this.child.unref();
        for (const pipe of this.child.stdio) (pipe as Socket | null)?.unref();
    }

    /**
     * Sends the whole input, and reads the whole answer.
     *
     * @param timeoutSec for the connection and the command
     * @throws the error of an input that cannot be read
     */
    public async finish(input: string | Buffer | Readable, timeoutSec: number): Promise<SshResult> {
        let isOverdue = false;
        let inputError: Error | undefined;
        const timer = setTimeout(() => {
            isOverdue = true;
            this.kill();
        }, timeoutSec * 1000);
        const source = input instanceof Readable ? input : Readable.from(input);
        source.pipe(this.stdin);
        source.on("error", (error) => {
            inputError = error;
            this.kill();
        });
        const chunks: Buffer[] = [];
        this.stdout.on("data", (chunk: Buffer) => chunks.push(chunk));
        const ending = await this.ended;
        clearTimeout(timer);
        source.destroy();
        if (inputError !== undefined) throw inputError;
        return { ...ending, stdout: Buffer.concat(chunks), isOverdue };
    }

    private async waitForEnd(): Promise<Ending> {
        let startError: Error | undefined;
        this.child.on("error", (error) => (startError = error));
        const code = await new Promise<number | null>((resolve) => this.child.on("close", resolve));
        running.delete(this);
        await Promise.all(
            [this.stdout, this.stderr].map((pipe) => new Promise((done) => pipe.end().on("close", done))),
        );
        const stderr = this.stderr.hasStarted ? this.errors : this.loginLog;
        if (startError !== undefined) return { code, stderr: `cannot start ssh: ${startError.message}`, startError };
        if (this.stdout.hasStarted || code === null || code === SSH_FAILED) return { code, stderr };
        // As with nologin, a forced command, or `exec` or `exit` in the shell's start-up files.
        const said = (this.stdout.skipped.trim() || stderr.trim()).split("\n").at(-1) || `exit status ${code}`;
        return { code: code || 1, stderr: `the account's login shell does not run commands: ${said}` };
    }
}
