/** The size of elastic pools comes from the stack's state and from Nova, so every run keeps it, whoever starts the run. */
import * as pulumi from "@pulumi/pulumi";
import { usesLocalBackend } from "../../clients/pulumiProject";
import type { RecordedResource } from "../../clients/pulumiState";
import { readRunContext } from "../../common/runContext";
import { formatNames } from "../../common/wording";
import { encodeFact, type Fact } from "../../provider/facts";
import { PoolCloud } from "../../provider/functions/poolCloud";
import type { SitePlan } from "../../site";
import { readMachines } from "../../site/deployed/machines";
import { PoolMembers } from "../../site/deployed/poolMembers";
import { listRecordedServices } from "../../site/deployed/resources";
import { AppRoom, chooseHostsForApps, listNewInstances, type Room } from "../../site/deployed/roomForApps";
import {
    chooseMembers,
    findAbsentHosts,
    findRecordedHosts,
    listElasticPools,
    listPoolHosts,
    type Membership,
} from "../../site/plan/elastic";
import type { WorkPlan } from "../../site/plan/work";
import { exportOwnState, hasEngine, readOwnResources } from "../shared/ownState";
import { findScope } from "../shared/scope";
import type { PlannedSite } from "../shared/stackFile";
import { readRecorded } from "../shared/stackState";
import { askCloud } from "./askCloud";

/**
 * The members by the state alone.
 *
 * @throws {pulumi.RunError} if the state cannot be read, or the autoscaler could not reach it
 */
export function readMembers(plan: SitePlan): ReadonlySet<string> {
    if (listElasticPools(plan).length === 0) return new Set();
    if (usesLocalBackend())
        throw new pulumi.RunError(
            "elastic pools need a backend that the autoscaler can reach, but this stack is kept in a folder of this machine; nothing was changed\n  fix: move it to a shared backend, such as s3://BUCKET (docs/engine.md)",
        );
    const resources = hasEngine() ? readOwnResources() : exportOwnState();
    if (resources instanceof Error)
        throw new pulumi.RunError(
            `cannot read the size of the elastic pools; nothing was changed\n  ${resources.message}`,
        );

    return chooseMembers(plan, findRecordedHosts(resources, plan), readRunContext().resize);
}

async function askForRoom(recorded: readonly RecordedResource[], parent?: pulumi.Resource): Promise<Room | undefined> {
    const autoscaler = listRecordedServices(recorded).find(({ service }) => service.kind === "autoscaler");
    if (autoscaler === undefined) return undefined;
    const { host, connection, service } = autoscaler;
    const answer: unknown = await pulumi.runtime.invoke(
        "mesos:index:readRoom",
        { host, connection, service },
        { parent },
    );
    const room = (answer as { readonly room?: Room | null }).room ?? undefined;
    if (room === undefined)
        await pulumi.log.warn(
            "the autoscaler has not reported the agents' free capacity, so new instances of apps may find no room",
        );
    return room;
}

async function warn(message: string, fact: Fact): Promise<void> {
    await pulumi.log.warn(message);
    await pulumi.log.debug(encodeFact(fact, message));
}

type Pools = readonly { readonly cloud: PoolCloud; readonly hosts: readonly string[]; readonly run: PoolMembers }[];

const listMembers = (pools: Pools): Set<string> => new Set(pools.flatMap(({ run }) => [...run.members]));

/** A new site is checked as a whole, by the cloud's gate: there, a refusal is a mistake in the stack file. */
async function readPools(
    { plan }: PlannedSite,
    resources: readonly RecordedResource[],
    owner?: pulumi.Resource,
): Promise<Pools> {
    const ask = resources.some(({ type }) => type === "mesos:index:CloudProject")
        ? askCloud(owner)
        : () => Promise.resolve(undefined);
    const before = {
        recorded: findRecordedHosts(resources, plan),
        machines: readMachines(resources, plan.openstack),
        instances: new Map(plan.instances.map((instance) => [instance.host, instance])),
    };
    return Promise.all(
        listElasticPools(plan).map(async (pool) => {
            const cloud = await PoolCloud.read(plan.openstack, pool, resources, ask);
            return { cloud, hosts: listPoolHosts(pool), run: new PoolMembers({ ...before, pool, cloud }) };
        }),
    );
}

async function addMembersForApps(
    site: PlannedSite,
    work: WorkPlan,
    pools: Pools,
    owner?: pulumi.Resource,
): Promise<void> {
    const recorded = readRecorded(findScope(owner));
    const members = listMembers(pools);
    const apps = findAbsentHosts(site.plan, members).size === 0 ? [] : listNewInstances(work, recorded);
    if (apps.length === 0) return;
    const { free = {}, refused: known = [] } = (await askForRoom(recorded, owner)) ?? {};
    const refused = [...known, ...pools.flatMap(({ cloud, hosts }) => hosts.filter((host) => cloud.isRefused(host)))];
    const added = chooseHostsForApps(site, members, apps, { free, refused });
    for (const { run, hosts } of pools) for (const host of added) if (hosts.includes(host)) run.members.add(host);
    if (added.length > 0)
        await pulumi.log.info(
            `adds ${formatNames(added)} to make room for ${formatNames(apps.map(({ name }) => name))}`,
        );
}

async function planRolls(site: PlannedSite, work: WorkPlan, pools: Pools): Promise<void> {
    const rolling = pools.filter(({ run }) => run.listOutdated().length > 0);
    if (rolling.length === 0) return;
    const room = new AppRoom(site, work);
    for (const { run } of rolling) {
        const start = listMembers(pools);
        run.addSuccessors((leaving, joining) => room.listDisplaced(listMembers(pools), leaving, joining).length === 0);
        // Successors are there before the first drain, and those that they succeed until the last.
        const during = new Set([...start, ...run.members]);
        const apps = new Set(run.listOutdated().flatMap((host) => room.listDisplaced(during, host)));
        for (const app of apps)
            await warn(
                `${app} loses instances while machines are replaced, because no other agent has room for them\n  fix: declare a spare host in the pool, with quota for its machine`,
                { kind: "appStops" },
            );
    }
}

async function reviewPools(site: PlannedSite, work: WorkPlan, owner?: pulumi.Resource): Promise<Membership> {
    const pools = await readPools(site, readRecorded(findScope(owner)), owner);
    await addMembersForApps(site, work, pools, owner);
    await planRolls(site, work, pools);
    for (const { cloud, run } of pools) {
        for (const note of run.notes) await pulumi.log.info(note);
        for (const warning of run.warnings) await pulumi.log.warn(warning);
        const limit = cloud.describeLimit(run.members);
        if (limit !== undefined) await warn(limit, { kind: "poolLimit" });
    }
    return { hosts: listMembers(pools), fates: new Map(pools.flatMap(({ run }) => [...run.fates])) };
}

/**
 * Compares the members with the cloud, and adds the hosts that the run's apps and replacements need.
 * @returns undefined if the members of the state stay as they are
 */
export function reviewMembers(
    site: PlannedSite,
    work: WorkPlan,
    owner: pulumi.Resource | undefined,
): Promise<Membership> | undefined {
    const { resize, purpose } = readRunContext();
    const isOrdinary = resize === undefined && (purpose === undefined || purpose === "review");
    if (!isOrdinary || !hasEngine() || listElasticPools(site.plan).length === 0) return undefined;
    return reviewPools(site, work, owner);
}
