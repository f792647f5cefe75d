/** A byte stream to a port that is not, or not only, reached directly. */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { Duplex, type Readable, type Writable } from "node:stream";
import { SilenceTimer } from "../../common/silenceTimer";
import { type Bastion, formatForward } from "./arguments";
import { BastionError, chooseGateway, isForwardRefused, shareLogin, shareProxy } from "./bastion";
import type { Way } from "./route";
import { connectViaSocks } from "./socks";

/** No way led to the port, so the server has received nothing. */
export class DialError extends Error {
    public constructor(
        message: string,
        /** Set when a bastion could not be used. */
        public readonly fix?: string,
    ) {
        super(message);
    }
}

/** The port is closed, or the site's firewall does not admit the connection's source: both send a reset. */
class RefusalError extends DialError {}

/** The time for a direct connection where a bastion may lead to the host. */
const DIRECT_MS = 2000;
/** Where none does: long enough for a third attempt of TCP. */
const ONLY_DIRECT_MS = 3500;

/**
 * With more tunnels than this at once, a bastion gets a proxy instead of a process for each. The proxy keeps the bastion's login open
 * until this process ends.
 */
const FEW_TUNNELS = 16;
let openTunnels = 0;

/** The kind of way that has last carried an answer, by address and port. */
const workingWays = new Map<string, Way["kind"]>();

/** Whether the last answer from a port has come without SSH. */
export const hasAnsweredDirectly = (address: string, port: number): boolean =>
    workingWays.get(`${address}:${port}`) === "direct";

/** A connection by one of the ways. */
interface Carrier {
    readonly input: Writable;
    readonly output: Readable;
    /** Rejects with a `DialError` if nothing has reached the port. */
    readonly ended: Promise<unknown>;
    close(): void;
}

const carryOver = (socket: Socket): Carrier => ({
    input: socket,
    output: socket,
    ended: once(socket, "end"),
    close: () => socket.destroy(),
});

async function connectDirectly(address: string, port: number, limitMs: number): Promise<Carrier> {
    const socket = connect({ host: address, port });
    const timer = new SilenceTimer(limitMs, () => socket.destroy(new Error("no connection in time")));
    try {
        await once(socket, "connect");
    } catch (error) {
        const { message, code = message } = error as NodeJS.ErrnoException;
        throw code === "ECONNREFUSED" ? new RefusalError(code) : new DialError(code);
    } finally {
        timer.stop();
    }
    return carryOver(socket);
}

/** @param explain returns the failure that the program's messages report, if it has not connected */
function carryThrough(child: ChildProcessWithoutNullStreams, explain: (stderr: string) => string | undefined): Carrier {
    let stderr = "";
    child.stderr.setEncoding("utf8").on("data", (text: string) => (stderr += text));
    // The program may end before it has read everything: its exit status reports that.
    child.stdin.on("error", () => undefined);
    const ended = once(child, "close").then(([code]) => {
        if (code === 0 || code === null) return;
        const failure = explain(stderr);
        if (failure !== undefined) throw new RefusalError(failure);
        throw new Error(stderr.trim().split("\n").at(-1) || "the tunnel has closed");
    });
    const close = (): void => {
        child.kill();
        // A shared login holds the other ends of these for as long as the bastion tries to connect.
        for (const pipe of [child.stdin, child.stdout, child.stderr]) pipe.destroy();
    };
    return { input: child.stdin, output: child.stdout, ended, close };
}

function throwDialError(error: unknown): never {
    throw error instanceof BastionError ? new DialError(error.message, error.fix) : error;
}

function connectByCommand(command: string, port: number): Carrier {
    const child = spawn("/bin/sh", ["-c", `exec ${command}`], { env: process.env });
    return carryThrough(child, () => `the ProxyCommand of your SSH configuration cannot connect to port ${port}`);
}

/** @param signal ends the wait for a connection through the bastion's proxy */
async function connectThrough(bastion: Bastion, host: string, port: number, signal: AbortSignal): Promise<Carrier> {
    const login = await shareLogin(bastion).catch(throwDialError);
    const refusal = `the bastion ${bastion.name} cannot connect to ${host}:${port}`;
    const proxy = openTunnels > FEW_TUNNELS ? await shareProxy(bastion) : undefined;
    if (proxy !== undefined) {
        const socket = await connectViaSocks(proxy, host, port, signal);
        if (socket === "refused") throw new RefusalError(refusal);
        if (socket !== "noProxy") return carryOver(socket);
    }
    // Below this level, ssh would not say that the bastion has refused.
    const args = ["-o", "LogLevel=ERROR", "-W", formatForward(host, port), ...login];
    return carryThrough(spawn("ssh", args, { env: process.env }), (stderr) =>
        isForwardRefused(stderr) ? refusal : undefined,
    );
}

