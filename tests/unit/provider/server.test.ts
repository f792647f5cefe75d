/** What the engine learns from the plugin about changes that fail half-way. */
import * as grpc from "@grpc/grpc-js";
import { ResourceProviderClient } from "@pulumi/pulumi/proto/provider_grpc_pb";
import * as rpc from "@pulumi/pulumi/proto/provider_pb";
import { Status } from "@pulumi/pulumi/proto/status_pb";
import { Struct } from "google-protobuf/google/protobuf/struct_pb";
import { RequestError } from "../../../clients/http/request";
import { noteChange, sendChange } from "../../../common/changeTracker";
import { HostError, UserError } from "../../../common/errors";
import { InitError, type ResourceType, type State } from "../../../provider/resources/resource";
import { ProviderServer } from "../../../provider/server";
import { decodeProperties, encodeProperties, type Properties } from "../../../provider/wire";

const URN = "urn:pulumi:test::test::mesos:index:MesosQuota::web";
const inputs = { role: "web" };
const outputs = { token: "geheim", version: 1 };

/** What the type under test does in the current test. */
let act: () => Promise<State>;

const deleted: string[] = [];
const type: ResourceType = {
    check: () => [],
    diff: () => ({ changes: [] }),
    create: () => act(),
    read: () => act(),
    update: () => act(),
    isPresent: ({ role }) => Promise.resolve(role === "adopted"),
    delete: (id) => Promise.resolve(void deleted.push(id)),
};

let server: ProviderServer;
let client: ResourceProviderClient;

beforeAll(async () => {
    server = new ProviderServer({
        version: "0.0.0",
        types: { MesosQuota: type },
        functions: {
            look: () => Promise.resolve({ servers: [{ id: "1", flavor: undefined }] } as unknown as Properties),
        },
        onCancel: () => undefined,
    });
    client = new ResourceProviderClient(`127.0.0.1:${await server.listen()}`, grpc.credentials.createInsecure());
});
afterAll(() => {
    client.close();
    server.close();
});

interface Failure {
    readonly message: string;
    /** The state to record; undefined when nothing was begun. */
    readonly recorded: { id: string; reasons: string[]; isReadFirst: boolean; outputs: Properties } | undefined;
}

function readFailure(error: grpc.ServiceError): Failure {
    const [trailer] = error.metadata.get("grpc-status-details-bin");
    if (trailer === undefined) return { message: error.details, recorded: undefined };
    const [any] = Status.deserializeBinary(trailer as Buffer).getDetailsList();
    const detail = rpc.ErrorResourceInitFailed.deserializeBinary(any?.getValue_asU8() ?? new Uint8Array());
    return {
        message: error.details,
        recorded: {
            id: detail.getId(),
            reasons: detail.getReasonsList(),
            isReadFirst: detail.getRefreshBeforeUpdate(),
            outputs: detail.getProperties()?.toJavaScript() as Properties,
        },
    };
}

const structOf = (value: Properties): Struct => Struct.fromJavaScript(value);
const recordedOutputs = encodeProperties(outputs, [["token"]]);

function update(
    olds: Properties = recordedOutputs,
    isPreview = false,
    news: Properties = inputs,
): Promise<Failure | Properties> {
    const request = new rpc.UpdateRequest();
    request.setId("web");
    request.setUrn(URN);
    request.setOlds(structOf(olds));
    request.setOldInputs(structOf(inputs));
    request.setNews(structOf(news));
    request.setPreview(isPreview);
    return new Promise((resolve) =>
        client.update(request, (error, response) =>
            resolve(error === null ? (response.getProperties()?.toJavaScript() as Properties) : readFailure(error)),
        ),
    );
}

function read(recorded: Properties): Promise<Failure | { id: string; outputs: Properties }> {
    const request = new rpc.ReadRequest();
    request.setId("web");
    request.setUrn(URN);
    request.setInputs(structOf(inputs));
    request.setProperties(structOf(recorded));
    return new Promise((resolve) =>
        client.read(request, (error, response) =>
            resolve(
                error === null
                    ? { id: response.getId(), outputs: response.getProperties()?.toJavaScript() as Properties }
                    : readFailure(error),
            ),
        ),
    );
}

/** An update that fails after it has changed something. @returns the outputs that the engine records */
async function failHalfWay(): Promise<Properties> {
    act = () => {
        noteChange();
        return Promise.reject(new UserError("2 of 3 done\n  fix: run again"));
    };
    return ((await update()) as Failure).recorded?.outputs ?? {};
}

