/** `pulumi-mesos why`: why something does not run. */
import { openSsh } from "../../clients/ssh/ssh";
import { firstLine } from "../../common/errors";
import { keepMembers } from "../../site/plan/elastic";
import { schedulerServer } from "../../site/plan/schedulers";
import { listServices } from "../../site/plan/services";
import type { ServerPlan } from "../../site/plan/types";
import { readMembers } from "../autoscale/members";
import { hasColors, UsageError } from "../commandLine";
import { connectBastion } from "../rescue/cloud/connections";
import { PulumiStack } from "../rescue/pulumiStack";
import { requirePlan, type StackLocation } from "../stack";
import { readStackSecrets } from "../stackSecrets";
import { type Answer, exitStatusOf, formatAnswer } from "./answer";
import { planDeclaredWork } from "./declaredWork";
import {
    explainAgent,
    explainDeclaredHost,
    explainScheduledJob,
    explainScheduler,
    explainWork,
    type Surroundings,
} from "./explain";
import { findTarget, type Target, unknownTarget } from "./findTarget";
import { listFrameworks, listHosts, readWorkNames } from "./listTargets";
import { SiteServers } from "./servers";
import type { WhyOptions } from "./verb";
import { locateSite } from "../recordedSite";

async function explainTarget(servers: SiteServers, { kind, name }: Target, around: Surroundings): Promise<Answer> {
    switch (kind) {
        case "app":
        case "pod":
            return explainWork(servers, kind, name, around);
        case "job":
            return explainScheduledJob(servers, name, around);
        case "host": {
            const isDeclared = listServices(servers.access.plan).some(({ host }) => host === name);
            return (isDeclared ? undefined : explainAgent(name, around)) ?? explainDeclaredHost(servers, name, around);
        }
        case "framework":
            return explainScheduler(servers, name, around);
    }
}

/**
 * @param query a name or a part of one
 * @throws {UsageError} when nothing, or more than one thing, has the name
 */
export async function answerQuestion(
    servers: SiteServers,
    query: string,
    kind: Target["kind"] | undefined,
    nowMs: number,
): Promise<Answer> {
    const [mesos, work] = await Promise.all([servers.readMesos(), readWorkNames(servers)]);
    const around = { mesos, nowMs };
    const known = [...work, ...listHosts(servers, mesos), ...listFrameworks(servers, mesos)];
    const targets = known.filter((target) => kind === undefined || target.kind === kind);
    const target = findTarget(query, targets);
    if (target !== undefined) return explainTarget(servers, target, around);
    if (servers.failures.size === 0) throw unknownTarget(query, targets);
    throw new Error(
        `"${query}" is not declared, and not every server could be asked: ${[...servers.failures.values()].join("; ")}`,
    );
}

/** Passwords of Marathon's and Metronome's APIs, by the names of their secrets. Without them, these servers refuse to answer. */
export async function readPasswords(
    { stack, folder, recorded }: StackLocation,
    servers: readonly (ServerPlan | undefined)[],
): Promise<ReadonlyMap<string, string>> {
    const names = servers.flatMap((server) => server?.passwordSecret ?? []);
    if (names.length === 0) return new Map();
    if (recorded !== undefined) return new Map(Object.entries(recorded.secrets));
    try {
        return await new PulumiStack(folder, stack).readSecrets(names);
    } catch (error) {
        process.stderr.write(`continuing without the passwords of the servers: ${firstLine(error)}\n`);
        return new Map();
    }
}

async function connect(location: StackLocation): Promise<SiteServers> {
    const { stack, folder } = location;
    const { plan: declared, site } = requirePlan(location);
    const state = new PulumiStack(folder, stack);
    const members = await readMembers(declared, state);
    const { plan, operator } = readStackSecrets(location, await connectBastion(keepMembers(declared, members), state));
    const marathon = site.marathon && schedulerServer("marathon", site, plan);
    const metronome = site.metronome && schedulerServer("metronome", site, plan);
    const passwords = await readPasswords(location, [marathon, metronome]);
    const work = planDeclaredWork(location, site, declared);
    return new SiteServers({ plan, site, work, operator, passwords, ssh: openSsh }, { marathon, metronome });
}

/** @returns the exit status */
export async function showAnswer(query: string, { kind, json, ...options }: WhyOptions): Promise<number> {
    if (query === "") throw new UsageError("give a name, such as /shop/web");
    const wantedKind = kind === "agent" ? "host" : kind;
    const servers = await connect(await locateSite(options));
    const answer = await answerQuestion(servers, query, wantedKind, Date.now());
    // If Marathon or Metronome could not be read, the answer says so where it matters.
    const mastersFailure = servers.failures.get("Mesos");
    if (mastersFailure !== undefined) process.stderr.write(`continuing without Mesos: ${mastersFailure}\n`);
    process.stdout.write(`${json ? JSON.stringify(answer, undefined, 2) : formatAnswer(answer, hasColors())}\n`);
    return exitStatusOf(answer);
}
