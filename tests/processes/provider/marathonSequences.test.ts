/** Any sequence of good and bad updates ends at the declared definition and count. */
import fc from "fast-check";
import { instancesOf } from "../../../definitions/marathon";
import { asObject, type JsonObject } from "../../../common/json";
import { Connections } from "../../../provider/resources/connections";
import { marathonDefinitionType } from "../../../provider/resources/marathonDefinition";
import { type CheckResult, type Context, InitError } from "../../../provider/resources/resource";
import type { Properties } from "../../../provider/wire";
import { FakeMarathon } from "../../fakes/marathon";
import { countRuns } from "../../support/searches";

const ID = "/web";

interface Shape {
    readonly kind: "app" | "pod";
    readonly check: "HTTP" | "MESOS_HTTP" | "none";
    /** Minimum health capacity, maximum over-capacity. */
    readonly strategy: readonly [number, number];
    readonly isUnique?: boolean;
    readonly hasVolume?: boolean;
}

interface Step {
    readonly version: "v1" | "v2" | "sick" | "exits" | "huge";
    readonly instances: number;
    readonly onFailure?: "keep" | "rollBack";
}

const FAULTS: Readonly<Record<string, JsonObject>> = { sick: { TEST_NEVER_HEALTHY: "1" }, exits: { TEST_EXITS: "1" } };

function define(
    { kind, check, strategy, isUnique = false, hasVolume = false }: Shape,
    { version, instances }: Step,
): JsonObject {
    const common = { id: ID, labels: { version, ...FAULTS[version] } };
    const resources = { cpus: version === "huge" ? 64 : 0.1, mem: 64 };
    const upgrade = { minimumHealthCapacity: strategy[0], maximumOverCapacity: hasVolume ? 0 : strategy[1] };
    const exec = { command: { shell: "serve" } };
    if (kind === "pod")
        return {
            ...common,
            containers: [
                {
                    name: "web",
                    resources,
                    exec,
                    volumeMounts: hasVolume ? [{ name: "data", mountPath: "data" }] : [],
                    ...(check !== "none" && { healthCheck: { exec } }),
                },
            ],
            volumes: hasVolume ? [{ name: "data", persistent: { size: 10 } }] : [],
            scaling: { kind: "fixed", instances },
            scheduling: {
                upgrade,
                placement: { constraints: isUnique ? [{ fieldName: "hostname", operator: "UNIQUE" }] : [] },
            },
        };
    return {
        ...common,
        ...resources,
        cmd: "serve",
        instances,
        upgradeStrategy: upgrade,
        healthChecks: check === "none" ? [] : [{ protocol: check, path: "/", portIndex: 0 }],
        constraints: isUnique ? [["hostname", "UNIQUE"]] : [],
        container: {
            type: "MESOS",
            volumes: hasVolume ? [{ containerPath: "data", mode: "RW", persistent: { size: 10 } }] : [],
        },
    };
}

/** One resource on a Marathon with three agents, with the state that the engine would keep. */
class Trial {
    public readonly fake = new FakeMarathon({ facts: { role: "services", features: [], hasPrincipal: true } });
    public readonly messages: string[] = [];
    /** The fewest instances that served after one had ended. */
    public fewest = Infinity;
    public readonly url = this.fake.start();
    private readonly connections = new Connections({ pollMs: 5, restMs: 1 });
    private inputs: Properties | undefined;
    private outputs: Properties | undefined;

    public constructor(private readonly shape: Shape) {
        const { cluster } = this.fake;
        cluster.agents = ["w1", "w2", "w3"];
        const killTask = cluster.killTask.bind(cluster);
        cluster.killTask = (task) => {
            killTask(task);
            this.fewest = Math.min(
                this.fewest,
                this.fake.readyInstances(ID).filter(({ goal }) => goal === "Running").length,
            );
        };
    }

