import { Connections } from "../../../provider/resources/connections";
import { metronomeJobType, metronomeScheduleType } from "../../../provider/resources/metronome";
import type { CheckResult, Context, ResourceType, State } from "../../../provider/resources/resource";
import type { Properties } from "../../../provider/wire";
import { normalizeJob, normalizeSchedule } from "../../../definitions/metronome";
import { LAST_SOURCE } from "../../../lab/metronome/releases";
import { FakeMetronome } from "../../fakes/metronome";

let fake: FakeMetronome;
let server: { urls: string[] };
let job: ResourceType;
let schedule: ResourceType;
let messages: string[];
const context: Context = {
    urn: "urn",
    name: "backup",
    log: (severity, message) => messages.push(`${severity} ${message}`),
};

beforeEach(async () => {
    fake = new FakeMetronome(LAST_SOURCE);
    server = { urls: [await fake.start()] };
    const connections = new Connections({ http: { answerMs: 2000, failoverMs: 500, retryMs: 20 }, runTimeoutMs: 50 });
    [job, schedule] = [metronomeJobType(connections), metronomeScheduleType(connections)];
    messages = [];
});
afterEach(() => fake.stop());

const backup = { id: "backup", run: { cmd: "backup", cpus: 0.1, mem: 64, disk: 0 } };
const nightly = { id: "nightly", cron: "0 4 * * MON" };
const jobInputs = (definition: object): Properties => ({ server, definition }) as unknown as Properties;
const scheduleInputs = (definition: object): Properties =>
    ({ server, jobId: "backup", definition }) as unknown as Properties;

async function create(type: ResourceType, given: Properties): Promise<[Properties, State]> {
    const { failures, inputs = given } = (await type.check(given, undefined, context)) as CheckResult;
    if (failures.length > 0) throw new Error(failures.map(({ reason }) => reason).join());
    return [inputs, await type.create(inputs, false, context)];
}

test("a schedule inside a job's definition is not applied, and a warning says so", async () => {
    await create(job, jobInputs({ ...backup, schedules: [nightly] }));
    expect(fake.metronome.jobs.get("backup")?.schedules).toEqual([]);
    expect(messages).toEqual([
        expect.stringMatching(/^warning job backup: `schedules` has no effect[^]*MetronomeSchedule/),
    ]);
});

test("a job and its schedule are changed and deleted separately", async () => {
    const [jobGood, jobState] = await create(job, jobInputs(backup));
    const [good, state] = await create(schedule, scheduleInputs(nightly));
    expect(state.id).toBe("backup/nightly");
    expect(fake.metronome.jobs.get("backup")?.schedules[0]?.cron).toBe("0 4 * * 1");

    const jobRead = await job.read(jobState.id, jobGood, {}, context);
    expect(job.diff(jobRead?.inputs ?? {}, jobGood, context).changes).toEqual([]);
    const read = await schedule.read(state.id, good, {}, context);
    expect(schedule.diff(read?.inputs ?? {}, good, context).changes).toEqual([]);

    const [, next] = [
        jobGood,
        (await job.check(
            jobInputs({ ...backup, run: { ...backup.run, mem: 128 } }),
            undefined,
            context,
        )) as CheckResult,
    ];
    await job.update("backup", jobGood, next.inputs ?? {}, true, context);
    expect(messages.join()).toMatch(/the next run uses the new run.mem; an active run continues unchanged/);
    await job.update("backup", jobGood, next.inputs ?? {}, false, context);
    expect(fake.metronome.jobs.get("backup")).toMatchObject({
        job: { run: { mem: 128 } },
        schedules: [{ id: "nightly" }],
    });

    await schedule.delete(state.id, good, {}, context);
    await schedule.delete(state.id, good, {}, context);
    await job.delete("backup", jobGood, {}, context);
    await job.delete("backup", jobGood, {}, context);
    expect(fake.metronome.jobs.size).toBe(0);
});

test("a cron expression with the same times is no change", async () => {
    const [good] = await create(schedule, scheduleInputs({ id: "every-half", cron: "*/30 * * * *" })).catch(
        () => [] as never,
    );
    expect(good).toBeUndefined();
    await create(job, jobInputs(backup));
    const [before] = await create(schedule, scheduleInputs({ id: "every-half", cron: "*/30 * * * *" }));
    const after = (await schedule.check(
        scheduleInputs({ id: "every-half", cron: "0,30 * * * *" }),
        undefined,
        context,
    )) as CheckResult;
    expect(schedule.diff(before, after.inputs ?? {}, context).changes).toEqual([]);
});

