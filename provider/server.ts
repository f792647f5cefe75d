/**
 * The engine's ResourceProvider service over gRPC. Everything that knows Mesos is in `resources/`.
 *
 * The SDK's own `main()` passes neither a preview flag to `diff`, nor detailed differences, nor the engine's log, and hands
 * secrets over wrapped; all of these are needed here.
 */
import * as grpc from "@grpc/grpc-js";
import { EngineClient } from "@pulumi/pulumi/proto/engine_grpc_pb";
import { PluginInfo } from "@pulumi/pulumi/proto/plugin_pb";
import * as rpc from "@pulumi/pulumi/proto/provider_pb";
import { Empty } from "google-protobuf/google/protobuf/empty_pb";
import type { Struct } from "google-protobuf/google/protobuf/struct_pb";
import { nameOf, stackOf, typeOf } from "../clients/pulumiUrn";
import { noteCancellation } from "../common/cancellation";
import { ChangeTracker } from "../common/changeTracker";
import { noteStack } from "../common/commandText";
import { UnreachableError, UserError } from "../common/errors";
import { omitKeys } from "../common/json";
import { isRunFor, readRunContext, wasInterrupted } from "../common/runContext";
import { isOwnMark, requireMarked } from "./bulkRun";
import { INTENDED, isIntended } from "./intended";
import { type Call, describeError, handleCall } from "./calls";
import { unpackInputs } from "./packedInputs";
import { appliedPaths, findAppliedInputs, findPending, withPending } from "./pending";
import { maskError } from "./requestSecrets";
import { ResourceLog, type ResourceRequest } from "./resourceLog";
import {
    type CheckResult,
    type Context,
    InitError,
    type PluginFunction,
    type ResourceType,
    type State,
    warnKeptAsRecorded,
} from "./resources/resource";
import { checkInputs, type InputFindings } from "./schema/inputs";
import { loadPackageSchema } from "./schema/packageSchema";
import { PlainStruct, providerService } from "./structCodec";
import { decodeStruct, encodeStruct } from "./structs";
import { UnfinishedError } from "./unfinished";
import { addReason, splitRecorded } from "./unfinishedReason";
import {
    type DecodedProperties,
    decodeProperties,
    encodeProperties,
    findDifferences,
    findSecretPaths,
    formatPath,
    type Path,
    type Properties,
} from "./wire";

const PREFIX = "mesos:index:";

/** Outputs stay secret where the input of the same path was. */
const encodeOutputs = ({ outputs, secretOutputs = [], pending }: State, secretInputs: readonly Path[]): Struct =>
    encodeStruct(withPending(outputs, pending), [...secretInputs, ...secretOutputs, ...appliedPaths(secretInputs)]);

const unfinishedError = (error: unknown, state: State, secretInputs: readonly Path[]): UnfinishedError =>
    new UnfinishedError(
        describeError(error),
        state.id,
        encodeOutputs({ ...state, outputs: addReason(state.outputs, error) }, secretInputs),
    );

function createContext(request: ResourceRequest, log: ResourceLog, outputs?: Struct): Context {
    const urn = request.getUrn();
    const recorded = outputs && splitRecorded(decodeStruct(outputs).value);
    return {
        urn,
        name: nameOf(urn),
        outputs: recorded?.outputs,
        isIncomplete: recorded?.reason !== undefined || findPending(recorded?.outputs) !== undefined,
        log: (severity, message, fact) => log.write(severity, message, fact),
    };
}

const isApplied = (request: rpc.CreateRequest | rpc.UpdateRequest): boolean => !request.getPreview();

export interface ServerOptions {
    readonly version: string;
    readonly types: Readonly<Record<string, ResourceType>>;
    /** Called with the plugin's own configuration, `mesos:NAME`. */
    readonly onConfigure?: (config: Properties) => void;
    /** Functions that programs call, by name. */
    readonly functions: Readonly<Record<string, PluginFunction>>;
    /** Called once when the engine asks for an orderly stop. */
    readonly onCancel: () => void;
}

export class ProviderServer {
    private engine: EngineClient | undefined;
    private readonly server = new grpc.Server({
        "grpc.max_receive_message_length": -1,
        "grpc.max_send_message_length": -1,
    });

    public constructor(private readonly options: ServerOptions) {
        this.server.addService(providerService, this.createHandlers());
    }

    /** @returns the port on the loopback address */
    public listen(): Promise<number> {
        return new Promise((resolve, reject) => {
            this.server.bindAsync("127.0.0.1:0", grpc.ServerCredentials.createInsecure(), (error, port) =>
                error === null ? resolve(port) : reject(error),
            );
        });
    }

