/** The resource of a service on a host, from its plan. */
import * as pulumi from "@pulumi/pulumi";
import { packInputs } from "../../provider/packedInputs";
import { type ConnectionArgs, HostConfig, type HostConfigArgs, type ServerArgs } from "../../provider/sdk";
import type { Departures } from "../../site/deployed/departures";
import { isEstablished } from "../../site/deployed/established";
import { findStateSecret } from "../../site/deployed/leaving";
import type { DeployedPackages } from "../../site/deployed/packages";
import { principalSecret } from "../../site/plan/principals";
import type { HostSpec, SitePlan } from "../../site/plan/types";
import { resourcePrefix, serviceKinds } from "../../site/serviceKinds";
import { connectionThrough, type IHost } from "./host";
import { hasEngine } from "./ownState";
import { protectIf } from "./protection";
import { findScope, scopedName } from "./scope";
import type { SiteSecrets } from "./secrets";
import { readRecorded } from "./stackState";
import type { Turns } from "./turns";
import { declaredDeployment } from "./volumeGuard";

/** What all services of a site share. */
export interface SiteContext {
    readonly plan: Pick<SitePlan, "cluster" | "confirm" | "operator" | "renewsSecrets" | "pages"> & {
        readonly masters: Pick<SitePlan["masters"], "tls">;
    };
    readonly secrets: SiteSecrets;
    /** @default - the site has none */
    readonly marathon?: ServerArgs;
    /** @default - none */
    readonly departures?: Departures | undefined;
    /** @default - new hosts get the newest versions */
    readonly packages?: Pick<DeployedPackages, "findSiteVersions">;
    /** By name. Hosts that are missing here are registered ones. */
    readonly hosts: ReadonlyMap<string, IHost>;
    /**
     * Resolves when the clouds have been checked, and rejects if one cannot provide what is planned.
     * @default - the site has no virtual machines
     */
    readonly gate?: Promise<void>;
    /** Some of its addresses are placeholders, and a text with one becomes unknown as a whole. @default false */
    readonly lacksAddresses?: boolean;
    /** Order in which virtual machines are replaced. @default - the site has none */
    readonly turns?: Turns;
    /** The hosts' own rules, by host, once they admit every host of the site. @default - there are none */
    readonly firewalls?: Promise<ReadonlyMap<string, pulumi.Resource>> | undefined;
    /** The site's own scripts, which run before services are configured. @default - there are none */
    readonly setup?: {
        stepsOf(host: string): readonly pulumi.Resource[];
        /** True if one of the host's steps is pending. Rejects if it must not be. */
        isPending(host: string): pulumi.Output<true | undefined> | undefined;
        listRecords(host: string): HostConfigArgs["setupSteps"];
    };
}

/** Inputs that only some kinds of service have. */
export type ServiceKindArgs = Partial<
    Pick<HostConfigArgs, "driver" | "login" | "marathon" | "stateOwner" | "service" | "leaving">
>;

let isPacking = false;

/** Only for the package's own program. In others, transforms and `ignoreChanges` may refer to the inputs; so may mocks. */
export function packHostInputs(): void {
    isPacking = hasEngine();
}

/**
 * Registers one service on one host.
 *
 * @param spec the plan of the service
 * @param site what all services share
 * @param opts `parent`, and the resources that must exist first
 * @param kindArgs inputs that only this kind of service has
 */
