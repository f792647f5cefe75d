/** Agents that register with a real master and run nothing. They speak libprocess, with the messages of Mesos' messages.proto. */
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import { connect } from "node:net";
import { parse } from "protobufjs";

export const MASTER_PORT = 5050;
const TASK_FINISHED = 2;
const TASK_KILLED = 4;
/** MULTI_ROLE, HIERARCHICAL_ROLE and RESERVATION_REFINEMENT. */
const CAPABILITIES = [1, 2, 3];

const { root } = parse(`syntax = "proto2";
message Id { required string value = 1; }
message Scalar { required double value = 1; }
message Resource { required string name = 1; required int32 type = 2; optional Scalar scalar = 3; optional string role = 6; }
message Info { required string hostname = 1; repeated Resource resources = 3; optional bool checkpoint = 7; optional int32 port = 8; }
message Capability { optional int32 type = 1; }
message RegisterSlaveMessage { required Info info = 1; optional string version = 2; repeated Capability capabilities = 4; }
message SlaveRegisteredMessage { required Id agent = 1; }
message Status { required Id task = 1; required int32 state = 2; optional Id agent = 5; optional bytes uuid = 11; }
message Update { required Id framework = 1; optional Id agent = 3; required Status status = 4; required double time = 5; optional bytes uuid = 6; }
message StatusUpdateMessage { required Update update = 1; optional string pid = 2; }`);

export interface AgentShape {
    readonly hostname: string;
    readonly pool: string;
    readonly role: string;
    readonly cpus: number;
    readonly memMiB: number;
    readonly diskMiB: number;
}

export class MockAgent {
    public id = "";
    private readonly link = connect(MASTER_PORT, "127.0.0.1").setNoDelay().resume();
    private readonly pid: string;

    public constructor(
        public readonly shape: AgentShape,
        private readonly port: number,
    ) {
        this.pid = `slave(1)@127.0.0.1:${port}`;
    }

    private send(name: string, message: object): void {
        const body = root.lookupType(name).encode(message).finish();
        const head = `POST /master/mesos.internal.${name} HTTP/1.1\r\nLibprocess-From: ${this.pid}\r\nContent-Length: ${body.length}\r\n\r\n`;
        this.link.write(Buffer.concat([Buffer.from(head), body]));
    }

    public async register(onTask: () => void): Promise<void> {
        const timeouts = { keepAliveTimeout: 0, requestTimeout: 0, headersTimeout: 0 };
        const server = createServer({ requireHostHeader: false, ...timeouts }, (request, response) => {
            if (request.url?.endsWith("RunTaskMessage") === true) onTask();
            if (request.url?.endsWith("SlaveRegisteredMessage") === true)
                request.on("data", (body) => server.emit("registered", body));
            request.resume().on("end", () => response.writeHead(202).end());
        });
        await once(server.listen(this.port, "127.0.0.1"), "listening");
        const { hostname, role, cpus, memMiB: mem, diskMiB: disk } = this.shape;
        const resources = Object.entries({ cpus, mem, disk }).map(([name, value]) => ({
            name,
            type: 0,
            scalar: { value },
            role,
        }));
        const info = { hostname, resources, checkpoint: true, port: this.port };
        this.send("RegisterSlaveMessage", {
            info,
            version: "1.11.0",
            capabilities: CAPABILITIES.map((type) => ({ type })),
        });
        const [body] = (await once(server, "registered")) as [Buffer];
        this.id = (
            root.lookupType("SlaveRegisteredMessage").decode(body).toJSON() as { agent: { value: string } }
        ).agent.value;
    }

    public endTask(frameworkId: string, taskId: string, isKilled: boolean): void {
        const uuid = randomBytes(16);
        // The master checks the version of the UUID.
        uuid[6] = 0x40;
        const agent = { value: this.id };
        const status = { task: { value: taskId }, state: isKilled ? TASK_KILLED : TASK_FINISHED, agent, uuid };
        const update = { framework: { value: frameworkId }, agent, status, time: Date.now() / 1000, uuid };
        this.send("StatusUpdateMessage", { update, pid: this.pid });
    }
}
