/** Runs a program with Pulumi's mocks, in a process of its own, and reports what it declares. No plugin is started. */
import { createRequire } from "node:module";
import { join } from "node:path";
import type * as Sdk from "@pulumi/pulumi";
import type { ReadResourceRequest, RegisterResourceRequest } from "@pulumi/pulumi/proto/resource_pb";
import type { RecordedResource } from "../../clients/pulumiState";
import { withoutStack } from "../../clients/pulumiUrn";
import type { Json } from "../../common/json";
import { type InspectedSite, setInspector, UNREAD_SECRET } from "../../components/site/inspector";
import { decodeProperties, valueAt } from "../../provider/wire";
import { listSiteRecords } from "../../site/deployed/record";
import type { ProgramReport, ProgramRequest } from "./messages";

type Done = (error: unknown, answer: object) => void;

/** The part of the SDK's `MockMonitor` that is replaced here. */
interface Monitor {
    newUrn(parent: string, type: string, name: string): string;
    registerResource(request: RegisterResourceRequest, done: Done): void;
    readResource(request: ReadResourceRequest, done: Done): void;
}

/** The program must find the mocks in its own copy of the SDK. */
const load = createRequire(join(process.cwd(), "index.js"));
const sites: (() => InspectedSite)[] = [];
const resources: RecordedResource[] = [];

function describeRegistration(urn: string, request: RegisterResourceRequest): RecordedResource {
    const type = request.getType();
    const propertyDependencies: Record<string, string[]> = {};
    request.getPropertydependenciesMap().forEach((sources, key) => (propertyDependencies[key] = sources.getUrnsList()));
    const isWork = /^mesos:index:(Marathon|Metronome|Mesos)/.test(type);
    return {
        urn,
        type,
        custom: request.getCustom(),
        importID: request.getImportid() || undefined,
        parent: request.getParent(),
        provider: request.getProvider(),
        dependencies: request.getDependenciesList(),
        propertyDependencies,
        inputs: isWork ? decodeProperties(request.getObject()?.toJavaScript()).value : undefined,
    };
}

/** A secret that is still encrypted counts as unknown. */
const readOutputs = (recorded: RecordedResource | undefined): object =>
    Object.fromEntries(
        Object.entries(recorded?.outputs ?? {}).filter(([, value]) => !JSON.stringify(value).includes('"ciphertext":')),
    );

async function installMocks({ runtime }: typeof Sdk, { project, stack, state }: ProgramRequest): Promise<void> {
    const known = new Map(state.map((resource) => [withoutStack(resource.urn), resource]));
    const newResource = ({ inputs, id }: Sdk.runtime.MockResourceArgs): Sdk.runtime.MockResourceResult => {
        // The mocks are not told the parent, but are called right after the resource was noted.
        const recorded = known.get(withoutStack(resources.at(-1)?.urn ?? ""));
        return { id: recorded?.id ?? id, state: { ...(inputs as object), ...readOutputs(recorded) } };
    };
    await runtime.setMocks(
        { newResource, call: ({ inputs }) => inputs as object },
        project,
        stack,
        true,
        "organization",
    );
    const monitor = runtime.getMonitor() as unknown as Monitor;
    const [register, read] = [monitor.registerResource.bind(monitor), monitor.readResource.bind(monitor)];
    // As the engine does it: with the types of all parents but the stack.
    monitor.newUrn = (parent, type, name) => {
        const parents = parent
            .split("::")
            .slice(2, 3)
            .filter((types) => types !== "pulumi:pulumi:Stack");
        return `urn:pulumi:${stack}::${project}::${[...parents, type].join("$")}::${name}`;
    };
    const urnOf = (request: RegisterResourceRequest | ReadResourceRequest): string =>
        monitor.newUrn(request.getParent(), request.getType(), request.getName());
    monitor.registerResource = (request, done) => {
        resources.push(describeRegistration(urnOf(request), request));
        register(request, done);
    };
    monitor.readResource = (request, done) => {
        resources.push({
            urn: urnOf(request),
            type: request.getType(),
            external: true,
            provider: request.getProvider(),
        });
        read(request, done);
    };
    // Hooks and transforms are accepted, and never called.
    for (const kind of ["ResourceHook", "ErrorHook", "StackTransform", "StackInvokeTransform"])
        Reflect.set(monitor, `register${kind}`, (_request: unknown, done: Done) => done(null, {}));
    const { getStore } = load("@pulumi/pulumi/runtime/state") as { getStore: () => object };
    Object.assign(getStore(), { supportsTransforms: true, supportsInvokeTransforms: true });
}

/** Treats a secret that the stack file lacks like one that was not decrypted. */
function makeUpSecrets(sdk: typeof Sdk): void {
    Object.assign(sdk.Config.prototype, {
        requireSecret(this: Sdk.Config, key: string) {
            return this.getSecret(key) ?? sdk.secret(UNREAD_SECRET);
        },
    });
}

let hasReported = false;

function sendReport(failure?: string): void {
    if (hasReported) return;
    hasReported = true;
    const report: ProgramReport = { sites: sites.map((describe) => describe()), resources, failure };
    process.send?.(report, undefined, undefined, () => process.exit(0));
}

function reportError(error: unknown): void {
    const {
        name,
        message,
        stack,
        __pulumiRunError: isPlain,
    } = Object(error) as Partial<Error> & { __pulumiRunError?: boolean };
    sendReport((isPlain === true || name === "TSError" ? message : stack) ?? String(error));
}

async function runProgram(request: ProgramRequest): Promise<void> {
    const sdk = load("@pulumi/pulumi") as typeof Sdk;
    await installMocks(sdk, request);
    sdk.runtime.setAllConfig({ ...request.config }, [...request.secretKeys]);
    if (request.hasEnvironment) makeUpSecrets(sdk);
    const recorded = new Map(
        listSiteRecords(request.state).map(({ name, declaration = "{}" }) => [name, JSON.parse(declaration) as Json]),
    );
    setInspector({
        recall: (site, path) => valueAt(recorded.get(site) ?? {}, path),
        report: (describe) => sites.push(describe),
    });
    // What the language host runs, so TypeScript and modules are loaded in the same way.
    process.argv = [process.execPath, load.resolve("@pulumi/pulumi/cmd/run"), "--monitor=mock", request.entry];
    Reflect.set(sdk.runtime.getMonitor() ?? {}, "signalAndWaitForShutdown", () => sendReport());
    load("@pulumi/pulumi/cmd/run");
}

process.on("uncaughtException", reportError).on("unhandledRejection", reportError);
process.once("message", (request: ProgramRequest) => void runProgram(request));