test("an update that has changed something is recorded, and read before the next one", async () => {
    const recorded = await failHalfWay();
    expect(await update()).toEqual({
        message: "2 of 3 done\n  fix: run again",
        recorded: { id: "web", reasons: ["2 of 3 done\n  fix: run again"], isReadFirst: true, outputs: recorded },
    });
    // Secrets stay secret.
    expect(recorded).toMatchObject(recordedOutputs);
    expect(decodeProperties(recorded).secrets).toEqual([["token"]]);
});

test("a host that may have changed is recorded", async () => {
    act = () => Promise.reject(Object.assign(new HostError("bm6", "health", "ill"), { mayHaveChanged: true }));
    expect(await update()).toMatchObject({ recorded: { reasons: ["bm6: health: ill"] } });
});

test("what was refused or never sent is not recorded", async () => {
    for (const send of [
        () => Promise.resolve({ status: 409 }),
        () => Promise.reject(new RequestError("ECONNREFUSED", false)),
    ]) {
        act = () =>
            sendChange<{ status: number }>(send)
                .catch(() => undefined)
                .then(() => Promise.reject(new UserError("no")));
        expect(await update()).toEqual({ message: "no", recorded: undefined });
    }
});

test("what a server has accepted, or may have, is recorded", async () => {
    for (const send of [
        () => Promise.resolve({ status: 200 }),
        () => Promise.resolve({ status: 502 }),
        () => Promise.reject(new RequestError("ECONNRESET", true)),
    ]) {
        act = () =>
            sendChange<{ status: number }>(send)
                .catch(() => undefined)
                .then(() => Promise.reject(new UserError("no")));
        expect(await update()).toMatchObject({ message: "no", recorded: { id: "web" } });
    }
});

test("a refresh finds what is there, and keeps the reason until an update succeeds", async () => {
    const recorded = await failHalfWay();
    act = () => Promise.resolve({ id: "web", inputs: { role: "other" }, outputs: { version: 2 } });
    const refreshed = (await read(recorded)) as Failure;
    expect(refreshed.message).toBe("the last change failed partway, and the next up will resume it: 2 of 3 done");
    expect(refreshed.recorded).toMatchObject({ id: "web", isReadFirst: true, outputs: { version: 2 } });
    expect(await read(refreshed.recorded?.outputs ?? {})).toEqual(refreshed);

    act = () => Promise.resolve({ id: "web", outputs: { version: 3 } });
    expect(await update(refreshed.recorded?.outputs)).toEqual({ version: 3 });
    expect(await read({ version: 3 })).toEqual({ id: "web", outputs: { version: 3 } });
});

test("an unfinished resource that cannot be read does not stop the run", async () => {
    const recorded = await failHalfWay();
    act = () => Promise.reject(new HostError("bm6", "refresh", "cannot reach it"));
    expect(await read(recorded)).toMatchObject({ recorded: { id: "web", outputs: recorded } });
    expect(await read(recordedOutputs)).toMatchObject({ recorded: undefined });
});

test("a failed preview records nothing", async () => {
    act = () => {
        noteChange();
        return Promise.reject(new InitError("no", { id: "web", outputs: {} }));
    };
    expect(await update(recordedOutputs, true)).toEqual({ message: "no", recorded: undefined });
});

test.each([false, true])("secret inputs reach neither the error nor the state (begun: %s)", async (mayHaveChanged) => {
    const news = encodeProperties(
        { file: "MARATHON_ZK=zk://marathon:p\\'w/d7@h/m\n", login: { principal: "admin", secret: "hunter2" } },
        [["file"], ["login"]],
    );
    const error = new HostError("bm1", "health", "tried p'w/d7 and admin:hunter2");
    act = () => Promise.reject(Object.assign(error, { mayHaveChanged }));
    const failure = await update(recordedOutputs, false, news);
    expect(failure).toMatchObject({ message: "bm1: health: tried [secret] and admin:[secret]" });
    expect(JSON.stringify(failure)).not.toContain("hunter2");
});

test("a function's result may have optional fields that are undefined", async () => {
    const request = new rpc.InvokeRequest();
    request.setTok("mesos:index:look");
    const result = await new Promise((resolve, reject) =>
        client.invoke(request, (error, response) =>
            error ? reject(error) : resolve(response.getReturn()?.toJavaScript()),
        ),
    );
    expect(result).toEqual({ servers: [{ id: "1" }] });
});

test("a resource whose creation is pending is deleted only if an earlier state has made it", async () => {
    for (const role of ["new", "adopted"]) {
        const request = new rpc.DeleteRequest();
        request.setId(role);
        request.setUrn(URN);
        request.setOldInputs(structOf({ role }));
        request.setProperties(structOf({ __pending: { reason: "down", isNew: true } }));
        expect(await new Promise((resolve) => client.delete(request, resolve))).toBeNull();
    }
    expect(deleted).toEqual(["adopted"]);
});
