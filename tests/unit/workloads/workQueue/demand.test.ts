/** Reads Work Queue's records, and derives how many workers are needed. */
import { parseTasks } from "../../../../workloads/workQueue/program/answers";
import { computeDemand, missingWorkers, type ProjectTasks } from "../../../../workloads/workQueue/program/demand";
import { groupQueue, parseManagers, groupTasks } from "../../../../workloads/workQueue/program/records";
import { type Size, sizeFor, type TaskSize, tasksPerWorker } from "../../../../workloads/workQueue/program/sizes";
import type { Worker } from "../../../../workloads/workQueue/program/workers";
import { MAKEFLOW, MIXED, MIXED_TASKS, SAME, SILENT, parseQueue } from "./samples";

const size = (name: string, cores: number, memMiB: number, gpus = 0): Size => ({
    name,
    cores,
    cpus: cores,
    memMiB,
    diskMiB: 1000,
    gpus,
});
const SMALL = size("small", 1, 1000);
const LARGE = size("large", 4, 8000);
const GPU = size("gpu", 4, 8000, 1);
const SIZES = [SMALL, GPU, LARGE];

const workers = (count: number, project: string, { name }: Size, state: Worker["state"] = "running"): Worker[] =>
    Array.from({ length: count }, (_, index) => ({
        id: String(index),
        project,
        size: name,
        state,
        since: 0,
        launchedMs: 0,
        canFinish: true,
    }));

function backlog(project: string, groups: readonly (readonly [number, TaskSize])[], coresConnected = 0): ProjectTasks {
    const count = groups.reduce((sum, [each]) => sum + each, 0);
    const queue = { ...parseQueue({}), waiting: count, coresConnected };
    return { project, queue, groups: groups.map(([each, task]) => ({ count: each, size: task })) };
}

describe("records", () => {
    test("of a catalog contain the managers whose project matches", () => {
        const records = [MIXED, MAKEFLOW, SAME, SILENT, { type: "chirp", project: "alirelval_x", port: 1 }, null, 7];
        const found = parseManagers(records, /^(?:alirelval_.*)$/);
        expect(found.map(({ project, address }) => [project, address])).toEqual([
            ["alirelval_test", "127.0.0.1:1025"],
            ["alirelval_same", "127.0.0.1:1026"],
        ]);
    });
    test.each([[{}], ["nothing"], [undefined], [[{ type: "wq_master", project: "x", port: 70_000, address: "h" }]]])(
        "contain no managers in %j",
        (answer) => expect(parseManagers(answer, /./)).toEqual([]),
    );
    test("of the same manager are reduced to the newest", () => {
        const older = { ...SAME, lastheardfrom: SAME.lastheardfrom - 60, tasks_waiting: 99 };
        expect(parseManagers([SAME, older], /./).map(({ queue }) => queue.waiting)).toEqual([4]);
        expect(parseManagers([older, SAME], /./).map(({ queue }) => queue.waiting)).toEqual([4]);
    });
    test("contain a queue's numbers", () => {
        expect(parseQueue(SAME)).toEqual({
            waiting: 4,
            onWorkers: 2,
            workersConnected: 1,
            coresConnected: 2,
            largest: { cores: 1, memMiB: 64, diskMiB: 64 },
            total: { cores: 6, memMiB: 384, diskMiB: 384, gpus: 0 },
            categories: [],
        });
        expect(parseQueue({ tasks_waiting: -3, tasks_on_workers: "x", cores_total: NaN })).toMatchObject({
            waiting: 0,
            onWorkers: 0,
            coresConnected: 0,
        });
    });
    test("reveal the sizes of tasks only if these are all the same", () => {
        expect(groupQueue(parseQueue(SAME))).toEqual({
            groups: [{ size: { cores: 1, memMiB: 64, diskMiB: 64 }, count: 6 }],
            exact: true,
        });
        expect(groupQueue(parseQueue(SILENT))).toEqual({ groups: [{ size: {}, count: 2 }], exact: true });
        expect(groupQueue(parseQueue(MIXED)).exact).toBe(false);
        expect(groupQueue(parseQueue({}))).toEqual({ groups: [], exact: true });
    });
    test("of tasks are grouped by size", () => {
        expect(
            groupTasks(parseTasks([...MIXED_TASKS, { state: "DONE", cores: 1 }, { state: "WAITING_RETRIEVAL" }])),
        ).toEqual([
            { size: { cores: 1, memMiB: 64, diskMiB: 64 }, count: 2 },
            { size: { cores: 4, memMiB: 2048, diskMiB: 64, gpus: 1 }, count: 1 },
            { size: { cores: 2, memMiB: 64, diskMiB: 64 }, count: 1 },
        ]);
    });
});

