/** Runs the program with Pulumi's mocks. */
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import * as sdk from "@pulumi/pulumi";
import type { RegisterResourceRequest } from "@pulumi/pulumi/proto/resource_pb";
import * as state from "@pulumi/pulumi/runtime/state";
import { transformSync } from "@swc/core";
import { parse } from "yaml";
import { decodeProperties } from "../../provider/wire";
import "./withoutPositions";

export interface Registered {
    readonly type: string;
    readonly name: string;
    readonly inputs: Record<string, unknown>;
    /** URNs. Not enumerable, so snapshots do not show them. */
    readonly parent: string;
    readonly provider: string;
    readonly options: {
        readonly protect: boolean;
        readonly retainOnDelete: boolean;
        readonly deleteBeforeReplace: boolean;
        readonly ignoreChanges: readonly string[];
        readonly replaceOnChanges: readonly string[];
        /** Names of the resources that it depends on. */
        readonly dependsOn: readonly string[];
    };
}

const root = join(__dirname, "..", "..");

export function siteOf(file: string): Record<string, unknown> {
    const stack = parse(readFileSync(join(root, file), "utf8")) as { config: Record<string, Record<string, unknown>> };
    return stack.config["pulumi-mesos:site"] ?? {};
}

const nameOf = (urn: string): string => urn.slice(urn.lastIndexOf("::") + 2);

/** What a plugin's function answers, by its token. */
export type Answers = Readonly<Record<string, (args: unknown) => Record<string, unknown>>>;

/** As a preview without any cloud. */
const unreached: Answers = {
    "mesos:index:checkCloud": () => ({ unreached: "the address of Keystone is missing", problems: [], servers: [] }),
};

type Mocked = Record<"registerResource", (request: unknown, done: (...all: unknown[]) => void) => unknown>;

/** The SDK keeps stack, settings and mocks of a program that is one of several in such a store. Its types leave this out. */
const { withLocalStorage, getStore } = state as unknown as {
    withLocalStorage: <T>(run: () => T) => T;
    getStore: () => { readonly settings: { rpcDone: Promise<unknown> } };
};

const entry = join(root, "index.ts");
/**
 * The program's first file, to be run as often as there are sites. It alone does something when it is loaded: the SDK and all that
 * it composes are loaded once for all tests of a file.
 */
// Jest's registry runs a module once, and node:vm would run it beside the tests' own context.
// oxlint-disable-next-line typescript/no-implied-eval
const program = new Function(
    "require",
    "exports",
    transformSync(readFileSync(entry, "utf8"), {
        filename: entry,
        jsc: { target: "es2022", parser: { syntax: "typescript" } },
        module: { type: "commonjs" },
    }).code,
) as (require: NodeJS.Require, exports: object) => void;

/** Runs a program, by default the project's, on a site and returns what it registers, in that order. */
export function register(
    site: unknown,
    config: Record<string, string> = {},
    answers: Answers = unreached,
    run: () => unknown = () => program(createRequire(entry), {}),
): Promise<Registered[]> {
    return withLocalStorage(() => registerHere(site, config, answers, run));
}

async function registerHere(
    site: unknown,
    config: Record<string, string>,
    answers: Answers,
    run: () => unknown,
): Promise<Registered[]> {
    const registered: Registered[] = [];
    const options = new Map<string, Registered["options"]>();
    const relatives = new Map<string, PropertyDescriptorMap>();
    await sdk.runtime.setMocks(
        {
            newResource({ type, name, inputs }: { type: string; name: string; inputs: Record<string, unknown> }) {
                const resource = {
                    type,
                    name,
                    inputs: decodeProperties(inputs).value,
                    options: options.get(`${type} ${name}`) as Registered["options"],
                };
                registered.push(
                    Object.defineProperties(resource, relatives.get(`${type} ${name}`) ?? {}) as Registered,
                );
                const made: Record<string, Record<string, unknown>> = {
                    "mesos:index:BackupAccess": { hostKeys: ["ssh-ed25519 AAAA"] },
                    "mesos:index:Certificate": { certificate: `certificate-of-${name}`, key: `key-of-${name}` },
                    "mesos:index:CertificateAuthority": {
                        certificate: "the authority",
                        key: "its key",
                        trusted: "all authorities",
                    },
                    "mesos:index:GeneratedSecret": { value: `value-of-${name}` },
                    "mesos:index:Lookup": { found: inputs["given"] ?? `found-${name}` },
                    "mesos:index:Machine": { hostKeys: [`key-of-${name}`] },
                    "openstack:compute/volumeAttach:VolumeAttach": { device: "/dev/vdb" },
                    "openstack:networking/floatingIp:FloatingIp": { address: "192.0.2.7" },
                };
                return { id: `${name}-id`, state: { ...inputs, ...made[type] } };
            },
            call: ({ token, inputs }: { token: string; inputs: unknown }) => answers[token]?.(inputs) ?? {},
        },
        "pulumi-mesos",
        "test",
        false,
        "organization",
    );
    const monitor = sdk.runtime.getMonitor() as unknown as Mocked;
    const plain = monitor.registerResource.bind(monitor);
    monitor.registerResource = (request, done) => {
        const sent = request as RegisterResourceRequest;
        options.set(`${sent.getType()} ${sent.getName()}`, {
            protect: sent.getProtect() === true,
            retainOnDelete: sent.getRetainondelete() === true,
            deleteBeforeReplace: sent.getDeletebeforereplace(),
            ignoreChanges: sent.getIgnorechangesList(),
            replaceOnChanges: sent.getReplaceonchangesList(),
            dependsOn: sent.getDependenciesList().map(nameOf),
        });
        relatives.set(`${sent.getType()} ${sent.getName()}`, {
            parent: { value: sent.getParent() },
            provider: { value: sent.getProvider() },
        });
        return plain(request, done);
    };
    sdk.runtime.setAllConfig({ ...config, ...(site !== undefined && { "pulumi-mesos:site": JSON.stringify(site) }) });
    const report = console.error;
    // As index.ts does, for other programs too: the SDK takes a stack trace for each promise.
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    try {
        run();
        await sdk.runtime.disconnect();
    } catch (error) {
        // Each resource that is registered while `disconnect()` waits would report the error again.
        const { settings } = getStore();
        settings.rpcDone.catch(() => undefined);
        settings.rpcDone = Promise.resolve();
        throw error;
    } finally {
        // The program filters it.
        console.error = report;
        Error.stackTraceLimit = stackTraceLimit;
    }
    return registered;
}
