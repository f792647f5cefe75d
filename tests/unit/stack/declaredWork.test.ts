import type { WorkPlan } from "../../../site";
import { findDifferences, findJobDifferences } from "../../../stack/declaredWork";
import { app } from "../operations/diagnose/answers";

const facts = { role: "services", features: [] };
const declared = { id: "/shop/web", cmd: "serve", cpus: 8, mem: 1024, instances: 3, env: { KEY: "@@secret:key@@" } };
const item = (definition: object) => ({ kind: "app", id: "/shop/web", definition }) as unknown as WorkPlan["items"][0];

test("an app differs in what was changed on the server, but not in defaults, ports and secrets", () => {
    const live = app({ env: { KEY: "s3cret" }, tasksRunning: 3 });
    expect(findDifferences(item(declared), live, facts)).toEqual([]);
    expect(findDifferences(item({ ...declared, instances: 4 }), live, facts)).toEqual(["instances"]);
    expect(findDifferences(undefined, live, facts)).toEqual([]);
});

test("a job differs in its definition, not in its schedule, runs and history", () => {
    const live = {
        id: "nightly",
        dependencies: [],
        labels: {},
        run: {
            ...{
                cpus: 1,
                mem: 2048,
                disk: 0,
                gpus: 0,
                cmd: "make",
                env: {},
                placement: { constraints: [] },
                artifacts: [],
            },
            ...{ maxLaunchDelay: 3600, volumes: [], restart: { policy: "NEVER" }, secrets: {}, networks: [] },
        },
        schedules: [{ id: "night", cron: "0 2 * * *", enabled: true }],
        activeRuns: [],
        history: { successCount: 1 },
    };
    const job = (mem: number) =>
        ({
            name: "nightly",
            definition: { id: "nightly", run: { cmd: "make", cpus: 1, mem, disk: 0 } },
        }) as unknown as WorkPlan["jobs"][0];
    expect(findJobDifferences(job(2048), live)).toEqual([]);
    expect(findJobDifferences(job(4096), live)).toEqual(["run.mem"]);
});