    /** @returns the error; empty after a success */
    public async up(step: Step, more: JsonObject = {}): Promise<string> {
        const type = marathonDefinitionType(this.shape.kind, this.connections);
        const context: Context = {
            urn: "web",
            name: "web",
            outputs: this.outputs,
            log: (_, line) => this.messages.push(line),
        };
        const definition = { ...define(this.shape, step), ...more };
        const wanted = {
            server: { urls: [await this.url] },
            definition,
            timeoutSec: 0.2,
            onFailure: step.onFailure ?? "keep",
        };
        const before = this.inputs;
        const { failures, inputs = wanted } = (await type.check(wanted, before, context)) as CheckResult;
        if (failures.length > 0) return `refused: ${failures.map(({ reason }) => reason).join()}`;
        this.inputs = inputs;
        try {
            const state = await (before === undefined
                ? type.create(inputs, false, context)
                : type.update(ID, before, inputs, false, context));
            this.outputs = state.outputs;
            return "";
        } catch (error) {
            if (!(error instanceof InitError)) throw error;
            this.outputs = error.state.outputs;
            return error.message;
        }
    }

    public expectDeployed({ version, instances }: Step): void {
        const { marathon } = this.fake;
        const labels = marathon.instancesOf(ID).map((instance) => marathon.specOf(instance)?.definition["labels"]);
        expect(labels).toEqual(Array.from({ length: instances }, () => ({ version })));
        expect(instancesOf(asObject(marathon.specs.get(ID)?.definition))).toBe(instances);
        expect(marathon.deployments.size).toBe(0);
    }
}

async function withTrial(shape: Shape, instances: number, work: (trial: Trial) => Promise<void>): Promise<void> {
    const trial = new Trial(shape);
    // Time passes only with requests, so a busy machine makes no deployment late.
    const start = Date.now();
    const clock = jest
        .spyOn(Date, "now")
        .mockImplementation(() => start + trial.fake.requests * (shape.kind === "pod" ? 4 : 8));
    try {
        expect(await trial.up({ version: "v1", instances })).toBe("");
        await work(trial);
    } finally {
        clock.mockRestore();
        await trial.fake.stop();
    }
}

const shapes = fc.record<Shape>({
    kind: fc.constantFrom("app", "app", "pod"),
    check: fc.constantFrom("HTTP", "HTTP", "MESOS_HTTP", "none"),
    strategy: fc.constantFrom([1, 1], [1, 1], [1, 0.5], [1, 0], [0.5, 0], [0.5, 0.2], [0, 0], [0, 1]),
    isUnique: fc.boolean(),
    hasVolume: fc.constantFrom(false, false, true),
});
const counts = fc.constantFrom(2, 2, 2, 1, 3, 0);
const steps = fc.record<Step>({
    version: fc.constantFrom("v1", "v2", "sick", "sick", "exits", "huge"),
    instances: counts,
    onFailure: fc.constantFrom("keep", "rollBack"),
});

test(
    "every good update succeeds, whatever came before it",
    () =>
        fc.assert(
            fc.asyncProperty(
                shapes,
                fc.array(steps, { minLength: 1, maxLength: 4 }),
                counts,
                (shape, sequence, instances) =>
                    withTrial(shape, 2, async (trial) => {
                        const { marathon } = trial.fake;
                        for (const step of [...sequence, { version: "v2", instances } as const]) {
                            const error = await trial.up(step);
                            if (step.version.startsWith("v")) {
                                expect(error).toBe("");
                                trial.expectDeployed(step);
                            }
                            expect(marathon.instancesOf(ID).length).toBeLessThanOrEqual(6);
                        }
                        // Each instance uses the first volume that it had.
                        const volumes = marathon.instancesOf(ID).length + marathon.suspendedOf(ID).length;
                        if (shape.hasVolume === true) expect([2, 3]).toContain(volumes);
                    }),
            ),
            { seed: 29, numRuns: countRuns(5, 300), endOnFailure: true },
        ),
    600_000,
);

const http: Shape = { kind: "app", check: "HTTP", strategy: [1, 1] };

test.each<[Shape, Step["version"], number]>([
    [{ ...http, isUnique: true }, "sick", 2],
    [{ ...http, isUnique: true }, "exits", 2],
    [{ ...http, isUnique: true, check: "MESOS_HTTP" }, "sick", 2],
    [{ ...http, isUnique: true, kind: "pod" }, "sick", 2],
    [http, "huge", 2],
    [{ ...http, check: "none" }, "huge", 2],
    [{ ...http, strategy: [1, 0] }, "sick", 2],
    [{ ...http, strategy: [1, 0] }, "huge", 2],
    [{ ...http, strategy: [0.5, 0] }, "sick", 1],
    [{ ...http, strategy: [0.5, 0], hasVolume: true }, "sick", 1],
    [{ ...http, strategy: [0, 0] }, "sick", 0],
    [{ ...http, strategy: [0, 0], check: "MESOS_HTTP" }, "sick", 0],
])("%j: the version %s is rolled back and corrected while %i of 2 serve", (shape, version, fewest) =>
    withTrial(shape, 2, async (trial) => {
        expect(await trial.up({ version, instances: 2, onFailure: "rollBack" })).toContain(
            "rolled back to the previous version: 2 of 2",
        );
        trial.expectDeployed({ version: "v1", instances: 2 });
        expect(await trial.up({ version, instances: 2 })).toContain("0 of");
        expect(await trial.up({ version: "v2", instances: 2 })).toBe("");
        trial.expectDeployed({ version: "v2", instances: 2 });
        expect(trial.fewest).toBe(fewest);
    }),
);

