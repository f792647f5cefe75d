/** Every field changes once: what the preview promises is what happens. PULUMI_MESOS_RUNS=1000 runs all samples. */
import fc from "fast-check";
import { type JsonSchema, listVariants, siteJsonSchema } from "../../site/jsonSchema";
import {
    agentHostSamples,
    applySample,
    describeSample,
    elasticPoolSamples,
    inPlaceSamples,
    machineSamples,
    masterSamples,
    poolSamples,
    type Sample,
    samplePool,
    serverHostSamples,
    zookeeperSamples,
} from "../support/fieldSamples";
import { cloudSections, type Tree } from "../unit/site/sites";
import { countRuns } from "../support/searches";
import { type Outcome, tryChange } from "./fieldChanges/trial";
import { forgetConsents, giveConsents } from "../support/consents";

afterEach(forgetConsents);

jest.mock("../../common/clock", () => {
    let now = 0;
    return { realClock: { now: () => now, sleep: (ms: number) => Promise.resolve(void (now += ms)) } };
});

// The program reads the size of an elastic pool from the state.
jest.mock("node:child_process", () => ({
    ...jest.requireActual<object>("node:child_process"),
    spawnSync: () => ({ status: 0, stdout: "{}" }),
}));

// With mocks, the SDK prints the program's warnings.
beforeAll(() => void jest.spyOn(console, "warn").mockImplementation());

const registered = (number: number, zone: string): Tree => ({ kind: "bareMetal", address: `10.0.0.${number}`, zone });

const site: Tree = {
    cluster: "fields",
    distribution: { kind: "apt" },
    ...cloudSections(),
    hosts: {
        m1: registered(1, "a"),
        m2: registered(2, "b"),
        m3: registered(3, "c"),
        w1: registered(11, "a"),
        w2: registered(12, "b"),
        spare: registered(13, "c"),
        v1: { kind: "openstack", flavor: "small", address: "10.0.0.21", zone: "a" },
    },
    zookeeper: { members: { m1: 1, m2: 2, m3: 3 } },
    masters: { members: ["m1", "m2", "m3"], recoveryAgentRemovalLimitPercent: 100 },
    pools: { work: { ...samplePool, hosts: ["w1", "w2"] }, cloud: { hosts: ["v1"], resources: samplePool.resources } },
};

const changes = Object.entries({
    "hosts w1": agentHostSamples,
    "hosts m1": serverHostSamples,
    "hosts v1": machineSamples,
    "pools work": poolSamples,
    "pools cloud": elasticPoolSamples,
    masters: masterSamples,
    zookeeper: zookeeperSamples,
}).flatMap(([section, samples]) =>
    samples.map((sample): [string, string, Sample] => [section, describeSample(sample), sample]),
);

/** The paths of all plain values, with `*` for the keys of maps and lists. */
function listFields(schema: JsonSchema, path: readonly string[]): (readonly string[])[] {
    return listVariants(schema).flatMap(({ properties, additionalProperties, items }) => {
        if (properties !== undefined)
            return Object.entries(properties).flatMap(([name, field]) =>
                listFields(field as JsonSchema, [...path, name]),
            );
        const entry = items ?? additionalProperties;
        const inner = typeof entry === "object" ? listFields(entry as JsonSchema, [...path, "*"]) : [];
        return inner.some((field) => field.at(-1) !== "*") ? inner : [path];
    });
}

function selectValues(value: unknown, [key, ...rest]: readonly string[]): unknown[] {
    if (key === undefined) return value === undefined ? [] : [value];
    if (typeof value !== "object" || value === null) return [];
    return (key === "*" ? Object.values(value) : [(value as Tree)[key]]).flatMap((item) => selectValues(item, rest));
}

test("every field of the schema has a sample that changes it", () => {
    const sections = ["hosts", "pools", "masters", "zookeeper"];
    // These are only for a stack without hosts.
    const logins = ["masters.existing.reader", "masters.existing.ca"];
    const fields = listFields(siteJsonSchema(), []).filter(
        (field) => sections.includes(field[0] ?? "") && !logins.includes(field.join(".")),
    );
    const pairs = changes.map(([section, , sample]) => applySample(site, section, sample));
    const isChanged = (field: readonly string[]): boolean =>
        pairs.some(
            ([from, to]) => JSON.stringify(selectValues(from, field)) !== JSON.stringify(selectValues(to, field)),
        );
    expect(fields).toContainEqual(["pools", "*", "resources", "disks", "*", "sizeMiB"]);
    expect(fields.filter((field) => !isChanged(field)).map((field) => field.join("."))).toEqual([]);
});

function expectKeptPromise({ refusals, promised, reported, happened, harms }: Outcome, refusal?: string): void {
    expect(harms).toEqual([]);
    expect(happened).toEqual(promised);
    expect(reported).toEqual(promised);
    expect(refusals[0]).toBe(refusal);
}

const count = Math.min(countRuns(8), changes.length);
const [chosen = []] = fc.sample(fc.subarray(changes, { minLength: count, maxLength: count }), {
    seed: Number(process.env["PULUMI_MESOS_SEED"] ?? 1),
    numRuns: 1,
});

/** Fields that may promise to keep tasks. long/distributions changes the distribution; the lab's containers run without `systemdSupport`. */
const triedOnMesos = [...inPlaceSamples.map(({ field }) => field.split(" ")[0]), "distribution", "systemdSupport"];

/** These have broken their promises before. */
const isAlwaysRun = ({ field, refusal }: Sample): boolean =>
    ["address", "port", "runtimeDir"].includes(field) || refusal === "MOVE_OUTAGE" || refusal === "DATA_LEFT_BEHIND";

test.each(changes.filter((change) => chosen.includes(change) || isAlwaysRun(change[2])))(
    "%s %s",
    async (section, _title, sample) => {
        const [from, to] = applySample(site, section, sample);
        const { field, refusal } = sample;
        const outcome = await tryChange(from, to, field.startsWith("existing") ? site : from);
        expectKeptPromise(outcome, refusal);
        if (section === "pools work" && outcome.promised["mesosAgent w1"]?.join() === "restart")
            expect(triedOnMesos).toContain(field.replace("overrides w1 ", "").split(" ")[0]);
        // The other confirmations accept a loss.
        if (refusal?.endsWith("_OUTAGE") === true || refusal === "ZONE_MOVES") {
            giveConsents("fields:outage:zookeeper,fields:outage:masters,fields:move:m1,fields:move:w1,fields:move:v1");
            expectKeptPromise(await tryChange(from, to));
        }
    },
);
