/** The size of elastic pools comes from the stack's state, so every run keeps it, whoever starts the run. */
import * as pulumi from "@pulumi/pulumi";
import { usesLocalBackend } from "../../clients/pulumiProject";
import type { RecordedResource } from "../../clients/pulumiState";
import { readRunContext } from "../../common/runContext";
import { formatNames } from "../../common/wording";
import type { SitePlan } from "../../site";
import { listRecordedServices } from "../../site/change/hostRename";
import { chooseHostsForApps, listNewInstances, type Room } from "../../site/deployed/roomForApps";
import { chooseMembers, findAbsentHosts, findRecordedHosts, listElasticPools } from "../../site/plan/elastic";
import type { WorkPlan } from "../../site/plan/work";
import { exportOwnState, hasEngine, readOwnResources } from "../shared/ownState";
import { findScope } from "../shared/scope";
import type { PlannedSite } from "../shared/stackFile";
import { readRecorded } from "../shared/stackState";

/**
 * The hosts that elastic pools have in this run.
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
            "the autoscaler does not say how full the agents are, so new instances of apps may find no room",
        );
    return room;
}

/**
 * Adds the hosts that the run's apps need.
 * @returns undefined if no pool can grow, or if the run starts no instance
 */
export function addMembersForApps(
    site: PlannedSite,
    work: WorkPlan,
    members: ReadonlySet<string>,
    owner: pulumi.Resource | undefined,
): Promise<ReadonlySet<string>> | undefined {
    const { resize, purpose } = readRunContext();
    const isOrdinary = resize === undefined && (purpose === undefined || purpose === "review");
    if (!isOrdinary || findAbsentHosts(site.plan, members).size === 0) return undefined;
    const recorded = readRecorded(findScope(owner));
    const apps = listNewInstances(work, recorded);
    if (apps.length === 0) return undefined;
    return askForRoom(recorded, owner).then(async (room) => {
        const hosts = chooseHostsForApps(site, members, apps, room);
        if (hosts.length > 0)
            await pulumi.log.info(
                `adds ${formatNames(hosts)} to make room for ${formatNames(apps.map(({ name }) => name))}`,
            );
        return new Set([...members, ...hosts]);
    });
}
