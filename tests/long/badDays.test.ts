/**
 * Random sequences of ordinary changes and faults. After each step no volume has lost its data and no two servers have led at once, and
 * when the fault is gone, one `up` converges.
 *
 * `PULUMI_MESOS_SEED` chooses another sequence, and `PULUMI_MESOS_RUNS` its length. A step's name has all that it does.
 */
import fc from "fast-check";
import { ChangingSite, consentToReplace } from "../e2e/support/changingSite";
import { lab, on, powerOn } from "../e2e/support/hosts";
import { killEngine } from "../e2e/support/interrupt";
import { failingUp, refusedPreview, startUp, up, upWith } from "../e2e/support/stack";
import { pause } from "../e2e/support/steps";
import { tryVerb } from "../e2e/support/verbs";
import { countRuns } from "../support/searches";

const SEED = Number(process.env["PULUMI_MESOS_SEED"] ?? 1);

const site = new ChangingSite();
/** An agent whose disk can be filled. */
let smallHost: string;

const changes = {
    "a pool": () => site.declare({ gcDelayHours: site.settings.gcDelayHours + 1 }),
    "an app": () => site.declare({ version: `v${Number(site.settings.version.slice(1)) + 1}` }),
    "a job": () => site.declare({ hasJob: !site.settings.hasJob }),
    "the masters": () => site.declare({ maxCompletedFrameworks: site.settings.maxCompletedFrameworks + 1 }),
    "the agents' secret": () => site.declare({ secretsGeneration: site.settings.secretsGeneration + 1 }),
};

interface Step {
    readonly change: keyof typeof changes;
    /** Selects a host, or a moment. */
    readonly choice: number;
}

const pick = (hosts: readonly string[], { choice }: Step): string => hosts[choice % hosts.length] ?? "";
const changesMasters = ({ change }: Step): boolean => change === "the masters" || change === "the agents' secret";

/** The change is made while a host is away. Only a quorum that lacks a member may refuse it. */
async function changeWithout(host: string, way: "power-cut" | "partition", step: Step): Promise<void> {
    await lab(way, host);
    try {
        changes[step.change]();
        const isMetronomeAway = host === site.servers[2] && step.change === "a job";
        if (site.servers.includes(host) && changesMasters(step))
            expect(await refusedPreview()).toContain(`${host}: preflight`);
        else if (isMetronomeAway) expect(await failingUp()).toContain("Metronome");
        else await up("--refresh");
    } finally {
        await (way === "partition" ? lab("heal", host) : powerOn(host));
    }
}

const faults: Record<string, (step: Step) => Promise<void>> = {
    "no fault": ({ change }) => Promise.resolve(changes[change]()),
    "an agent's power is cut": (step) => changeWithout(pick(site.agents, step), "power-cut", step),
    "an agent is cut off": (step) => changeWithout(pick(site.agents, step), "partition", step),
    "a server's power is cut": (step) => changeWithout(pick(site.servers, step), "power-cut", step),
    "a server is cut off": (step) => changeWithout(pick(site.servers, step), "partition", step),

    async "a disk is full"({ change }) {
        await lab("fill-disk", smallHost);
        try {
            changes[change]();
            changes["a pool"]();
            expect(await failingUp()).toMatch(new RegExp(`${smallHost}: .*free some space`));
        } finally {
            await lab("free-disk", smallHost);
        }
    },

    async "up is killed"({ change, choice }) {
        changes[change]();
        changes["a pool"]();
        const running = startUp();
        await running.says(/ updating /);
        await pause((choice % 8) * 1000);
        killEngine();
        await running.ended;
    },

    async "an app's new version is broken"({ change }) {
        changes[change]();
        const { version } = site.settings;
        site.declare({ version: "broken" });
        try {
            expect(await failingUp()).toContain("/e2e/web");
        } finally {
            site.declare({ version });
        }
    },

    async "a lost server is replaced, and comes back"(step) {
        const lost = pick(site.servers.slice(1), step);
        const tasks = await site.listTasks();
        await lab("power-cut", lost);
        await site.declareSuccessor(lost);
        // If the host had the only Metronome, the preview and the update each wait 90 s for a new leader.
        await upWith({ env: consentToReplace(lost), timeoutSec: 900 }, "--refresh");
        await powerOn(lost);
        await pause(15_000);
        expect(await site.countMasterNodes()).toEqual({ candidates: 3, replicas: 3 });
        expect(await site.listTasks()).toEqual(tasks);
        await lab("remove", lost);
        changes[step.change]();
    },

    async "a host is rebooted"(step) {
        const host = pick([...site.servers, ...site.agents], step);
        await on(host, "touch /run/before-the-reboot");
        expect(await tryVerb("reboot", host)).toMatchObject({ code: 0 });
        expect(await on(host, "ls /run")).not.toContain("before-the-reboot");
        changes[step.change]();
    },
};

const FAULTS = Object.keys(faults);

/** In rounds, each of which has every fault once. */
function planSteps(count: number) {
    const { length } = FAULTS;
    const rounds = fc.sample(fc.shuffledSubarray(FAULTS, { minLength: length }), {
        seed: SEED,
        numRuns: Math.ceil(count / length),
    });
    const step = fc.record({
        change: fc.constantFrom(...(Object.keys(changes) as Step["change"][])),
        choice: fc.nat(83),
    });
    return fc
        .sample(fc.noBias(step), { seed: SEED, numRuns: count })
        .map((one, index) => ({ ...one, fault: rounds.flat()[index] ?? "" }));
}

beforeAll(async () => {
    smallHost = await site.addHost("--disk", "1800M");
    site.agents.push(smallHost);
    await site.start();
    await site.waitUntilWorking();
});

test.each(planSteps(countRuns(4, 6 * FAULTS.length)))(
    `step $# of seed ${SEED}: $fault, with a change of $change (choice $choice)`,
    async (step) => {
        const twoLeaders = await site.findTwoLeaders(async () => {
            await faults[step.fault]?.(step);
            await site.expectConverged();
        });
        expect(twoLeaders).toEqual([]);
    },
);
