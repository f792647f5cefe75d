/**
 * OpenStack's plugin, except that it finds resources instead of creating them. The same program writes a lost state again, with the same
 * inputs as when it created the machines, and the next run has nothing to do.
 *
 * The engine connects to it through `PULUMI_DEBUG_PROVIDERS`, once for each project. Behind each connection runs a real plugin.
 */
import * as grpc from "@grpc/grpc-js";
import { ResourceProviderService } from "@pulumi/pulumi/proto/provider_grpc_pb";
import * as rpc from "@pulumi/pulumi/proto/provider_pb";
import { Empty } from "google-protobuf/google/protobuf/empty_pb";
import { type ChildProcess, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import type { CloudRef } from "../../clients/openstack/credentials";
import type { OpenStack } from "../../clients/openstack/client";
import { nameOf, typeOf } from "../../clients/pulumiUrn";
import { decodeProperties } from "../../provider/wire";
import { findIds } from "./findIds";

const UNLIMITED = { "grpc.max_receive_message_length": -1, "grpc.max_send_message_length": -1 };
const passBytes = (bytes: Buffer): Buffer => bytes;
const pathOf = (method: string): string => `/pulumirpc.ResourceProvider/${method}`;

const notFound = new Error("it is not in the cloud");

/** From the provider's configuration, see `components/openstack/project.ts`. */
function readCloudRef(config: Readonly<Record<string, unknown>>): CloudRef {
    const read = (name: string): string | undefined => {
        const value = config[name];
        return typeof value === "string" && value !== "" ? value : undefined;
    };
    return { cloud: read("cloud"), authUrl: read("authUrl"), tenant: read("tenantName"), region: read("region") };
}

/** The real plugin of one project. */
class RealPlugin {
    private readonly child: ChildProcess;
    private readonly client: Promise<grpc.Client>;
    /** Set when the engine configures the provider. */
    public api: OpenStack | undefined;

    public constructor(program: string, engineAddress: string) {
        this.child = spawn(program, [engineAddress], { stdio: ["ignore", "pipe", "ignore"] });
        this.client = new Promise((resolve, reject) => {
            this.child.on("error", reject);
            this.child.on("exit", (code) => reject(new Error(`${program} ended with ${String(code)}`)));
            createInterface({ input: this.child.stdout as NodeJS.ReadableStream }).once("line", (port) =>
                resolve(new grpc.Client(`127.0.0.1:${port}`, grpc.credentials.createInsecure(), UNLIMITED)),
            );
        });
    }

    public async forward(path: string, request: Buffer): Promise<Buffer> {
        const client = await this.client;
        return new Promise((resolve, reject) => {
            client.makeUnaryRequest(path, passBytes, passBytes, request, (error, answer) =>
                error === null ? resolve(answer ?? Buffer.alloc(0)) : reject(error),
            );
        });
    }

    public async stop(): Promise<void> {
        (await this.client.catch(() => undefined))?.close();
        this.child.kill();
    }
}

export class AdoptingPlugin {
    /** URNs of resources that are not in the cloud. */
    public readonly missing: string[] = [];
    /** A message for each resource that cannot be identified. */
    public readonly faults: string[] = [];
    public foundCount = 0;
    /** By the engine's connection. */
    private readonly plugins = new Map<string, RealPlugin>();
    private readonly server = new grpc.Server(UNLIMITED);

    /**
     * @param program the real plugin
     * @param connect creates a client for the project of a provider
     */
    public constructor(
        private readonly program: string,
        private readonly connect: (cloud: CloudRef) => OpenStack,
    ) {
        const definition: Record<string, grpc.MethodDefinition<Buffer, Buffer>> = {};
        const handlers: Record<string, grpc.handleUnaryCall<Buffer, Buffer>> = {};
        for (const [name, method] of Object.entries(ResourceProviderService)) {
            if (method.responseStream) continue;
            definition[name] = {
                ...method,
                requestSerialize: passBytes,
                requestDeserialize: passBytes,
                responseSerialize: passBytes,
                responseDeserialize: passBytes,
            };
            handlers[name] = this.createHandler(method.path);
        }
        this.server.addService(definition, handlers);
    }

    /** @returns the port on the loopback address */
    public listen(): Promise<number> {
        return new Promise((resolve, reject) => {
            this.server.bindAsync("127.0.0.1:0", grpc.ServerCredentials.createInsecure(), (error, port) =>
                error === null ? resolve(port) : reject(error),
            );
        });
    }

    public async close(): Promise<void> {
        this.server.forceShutdown();
        await Promise.all([...this.plugins.values()].map((plugin) => plugin.stop()));
    }

    private createHandler(path: string): grpc.handleUnaryCall<Buffer, Buffer> {
        return (call, callback) => {
            this.answerRequest(path, call.getPeer(), call.request).then(
                (answer) => callback(null, answer),
                (error: unknown) => {
                    const isServiceError = typeof error === "object" && error !== null && "code" in error;
                    callback(
                        isServiceError
                            ? (error as grpc.ServiceError)
                            : { code: grpc.status.UNKNOWN, message: String(error) },
                    );
                },
            );
        };
    }

    private async answerRequest(path: string, peer: string, request: Buffer): Promise<Buffer> {
        // The engine attaches to plugins that it has not started. The real ones are started below.
        if (path === pathOf("Attach")) return Buffer.from(new Empty().serializeBinary());
        if (path === pathOf("Handshake")) {
            const engineAddress = rpc.ProviderHandshakeRequest.deserializeBinary(request).getEngineAddress();
            this.plugins.set(peer, new RealPlugin(this.program, engineAddress));
        }
        const plugin = this.plugins.get(peer);
        if (plugin === undefined) throw new Error(`${path} before the handshake`);
        if (path === pathOf("Configure")) {
            const args = rpc.ConfigureRequest.deserializeBinary(request).getArgs()?.toJavaScript();
            plugin.api = this.connect(readCloudRef(decodeProperties(args).value));
        }
        return path === pathOf("Create") ? this.findResource(plugin, request) : plugin.forward(path, request);
    }

    /** Answers a request to create a resource. The real plugin never receives one. */
    private async findResource(plugin: RealPlugin, bytes: Buffer): Promise<Buffer> {
        if (plugin.api === undefined) throw new Error("the provider is not configured yet");
        const request = rpc.CreateRequest.deserializeBinary(bytes);
        const urn = request.getUrn();
        try {
            const inputs = decodeProperties(request.getProperties()?.toJavaScript()).value;
            const [id, ...others] = await findIds(plugin.api, typeOf(urn), inputs);
            if (others.length > 0) throw new Error(`there are ${others.length + 1}: ${[id, ...others].join(", ")}`);
            const found = id === undefined ? undefined : await this.readResource(plugin, request, id);
            if (found === undefined || found.getId() === "") {
                this.missing.push(urn);
                throw notFound;
            }
            this.foundCount += 1;
            const response = new rpc.CreateResponse();
            response.setId(found.getId());
            response.setProperties(found.getProperties());
            return Buffer.from(response.serializeBinary());
        } catch (error) {
            if (error !== notFound) this.faults.push(`${nameOf(urn)}: ${(error as Error).message}`);
            throw error;
        }
    }

    /** Passes the inputs as the state: the cloud does not report some of them, such as a machine's first configuration. */
    private async readResource(plugin: RealPlugin, request: rpc.CreateRequest, id: string): Promise<rpc.ReadResponse> {
        const read = new rpc.ReadRequest();
        read.setId(id);
        read.setUrn(request.getUrn());
        read.setName(request.getName());
        read.setType(request.getType());
        read.setInputs(request.getProperties());
        read.setProperties(request.getProperties());
        const answer = await plugin.forward(pathOf("Read"), Buffer.from(read.serializeBinary()));
        return rpc.ReadResponse.deserializeBinary(answer);
    }
}
