/** Offers for runs of the lab's Metronome. */
import type { Offer, Scheduler, TaskInfo } from "../../../clients/scheduler";
import { JobLauncher } from "../../../lab/metronome/launcher";
import { Metronome } from "../../../lab/metronome/metronome";
import { MemoryStore } from "../../fakes/memoryStore";

// Its clock is not looked at here.
jest.useFakeTimers();

const offer = (id: string): Offer => ({
    id: { value: id },
    framework_id: { value: "F" },
    agent_id: { value: id },
    hostname: id,
    resources: ["cpus", "mem", "disk"].map((name) => ({ name, type: "SCALAR", scalar: { value: 1000 } })),
});

test("a run that comes right after another one was launched does not wait for offers that were refused for long", async () => {
    const refused: number[] = [];
    const scheduler = {
        reviveOffers: () => Promise.resolve(),
        suppressOffers: () => Promise.resolve(),
        declineOffers: (_ids: unknown, seconds: number) => Promise.resolve(void refused.push(seconds)),
        acceptOffers: (_ids: unknown, _operations: unknown, { refuse_seconds: seconds = 0 }: { refuse_seconds?: number }) =>
            Promise.resolve(void refused.push(seconds)),
    } as unknown as Scheduler;
    const metronome = new Metronome(new MemoryStore());
    const launcher: JobLauncher = new JobLauncher(metronome, () => scheduler);
    metronome.start(launcher);
    for (const id of ["good", "bad"])
        metronome.createJob({ id, run: { cmd: "true", cpus: 0.1, mem: 32, disk: 0 } }, []);
    metronome.startRun("good");
    await launcher.onOffers([offer("a1")]);
    await launcher.onOffers([offer("a2"), offer("a3")]);
    expect(Math.max(...refused)).toBeLessThanOrEqual(2);
    // Nobody waits any more: others shall have them.
    metronome.startDueRuns();
    await launcher.onOffers([offer("a2")]);
    expect(refused.at(-1)).toBe(120);
    metronome.close();
});

// Metronome launches its runs with Marathon's code, which sets the variable. Mesos does not.
test("a run finds the id of its task in MESOS_TASK_ID", async () => {
    const tasks: TaskInfo[] = [];
    const scheduler = {
        acceptOffers: (_ids: unknown, operations: { launch: { task_infos: TaskInfo[] } }[]) =>
            Promise.resolve(void tasks.push(...operations.flatMap(({ launch }) => launch.task_infos))),
    } as unknown as Scheduler;
    const metronome = new Metronome(new MemoryStore());
    metronome.createJob({ id: "job", run: { cmd: "true", cpus: 0.1, mem: 32, disk: 0 } }, []);
    const run = metronome.startRun("job");
    await new JobLauncher(metronome, () => scheduler).onOffers([offer("a1")]);
    metronome.close();
    const value = tasks[0]?.task_id.value;
    expect(value).toContain(run.id);
    expect(tasks[0]?.command?.environment?.variables).toContainEqual({ name: "MESOS_TASK_ID", value });
});