    public close(): void {
        this.server.forceShutdown();
    }

    public connectEngine(address: string): void {
        this.engine = new EngineClient(address, grpc.credentials.createInsecure());
    }

    /** A handler that answers after the call's messages have reached the engine. */
    private handleStep<Request extends ResourceRequest, Response>(
        serve: (request: Request, log: ResourceLog) => Promise<Response> | Response,
        isChanging: (request: Request) => boolean = () => false,
    ): Call<Request, Response> {
        return handleCall(async (request: Request) => {
            noteStack(stackOf(request.getUrn()));
            const log = new ResourceLog(this.engine, request, isChanging(request));
            try {
                return await serve(request, log);
            } finally {
                await log.flush();
            }
        });
    }

    private typeOf(request: ResourceRequest): ResourceType {
        const token = typeOf(request.getUrn());
        const type = token.startsWith(PREFIX) ? this.options.types[token.slice(PREFIX.length)] : undefined;
        if (type === undefined) throw new UserError(`the mesos plugin has no resource type ${token}`);
        return type;
    }

    private createHandlers(): grpc.UntypedServiceImplementation {
        return {
            handshake: handleCall((request: rpc.ProviderHandshakeRequest) => {
                this.connectEngine(request.getEngineAddress());
                const response = new rpc.ProviderHandshakeResponse();
                response.setAcceptSecrets(true);
                return response;
            }),
            getPluginInfo: handleCall(() => {
                const info = new PluginInfo();
                info.setVersion(this.options.version);
                return info;
            }),
            attach: handleCall((request: { getAddress(): string }) => {
                this.connectEngine(request.getAddress());
                return new Empty();
            }),
            getSchema: handleCall(async () => {
                const response = new rpc.GetSchemaResponse();
                const schema = await loadPackageSchema();
                response.setSchema(JSON.stringify({ ...schema, version: this.options.version }));
                return response;
            }),
            checkConfig: handleCall(async (request: rpc.CheckRequest) => {
                const news = decodeStruct(request.getNews());
                const { provider, types } = await loadPackageSchema();
                const { secrets } = checkInputs(provider, types, news.value);
                const response = new rpc.CheckResponse();
                response.setInputs(encodeStruct(news.value, [...news.secrets, ...secrets]));
                return response;
            }),
            diffConfig: handleCall((request: rpc.DiffRequest) => {
                const response = new rpc.DiffResponse();
                const { DIFF_NONE, DIFF_SOME } = rpc.DiffResponse.DiffChanges;
                const before = decodeStruct(request.hasOldInputs() ? request.getOldInputs() : request.getOlds()).value;
                // Without a reported change the engine would keep using the configuration of the last run.
                const isSame = findDifferences(before, decodeStruct(request.getNews()).value).length === 0;
                response.setChanges(isSame ? DIFF_NONE : DIFF_SOME);
                return response;
            }),
            configure: handleCall((request: rpc.ConfigureRequest) => {
                this.options.onConfigure?.(decodeProperties(request.getArgs()?.toJavaScript()).value);
                const response = new rpc.ConfigureResponse();
                response.setAcceptsecrets(true);
                response.setSupportspreview(true);
                return response;
            }),
            cancel: handleCall(() => {
                noteCancellation();
                this.options.onCancel();
                return new Empty();
            }),
            check: this.handleStep(this.check.bind(this)),
            diff: this.handleStep(this.diff.bind(this)),
            create: this.handleStep(this.create.bind(this), isApplied),
            read: this.handleStep(this.read.bind(this)),
            update: this.handleStep(this.update.bind(this), isApplied),
            delete: this.handleStep(this.delete.bind(this), () => true),
            invoke: handleCall((request: rpc.InvokeRequest) => this.callFunction(request)),
        };
    }

    private async callFunction(request: rpc.InvokeRequest): Promise<rpc.InvokeResponse> {
        const token = request.getTok();
        const serve = token.startsWith(PREFIX) ? this.options.functions[token.slice(PREFIX.length)] : undefined;
        if (serve === undefined) throw new UserError(`the mesos plugin has no function ${token}`);
        const response = new rpc.InvokeResponse();
        const result = await serve(decodeStruct(request.getArgs()).value);
        // The protocol has no `undefined`, which optional fields may be.
        response.setReturn(encodeStruct(JSON.parse(JSON.stringify(result)) as Properties, []));
        return response;
    }

