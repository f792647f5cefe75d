/** Clients that never retry: requests, an open stream and look-ups. They record when each failed attempt began. */
import { Resolver } from "node:dns/promises";
import { Agent, type IncomingMessage, request, type RequestOptions } from "node:http";
import { text } from "node:stream/consumers";
import { pause } from "./steps";

export interface Failure {
    readonly at: number;
    readonly reason: string;
}

const ANSWER_MS = 20_000;
const SILENCE_MS = 10_000;
const LOOK_UP_MS = 2000;

/** Like the system's resolver: a server that fails is skipped, but one that denies the name is believed. */
async function lookUp(name: string, servers: readonly string[]): Promise<string[]> {
    const reasons: string[] = [];
    for (const server of servers) {
        const resolver = new Resolver({ timeout: LOOK_UP_MS, tries: 1 });
        resolver.setServers([server]);
        try {
            return await resolver.resolve4(name);
        } catch (error) {
            const { code = "" } = error as NodeJS.ErrnoException;
            if (["ENOTFOUND", "ENODATA"].includes(code)) throw error;
            reasons.push(`${server}: ${code}`);
        }
    }
    throw new Error(`no name server answers (${reasons.join(", ")})`);
}

export class Clients {
    public attempts = 0;
    public readonly failures: Failure[] = [];
    /** The task of each stream that has ended: its version, host and port. */
    public readonly endedStreams: string[] = [];
    /** A look-up fails if it has one of these addresses. */
    public lostAddresses: readonly string[] = [];
    private readonly kept = new Agent({ keepAlive: true });
    private readonly open = new Set<Promise<void>>();
    private readonly timers: NodeJS.Timeout[] = [];
    private readonly stopping = new AbortController();

    public constructor(
        private readonly address: string,
        nameServers: readonly string[],
    ) {
        for (const agent of [this.kept, false]) {
            this.repeat("GET", 300, () => this.ask("web", { agent }));
            this.repeat("POST", 500, () => this.ask("web", { agent, method: "POST" }));
            this.repeat("slow POST", 1500, () => this.ask("web", { agent, method: "POST", path: "/slow" }));
        }
        for (const servers of nameServers.length === 0 ? [] : [nameServers, nameServers.toReversed()])
            this.repeat("look-up", 500, async () => {
                const lost = (await lookUp("web.marathon.mesos", servers)).find((found) =>
                    this.lostAddresses.includes(found),
                );
                if (lost !== undefined) throw new Error(`${lost} is lost`);
            });
        void this.keepStreaming();
    }

    private repeat(kind: string, everyMs: number, attempt: () => Promise<unknown>): void {
        const start = (): void => {
            const at = Date.now();
            this.attempts += 1;
            const work = attempt()
                .then(
                    () => undefined,
                    (error: unknown) => void this.failures.push({ at, reason: `${kind}: ${(error as Error).message}` }),
                )
                .finally(() => this.open.delete(work));
            this.open.add(work);
        };
        this.timers.push(setInterval(start, everyMs));
    }

    private send(app: string, options: RequestOptions): Promise<IncomingMessage> {
        return new Promise((resolve, reject) => {
            const call = request(
                { host: this.address, headers: { Host: `${app}.test` }, agent: false, ...options },
                resolve,
            );
            call.on("timeout", () => call.destroy())
                .on("error", reject)
                .end(options.method === "POST" ? "data" : undefined);
        });
    }

    private async ask(app: string, options: RequestOptions = {}): Promise<string> {
        const response = await this.send(app, { signal: AbortSignal.timeout(ANSWER_MS), ...options });
        const body = await text(response);
        if (response.statusCode !== 200) throw new Error(`HTTP ${response.statusCode ?? 0}`);
        return body;
    }

    /** The tasks that answer for an app now. */
    public async listServing(app: string): Promise<string[]> {
        const answers = await Promise.all(Array.from({ length: 12 }, () => this.ask(app).catch(() => [])));
        return [...new Set(answers.flat())];
    }

    private async keepStreaming(): Promise<void> {
        const { signal } = this.stopping;
        for (;;) {
            let task: string | undefined;
            try {
                const response = await this.send("steady", { path: "/stream", signal, timeout: SILENCE_MS });
                for await (const part of response) task ??= String(part).split("\n")[0];
            } catch {
                // Every end counts the same.
            }
            if (signal.aborted) return;
            if (task !== undefined) this.endedStreams.push(task);
            await pause(1000);
        }
    }

    /** Waits for the last answers. */
    public async stop(): Promise<void> {
        this.timers.forEach(clearInterval);
        await Promise.all(this.open);
        this.stopping.abort();
        this.kept.destroy();
    }
}
