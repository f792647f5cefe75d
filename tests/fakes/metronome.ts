/** The lab's Metronome on a loopback port, with a store in memory. Its jobs run only when a test passes `metronome.start` a cluster. */
import type { Server } from "node:http";
import { createApiServer } from "../../lab/marathon/http";
import { MetronomeApi } from "../../lab/metronome/api";
import { Metronome } from "../../lab/metronome/metronome";
import { OLDEST_RELEASE } from "../../lab/metronome/releases";
import { startServer, stopServer } from "./httpFake";
import { MemoryStore } from "./memoryStore";

export class FakeMetronome {
    public readonly metronome: Metronome;
    public readonly server: Server;
    /** Requests that change something, in order. */
    public readonly changes: string[] = [];

    /** @param now the clock, ms since 1970 */
    public constructor(version = OLDEST_RELEASE, now = Date.now) {
        this.metronome = new Metronome(new MemoryStore(), now);
        const api = new MetronomeApi(this.metronome, { leader: () => "127.0.0.1:9000", version });
        this.server = createApiServer((question, { url = "" }) => {
            if (question.method !== "GET") this.changes.push(`${question.method} ${url}`);
            return api.handleRequest(question);
        });
    }

    /** @returns the base URL */
    public start(): Promise<string> {
        return startServer(this.server);
    }

    public async stop(): Promise<void> {
        this.metronome.close();
        await stopServer(this.server);
    }
}