    /** Adds the secrets that the schema declares to those that the program does. */
    private async decodeInputs(request: rpc.CheckRequest): Promise<DecodedProperties & InputFindings> {
        const { value, secrets } = decodeProperties(unpackInputs(request.getNews()?.toJavaScript() ?? {}));
        const { resources, types } = await loadPackageSchema();
        const resource = resources[typeOf(request.getUrn())];
        if (resource === undefined) throw new Error(`${typeOf(request.getUrn())} is not in the schema`);
        const findings = checkInputs(resource, types, value);
        return { ...findings, value, secrets: [...secrets, ...findings.secrets] };
    }

    private async check(request: rpc.CheckRequest, log: ResourceLog): Promise<rpc.CheckResponse> {
        const type = this.typeOf(request);
        const news = await this.decodeInputs(request);
        const context = createContext(request, log);
        const olds = request.hasOlds() ? decodeStruct(request.getOlds()).value : {};
        const previous = Object.keys(olds).length > 0 ? olds : undefined;
        const checked = news.failures.length > 0 ? news : await type.check(news.value, previous, context);
        const { failures, inputs = news.value }: CheckResult = Array.isArray(checked) ? { failures: checked } : checked;
        const response = new rpc.CheckResponse();
        const moved = inputs === news.value ? [] : findSecretPaths(inputs, news);
        response.setInputs(new PlainStruct(encodeProperties(inputs, [...news.secrets, ...moved])));
        response.setFailuresList(
            failures.map(({ property, reason }) => {
                const failure = new rpc.CheckFailure();
                failure.setProperty(property);
                failure.setReason(reason);
                return failure;
            }),
        );
        return response;
    }

    private async diff(request: rpc.DiffRequest, log: ResourceLog): Promise<rpc.DiffResponse> {
        const before = decodeStruct(request.getOldInputs()).value;
        const after = decodeStruct(request.getNews()).value;
        const context = { ...createContext(request, log, request.getOlds()), id: request.getId() };
        const type = this.typeOf(request);
        const declared = type.diff(before, after, context);
        const outside =
            declared.changes.length === 0 ? await type.findOutsideChanges?.(after, context, before) : undefined;
        const { changes, replaces = [], deleteBeforeReplace = false } = outside ?? declared;
        const response = new rpc.DiffResponse();
        const { DiffChanges } = rpc.DiffResponse;
        // The stack file may have returned to what is on the host. The update then ends the record.
        const isPending = findPending(context.outputs) !== undefined;
        response.setChanges(changes.length > 0 || isPending ? DiffChanges.DIFF_SOME : DiffChanges.DIFF_NONE);
        response.setDeletebeforereplace(deleteBeforeReplace);
        response.setHasdetaileddiff(true);
        response.setDiffsList([...new Set(changes.map(({ path }) => String(path[0])))]);
        const replaced = replaces.map(formatPath);
        response.setReplacesList(replaced);
        const { Kind } = rpc.PropertyDiff;
        const kinds = { add: Kind.ADD, delete: Kind.DELETE, update: Kind.UPDATE };
        const replacing = { add: Kind.ADD_REPLACE, delete: Kind.DELETE_REPLACE, update: Kind.UPDATE_REPLACE };
        for (const { path, kind } of changes) {
            const detail = new rpc.PropertyDiff();
            detail.setKind(replaced.includes(formatPath(path)) ? replacing[kind] : kinds[kind]);
            // Some changes follow from the outputs alone, as for a certificate that expires.
            detail.setInputdiff(String(path[0]) in before || String(path[0]) in after);
            response.getDetaileddiffMap().set(formatPath(path), detail);
        }
        return response;
    }

    private async create(request: rpc.CreateRequest, log: ResourceLog): Promise<rpc.CreateResponse> {
        requireMarked(request.getUrn());
        const { value, secrets } = decodeStruct(request.getProperties());
        const state = await this.typeOf(request)
            .create(value, request.getPreview(), createContext(request, log))
            .catch((error: unknown) => {
                maskError(error, request);
                throw error instanceof InitError ? unfinishedError(error, error.state, secrets) : error;
            });
        const response = new rpc.CreateResponse();
        response.setId(state.id);
        response.setProperties(encodeOutputs(state, secrets));
        response.setRefreshBeforeUpdate(state.pending !== undefined);
        return response;
    }

