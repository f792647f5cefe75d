/** A production and the build store move from a live host and from a dead one, which then returns. The tests build on each other. */
import { schedulerSource } from "../../lab/schedulers";
import type { Status } from "../../workloads/campaigns/program/api";
import { addressOf, AGENTS, lab, on, powerOn, QUORUM, tryOn } from "../e2e/support/hosts";
import { setUpStore } from "../e2e/support/shop";
import { declare, failingUp, preview, refusedPreview, up, upAtOnce } from "../e2e/support/stack";
import { asProgram, startFrom } from "../e2e/support/startingPoints";
import { eventually } from "../e2e/support/steps";
import { mustVerb, tryVerb } from "../e2e/support/verbs";
import { addWork } from "../e2e/support/workqueue";

startFrom(asProgram());

const [FIRST, SECOND, THIRD] = AGENTS;
const UNIT = "mesos-campaign-production-pilot";
const RUN = "/var/lib/mesos-campaign/production-pilot/current";
const STORE_DIR = "/srv/builds";
/** It runs until the suite ends. */
const JOBS = 10_000;

let backup: object;

function declareOn(host: string, isSaved = true): void {
    declare((site) => {
        addWork(site, 0, 3);
        const { workQueue } = site["workloads"] as { workQueue: object };
        const command = "sleep 3; echo {seed} $(date +%s.%N) >{output}";
        const pilot = { host, jobs: JOBS, eventsPerJob: 1, seed: 1, command, resources: { memMiB: 80, diskMiB: 200 } };
        const sizes = { small: { cpus: 0.5, memMiB: 256, diskMiB: 300 } };
        const builds = {
            store: { host, dir: STORE_DIR, freeMiB: 50, memMiB: 160 },
            releases: {
                one: {
                    builders: ["here"],
                    size: "small",
                    recipes: { source: "recipes", ref: "main" },
                    packages: ["a"],
                },
            },
            mirror: { sources: { recipes: "file:///srv/recipes" } },
            builders: { here: { pool: "build", architecture: "slc9_x86-64", sizes } },
        };
        Object.assign(site, {
            marathon: { members: [QUORUM[0]], ...schedulerSource("marathon") },
            // Otherwise the workers could take the room of the store while it moves.
            workloads: {
                workQueue: { ...workQueue, filling: { roles: ["workqueue"] } },
                builds,
                productions: { pilot },
            },
            backup: isSaved ? backup : { ...backup, data: {}, exclude: ["productions"] },
        });
    });
}

const waitForJobs = (host: string, least: number): Promise<Status> =>
    eventually(
        `${least} jobs are done on ${host}`,
        async () => {
            const answer = await fetch(`http://${addressOf(host)}:9180/status.json`).catch(() => undefined);
            const status = (await answer?.json()) as Status | undefined;
            return status !== undefined && status.tasks.done >= least ? status : undefined;
        },
        { timeoutSec: 600, everyMs: 1000 },
    );

/** Each job's result has the time at which it ran, so one that has run again differs. */
const readResults = async (host: string): Promise<string[]> =>
    (await on(host, `cat ${RUN}/results/*`)).trim().split("\n");
const isActive = async (host: string): Promise<boolean> =>
    (await tryOn(host, `systemctl -q is-active ${UNIT}`)).code === 0;

test("from a live host, the data comes along and its backups go on", async () => {
    backup = await setUpStore({ mc: { workload: "productions" } });
    declareOn(FIRST);
    await upAtOnce();
    await waitForJobs(FIRST, 3);
    await on(FIRST, `echo saved >${STORE_DIR}/note`);
    await mustVerb("backup");
    await waitForJobs(FIRST, 12);
    await on(FIRST, `echo unsaved >>${STORE_DIR}/note`);
    const before = await readResults(FIRST);

    declareOn(SECOND);
    expect(await preview()).toContain(`is copied from ${FIRST} to ${SECOND}`);
    expect(await upAtOnce()).not.toContain("was scaled");
    expect(await readResults(SECOND)).toEqual(expect.arrayContaining(before));
    expect([await on(SECOND, `cat ${STORE_DIR}/note`), await isActive(FIRST)]).toEqual(["saved\nunsaved\n", false]);
    await waitForJobs(SECOND, before.length + 6);
    expect(await mustVerb("backup")).not.toContain("saved separately");
    await up("--expect-no-changes");
});

test("from a dead host, it comes from the last snapshot, and never starts empty unasked", async () => {
    const saved = await readResults(SECOND);
    await mustVerb("backup");
    await on(SECOND, `echo lost >>${STORE_DIR}/note`);
    await lab("power-cut", SECOND);
    const stopped = `stopped; its host ${SECOND} is down`;
    await eventually(
        "status names the stopped work",
        async () => ((await tryVerb("status")).text.includes(stopped) ? true : undefined),
        { timeoutSec: 120 },
    );
    const { text } = await tryVerb("why", SECOND);
    for (const field of ["productions.pilot", "builds.store"])
        expect(text).toContain(`name another host in \`workloads.${field}.host\``);

    declareOn(THIRD, false);
    expect(await refusedPreview()).toContain(`lab:empty:productions.pilot@${THIRD}`);
    expect(await failingUp()).toContain("would start empty");

    declareOn(THIRD);
    expect(await preview()).toMatch(new RegExp(`${SECOND} does not answer, so ${THIRD} gets its snapshot of 20.* ago`));
    expect(await upAtOnce()).toMatch(new RegExp(`${SECOND}: the removal of .*pilot stays pending`));
    expect(await readResults(THIRD)).toEqual(expect.arrayContaining(saved));
    expect(await on(THIRD, `cat ${STORE_DIR}/note`)).toBe("saved\nunsaved\n");
    await waitForJobs(THIRD, saved.length + 6);
});

test("the dead host returns, computes nothing, is named, and is cleaned by the next up", async () => {
    await powerOn(SECOND);
    const left = await readResults(SECOND);
    await eventually("status names it", async () =>
        (await tryVerb("status")).text.includes(`${SECOND} is back and still has`) ? true : undefined,
    );
    await waitForJobs(THIRD, (await readResults(THIRD)).length + 20);
    expect([await isActive(SECOND), await readResults(SECOND)]).toEqual([false, left]);
    expect(await upAtOnce()).toContain(`${SECOND} has returned: `);
    // As an agent, it keeps the password for the production's workers.
    expect(
        await on(SECOND, `find /etc ! -type d -path '*production-pilot*'; systemctl -qa list-units '${UNIT}*'`),
    ).toBe("/etc/mesos-workers/production-pilot.password\n");
    await up("--expect-no-changes");
    expect((await tryVerb("status")).text).not.toContain("is back");
});
