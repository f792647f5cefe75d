/** The messages of Mesos that Marathon stores in binary form, with the fields that it needs (`mesos.proto` of Mesos 1.11). */
import { parse } from "protobufjs";

const { root } = parse(`
    syntax = "proto2";
    message Text { optional string value = 1; }
    message Scalar { optional double value = 1; }
    message Attribute {
        enum Type { SCALAR = 0; TEXT = 3; }
        optional string name = 1; optional Type type = 2; optional Scalar scalar = 3; optional Text text = 5;
    }
    message TaskStatus {
        enum State { TASK_STARTING = 0; TASK_RUNNING = 1; TASK_KILLED = 4; TASK_STAGING = 6; TASK_KILLING = 8; }
        optional Text taskId = 1; optional State state = 2; optional Text agentId = 5;
        optional double timestamp = 6; optional bool healthy = 8;
    }
`);

interface Text {
    readonly value: string;
}

interface Messages {
    /** Also any id. */
    readonly Text: Text;
    readonly Attribute: {
        readonly name: string;
        readonly type: "SCALAR" | "TEXT";
        readonly scalar?: { readonly value: number };
        readonly text?: Text;
    };
    readonly TaskStatus: {
        readonly taskId: Text;
        readonly state: string;
        readonly agentId: Text;
        /** Seconds since 1970. */
        readonly timestamp: number;
        readonly healthy?: boolean;
    };
}

export function encodeMessage<Name extends keyof Messages>(name: Name, message: Messages[Name]): Buffer {
    const type = root.lookupType(name);
    return Buffer.from(type.encode(type.fromObject(message)).finish());
}

export function decodeMessage<Name extends keyof Messages>(name: Name, data: Buffer): Messages[Name] {
    const type = root.lookupType(name);
    return type.toObject(type.decode(data), { enums: String }) as Messages[Name];
}
