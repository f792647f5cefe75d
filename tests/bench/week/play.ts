/** Plays one week against the master on the loopback interface: `play SCENARIO.json RESULT.json`. */
import { readFileSync, writeFileSync } from "node:fs";
import { groupBy } from "../../../common/groupBy";
import { Surveyor } from "../../../programs/sharing/survey";
import { readConfig, rolesOf } from "../../../workloads/workQueue/program/settings";
import { WorkerTracker } from "../../../workloads/workQueue/program/workerTracker";
import type { AgentShape } from "./agents";
import { Allocator, MARKER } from "./allocator";
import { createRandom, DRAIN, listCampaigns, listRequests, SMALL_JOB, WEEK } from "./load";
import { OtherWork } from "./others";
import { Tally } from "./tally";
import { toMs, Workers } from "./workers";

type Amounts = { readonly cpus?: number; readonly memMiB?: number };

export interface Scenario {
    readonly seed: number;
    readonly jobSec: number;
    /** If false, workers get no notices, and a drain kills them at once. */
    readonly yields: boolean;
    readonly agents: readonly AgentShape[];
    readonly quotas: Readonly<Record<string, { readonly guarantees?: Amounts; readonly limits?: Amounts }>>;
    readonly weights: Readonly<Record<string, number>>;
    readonly drain: { readonly maxUnavailable: number; readonly drainGraceSec: number };
    /** Of the Work Queue framework. */
    readonly settings: object;
}

/** A worker that ends within a step idles until the next one, which counts against the result. */
const STEP_SEC = 120;
/** While work has begun to wait. */
const SHORT_STEP_SEC = 15;
const WATCHED_SEC = 300;
/** When refused offers come again. A site's refusals end sooner. */
const REFUSAL_SEC = 1800;
const MAX_ROUNDS = 10;

const [scenarioFile = "", resultFile = ""] = process.argv.slice(2);
const scenario = JSON.parse(readFileSync(scenarioFile, "utf8")) as Scenario;
const random = createRandom(scenario.seed);
const requests = listRequests(random);
const config = readConfig(JSON.stringify(scenario.settings));
const tracker = new WorkerTracker(config);
const tally = new Tally();
let nowSec = 0;
const roles = [...new Set([...rolesOf(config), ...requests.map(({ role }) => role)])];
const allocator = new Allocator(scenario.agents, roles, (status) => tracker.updateTask(status, toMs(nowSec)));
const others = new OtherWork(requests, allocator, tally);
const workers = new Workers(listCampaigns(scenario.jobSec), { config, tracker, allocator, tally, random });
const surveyor = new Surveyor({
    readMaster: (path) => allocator.operator.readPath(path),
    readsRoles: true,
    queues: [{ title: "others", read: () => Promise.resolve(others.listWaiting()) }],
    agentKinds: [],
});

async function setQuotas(): Promise<void> {
    const toQuantities = ({ cpus, memMiB }: Amounts = {}): object => ({
        cpus: cpus && { value: cpus },
        mem: memMiB && { value: memMiB },
    });
    const quotas = Object.entries(scenario.quotas).map(([role, { guarantees, limits }]) => ({
        role,
        guarantees: toQuantities(guarantees),
        limits: toQuantities(limits),
    }));
    const marker = { role: MARKER.role, limits: toQuantities(MARKER) };
    const weights = Object.entries(scenario.weights).map(([role, weight]) => ({ role, weight }));
    await allocator.operator.callOperatorApi("UPDATE_QUOTA", { update_quota: { quota_configs: [...quotas, marker] } });
    await allocator.operator.callOperatorApi("UPDATE_WEIGHTS", { update_weights: { weight_infos: weights } });
}

const undrained = scenario.agents.filter(({ pool }) => pool === DRAIN.pool).map(({ hostname }) => hostname);
const wave = new Map<string, { readonly phase: "closed" | "away"; readonly untilSec: number }>();

