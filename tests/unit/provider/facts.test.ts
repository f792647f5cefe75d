import type { EngineClient } from "@pulumi/pulumi/proto/engine_grpc_pb";
import { type LogRequest, LogSeverity } from "@pulumi/pulumi/proto/engine_pb";
import { decodeFact } from "../../../provider/facts";
import { ResourceLog } from "../../../provider/resourceLog";
import { Connections } from "../../../provider/resources/connections";
import { marathonDefinitionType } from "../../../provider/resources/marathonDefinition";
import { encodeStruct } from "../../../provider/structs";

test("a fact follows its message as a debug line; a secret is masked in both, and does not damage the fact", async () => {
    const entries: LogRequest[] = [];
    const log = (entry: LogRequest, done: () => void): void => {
        entries.push(entry);
        done();
    };
    const request = { getUrn: () => "urn", getNews: () => encodeStruct({ password: "leader" }, [["password"]]) };
    const resourceLog = new ResourceLog({ log } as unknown as EngineClient, request, false);
    const fact = { kind: "turn", turn: 1, turns: 1, role: "leader" } as const;
    resourceLog.write("info", "login with leader", fact);
    await resourceLog.flush();
    expect(entries.map((entry) => [entry.getSeverity(), decodeFact(entry.getMessage()) ?? entry.getMessage()])).toEqual(
        [
            [LogSeverity.INFO, "login with [secret]"],
            [LogSeverity.DEBUG, { ...fact, message: "login with [secret]" }],
        ],
    );
});

test.each([
    '{"kind":"unreadable","message":""}',
    "pulumi-mesos fact: {",
    "pulumi-mesos fact: null",
    "pulumi-mesos fact: {}",
])("%s is not a fact", (text) => expect(decodeFact(text)).toBeUndefined());

test.each([
    [{ cmd: "serve --fast", instances: 1 }, 3],
    [{ instances: 1 }, 0],
])("the preview of an app that changes by %j logs %i restarted tasks", async (change, restartedTasks) => {
    const log = jest.fn();
    const server = { urls: ["http://marathon.example.org"] };
    const definition = { id: "/web", cmd: "serve", instances: 3 };
    const [before, after] = [
        { server, definition },
        { server, definition: { ...definition, ...change } },
    ];
    await marathonDefinitionType("app", new Connections()).update("/web", before, after, true, {
        urn: "u",
        name: "web",
        log,
    });
    expect(log).toHaveBeenCalledWith(
        "info",
        expect.any(String),
        expect.objectContaining({ kind: "workEffect", restartedTasks }),
    );
});