export function createHostConfig(
    spec: HostSpec,
    site: SiteContext,
    opts: { parent: pulumi.Resource; dependsOn: readonly pulumi.Resource[] },
    kindArgs: ServiceKindArgs = {},
): HostConfig {
    declaredDeployment(opts.parent).services.push(spec);
    const { protect, ...args } = spec;
    const { cluster } = site.plan;
    const { testTasks } = spec.rollout;
    const dependencies = [...hostDependencies([spec], site), ...opts.dependsOn];
    const pool = spec.service.kind === "mesosAgent" ? spec.service.pool : undefined;
    const inputs: HostConfigArgs = {
        ...args,
        // A part of `volume`.
        mount: undefined,
        connection: hostConnection(spec, site),
        ...machineArgs(spec, site),
        files: fileArgs(spec, site),
        ...operatorArgs(spec, site),
        marathon: serviceKinds()[spec.service.kind].upholdsMarathon && site.marathon,
        ...kindArgs,
        testSecret: testTasks && site.secrets.value(principalSecret(testTasks.principal)),
        formerPassword: site.secrets.formerValue(findStateSecret(spec)),
        removalBegun: pool === undefined ? undefined : site.departures?.[spec.host],
        awaitsSetup: site.setup?.isPending(spec.host),
        setupSteps: site.setup?.listRecords(spec.host),
        established: isEstablished(spec.service, () => readRecorded(findScope(opts.parent))) || undefined,
        siteVersions: site.packages?.findSiteVersions(spec),
        cluster,
    };
    const order = (firewall?: pulumi.Resource): ReturnType<typeof orderDependencies> =>
        orderDependencies(spec.host, firewall === undefined ? dependencies : [...dependencies, firewall], site, pool);
    const service = new HostConfig(
        scopedName(opts.parent, `${resourcePrefix(spec)}-${spec.host}`),
        isPacking && site.lacksAddresses !== true
            ? ({ ...packInputs(inputs), host: undefined, packages: undefined } as unknown as HostConfigArgs)
            : inputs,
        {
            parent: opts.parent,
            // Only its own host's rules become a dependency in the state, so that they are removed after it.
            dependsOn:
                site.firewalls?.then<pulumi.Resource[]>((firewalls) => order(firewalls.get(spec.host))) ?? order(),
            protect: protectIf(protect),
        },
    );
    site.turns?.addResource(spec.host, service, pool);
    return service;
}

/** The virtual machine that runs a service, and its data volume. */
function machineArgs({ host }: HostSpec, { hosts }: SiteContext): Pick<HostConfigArgs, "machine" | "volume"> {
    const machine = hosts.get(host)?.machine;
    if (machine === undefined) return {};
    const { instance, zone, volume } = machine;
    return { machine: pulumi.output(instance).apply((id) => ({ instance: id, zone })), volume };
}

/** Files with secrets in place of their marks. */
function fileArgs({ files }: HostSpec, { secrets }: SiteContext): HostConfigArgs["files"] {
    return Object.fromEntries(
        Object.entries(files).map(([path, file]) => {
            const { mode, owner, group, isShared } = file;
            return [path, { content: secrets.fileContent(file), mode, owner, group, isShared }];
        }),
    );
}

/** Access to the masters, whose state the plugin reads before it restarts a service. */
function operatorArgs(
    { service }: HostSpec,
    { plan, secrets }: SiteContext,
): Pick<HostConfigArgs, "operator" | "mastersTls"> {
    // A restart of ZooKeeper or a firewall needs no information from the masters.
    if (service.kind === "zookeeper" || service.kind === "firewall") return {};
    const { principal, secret } = plan.operator;
    const { tls } = plan.masters;
    return {
        operator: { principal, secret: secrets.value(secret) },
        mastersTls: tls && { mode: tls.mode, ca: secrets.fillText(tls.ca) },
    };
}

/** How the plugin reaches the host of a service. */
export function hostConnection(
    { host, connection }: Pick<HostSpec, "host" | "connection">,
    { hosts }: Pick<SiteContext, "hosts">,
): ConnectionArgs {
    const bastion = hosts.get(connection.jump?.host ?? "");
    return hosts.get(host)?.machine?.connection ?? connectionThrough(bastion, connection);
}

/**
 * @returns the resources that must exist before the hosts of all members can be configured: their machines, and the site's own
 * scripts. A new quorum forms only if all of its members start, so none of them is configured before all hosts are ready.
 */
export function hostDependencies(members: readonly HostSpec[], { hosts, setup }: SiteContext): pulumi.Resource[] {
    return members.flatMap(({ host }) => [...(hosts.get(host)?.dependsOn ?? []), ...(setup?.stepsOf(host) ?? [])]);
}

/** Dependencies of a resource for a host, without those that would wait for it while machines are replaced. */
export function orderDependencies(
    host: string,
    dependencies: readonly pulumi.Resource[],
    { gate, turns }: Pick<SiteContext, "gate" | "turns">,
    pool?: string,
): pulumi.Resource[] | Promise<pulumi.Resource[]> {
    // Without virtual machines there is nothing to wait for, not even a promise.
    if (gate === undefined || turns === undefined) return [...dependencies];
    return gate.then(() => turns.orderDependencies(host, dependencies, pool));
}