/** As `reboot` takes a pool: in waves. */
async function advanceDrain(): Promise<void> {
    const { maxUnavailable, drainGraceSec } = scenario.drain;
    const idOf = (host: string): string => allocator.agents.get(host)?.id ?? "";
    for (const host of nowSec >= DRAIN.atSec && wave.size === 0 ? undrained.splice(0, maxUnavailable) : []) {
        await allocator.operator.deactivateAgent(idOf(host));
        wave.set(host, { phase: "closed", untilSec: nowSec + (scenario.yields ? drainGraceSec : 0) });
    }
    for (const [host, { phase, untilSec }] of wave) {
        const here = [...workers.running.values()].filter((worker) => worker.host === host);
        if (phase === "away" && nowSec >= untilSec) {
            await allocator.operator.reactivateAgent(idOf(host));
            wave.delete(host);
        } else if (phase === "closed" && (nowSec >= untilSec || (here.length === 0 && !others.hasBuildOn(host)))) {
            here.forEach((worker) => workers.kill(worker, "drain", nowSec));
            others.killOn(host, nowSec);
            wave.set(host, { phase: "away", untilSec: nowSec + DRAIN.awaySec });
        }
    }
}

const listWantingRoles = (): Set<string> =>
    new Set([...tracker.missing, ...others.waiting.keys()].map(({ role }) => role));

/** Until every role that wants room has been offered what is free. */
async function allocate(endsRefusals: boolean): Promise<void> {
    for (let round = 0; round < MAX_ROUNDS; round++) {
        const wanting = listWantingRoles();
        const calls = [tracker.nextOfferCalls(toMs(nowSec)), others.nextOfferCalls(toMs(nowSec))];
        const revive = [
            ...new Set([...calls.flatMap((call) => call.revive), ...(endsRefusals && round === 0 ? wanting : [])]),
        ];
        const count = await allocator.allocate(
            { suppress: calls.flatMap((call) => call.suppress), revive },
            (offers) => [
                ...workers.answerOffers(
                    offers.filter((offer) => rolesOf(config).includes(offer.allocation_info?.role ?? "")),
                    nowSec,
                ),
                ...offers.flatMap((offer) => others.answerOffer(offer, nowSec)),
            ],
        );
        if (count === 0 || wanting.size < 2) return;
    }
}

function takeSample(lengthSec: number): void {
    const cores: Record<string, number> = {};
    for (const { project } of workers.running.values())
        cores[project.project] = (cores[project.project] ?? 0) + project.size.cores;
    for (const { request } of others.tasks) cores[request.role] = (cores[request.role] ?? 0) + request.size.cpus;
    const byHost = groupBy([...others.tasks], ({ host }) => host);
    const countJobs = (agent: AgentShape): number => {
        const left = (key: "cpus" | "memMiB"): number =>
            (byHost.get(agent.hostname) ?? []).reduce((rest, { request }) => rest - request.size[key], agent[key]);
        return Math.floor(Math.min(left("cpus"), left("memMiB") / SMALL_JOB.memMiB));
    };
    const usable = scenario.agents.filter(({ role, hostname }) => role === "*" && wave.get(hostname)?.phase !== "away");
    tally.samples.push({
        atSec: nowSec,
        lengthSec,
        cores,
        possibleCores: usable.reduce((sum, agent) => sum + countJobs(agent), 0),
    });
}

function chooseStepSec(): number {
    const arrivals = [
        ...others.waiting.keys(),
        ...others.coming.slice(0, 1),
        ...workers.projects.filter(({ hasBegun }) => !hasBegun),
    ];
    const steps = arrivals
        .filter(({ atSec }) => nowSec - atSec < WATCHED_SEC)
        .map(({ atSec }) => Math.max(SHORT_STEP_SEC, atSec - nowSec));
    return Math.min(STEP_SEC, WEEK - nowSec, ...steps);
}

async function play(): Promise<void> {
    await allocator.registerAgents();
    await setQuotas();
    await allocator.subscribe();
    for (let stepSec = STEP_SEC; nowSec < WEEK; nowSec += stepSec) {
        workers.advance(nowSec);
        others.advance(nowSec);
        await advanceDrain();
        await allocator.settle();
        const nowMs = toMs(nowSec);
        tracker.setBacklogs(workers.listBacklogs(nowSec), nowMs);
        await allocate(nowSec % REFUSAL_SEC < stepSec);
        const notices = scenario.yields
            ? tracker.review(await surveyor.survey(nowMs), tracker.listOccupants(nowMs), nowMs)
            : [];
        for (const notice of notices) workers.follow(notice, nowSec);
        stepSec = chooseStepSec();
        takeSample(stepSec);
    }
    workers.advance(WEEK);
    for (const worker of workers.running.values()) workers.countWork(worker, WEEK);
    for (const { atSec } of workers.projects.filter(
        ({ hasBegun, project }) => !hasBegun && project.startsWith("validation"),
    ))
        tally.addWait("validation", WEEK - atSec);
    writeFileSync(resultFile, JSON.stringify(tally));
}

void play().then(() => process.exit(0));
