/** What clients see when a host or a zone is lost. `PULUMI_MESOS_SEED` chooses other hosts, and `PULUMI_MESOS_RUNS` their number. */
import { leadingMaster } from "../e2e/support/endpoints";
import { addressOf, AGENTS, lab, powerOn, QUORUM } from "../e2e/support/hosts";
import { NEW_AGENT, readLastRun } from "../e2e/support/redundantSite";
import { healthy } from "../e2e/support/site";
import { upWith } from "../e2e/support/stack";
import { asProgram, startFrom } from "../e2e/support/startingPoints";
import { eventually, pause, tell } from "../e2e/support/steps";
import { mustVerb } from "../e2e/support/verbs";
import { countRuns } from "../support/searches";
import { below, chance } from "../unit/clients/scheduler/random";
import {
    addNewAgent,
    ALL_AGENTS,
    expectEveryResultOnce,
    readProblems,
    startServing,
    underClients,
    waitForVersion,
    waitUntil,
    writeNextVersion,
} from "./availability/site";

startFrom(asProgram());

/** The app `web` gets a new version at once. The app `steady` shows when Marathon replaces instances by itself. */
async function expectSurvival(
    loss: "power-cut" | "partition",
    hosts: readonly string[],
    backSec: number,
    cause: RegExp,
): Promise<void> {
    let lostAt = 0;
    try {
        const { failures } = await underClients(async (clients) => {
            // A power cut begins like that too, but the lab then takes a while to end the processes.
            await Promise.all(hosts.map((host) => lab("partition", host)));
            lostAt = Date.now();
            clients.lostAddresses = hosts.map(addressOf);
            await Promise.all(hosts.map((host) => lab(loss, host)));
            const timed = async (what: string, work: Promise<unknown>): Promise<number> => {
                await work;
                const sec = Math.round((Date.now() - lostAt) / 1000);
                tell(`${what} after ${sec} s`);
                return sec;
            };
            await pause(10_000);
            writeNextVersion();
            const steps = [
                timed(
                    "all instances serve",
                    waitUntil(
                        "all instances are back",
                        backSec,
                        async () => (await clients.listServing("steady")).length === 3,
                    ),
                ),
                timed("up has ended", upWith({ timeoutSec: backSec + 120 })),
                timed("the new version is served", waitForVersion(clients, backSec + 120)),
                timed(
                    "the job has run",
                    waitUntil("the job runs", 240, async () => (await readLastRun()) > lostAt + 10_000),
                ),
                timed(
                    "status names the cause",
                    eventually("status names the cause", async () => cause.exec(await readProblems()) ?? undefined, {
                        timeoutSec: 120,
                        everyMs: 10_000,
                    }),
                ),
            ];
            await Promise.allSettled(steps);
            const [servingSec] = await Promise.all(steps);
            expect(servingSec).toBeLessThanOrEqual(backSec);
        });
        tell(`the last failure began after ${(Math.max(lostAt, ...failures.map(({ at }) => at)) - lostAt) / 1000} s`);
        expect(failures.filter(({ at }) => at > lostAt + 10_000)).toEqual([]);
    } finally {
        await Promise.all(hosts.map((host) => (loss === "partition" ? lab("heal", host) : powerOn(host))));
        await healthy(ALL_AGENTS);
        let problems = "";
        const isWell = async (): Promise<true | undefined> => {
            problems = await readProblems();
            // Metronome may have sent a run to the lost agent. This is the step in docs/on-call.md.
            if (/job tick: \d+ runs? lost/.test(problems)) await mustVerb("run", "tick", "--cancel");
            return problems === "" || undefined;
        };
        await eventually("the site has no problem", isWell, { timeoutSec: 180, everyMs: 5000 }, () => problems);
    }
}

/** Every host in both ways. Servers and agents alternate, and so do the ways, so that a sample of two has one of each. */
function planLosses() {
    const first = below(chance(Number(process.env["PULUMI_MESOS_SEED"] ?? 1)), 12);
    const rotate = (hosts: readonly string[]) => hosts.map((_, index) => hosts[(first + index) % hosts.length] ?? "");
    const servers = rotate(QUORUM);
    const hosts = rotate(ALL_AGENTS).flatMap((agent, index) => [agent, ...servers.slice(index, index + 1)]);
    return [...hosts, ...hosts].map((host, index) => ({
        host,
        loss: (first + index) % 2 === 0 ? ("power-cut" as const) : ("partition" as const),
    }));
}

beforeAll(async () => {
    await lab("add", NEW_AGENT);
    await startServing(addNewAgent);
});

test.each(planLosses().slice(0, countRuns(2)))("$loss of $host", ({ loss, host }) =>
    expectSurvival(loss, [host], 180, new RegExp(`\\b${host}\\b`)),
);

test("power cut of the leading master's zone", async () => {
    // Without zone-a, two agents would be left for an app that asks for three.
    if ((await leadingMaster()) === QUORUM[0]) {
        await mustVerb("reboot", QUORUM[0]);
        await waitUntil("the site has no problem", 180, async () => (await readProblems()) === "");
    }
    const hosts = (await leadingMaster()) === QUORUM[1] ? [QUORUM[1], AGENTS[1]] : [QUORUM[2], AGENTS[2]];
    await expectSurvival("power-cut", hosts, 13 * 60, /has not registered with the new leader/);
});

test("the production ends with every result once", expectEveryResultOnce);