describe("sizes", () => {
    test.each<[TaskSize, Size, number]>([
        [{}, LARGE, 1],
        [{ cores: 1 }, LARGE, 4],
        [{ cores: 1, memMiB: 3000 }, LARGE, 2],
        [{ cores: 0.5 }, SMALL, 2],
        [{ cores: 5 }, LARGE, 0],
        [{ cores: 1, diskMiB: 2000 }, LARGE, 0],
        [{ gpus: 1 }, LARGE, 0],
        [{ gpus: 1, cores: 1 }, GPU, 1],
    ])("%j fits into a worker of size %j %d times", (task, workerSize, count) =>
        expect(tasksPerWorker(task, workerSize)).toBe(count),
    );
    test.each<[TaskSize, string | undefined]>([
        [{}, "small"],
        [{ cores: 1, memMiB: 1000 }, "small"],
        [{ cores: 1, memMiB: 1001 }, "large"],
        [{ cores: 2 }, "large"],
        [{ cores: 1, gpus: 1 }, "gpu"],
        [{ gpus: 2 }, undefined],
        [{ cores: 16 }, undefined],
    ])("%j uses the size %s", (task, name) => expect(sizeFor(task, SIZES)?.name).toBe(name));
});

describe("demand", () => {
    const demandOf = (backlogs: readonly ProjectTasks[], alive: readonly Worker[] = []): [string, string, number][] =>
        computeDemand(backlogs, alive, SIZES).demand.map((demand) => [
            demand.project,
            demand.size.name,
            demand.workers,
        ]);

    test("is the sum over all managers of a project", () => {
        expect(
            demandOf([backlog("a", [[3, { cores: 1 }]]), backlog("b", [[1, {}]]), backlog("a", [[4, { cores: 1 }]])]),
        ).toEqual([
            ["a", "small", 7],
            ["b", "small", 1],
        ]);
    });
    test("packs tasks into the first size that is large enough", () => {
        const tasks = [
            [2, { cores: 1, memMiB: 100 }],
            [5, { cores: 2 }],
            [1, { gpus: 1 }],
        ] as const;
        expect(demandOf([backlog("a", tasks)])).toEqual([
            ["a", "small", 2],
            ["a", "large", 3],
            ["a", "gpu", 1],
        ]);
    });
    test("adds parts of workers before rounding up", () => {
        const halves = [
            [1, { cores: 2 }],
            [1, { cores: 2, memMiB: 100 }],
        ] as const;
        expect(demandOf([backlog("a", halves)])).toEqual([["a", "large", 1]]);
    });
    test("excludes tasks that fit no size, which are reported", () => {
        const { demand, misfits } = computeDemand(
            [backlog("a", [[3, { cores: 16 }]]), backlog("a", [[2, { cores: 16 }]])],
            [],
            SIZES,
        );
        expect(demand).toEqual([]);
        expect(misfits).toEqual([{ project: "a", count: 5, task: "16 cores" }]);
    });
    test("is lower if others have started workers", () => {
        const tasks = [[10, { cores: 1 }]] as const;
        expect(demandOf([backlog("a", tasks, 3)])).toEqual([["a", "small", 7]]);
        expect(demandOf([backlog("a", tasks, 3)], workers(3, "a", SMALL))).toEqual([["a", "small", 10]]);
        expect(demandOf([backlog("a", tasks, 30)])).toEqual([]);
        // Our workers may not be connected yet.
        expect(demandOf([backlog("a", tasks, 1)], workers(3, "a", SMALL))).toEqual([["a", "small", 10]]);
    });
});