test("a correction ends although Marathon has added an instance of its own that finds no agent", () =>
    withTrial({ ...http, check: "MESOS_HTTP", strategy: [0.5, 0], isUnique: true }, 1, async (trial) => {
        await trial.up({ version: "huge", instances: 1 });
        expect(await trial.up({ version: "v2", instances: 2 })).toBe("");
        trial.expectDeployed({ version: "v2", instances: 2 });
    }));

test("scaling a version that never became healthy does not count as deploying it", () =>
    withTrial(http, 2, async (trial) => {
        await trial.up({ version: "sick", instances: 2 });
        expect(await trial.up({ version: "sick", instances: 1 })).toContain("0 of 1 new instance is healthy");
    }));

test("an app that must never run twice gets a warning, and stops first", () =>
    withTrial({ ...http, strategy: [0, 0] }, 1, async (trial) => {
        expect(trial.messages.join()).toContain("up first stops 1 of 1 instances");
        expect(await trial.up({ version: "v2", instances: 1 })).toBe("");
        expect(trial.fewest).toBe(0);
    }));

describe.each(["app", "pod"] as const)("%s", (kind) => {
    test("an instance that waits for the agent with its volume is not rolled back onto an empty one", () =>
        withTrial({ ...http, kind, hasVolume: true }, 1, async (trial) => {
            const { cluster, marathon } = trial.fake;
            const volumes = (): unknown[] => marathon.instancesOf(ID).map(({ volumeIds }) => volumeIds);
            const before = volumes();
            cluster.agents = ["w2"];
            expect(await trial.up({ version: "v2", instances: 1, onFailure: "rollBack" })).toContain("empty volumes");
            cluster.agents = ["w1", "w2"];
            expect(await trial.up({ version: "v1", instances: 1 })).toBe("");
            expect(volumes()).toEqual(before);
        }));

    test("a version that exits at once is rolled back, although Marathon has finished its deployment", () =>
        withTrial({ ...http, kind, check: "none" }, 1, async (trial) => {
            expect(await trial.up({ version: "exits", instances: 1, onFailure: "rollBack" })).toMatch(
                /keep exiting.*rolled back/s,
            );
            trial.expectDeployed({ version: "v1", instances: 1 });
        }));

    test("with a volume, the preview refuses other resources, as the server would", () => {
        const shape = { ...http, kind, hasVolume: true };
        const step = { version: "huge", instances: 1 } as const;
        return withTrial(shape, 1, async (trial) => {
            expect(await trial.up(step)).toMatch(/^refused: .*cpus 0\.\d → 64.*\n {2}fix: .*declare a second/);
            const request = {
                method: "PUT",
                headers: { "Content-Type": "application/json" },
                body: JSON.stringify(define(shape, step)),
            };
            expect(await fetch(`${await trial.url}/v2/${kind}s${ID}`, request)).toHaveProperty("status", 422);
        });
    });
});

test.each<[JsonObject, RegExp]>([
    [{ mem: 128 }, /^refused: .*mem 64 → 128/],
    [{ disk: 5 }, /^refused: .*disk 0 → 5/],
    [{ portDefinitions: [{ port: 10_005 }] }, /^refused: .*ports \[10000\] → \[10005\]/],
    [{ portDefinitions: [{ port: 0 }, { port: 0 }] }, /^refused: .*number of ports 1 → 2/],
    [{ portDefinitions: [{ port: 10_000 }] }, /^$/],
])("an app with a volume and the change %j", (change, expected) =>
    withTrial({ ...http, hasVolume: true }, 1, async (trial) => {
        expect(await trial.up({ version: "v1", instances: 1 }, change)).toMatch(expected);
    }),
);
