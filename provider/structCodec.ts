/**
 * A faster encoding for the two calls that every resource gets in every run. The SDK's generated code builds several objects for each
 * value, and converts texts character by character. Field numbers are those of google/protobuf/struct.proto and Pulumi's provider.proto.
 */
import { ResourceProviderService } from "@pulumi/pulumi/proto/provider_grpc_pb";
import * as rpc from "@pulumi/pulumi/proto/provider_pb";
import { Struct } from "google-protobuf/google/protobuf/struct_pb";
import { Reader, Writer } from "protobufjs/minimal";
import type { Json } from "../common/json";
import type { Properties } from "./wire";

const WIRE = { varint: 0, fixed64: 1, delimited: 2 };
const tagOf = (field: number, wire = WIRE.delimited): number => (field << 3) | wire;
const ITEM = tagOf(1);
const ENTRY = { key: tagOf(1), value: tagOf(2) };
const VALUE = {
    null: tagOf(1, WIRE.varint),
    number: tagOf(2, WIRE.fixed64),
    string: tagOf(3),
    boolean: tagOf(4, WIRE.varint),
    struct: tagOf(5),
    list: tagOf(6),
};

/** Only for the messages of `check` and `diff`: the generated code would encode it as empty. */
export class PlainStruct extends Struct {
    public constructor(private readonly properties: Properties) {
        super();
    }

    public override toJavaScript(): Properties {
        return this.properties;
    }
}

/** Reads the length of a nested message. @returns the position of its end */
const readEnd = (reader: Reader): number => reader.uint32() + reader.pos;

function readItems<T>(reader: Reader, readItem: (reader: Reader) => T): T[] {
    const items: T[] = [];
    for (const end = readEnd(reader); reader.pos < end;) {
        const tag = reader.uint32();
        if (tag === ITEM) items.push(readItem(reader));
        else reader.skipType(tag & 7);
    }
    return items;
}

function readValue(reader: Reader): Json {
    let value: Json = null;
    for (const end = readEnd(reader); reader.pos < end;) {
        const tag = reader.uint32();
        if (tag === VALUE.string) value = reader.string();
        else if (tag === VALUE.struct) value = readStruct(reader);
        else if (tag === VALUE.number) value = reader.double();
        else if (tag === VALUE.boolean) value = reader.bool();
        else if (tag === VALUE.list) value = readItems(reader, readValue);
        else reader.skipType(tag & 7);
    }
    return value;
}

function readEntry(reader: Reader): { key: string; value: Json } {
    const entry = { key: "", value: null as Json };
    for (const end = readEnd(reader); reader.pos < end;) {
        const tag = reader.uint32();
        if (tag === ENTRY.key) entry.key = reader.string();
        else if (tag === ENTRY.value) entry.value = readValue(reader);
        else reader.skipType(tag & 7);
    }
    return entry;
}

/** The engine sends keys in random order. The generated code sorts them too. */
function readStruct(reader: Reader): Properties {
    const properties: Properties = {};
    for (const { key, value } of readItems(reader, readEntry).sort((a, b) => (a.key < b.key ? -1 : 1)))
        properties[key] = value;
    return properties;
}

function writeValue(writer: Writer, value: Json | undefined): void {
    writer.fork();
    if (typeof value === "string") writer.uint32(VALUE.string).string(value);
    else if (typeof value === "number") writer.uint32(VALUE.number).double(value);
    else if (typeof value === "boolean") writer.uint32(VALUE.boolean).bool(value);
    else if (value === null || value === undefined) writer.uint32(VALUE.null).uint32(0);
    else if (!Array.isArray(value)) writeStruct(writer.uint32(VALUE.struct), value);
    else {
        writer.uint32(VALUE.list).fork();
        for (const item of value) writeValue(writer.uint32(ITEM), item);
        writer.ldelim();
    }
    writer.ldelim();
}

function writeStruct(writer: Writer, properties: Properties): void {
    writer.fork();
    for (const key of Object.keys(properties)) {
        if (properties[key] === undefined) continue;
        writer.uint32(ITEM).fork().uint32(ENTRY.key).string(key);
        writeValue(writer.uint32(ENTRY.value), properties[key]);
        writer.ldelim();
    }
    writer.ldelim();
}

/** @returns the Structs with these field numbers, and the other fields for the generated code */
function splitMessage(bytes: Buffer, fields: readonly number[]): { structs: (Struct | undefined)[]; rest: Uint8Array } {
    const reader = Reader.create(bytes);
    const structs: (Struct | undefined)[] = [];
    const rest: Buffer[] = [];
    while (reader.pos < reader.len) {
        const start = reader.pos;
        const tag = reader.uint32();
        const index = fields.indexOf(tag >>> 3);
        if (index >= 0) structs[index] = new PlainStruct(readStruct(reader));
        else rest.push(bytes.subarray(start, reader.skipType(tag & 7).pos));
    }
    return { structs, rest: new Uint8Array(Buffer.concat(rest)) };
}

function decodeCheck(bytes: Buffer): rpc.CheckRequest {
    const { structs, rest } = splitMessage(bytes, [2, 3]);
    const [olds, news] = structs;
    return rpc.CheckRequest.deserializeBinary(rest).setOlds(olds).setNews(news);
}

function decodeDiff(bytes: Buffer): rpc.DiffRequest {
    const { structs, rest } = splitMessage(bytes, [3, 4, 6]);
    const [olds, news, oldInputs] = structs;
    return rpc.DiffRequest.deserializeBinary(rest).setOlds(olds).setNews(news).setOldInputs(oldInputs);
}

function encodeChecked(response: rpc.CheckResponse): Buffer {
    const inputs = Writer.create().uint32(tagOf(1));
    writeStruct(inputs, response.getInputs()?.toJavaScript() ?? {});
    const failures = new rpc.CheckResponse().setFailuresList(response.getFailuresList());
    return Buffer.concat([inputs.finish(), failures.serializeBinary()]);
}

export const providerService: typeof ResourceProviderService = {
    ...ResourceProviderService,
    check: { ...ResourceProviderService.check, requestDeserialize: decodeCheck, responseSerialize: encodeChecked },
    diff: { ...ResourceProviderService.diff, requestDeserialize: decodeDiff },
};