describe("missing workers", () => {
    const demand = (...list: [string, Size, number][]): Parameters<typeof missingWorkers>[0] =>
        list.map(([project, workerSize, count]) => ({ project, size: workerSize, workers: count }));
    const missing = (...args: Parameters<typeof missingWorkers>): [string, string, number][] =>
        missingWorkers(...args).map((workersOfSize) => [
            workersOfSize.project,
            workersOfSize.size.name,
            workersOfSize.count,
        ]);

    test("are the demand without existing and launching workers", () => {
        const alive = [...workers(2, "a", SMALL), ...workers(1, "a", SMALL, "launching"), ...workers(9, "b", SMALL)];
        expect(missing(demand(["a", SMALL, 5], ["b", SMALL, 4]), alive, SIZES, {})).toEqual([["a", "small", 2]]);
    });
    test("share the ceiling: the project with the fewest workers comes first", () => {
        const two = demand(["a", SMALL, 100], ["b", SMALL, 100]);
        expect(missing(two, [], SIZES, { workers: 10 })).toEqual([
            ["a", "small", 5],
            ["b", "small", 5],
        ]);
        expect(missing(two, workers(6, "a", SMALL), SIZES, { workers: 10 })).toEqual([["b", "small", 4]]);
        expect(missing(demand(["a", SMALL, 2], ["b", SMALL, 100]), [], SIZES, { workers: 10 })).toEqual([
            ["a", "small", 2],
            ["b", "small", 8],
        ]);
    });
    test.each([
        [{ cpus: 9 }, [["a", "large", 2]]],
        [{ memMiB: 8000 }, [["a", "large", 1]]],
        [{ workers: 0 }, []],
        [{}, [["a", "large", 3]]],
    ])("are limited by the ceiling %j", (ceiling, result) =>
        expect(missing(demand(["a", LARGE, 3]), [], SIZES, ceiling)).toEqual(result),
    );
    test("may be small where a large one would exceed the ceiling", () => {
        expect(missing(demand(["a", LARGE, 2], ["a", SMALL, 9]), [], SIZES, { cpus: 6 })).toEqual([
            ["a", "large", 1],
            ["a", "small", 2],
        ]);
    });
    test("share the ceiling with workers of ended projects and removed sizes", () => {
        const alive = [...workers(3, "gone", SMALL), ...workers(1, "gone", size("old", 1, 1))];
        expect(missing(demand(["a", SMALL, 9]), alive, SIZES, { workers: 5 })).toEqual([["a", "small", 1]]);
    });
    test("never exceed the ceiling or the demand (random)", () => {
        for (let round = 0; round < 200; round++) {
            const dice = (n: number): number => Math.floor(Math.random() * n);
            const projects = ["a", "b", "c"];
            const list = demand(...projects.flatMap((p) => SIZES.map((s): [string, Size, number] => [p, s, dice(20)])));
            const alive = projects.flatMap((p) => SIZES.flatMap((s) => workers(dice(5), p, s)));
            const limits = { workers: dice(60), cpus: 1 + dice(100) };
            const found = missingWorkers(list, alive, SIZES, limits);
            const cpus = (s: Size, n: number): number => s.cpus * n;
            const before = alive.reduce((sum, w) => sum + (SIZES.find((s) => s.name === w.size)?.cpus ?? 0), 0);
            const more = found.reduce((sum, { size: s, count }) => sum + cpus(s, count), 0);
            const count = found.reduce((sum, { count: n }) => sum + n, 0);
            if (count > 0) {
                expect(before + more).toBeLessThanOrEqual(limits.cpus);
                expect(alive.length + count).toBeLessThanOrEqual(limits.workers);
            }
            for (const { project, size: s, count: n } of found) {
                const have = alive.filter((w) => w.project === project && w.size === s.name).length;
                const want = list.find((entry) => entry.project === project && entry.size === s)?.workers ?? 0;
                expect(have + n).toBeLessThanOrEqual(want);
            }
        }
    });
});
