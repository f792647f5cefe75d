/** Runs the real program and plugin on a fake world, in simulated time, and watches how many servers are left. */
import { setImmediate } from "node:timers/promises";
import * as sdk from "@pulumi/pulumi";
import { type RegisterResourceRequest, RegisterResourceResponse } from "@pulumi/pulumi/proto/resource_pb";
import * as runtimeState from "@pulumi/pulumi/runtime/state";
import { realClock } from "../../../common/clock";
import { confirms } from "../../../common/consent";
import { asString, objectsIn, UNKNOWN } from "../../../common/json";
import { stackSecrets } from "../../../components/shared/stackConfig";
import type * as volumeGuard from "../../../components/shared/volumeGuard";
import { createSite } from "../../../components/site/createSite";
import { wholeLayout } from "../../../components/site/wholeLayout";
import { encodeStruct } from "../../../provider/structs";
import type { Properties } from "../../../provider/wire";
import "../../../workloads/components";
import "../withoutPositions";
import { Engine, type Recorded, type RunOptions } from "./engine";
import { type Plugins, startPlugins } from "./plugins";
import { pause, Requests } from "./requests";
import { createWorld, listServing, type World } from "./world";

let mockState: readonly Recorded[] | Error = [];
jest.mock("../../../components/shared/ownState", () => ({
    ...jest.requireActual<object>("../../../components/shared/ownState"),
    hasEngine: () => true,
    readOwnResources: () => mockState,
    exportOwnState: () => mockState,
}));

// A refusal of the program would be an unhandled rejection, which Jest takes for the test's own.
let mockRefuse: (error: Error) => Promise<void>;
jest.mock("../../../components/shared/volumeGuard", () => {
    const actual = jest.requireActual<typeof volumeGuard>("../../../components/shared/volumeGuard");
    const guardVolumes: typeof actual.guardVolumes = (...args) => {
        const check = actual.guardVolumes(...args);
        return check && ((failed) => check(failed).catch((error: unknown) => mockRefuse(error as Error)));
    };
    return { ...actual, guardVolumes };
});

const { getStore, withLocalStorage } = runtimeState as unknown as {
    getStore: () => { callbacks: object };
    withLocalStorage: <T>(run: () => T) => T;
};
const { waitForRPCs } = sdk.runtime as unknown as { waitForRPCs: () => Promise<void> };
const copy = <T>(value: T): T => JSON.parse(JSON.stringify(value)) as T;
/** Turns of the event loop without a timer, after which a run counts as stuck. */
const MAX_IDLE_TURNS = 200;

/** Call once, at the top of a suite. */
export function useSimulatedTime(): void {
    beforeAll(() => {
        jest.useFakeTimers({ doNotFake: ["nextTick", "setImmediate", "queueMicrotask", "hrtime", "performance"] });
        jest.spyOn(realClock, "sleep").mockImplementation(pause);
        // The SDK sets this in each run, and Jest would keep every value.
        Object.defineProperty(globalThis, "stackResource", { set: () => undefined, configurable: true });
        // Without an engine, the SDK prints the program's messages.
        for (const method of ["log", "warn"] as const) jest.spyOn(console, method).mockImplementation();
    });
    afterAll(() => jest.useRealTimers());
}

export interface Shape {
    readonly heads?: object;
    readonly workers?: object;
    readonly pool?: object;
    readonly site?: object;
}

/** Three machines for the quorums, and three for a pool. */
export const declareSite = ({ heads, workers, pool, site }: Shape = {}) => ({
    cluster: "sim",
    distribution: { kind: "apt" },
    openstack: {
        projects: { main: { cloud: "fake" } },
        networks: { lan: { id: "11111111-2222-4333-8444-555555555555" } },
        failureDomains: { az1: { volumeZone: "nova" } },
        images: { debian: { id: "22222222-2222-4333-8444-555555555555" } },
        keyPairs: { admin: {} },
        serverGroups: { quorum: "none" },
        security: { manage: false, groups: ["33333333-2222-4333-8444-555555555555"] },
    },
    hosts: {
        "m[1-3]": { kind: "openstack", flavor: "small", address: "192.0.2.[11-13]", ...heads },
        "w[1-3]": { kind: "openstack", flavor: "small", address: "192.0.2.[21-23]", ...workers },
    },
    zookeeper: { members: { m1: 1, m2: 2, m3: 3 } },
    masters: { members: ["m[1-3]"] },
    pools: { work: { hosts: ["w[1-3]"], resources: { cpus: 1, memMiB: 256, diskMiB: 512 }, ...pool } },
    ...site,
});

type Fewest = Record<"zookeeper" | "mesosMaster" | "mesosAgent", number>;

export interface Outcome extends Pick<Engine, "errors" | "steps" | "facts" | "dependencies"> {
    /** The lowest number of each kind of service that served at any moment. */
    readonly fewest: Fewest;
}

export const large = { flavor: "large" };
export const confirming = (consent: string) => ({ confirm: `sim:${consent}` });
export const listDeleted = ({ steps }: Outcome): string[] =>
    steps.flatMap((step) => /^delete (.+)-instance$/.exec(step)?.[1] ?? []);
