import * as openstack from "@pulumi/openstack";
import * as pulumi from "@pulumi/pulumi";
import type { CloudRef } from "../../clients/openstack/credentials";
import type { RecordedResource } from "../../clients/pulumiState";
import { CloudProject, cloudRef } from "../../provider/sdk";
import { localName, readPlace } from "../../site/deployed/place";
import { KEY_PAIRS } from "../../site/deployed/resources";
import type { OpenStackPlan, ProjectPlan } from "../../site/plan/types";
import { waitWithoutDependency } from "../shared/outputs";
import { scopedName } from "../shared/scope";
import { type CloudHooks, createCloudHooks } from "./hooks";
import { createServerGroup } from "./serverGroup";

/**
 * The plugin's release, also in toolchain/engine/versions.mjs. The npm package asks for its own version, whose Terraform provider is two
 * major versions older and requires the id of a subnet for every fixed address.
 */
export const PLUGIN_VERSION = "5.4.0";

/**
 * One OpenStack project in one region: its provider, server groups and security groups.
 *
 * The program never has a credential: the plugin reads it from clouds.yaml or the environment, and the state contains the cloud's
 * name at most.
 */
export class Project extends pulumi.ComponentResource {
    public readonly provider: openstack.Provider;
    public readonly cloud: CloudRef;
    public readonly hooks: CloudHooks;
    /** For its groups in OpenStack. */
    public readonly description: string;
    /** By name. */
    private readonly securityGroups = new Map<string, openstack.networking.SecGroup>();
    /** By tier. */
    private readonly serverGroups = new Map<string, openstack.compute.ServerGroup>();
    /** By name, without that of the site. */
    private readonly recorded: ReadonlyMap<string, RecordedResource>;
    private gate: Promise<void> | undefined;

    /** The check of the project, where no provider waits for it. */
    private readonly checks: pulumi.Resource[];

    /** @param given the program's own provider */
    public constructor(
        private readonly plan: ProjectPlan,
        site: OpenStackPlan,
        recorded: readonly RecordedResource[],
        opts: pulumi.ComponentResourceOptions,
        given?: openstack.Provider,
    ) {
        super("pulumi-mesos:openstack:Project", scopedName(opts.parent, plan.name), {}, opts);
        this.cloud = cloudRef(plan);
        this.description = `Made by pulumi-mesos for the site ${site.cluster}`;
        this.recorded = new Map(recorded.map((resource) => [localName(resource), resource]));
        this.hooks = createCloudHooks(scopedName(this, plan.name), this.cloud, site.cluster);
        const identity = new CloudProject(
            scopedName(this, `project-${plan.name}`),
            { project: plan.name, cloud: this.cloud, region: readPlace(recorded).regions[plan.name] || undefined },
            { parent: this },
        );
        this.checks = given === undefined ? [] : [identity];
        this.provider =
            given ??
            new openstack.Provider(
                scopedName(this, `openstack-${plan.name}`),
                // Without these two, the plugin would follow the variables OS_PROJECT_ID and OS_REGION_NAME.
                { ...providerArgs(plan), tenantId: identity.projectId, region: plan.region || identity.region },
                { parent: this, version: PLUGIN_VERSION },
            );
        this.keepKeyPairs(site);
        this.createServerGroups(site);
        this.createSecurityGroups(site);
        this.registerOutputs({});
    }

    /** Options for OpenStack resources in the project. */
    public childOptions(): pulumi.CustomResourceOptions {
        const options = { parent: this, provider: this.provider, dependsOn: this.checks };
        return this.gate ? pulumi.mergeOptions(options, { dependsOn: waitWithoutDependency(this.gate) }) : options;
    }

    /** Holds back the resources that are registered from now on. */
    public waitFor(gate: Promise<void>): void {
        this.gate = gate;
    }

    /** @param name of one of the site's resources */
    public findRecorded(name: string): RecordedResource | undefined {
        return this.recorded.get(localName({ urn: name }));
    }

    /** @throws {Error} if the plan does not list the group, which is a bug in the planner */
    public securityGroup(name: string): pulumi.Output<string> {
        const group = this.securityGroups.get(name);
        if (group === undefined) throw new Error(`the plan has no security group ${name} in project ${this.plan.name}`);
        return group.id;
    }

    /** @returns undefined if the tier has no server group */
    public serverGroup(tier: string): pulumi.Output<string> | undefined {
        return this.serverGroups.get(tier)?.id;
    }

    /** Released versions created these in Nova. The site no longer needs them, but other machines may. */
    private keepKeyPairs({ keyPairs }: OpenStackPlan): void {
        for (const { name } of this.selectOwn(keyPairs)) {
            const { publicKey } = KEY_PAIRS.read(this.findRecorded(this.resourceName(name))) ?? {};
            if (publicKey !== undefined)
                new openstack.compute.Keypair(this.resourceName(name), { name, publicKey }, this.childOptions());
        }
    }

    private createServerGroups({ serverGroups, cluster }: OpenStackPlan): void {
        for (const { tier, policy } of this.selectOwn(serverGroups)) {
            const name = `${cluster}-${tier}`;
            const group = createServerGroup(this.resourceName(name), { name, policy }, this.childOptions());
            this.serverGroups.set(tier, group);
        }
    }

    private createSecurityGroups(site: OpenStackPlan): void {
        for (const { name } of this.selectOwn(site.securityGroups)) {
            const args = { name, description: this.description };
            const group = new openstack.networking.SecGroup(this.resourceName(name), args, this.childOptions());
            this.securityGroups.set(name, group);
        }
    }

    public selectOwn<T extends { readonly project: string }>(items: readonly T[]): T[] {
        return items.filter(({ project }) => project === this.plan.name);
    }

    /** Names in OpenStack are unique in a project, those of resources in the whole stack. */
    public resourceName(name: string): string {
        return scopedName(this, `${this.plan.name}-${name}`);
    }
}

function providerArgs({ cloud, authUrl, tenant }: ProjectPlan): openstack.ProviderArgs {
    const common = { tenantName: tenant };
    if (cloud !== undefined) return { ...common, cloud };
    // With an address, the cloud in the variable `OS_CLOUD` is another one. An empty name makes the plugin ignore it.
    return authUrl === undefined ? common : { ...common, cloud: "", authUrl };
}