test.each([
    ["0 3 * * 0-7", "0 3 * * 0-0", "0 3 * * 0-7"],
    ["0 22-2 * * *", "0 22-2 * * *", "0 22-23,0-2 * * *"],
])("%j, which was deployed as %j, is corrected once, also after a refresh", async (cron, deployed, corrected) => {
    const stored = normalizeSchedule({ id: "nightly", cron: deployed });
    fake.metronome.createJob(normalizeJob(backup), [stored]);
    const before = scheduleInputs(stored);
    const { inputs = {} } = (await schedule.check(
        scheduleInputs({ id: "nightly", cron }),
        before,
        context,
    )) as CheckResult;
    const refresh = async () => (await schedule.read("backup/nightly", before, {}, context))?.inputs ?? {};
    for (const recorded of [before, await refresh()])
        expect(schedule.diff(recorded, inputs, context).changes).toMatchObject([{ path: ["definition", "cron"] }]);
    await schedule.update("backup/nightly", before, inputs, false, context);
    expect(fake.metronome.jobs.get("backup")?.schedules[0]?.cron).toBe(corrected);
    expect(schedule.diff(await refresh(), inputs, context).changes).toEqual([]);
});

test("schedules that do not exist are never changed, because the server would not answer", async () => {
    await create(job, jobInputs(backup));
    const [good, state] = await create(schedule, scheduleInputs(nightly));
    await expect(create(schedule, scheduleInputs({ ...nightly, id: "other" }))).rejects.toThrow(
        /has the schedule nightly already, and a job has only one/,
    );
    fake.metronome.createJob(normalizeJob(backup), []);
    expect(await schedule.read(state.id, good, {}, context)).toBeUndefined();
    await expect(schedule.update(state.id, good, good, false, context)).rejects.toThrow(/no longer exists/);
    await schedule.delete(state.id, good, {}, context);
    expect(fake.changes).toEqual(["POST /v1/jobs", "POST /v1/jobs/backup/schedules"]);
});

test("active runs are never stopped", async () => {
    const [good] = await create(job, jobInputs(backup));
    const run = fake.metronome.startRun("backup");
    fake.metronome.setRun({ ...run, status: "ACTIVE", task: "task-0", taskStatus: "TASK_UNREACHABLE" });
    await expect(job.delete("backup", good, {}, context)).rejects.toThrow(
        `is still running, and deleting a job never stops a run: ${run.id} (ACTIVE, TASK_UNREACHABLE)\n`,
    );
    expect(fake.changes.every((change) => !change.includes("stopCurrentJobRuns=true"))).toBe(true);
});

test("a cycle never reaches the server", async () => {
    const run = backup.run;
    fake.metronome.createJob(normalizeJob({ id: "b", run, dependencies: [{ id: "a" }] }), []);
    await expect(create(job, jobInputs({ id: "a", run, dependencies: [{ id: "b" }] }))).rejects.toThrow(
        /depend on each other: \S+ → \S+ → \S+/,
    );
    await expect(create(job, jobInputs({ id: "c", run, dependencies: [{ id: "nobody" }] }))).rejects.toThrow(
        /there is no job nobody/,
    );
    expect(fake.changes).toEqual([]);
});

test("a job that exists already is left alone, unless it is the same", async () => {
    await create(job, jobInputs(backup));
    await create(job, jobInputs(backup));
    const other = jobInputs(normalizeJob({ ...backup, description: "other" }));
    for (const isPreview of [true, false])
        await expect(job.create(other, isPreview, context)).rejects.toThrow(
            "exists already, with another description;",
        );
});

test("a new id replaces a job, and a schedule only after the old one is deleted", () => {
    const before = jobInputs(normalizeJob(backup));
    expect(job.diff(before, jobInputs(normalizeJob({ ...backup, id: "other" })), context).replaces).toEqual([
        ["definition", "id"],
    ]);
    expect(schedule.diff(scheduleInputs(nightly), scheduleInputs({ ...nightly, id: "other" }), context)).toMatchObject({
        deleteBeforeReplace: true,
    });
});

test("invalid definitions are refused before anything is sent", async () => {
    await expect(create(job, jobInputs({ id: "Bad", run: { cmd: "x" } }))).rejects.toThrow(
        /JOB_PATTERN in job \S* at \/id[^]*JOB_MISSING/,
    );
    await expect(create(schedule, scheduleInputs({ id: "s1", cron: "0 0 30 2 *" }))).rejects.toThrow(/never runs/);
    expect(fake.changes).toEqual([]);
});