/** Tries the ways in turn. Fails with a {@link DialError} if none leads to the port. */
export class Tunnel extends Duplex {
    private carrier: Carrier | undefined;
    /** What was written before the first answer. ssh reports only that it has failed to connect, so it may be needed again. */
    private unanswered: Buffer[] | undefined = [];
    private isFinished = false;
    private readonly closing = new AbortController();

    public constructor(
        private readonly address: string,
        private readonly port: number,
        private readonly ways: readonly Way[],
    ) {
        super({ allowHalfOpen: false });
        openTunnels++;
        this.tryWays().catch((error: unknown) => this.destroy(error as Error));
    }

    private get hasBastion(): boolean {
        return this.ways.some(({ kind }) => kind === "bastion" || kind === "command");
    }

    private async tryWays(): Promise<void> {
        // Without a bastion, a direct attempt costs one round trip, and finds a host that has gone down sooner.
        const known = this.hasBastion ? workingWays.get(`${this.address}:${this.port}`) : undefined;
        const hasWorked = ({ kind }: Way): number => Number(kind === known);
        let failure: DialError | undefined;
        let isRefused = false;
        for (const way of [...this.ways].sort((a, b) => hasWorked(b) - hasWorked(a))) {
            if (this.destroyed) return;
            if (way.kind === "gateway" && !isRefused && known !== "gateway") continue;
            try {
                return await this.carry(way);
            } catch (error) {
                if (!(error instanceof DialError)) throw error;
                if (this.unanswered === undefined) throw new Error("the tunnel has closed");
                isRefused ||= error instanceof RefusalError;
                // That a host behind a bastion cannot be reached directly explains nothing, nor does a second refusal.
                const isNews = way.kind === "gateway" ? !(error instanceof RefusalError) : way.kind !== "direct";
                if (failure === undefined || isNews) failure = error;
            }
        }
        this.destroy(failure);
    }

    private async open(way: Way): Promise<Carrier> {
        const { address, port } = this;
        const { signal } = this.closing;
        switch (way.kind) {
            case "direct":
                return connectDirectly(address, port, this.hasBastion ? DIRECT_MS : ONLY_DIRECT_MS);
            case "command":
                return connectByCommand(way.command, port);
            case "bastion":
                return connectThrough(way.bastion, way.host, port, signal);
            case "gateway":
                return connectThrough(await chooseGateway(way.gateways).catch(throwDialError), address, port, signal);
        }
    }

    private async carry(way: Way): Promise<void> {
        const carrier = await this.open(way);
        this.carrier = carrier;
        if (this.destroyed) carrier.close();
        else this.attach(carrier, way);
        try {
            await carrier.ended;
        } finally {
            this.carrier = undefined;
            carrier.close();
        }
        this.push(null);
    }

    private attach({ input, output }: Carrier, { kind }: Way): void {
        for (const chunk of this.unanswered ?? []) input.write(chunk);
        if (this.isFinished) input.end();
        output.on("data", (chunk: Buffer) => {
            if (this.unanswered !== undefined) workingWays.set(`${this.address}:${this.port}`, kind);
            this.unanswered = undefined;
            if (!this.push(chunk)) output.pause();
        });
        output.resume();
    }

    public override _read(): void {
        this.carrier?.output.resume();
    }

    public override _write(chunk: Buffer, _: BufferEncoding, done: () => void): void {
        this.unanswered?.push(chunk);
        if (this.carrier === undefined) done();
        // Errors of the carrier end the stream in `carry`.
        else this.carrier.input.write(chunk, () => done());
    }

    public override _final(done: () => void): void {
        this.isFinished = true;
        this.carrier?.input.end();
        done();
    }

    public override _destroy(error: Error | null, done: (error: Error | null) => void): void {
        openTunnels--;
        if (this.carrier === undefined) this.closing.abort();
        else this.carrier.close();
        done(error);
    }
}
