/** A site whose builds version 1.4 has deployed as jobs of Metronome moves them to the store. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { MetronomeClient } from "../../clients/metronome/client";
import { parseExport } from "../../clients/pulumiState";
import { asObject } from "../../common/json";
import { recordedDefinition } from "../../site/deployed/state";
import { until } from "../support/until";
import { type Services, startServices } from "./services";
import { shared } from "./shared";
import { labWith, Stack } from "./stack";

const JOB = "builds.daily.lab";
const BUILDS = {
    store: { host: "w1", dir: "/srv/builds", freeMiB: 100 },
    mirror: { sources: { recipes: "file:///srv/upstream/recipes" } },
    builders: {
        lab: { pool: "build", architecture: "slc9_x86-64", sizes: { small: { cpus: 1, memMiB: 256, diskMiB: 1000 } } },
    },
    releases: {
        daily: {
            ...{ builders: ["lab"], size: "small", recipes: { source: "recipes" }, packages: ["hello"] },
            schedule: { cron: "0 1 * * *" },
        },
    },
};

const stack = Stack.deployedLab();
let services: Services;
let metronome: MetronomeClient;

/** Gives the state and Metronome the jobs and the schedule of the released site. */
async function addReleasedJobs(): Promise<void> {
    const text = readFileSync(join(__dirname, "../released/c46d03b/lab/stack-export.json"), "utf8")
        .replaceAll("urn:pulumi:lab::", "urn:pulumi:test::")
        .replaceAll("Stack::pulumi-mesos-lab", "Stack::pulumi-mesos-test")
        .replaceAll("http://10.213.0.12:9000", services.metronome);
    const file = join(stack.dir, "state", ".pulumi", "stacks", "pulumi-mesos", "test.json");
    const state = JSON.parse(stack.readState()) as {
        checkpoint: { latest: { resources: { type: string; provider?: string }[] } };
    };
    const { resources } = state.checkpoint.latest;
    const { provider } = resources.find(({ type }) => type === "mesos:index:HostConfig") ?? {};
    const released = (JSON.parse(text) as { deployment: { resources: { urn: string; type: string }[] } }).deployment;
    const jobUrn = (urn: string): string => urn.replace("MetronomeSchedule", "MetronomeJob");
    for (const resource of released.resources.filter(({ urn }) => /ReleaseBuilder(::|\$.*Metronome)/.test(urn))) {
        const { urn, type } = resource;
        const links = { dependencies: type.endsWith("Schedule") ? [jobUrn(urn)] : [], propertyDependencies: {} };
        resources.push({ ...resource, ...(type.startsWith("mesos:") && { provider, ...links }) });
    }
    writeFileSync(file, JSON.stringify(state));
    for (const resource of parseExport(text).filter(({ urn }) => /ReleaseBuilder\$.*Metronome/.test(urn)))
        if (resource.type.endsWith("Job")) await metronome.createJob(recordedDefinition(resource));
        else await metronome.createSchedule(JOB, asObject(resource.inputs?.["definition"]));
}

const readMetronomeUsers = (): string | undefined =>
    /"values":\["metronome"\]\},"users":\{"values":(\[.*?\])/.exec(stack.readFile("bm1", "/etc/mesos/acls.json"))?.[1];

beforeAll(async () => {
    services = await startServices();
    metronome = new MetronomeClient({ urls: [services.metronome] });
    await addReleasedJobs();
    stack.declare(
        labWith({
            // The only agent of the fake Marathon.
            "hosts w1": { kind: "bareMetal", address: "10.213.0.17", zone: "zone-a" },
            "pools relval hosts": ["bm6", "w1"],
            "frameworks metronome": { roles: ["jobs"] },
            marathon: { existing: { urls: [services.marathon] } },
            metronome: { existing: { urls: [services.metronome] } },
            workloads: { builds: BUILDS },
        }),
    );
});
afterAll(() => {
    services.stop();
    stack.remove();
});

test("the store gets the schedule before Metronome loses it, and Metronome keeps its run and its user to the end", async () => {
    const run = await metronome.startRun(JOB);
    const args = ["-C", stack.dir, "up", "-s", "test", "--yes", "--skip-preview", "--non-interactive"];
    const engine = spawn(shared().pulumi, args, { env: stack.env() });
    const ended = once(engine, "close");
    let text = "";
    for (const stream of [engine.stdout, engine.stderr]) stream.on("data", (data) => (text += String(data)));
    try {
        await until(() => text.includes(`job ${JOB}: waits for its runs to end`) || engine.exitCode !== null, 200_000);
        expect(text).toContain(`job ${JOB}: waits for its runs to end`);
        expect(await metronome.listRuns(JOB)).toMatchObject([{ id: run }]);
        expect(await metronome.listSchedules(JOB)).toEqual([]);
        expect(readMetronomeUsers()).toBe('["task-metronome","mesos-build"]');
        const { jobs } = asObject(JSON.parse(stack.readFile("w1", "/etc/mesos-builds/launcher.json")));
        expect(jobs).toMatchObject({ [JOB]: { schedule: { cron: "0 1 * * *" } } });
        expect(text.search(/MarathonApp \S*store created/)).toBeGreaterThan(0);
        expect(text.search(/MarathonApp \S*store created/)).toBeLessThan(text.search(/MetronomeSchedule \S+ deleting/));
    } finally {
        await metronome.stopRun(JOB, run);
        await ended;
    }
    expect([engine.exitCode, await metronome.listJobs()]).toEqual([0, []]);
    expect(text).toContain("BUILDS_MOVE");
});

test("the next up takes the user from Metronome, and ends the move", () => {
    expect(stack.deploy()).not.toContain("BUILDS_MOVE");
    expect(readMetronomeUsers()).toBe('["task-metronome"]');
    expect(stack.preview("--expect-no-changes")).toMatchObject({ ok: true });
});
