/** A campaign's tasks, and makeflow's input and log. */
import { formatMakeflow, formatTaskScript, parseMakeflowLog } from "../../../../workloads/campaigns/program/makeflow";
import { identifyRun, planCampaign } from "../../../../workloads/campaigns/program/plan";
import {
    productionSchema,
    type Production,
    type Validation,
    validationSchema,
} from "../../../../workloads/campaigns/program/settings";

const production = (more: object = {}): Production =>
    productionSchema.parse({
        kind: "production",
        jobs: 25,
        eventsPerJob: 100,
        seed: 7000,
        command: "sim {seed} {events} {output}",
        chunk: 10,
        ...more,
    });

const validation = (inputs: number, more: object = {}): Validation =>
    validationSchema.parse({
        kind: "validation",
        inputs: Array.from({ length: inputs }, (_, index) => `/data/run${index + 1}`),
        stages: [
            { name: "reco", kind: "each", command: "reco {input} {output}", extension: "root" },
            { name: "merge", kind: "merge", command: "merge {output} {inputs}", extension: "root", fanIn: 4 },
            { name: "qa", kind: "each", command: "qa {input} {output}", resources: { memMiB: 9 } },
        ],
        ...more,
    });

describe("a production", () => {
    const tasks = (work: Production): { id: string; seed: string }[] =>
        planCampaign(work).chunks.flatMap((chunk) =>
            chunk.tasks.map(({ id, values }) => ({ id, seed: values["seed"] ?? "" })),
        );
    test("gives each job its own seed, always the same", () => {
        const all = tasks(production());
        expect(new Set(all.map(({ seed }) => seed)).size).toBe(25);
        expect([all[0], all[24]]).toEqual([
            { id: "job-000001", seed: "7000" },
            { id: "job-000025", seed: "7024" },
        ]);
        expect(tasks(production())).toEqual(all);
    });
    test("keeps its jobs when others are added", () => {
        expect(tasks(production({ jobs: 40 })).slice(0, 25)).toEqual(tasks(production()));
        expect(identifyRun(production({ jobs: 40 }), [])).toBe(identifyRun(production(), []));
    });
    test("has chunks of equal size, except for the last", () => {
        expect(planCampaign(production()).chunks.map((chunk) => [chunk.name, chunk.tasks.length])).toEqual([
            ["chunk-0001", 10],
            ["chunk-0002", 10],
            ["chunk-0003", 5],
        ]);
    });
    test.each([
        ["another command", production({ command: "sim2 {seed} {output}" }), []],
        ["another seed", production({ seed: 1 }), []],
        ["another number of events", production({ eventsPerJob: 5 }), []],
        ["another chunk size, which changes the positions of tasks", production({ chunk: 5 }), []],
        ["another program", production(), ["digest"]],
    ])("starts a new run with %s", (_what, work, files) => {
        expect(identifyRun(work, files)).not.toBe(identifyRun(production(), []));
    });
    test("continues its run with other retries, resources or requirements", () => {
        const same = production({ retries: 9, resources: { cores: 4 }, requires: { freeMiB: 1 } });
        expect(identifyRun(same, [])).toBe(identifyRun(production(), []));
    });
});

describe("a validation", () => {
    test("processes each input, merges the results in steps, and checks the merged file", () => {
        const { chunks, inputs, results } = planCampaign(validation(9));
        const [chunk] = chunks;
        const shape = chunk?.tasks.map(({ id, inputs: from }) => `${id} <- ${from.length}`);
        expect(shape?.slice(0, 2)).toEqual(["reco-00001 <- 1", "reco-00002 <- 1"]);
        expect(shape?.slice(9)).toEqual([
            "merge-1-00001 <- 4",
            "merge-1-00002 <- 4",
            "merge-1-00003 <- 1",
            "merge-2-00001 <- 3",
            "qa-00001 <- 1",
        ]);
        expect(results).toEqual(["results/qa-00001.out"]);
        expect(inputs["in/00009"]).toBe("/data/run9");
    });
    test.each([1, 4, 5, 16, 17, 100])("merges each of %d inputs exactly once", (count) => {
        const { chunks, results } = planCampaign(validation(count));
        const makers = new Map(chunks.flatMap(({ tasks }) => tasks.map((task) => [task.output, task] as const)));
        const leaves = (path: string): string[] => makers.get(path)?.inputs.flatMap(leaves) ?? [path];
        expect(leaves(results[0] ?? "").sort()).toEqual(
            Array.from({ length: count }, (_, index) => `in/${String(index + 1).padStart(5, "0")}`),
        );
        // All other files are inputs of another task.
        const used = new Set(chunks.flatMap(({ tasks }) => tasks.flatMap(({ inputs }) => inputs)));
        expect([...makers.keys()].filter((path) => !used.has(path))).toEqual(results);
    });
    test("can have other resources for a stage", () => {
        const tasks = planCampaign(validation(1)).chunks[0]?.tasks ?? [];
        expect(tasks.map(({ resources }) => resources.memMiB)).toEqual([500, 500, 9]);
    });
});

test("the makeflow and the task script stay the same, so that running campaigns continue", () => {
    const { chunks } = planCampaign(validation(2));
    if (chunks[0] === undefined) throw new Error("no chunk");
    expect(formatMakeflow(chunks[0], ["reco.py"])).toMatchSnapshot();
    expect(formatTaskScript(planCampaign(production()))).toMatchSnapshot();
});

test("makeflow's log is read up to the last complete line", () => {
    const log = [
        "# STARTED 1795698213877144",
        "1795698213000000 0 1 1 1 1 0 0 0 2",
        "1795698214000000 1 1 2 0 2 0 0 0 2",
        "1795698215000000 1 3 2 0 1 0 1 0 2",
        "1795698215100000 1 0 2 1 1 0 0 0 2",
        "1795698216000000 1 1 3 0 2 0 0 0 2",
        "# FILE 1795698216500000 results/a 2 6",
        "1795698217000000 1 2 3 0 1 1 0 0 2",
        "179569821",
    ].join("\n");
    expect(Object.fromEntries(parseMakeflowLog(log))).toEqual({
        0: { state: "running", failures: 0, firstUs: 1795698213000000, lastUs: 1795698213000000 },
        1: { state: "complete", failures: 1, firstUs: 1795698214000000, lastUs: 1795698217000000 },
    });
});
