/** Changes the servers of a running HAProxy. Unlike a reload, that keeps its process, with the results of its checks and its counters. */
import { SERVER_OPTIONS } from "./haproxy";
import { askWorker } from "./haproxyMaster";

/** Servers are only disabled, because one with a connection cannot be deleted. After this many new ones, a reload clears them away. */
const MAX_ADDED = 2000;

interface ServerLine {
    /** `BACKEND/SERVER` */
    readonly name: string;
    readonly address: string;
    readonly options: string;
}

/** @returns the tasks' servers by their backend and line, and the rest of the text */
export function splitConfig(text: string): { servers: Map<string, ServerLine>; rest: string } {
    const servers = new Map<string, ServerLine>();
    const rest: string[] = [];
    let backend = "";
    for (const line of text.split("\n")) {
        backend = /^backend (\S+)/.exec(line)?.[1] ?? backend;
        const [, name, address = "", options = ""] = /^ {4}server (\S+) (\S+:\d+) (.*)/.exec(line) ?? [];
        if (name === undefined) rest.push(line);
        else servers.set(`${backend}${line}`, { name: `${backend}/${name}`, address, options });
    }
    return { servers, rest: rest.join("\n") };
}

export class RunningServers {
    private readonly running: ReturnType<typeof splitConfig>;
    private added = 0;

    /** @param loaded the configuration that HAProxy has just loaded */
    public constructor(
        private readonly socket: string,
        loaded: string,
    ) {
        this.running = splitConfig(loaded);
    }

    /**
     * @returns false if HAProxy needs a reload: more than servers has changed, or it refuses a command, as it does for host names and for
     * some algorithms
     */
    public async update(text: string): Promise<boolean> {
        const wanted = splitConfig(text);
        const { servers, rest } = this.running;
        if (wanted.rest !== rest || this.added > MAX_ADDED) return false;
        try {
            for (const [key, server] of wanted.servers)
                if (!servers.has(key)) servers.set(key, await this.addServer(server));
            for (const [key, { name }] of servers) {
                if (wanted.servers.has(key)) continue;
                await this.send(`disable server ${name}`);
                servers.delete(key);
            }
            return true;
        } catch {
            return false;
        }
    }

    private async addServer(server: ServerLine): Promise<ServerLine> {
        // A spare cannot be promoted, so its task is added a second time.
        const name = `${server.name}:${++this.added}`;
        await this.send(
            `add server ${name} ${server.address} ${SERVER_OPTIONS} ${server.options}`,
            "New server registered.",
        );
        await this.send(`enable health ${name}`);
        await this.send(`enable server ${name}`);
        return { ...server, name };
    }

    private async send(command: string, expected = ""): Promise<void> {
        const answer = await askWorker(this.socket, command);
        if (answer !== expected) throw new Error(answer);
    }
}