    private async read(request: rpc.ReadRequest, log: ResourceLog): Promise<rpc.ReadResponse> {
        const properties = decodeStruct(request.getProperties());
        const inputs = findAppliedInputs(decodeStruct(request.getInputs()), properties);
        const interruption = isRunFor("recover") && wasInterrupted(request.getUrn()) ? "its run was killed" : undefined;
        const { outputs: marked, reason: recorded = interruption } = splitRecorded(properties.value);
        // The run that has made the record is about to create it.
        if (isOwnMark(recorded) && isIntended(marked)) return new rpc.ReadResponse();
        const outputs = isOwnMark(recorded) ? omitKeys(marked, INTENDED) : marked;
        const reason = isOwnMark(recorded) ? undefined : recorded;
        const pending = findPending(outputs);
        // An empty id tells the engine that the resource does not exist.
        if (pending?.isNew === true && !(await this.typeOf(request).isPresent?.(inputs.value)))
            return new rpc.ReadResponse();
        const context = createContext(request, log);
        const id = request.getId();
        const isCurrent = isOwnMark(recorded) && readRunContext().bulk?.isRefreshed === false;
        const reading = isCurrent
            ? Promise.resolve<State>({ id, outputs })
            : this.typeOf(request).read(id, inputs.value, outputs, context);
        const found = await reading.catch((error: unknown): State => {
            // A preview in a pipeline may have no way to some hosts. The next update reads an unfinished resource again. An import
            // has no state to keep.
            const isKept =
                error instanceof UnreachableError ||
                reason !== undefined ||
                pending !== undefined ||
                readRunContext().unreachable === "keep";
            if (!isKept || Object.keys(inputs.value).length === 0) throw error;
            warnKeptAsRecorded(context, error);
            return { id, outputs, inputs: inputs.value };
        });
        const response = new rpc.ReadResponse();
        if (found === undefined) return response;
        const state = { ...found, pending: pending && { reason: pending.reason } };
        response.setId(state.id);
        response.setRefreshBeforeUpdate(pending !== undefined);
        const secrets = [...properties.secrets, ...inputs.secrets];
        const { inputs: present = inputs.value, secretInputs = [] } = state;
        const moved = state.inputs === undefined ? [] : findSecretPaths(present, inputs);
        const presentInputs = encodeStruct(present, [...inputs.secrets, ...moved, ...secretInputs]);
        if (reason !== undefined)
            throw new UnfinishedError(
                `the last change failed partway, and the next up will resume it: ${reason}`,
                state.id,
                encodeOutputs({ ...state, outputs: addReason(state.outputs, new Error(reason)) }, secrets),
                presentInputs,
            );
        response.setProperties(encodeOutputs(state, secrets));
        response.setInputs(presentInputs);
        return response;
    }

    private async update(request: rpc.UpdateRequest, log: ResourceLog): Promise<rpc.UpdateResponse> {
        requireMarked(request.getUrn(), request.getId());
        const after = decodeStruct(request.getNews());
        const context = createContext(request, log, request.getOlds());
        const olds = decodeStruct(request.getOlds());
        const before = findAppliedInputs(decodeStruct(request.getOldInputs()), olds);
        const tracker = new ChangeTracker();
        const update = (): Promise<State> =>
            this.typeOf(request).update(request.getId(), before.value, after.value, request.getPreview(), context);
        const state = await tracker.run(update).catch((error: unknown) => {
            maskError(error, request);
            if (request.getPreview()) throw error;
            if (error instanceof InitError) throw unfinishedError(error, error.state, after.secrets);
            const hasBegun = tracker.hasChanged || (error instanceof UserError && error.mayHaveChanged);
            if (!hasBegun) throw error;
            throw unfinishedError(error, { id: request.getId(), outputs: context.outputs ?? {} }, olds.secrets);
        });
        const response = new rpc.UpdateResponse();
        response.setProperties(encodeOutputs(state, [...after.secrets, ...(state.pending ? before.secrets : [])]));
        response.setRefreshBeforeUpdate(state.pending !== undefined);
        return response;
    }

    private async delete(request: rpc.DeleteRequest, log: ResourceLog): Promise<Empty> {
        requireMarked(request.getUrn());
        const outputs = decodeStruct(request.getProperties());
        const inputs = findAppliedInputs(decodeStruct(request.getOldInputs()), outputs);
        if (findPending(outputs.value)?.isNew !== true || (await this.typeOf(request).isPresent?.(inputs.value)))
            await this.typeOf(request).delete(
                request.getId(),
                inputs.value,
                outputs.value,
                createContext(request, log),
            );
        return new Empty();
    }
}