describe("a job that depends on another", () => {
    const { run } = backup;
    const report = { id: "report", run, dependencies: [{ id: "fetch" }] };

    /** A successful run of a job. @returns the jobs that it starts */
    function finish(id: string): string[] {
        fake.metronome.endRun(fake.metronome.startRun(id), true);
        const started = [...fake.metronome.runs.values()];
        started.forEach((one) => fake.metronome.endRun(one, true));
        return started.map(({ job: of }) => of);
    }

    async function update(type: ResourceType, id: string, given: Properties): Promise<void> {
        const { inputs = {} } = (await type.check(given, undefined, context)) as CheckResult;
        await type.update(id, given, inputs, false, context);
    }

    beforeEach(async () => {
        for (const definition of [{ id: "fetch", run }, backup, report]) await create(job, jobInputs(definition));
    });

    test("is still started after updates of others", async () => {
        await Promise.all(
            [backup, { id: "fetch", run }].map((definition) =>
                update(job, definition.id, jobInputs({ ...definition, description: "new" })),
            ),
        );
        expect(finish("fetch")).toEqual(["report"]);
        const [given, state] = await create(schedule, scheduleInputs(nightly));
        expect(finish("fetch")).toEqual(["report"]);
        await update(schedule, state.id, scheduleInputs({ ...nightly, cron: "0 5 * * *" }));
        expect(finish("fetch")).toEqual(["report"]);
        await schedule.delete(state.id, given, {}, context);
        expect(finish("fetch")).toEqual(["report"]);
        expect(fake.metronome.jobs.get("report")?.job).toEqual(normalizeJob(report));
        expect(messages).toEqual([]);
    });

    test("is still started when the last of several updates is refused", async () => {
        const changes = [
            { ...backup, description: "new" },
            { id: "nobody", run },
        ];
        const results = await Promise.allSettled(
            changes.map((definition) => update(job, definition.id, jobInputs(definition))),
        );
        expect(results.map(({ status }) => status)).toEqual(["fulfilled", "rejected"]);
        expect(finish("fetch")).toEqual(["report"]);
    });

    test("is not started after its deletion", async () => {
        await job.delete("report", jobInputs(report), {}, context);
        expect(finish("fetch")).toEqual([]);
    });

    describe("beside a second one", () => {
        const send = { id: "send", run, dependencies: [{ id: "backup" }] };
        const warnings = (): string[] => messages.filter((message) => message.startsWith("warning"));
        const changeJob = (preview: boolean) =>
            job.update("backup", jobInputs(backup), jobInputs(backup), preview, context);
        beforeEach(() => create(job, jobInputs(send)));

        test.each([
            ["a changed job", changeJob],
            ["a new schedule", (preview: boolean) => schedule.create(scheduleInputs(nightly), preview, context)],
        ])("the preview of %s names the job that then misses a run, once", async (_what, change) => {
            const sent = [...fake.changes];
            await change(true);
            await change(true);
            expect(warnings()).toEqual([expect.stringContaining("send will miss a run")]);
            expect(fake.changes).toEqual(sent);
            await change(false);
            expect([finish("backup"), finish("backup")]).toEqual([["report"], ["send"]]);
        });

        test("a new job without a schedule disturbs none", async () => {
            for (const preview of [true, false]) await job.create(jobInputs({ id: "other", run }), preview, context);
            expect([warnings(), finish("backup")]).toEqual([[], ["send"]]);
        });

        test("the deletion of a third one is reported", async () => {
            const [third] = await create(job, jobInputs({ ...report, id: "third" }));
            await job.delete("third", third, {}, context);
            expect(warnings()).toEqual([expect.stringContaining("send will miss a run")]);
            expect(finish("backup")).toEqual(["report"]);
        });

        test("a job that has missed a run goes back to its first definition", async () => {
            await update(job, "send", jobInputs({ ...send, run: { ...run, cmd: "new" } }));
            finish("backup");
            fake.metronome.endRun(fake.metronome.startRun("backup"), true);
            expect(fake.metronome.runsOf("send")).toMatchObject([{ definition: { run: { cmd: run.cmd } } }]);
        });
    });

    test("is named when the server will start another one in its place", async () => {
        await create(job, jobInputs({ id: "mail", run, dependencies: [{ id: "report" }] }));
        await update(job, "backup", jobInputs({ ...backup, description: "new" }));
        expect(messages.join()).toContain(
            "mail will miss a run unless Metronome's leader restarts: without a restart, Metronome would start report instead",
        );
        expect(finish("fetch")).toEqual(["report"]);
    });
});