export const refused = (reason: RegExp) => ({ errors: [expect.stringMatching(reason)], steps: [] });

async function runProgram(site: object, engine: Engine, plugins: Plugins, isPreview: boolean): Promise<void> {
    mockRefuse = (error) => engine.attempt(() => Promise.reject(error));
    const call = ({ token, inputs }: sdk.runtime.MockCallArgs) =>
        engine.attempt(async () => {
            const result = copy((await plugins.functions[token]?.(inputs as Properties)) ?? {});
            // The program would end with an unhandled rejection, which Jest takes for the test's own.
            const refusals = token.endsWith("checkCloud")
                ? result["problems"]
                : objectsIn(result["losses"]).filter(
                      ({ owner }) => !confirms(site as { cluster: string }, "volumes", asString(owner)),
                  );
            if (Array.isArray(refusals) && refusals.length > 0) throw new Error(JSON.stringify(refusals));
            return result;
        });
    await sdk.runtime.setMocks(
        { newResource: () => ({ id: "", state: {} }), call },
        "pulumi-mesos",
        "test",
        isPreview,
        "organization",
    );
    const monitor = sdk.runtime.getMonitor() as unknown as {
        newUrn(parent: string, type: string, name: string): string;
    };
    // The model calls no hooks. The SDK's server for them would keep its sockets, and with them each run's memory.
    const ignore = () => Promise.resolve();
    getStore().callbacks = { awaitStackRegistrations: ignore, registerErrorHook: ignore, registerResourceHook: ignore };
    const accept = (_request: unknown, done: (error: null, response: object) => void) => done(null, {});
    Object.assign(monitor, {
        registerResourceOutputs: accept,
        async registerResource(request: RegisterResourceRequest, done: (error: null, response: object) => void) {
            const urn = monitor.newUrn(request.getParent(), request.getType(), request.getName());
            const { id, outputs } = await engine.attempt(() => engine.register(urn, request));
            const response = new RegisterResourceResponse();
            response.setUrn(urn);
            response.setId(id === UNKNOWN ? "" : id);
            response.setObject(encodeStruct(request.getCustom() ? copy(outputs) : {}, []));
            done(null, response);
        },
    });
    sdk.runtime.setAllConfig({ "pulumi-mesos:site": JSON.stringify(site) });
    await sdk.runtime.runInPulumiStack(() => Promise.resolve());
    await createSite({ secrets: stackSecrets }, wholeLayout());
    await waitForRPCs();
}

export class Simulation {
    public constructor(
        public readonly world: World = createWorld(),
        public readonly state = new Map<string, Recorded>(),
        private readonly superseded: Recorded[] = [],
    ) {}

    public static async deploy(site: object): Promise<Simulation> {
        const simulation = new Simulation();
        expect((await simulation.up(site)).errors).toEqual([]);
        return simulation;
    }

    public fork(): Simulation {
        return new Simulation(copy(this.world), new Map(this.state), [...this.superseded]);
    }

    public async up(site: object, options: RunOptions = {}, requests = new Requests()): Promise<Outcome> {
        // A spy keeps the promises that it has returned, and through them the whole run.
        jest.spyOn(realClock, "sleep").mockClear();
        const { isPreview = false } = options;
        const plugins = startPlugins(this.world, requests);
        const { state, superseded } = isPreview ? this.fork() : this;
        const engine = new Engine(state, superseded, plugins, options);
        const progress = { isDone: false };
        // The SDK takes a stack trace for each promise.
        const { stackTraceLimit } = Error;
        Error.stackTraceLimit = 0;
        const run = async (): Promise<void> => {
            // The real engine saves the result of a refresh only with the first change.
            mockState = options.hidesState === true ? new Error("no answer") : [...this.state.values()];
            await engine.attempt(() => engine.refresh());
            await withLocalStorage(() => runProgram(site, engine, plugins, isPreview));
            await engine.attempt(() => engine.deleteUndeclared());
            progress.isDone = true;
        };
        run().catch((error: unknown) => engine.errors.push(`bug: ${String(error)}`));
        const fewest: Fewest = { zookeeper: Infinity, mesosMaster: Infinity, mesosAgent: Infinity };
        for (let idleTurns = 0; !progress.isDone && (engine.errors.length === 0 || engine.running > 0);) {
            await setImmediate();
            for (const kind of Object.keys(fewest) as (keyof Fewest)[])
                fewest[kind] = Math.min(fewest[kind], listServing(this.world, kind).length);
            idleTurns = jest.getTimerCount() > 0 ? 0 : idleTurns + 1;
            if (idleTurns > MAX_IDLE_TURNS) {
                engine.errors.push("bug: the run waits forever");
                break;
            }
            jest.advanceTimersToNextTimer();
        }
        Error.stackTraceLimit = stackTraceLimit;
        // The plugin ends with the run, and the next run comes later.
        for (let turn = 0; turn < 3; turn++) await setImmediate();
        jest.advanceTimersByTime(60_000);
        const { errors, steps, facts, dependencies } = engine;
        return { errors, steps, facts, dependencies, fewest };
    }
}
