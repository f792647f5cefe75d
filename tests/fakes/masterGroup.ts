/**
 * Masters over HTTP, as the operator API shows them: followers redirect, `/metrics/snapshot` is limited.
 * Source: src/master/http.cpp and 3rdparty/libprocess/src/metrics/metrics.cpp of Mesos.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { MasterAddress } from "../../clients/mesos/client";
import { formatValue, type JsonObject } from "../../common/json";
import { HttpFake } from "./httpFake";

/** Interval between two answers of `/metrics/snapshot`, milliseconds. */
const METRICS_MS = 500;

interface Answer {
    readonly status: number;
    readonly body?: object | string;
}

class GroupMember extends HttpFake {
    private nextMetrics = 0;

    public constructor(
        private readonly group: MasterGroup,
        public readonly name: string,
    ) {
        super();
    }

    protected async serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
        const chunks: Buffer[] = [];
        for await (const chunk of request) chunks.push(chunk as Buffer);
        const text = Buffer.concat(chunks).toString();
        const { leader } = this.group;
        if (request.url === "/metrics/snapshot") {
            this.nextMetrics = Math.max(Date.now(), this.nextMetrics + METRICS_MS);
            await new Promise((resolve) => setTimeout(resolve, this.nextMetrics - Date.now()));
            response.end(JSON.stringify({ "master/elected": leader === this.name ? 1 : 0 }));
            return;
        }
        if (leader !== this.name) {
            if (leader === undefined) response.writeHead(503).end("No leader elected");
            else response.writeHead(307, { Location: `//${leader}:5050${request.url ?? ""}` }).end();
            return;
        }
        const call = JSON.parse(text) as JsonObject;
        const type = formatValue(call["type"]);
        this.group.calls.push(`${type} on ${this.name}`);
        const { status, body = "" } = this.group.answer(type, this.name, call);
        if (status === 0) request.socket.destroy();
        else response.writeHead(status).end(typeof body === "string" ? body : JSON.stringify(body));
    }
}

export class MasterGroup {
    /** Calls that a leader received, e.g. "GET_AGENTS on m1". */
    public readonly calls: string[] = [];
    public leader: string | undefined = "m1";
    /** Answers calls to the leader; with status 0, the connection breaks. */
    public answer: (type: string, master: string, call: JsonObject) => Answer = (type) =>
        answerVersion(type) ?? { status: 200, body: {} };
    private readonly members: readonly GroupMember[];

    public constructor(names: readonly string[]) {
        this.members = names.map((name) => new GroupMember(this, name));
    }

    public async start(): Promise<MasterAddress[]> {
        return Promise.all(
            this.members.map(async (member) => {
                const { hostname, port } = new URL(await member.start());
                return { name: member.name, address: hostname, port: Number(port) };
            }),
        );
    }

    /** Ends one master, or all. */
    public async stop(name?: string): Promise<void> {
        await Promise.all(
            this.members.filter((member) => name === undefined || member.name === name).map((member) => member.stop()),
        );
    }
}

/** The answer to GET_VERSION; undefined for other calls. */
export const answerVersion = (type: string, version = "1.11.0"): Answer | undefined =>
    type === "GET_VERSION" ? { status: 200, body: { type, get_version: { version_info: { version } } } } : undefined;
