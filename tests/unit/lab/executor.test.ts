/** The lab's executors, against an agent that only speaks their API. */
import { type ChildProcess, spawn } from "node:child_process";
import { EventEmitter, once } from "node:events";
import { mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { createServer, type Server, type ServerResponse } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { asObject, asString, type JsonObject } from "../../../common/json";
import { startServer, stopServer } from "../../fakes/httpFake";

let calls: EventEmitter;
let agent: Server;
let address: URL;
let executor: ChildProcess;
let sandbox: string;

beforeEach(async () => {
    calls = new EventEmitter();
    sandbox = mkdtempSync(join(tmpdir(), "executor-"));
    agent = createServer((request, response) => {
        void json(request).then((body) => {
            const call = asObject(body);
            const type = asString(call["type"]);
            if (type !== "SUBSCRIBE" && !type.startsWith("WAIT")) response.end();
            if (asObject(asObject(call["update"])["status"])["healthy"] === true) calls.emit("healthy", call);
            calls.emit(type, call, response);
        });
    });
    address = new URL(await startServer(agent));
});
afterEach(async () => {
    executor.kill();
    await stopServer(agent);
    rmSync(sandbox, { recursive: true });
});

const nextCall = async (type: string): Promise<[JsonObject, ServerResponse]> =>
    (await once(calls, type)) as [JsonObject, ServerResponse];

function sendEvent(stream: ServerResponse, event: object): void {
    const text = JSON.stringify(event);
    stream.write(`${text.length}\n${text}`);
}

/** @returns the stream of its events */
async function startExecutor(name: string): Promise<ServerResponse> {
    symlinkSync(join(__dirname, "../../../lab/mesos/mesos-executor"), join(sandbox, name));
    const env = {
        ...process.env,
        MESOS_FRAMEWORK_ID: "framework",
        MESOS_EXECUTOR_ID: "executor",
        MESOS_AGENT_ENDPOINT: address.host,
        MESOS_CHECKPOINT: "1",
        MESOS_RECOVERY_TIMEOUT: "500ms",
        MESOS_SUBSCRIPTION_BACKOFF_MAX: "10ms",
    };
    executor = spawn("python3", [name], { cwd: sandbox, env, stdio: "ignore" });
    const [, stream] = await nextCall("SUBSCRIBE");
    sendEvent(stream, { type: "SUBSCRIBED", subscribed: { container_id: { value: "parent" } } });
    return stream;
}

test("the time for an agent's recovery counts from its loss, not from its last event", async () => {
    const stream = await startExecutor("mesos-executor");
    const exit = once(executor, "exit");
    await sleep(1000);
    stream.end();
    expect(await Promise.race([nextCall("SUBSCRIBE").then(() => "subscribed"), exit])).toBe("subscribed");
    await stopServer(agent);
    expect(await exit).toEqual([1, null]);
});

test("a container of a pod gets its resources, and its health is checked", async () => {
    const resources = [{ name: "mem", type: "SCALAR", scalar: { value: 32 } }];
    const task = {
        task_id: { value: "web" },
        resources,
        health_check: { type: "TCP", tcp: { port: Number(address.port) }, delay_seconds: 0 },
    };
    const stream = await startExecutor("mesos-default-executor");
    sendEvent(stream, { type: "LAUNCH_GROUP", launch_group: { task_group: { tasks: [task] } } });
    const [[launch], [update]] = await Promise.all([nextCall("LAUNCH_CONTAINER"), nextCall("healthy")]);
    expect(launch).toMatchObject({ launch_container: { resources } });
    expect(update).toMatchObject({ update: { status: { task_id: task.task_id, state: "TASK_RUNNING" } } });
});
