import type { EngineClient } from "@pulumi/pulumi/proto/engine_grpc_pb";
import { type LogRequest, LogSeverity } from "@pulumi/pulumi/proto/engine_pb";
import { decodeFact } from "../../../provider/facts";
import { ResourceLog } from "../../../provider/resourceLog";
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
