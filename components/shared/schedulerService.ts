import * as pulumi from "@pulumi/pulumi";
import { programDigest } from "../../common/programMark";
import type { HostConfigArgs } from "../../provider/sdk";
import type { HostSpec, LoginPlan, SchedulerPlan } from "../../site/plan/types";
import type { IMesosMasters } from "../mesos/masters";
import type { IZooKeeperEnsemble } from "../zookeeper/ensemble";
import { createStateOwner } from "../zookeeper/stateOwner";
import { findLeavingMembers } from "./departures";
import { createHostConfig, hostDependencies, type SiteContext } from "./serviceHost";

/** A Marathon or Metronome that can run apps or jobs, managed by this stack or not. */
export interface IScheduler {
    /** Resources that must exist before the first app or job; empty for a server that this stack does not manage. */
    readonly ready: readonly pulumi.Resource[];
}

export interface SchedulerServiceArgs extends Pick<SchedulerPlan, "kind" | "members" | "login" | "stateOwner"> {
    readonly zookeeper: IZooKeeperEnsemble;
    readonly masters: IMesosMasters;
    /** Further resources that must exist before the service starts. @default - none */
    readonly after?: readonly pulumi.Resource[];
    readonly site: SiteContext;
}

/**
 * Registers a Mesos framework on several hosts: Marathon, Metronome or one of the site's own. The servers share their state in
 * ZooKeeper. They are restarted one at a time, the leader last.
 */
export function createScheduler(
    parent: pulumi.Resource,
    { kind, members, login, stateOwner, zookeeper, masters, site, after = [] }: SchedulerServiceArgs,
): IScheduler {
    const dependsOn = [...after, ...zookeeper.ready, ...masters.ready, ...hostDependencies(members, site)];
    if (zookeeper.root !== undefined) dependsOn.push(zookeeper.root);
    const hasDriver = kind === "marathon" || kind === "metronome";
    const kindArgs = {
        driver: hasDriver ? programDigest("programs/driver/mesos-http-driver.jar") : undefined,
        stateOwner: credentialArgs(stateOwner, site),
        login: login && credentialArgs(login, site),
        leaving: login && findLeavingMembers(members, parent),
    };
    const ready = members.map((member) =>
        createHostConfig(member, site, { parent, dependsOn }, { ...kindArgs, service: serviceArgs(member, site) }),
    );
    const service = members[0]?.service;
    if (site.plan.renewsSecrets === true && service !== undefined && "zookeeper" in service)
        createStateOwner(kind, { ...service.zookeeper, ...stateOwner }, members, site, { parent, dependsOn: ready });
    return { ready };
}

/** A framework of the site's own. */
export abstract class SchedulerService extends pulumi.ComponentResource implements IScheduler {
    public readonly ready: readonly pulumi.Resource[];

    protected constructor(
        type: string,
        name: string,
        args: SchedulerServiceArgs,
        opts?: pulumi.ComponentResourceOptions,
    ) {
        super(type, name, {}, opts);
        this.ready = createScheduler(this, args).ready;
        this.registerOutputs({});
    }
}

function credentialArgs({ user, secret }: LoginPlan, { secrets }: SiteContext): HostConfigArgs["login"] {
    return { principal: user, secret: secrets.value(secret) };
}

/** The service with the certificates of the site's own authority in place of their mark. */
function serviceArgs({ service }: HostSpec, { secrets }: SiteContext): HostConfigArgs["service"] {
    const ca = "tls" in service ? service.tls?.ca : undefined;
    return ca === undefined ? service : { ...service, tls: { ca: secrets.fillText(ca) } };
}
