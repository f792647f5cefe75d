/** The short forms in which inputs travel give the same values as the SDK's own. */
import * as rpc from "@pulumi/pulumi/proto/provider_pb";
import { Struct } from "google-protobuf/google/protobuf/struct_pb";
import { UNKNOWN } from "../../../common/json";
import { packInputs, unpackInputs } from "../../../provider/packedInputs";
import { PlainStruct, providerService } from "../../../provider/structCodec";
import { decodeProperties, encodeProperties, type Properties } from "../../../provider/wire";

const values: Properties = {
    texts: ["", "\0", "\uFEFFé€😀", "line\n".repeat(5000)],
    numbers: [0, -1, 0.1, 2 ** 53],
    nested: { b: [[], {}, [null]], a: false, B: true, "": null, 10: 1, 9: 2 },
};
const toBytes = (message: { serializeBinary(): Uint8Array }): Buffer => Buffer.from(message.serializeBinary());
/** With the order of keys. */
const asText = (struct: Struct | undefined): string => JSON.stringify(struct?.toJavaScript());
const expected = asText(Struct.fromJavaScript(values));

describe("the codec", () => {
    test("reads a check", () => {
        const sent = new rpc.CheckRequest().setUrn("urn").setNews(Struct.fromJavaScript(values)).setName("name");
        const read = providerService.check.requestDeserialize(toBytes(sent));
        expect([read.getUrn(), read.getName(), read.hasOlds(), asText(read.getNews())]).toEqual([
            "urn",
            "name",
            false,
            expected,
        ]);
    });

    test("reads a diff, and sorts keys", () => {
        const sent = new rpc.DiffRequest()
            .setId("id")
            .setOlds(new Struct())
            .setOldInputs(Struct.fromJavaScript({ old: 1 }));
        // The generated code would send them sorted. Field 1 of a response becomes field 4 of this request.
        const news = providerService.check.responseSerialize(
            new rpc.CheckResponse().setInputs(new PlainStruct(values)),
        );
        news[0] = (4 << 3) | 2;
        const read = providerService.diff.requestDeserialize(Buffer.concat([news, toBytes(sent)]));
        expect([read.getOlds(), read.getOldInputs(), read.getNews()].map(asText)).toEqual([
            "{}",
            '{"old":1}',
            expected,
        ]);
    });

    test("writes checked inputs without undefined fields, and failures", () => {
        const sent = new rpc.CheckResponse()
            .setInputs(new PlainStruct({ ...values, absent: undefined } as unknown as Properties))
            .setFailuresList([new rpc.CheckFailure().setReason("refused")]);
        const read = providerService.check.responseDeserialize(providerService.check.responseSerialize(sent));
        expect([asText(read.getInputs()), read.getFailuresList()[0]?.getReason()]).toEqual([expected, "refused"]);
    });
});

describe("packed inputs", () => {
    test("arrive like others, whose keys the decoder sorts", () => {
        const packed = packInputs({ ...values, absent: undefined }) as Properties;
        expect([Object.keys(packed).length, JSON.stringify(unpackInputs(packed))]).toEqual([1, expected]);
        expect(unpackInputs(values)).toBe(values);
    });

    test("keep secrets and unknown values at their paths", () => {
        const later = Promise.resolve();
        const packed = packInputs({
            files: { a: { content: later, mode: "0600" }, b: { content: "b" } },
            machine: later,
            list: [1, later],
        });
        expect(packed).toMatchObject({ files: { a: { content: later } }, machine: later, list: [1, later] });
        const secrets = [["files", "a", "content"]];
        const sent = encodeProperties(
            { ...packed, files: { a: { content: "s" } }, machine: UNKNOWN, list: [1, 2] },
            secrets,
        );
        expect(decodeProperties(unpackInputs(sent))).toEqual({
            value: {
                files: { a: { content: "s", mode: "0600" }, b: { content: "b" } },
                machine: UNKNOWN,
                list: [1, 2],
            },
            secrets,
        });
    });
});
