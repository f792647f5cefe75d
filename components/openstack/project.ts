import * as openstack from "@pulumi/openstack";
import * as pulumi from "@pulumi/pulumi";
import type { CloudRef } from "../../clients/openstack/credentials";
import { readSourceFile } from "../../common/source/sourceFile";
import { CloudProject, cloudRef } from "../../provider/sdk";
import type { OpenStackPlan, ProjectPlan, SecurityGroupPlan, SecurityRulePlan } from "../../site/plan/types";
import { scopedName } from "../shared/scope";
import { type CloudHooks, createCloudHooks } from "./hooks";
import { createServerGroup } from "./serverGroup";

/**
 * The plugin's release, also in toolchain/engine/versions.mjs. The npm package asks for its own version, whose Terraform provider is two
 * major versions older and requires the id of a subnet for every fixed address.
 */
export const PLUGIN_VERSION = "5.4.0";

/**
 * One OpenStack project in one region: its provider, key pairs, server groups and security groups.
 *
 * The program never has a credential: the plugin reads it from clouds.yaml or the environment, and the state contains the cloud's
 * name at most.
 */
export class Project extends pulumi.ComponentResource {
    public readonly provider: openstack.Provider;
    public readonly cloud: CloudRef;
    public readonly hooks: CloudHooks;
    /** By name. */
    private readonly securityGroups = new Map<string, openstack.networking.SecGroup>();
    /** By tier. */
    private readonly serverGroups = new Map<string, openstack.compute.ServerGroup>();
    /** By name. */
    private readonly keyPairs = new Map<string, openstack.compute.Keypair>();

    /** The check of the project, where no provider waits for it. */
    private readonly checks: pulumi.Resource[];

    /** @param given the program's own provider */
    public constructor(
        private readonly plan: ProjectPlan,
        site: OpenStackPlan,
        opts: pulumi.ComponentResourceOptions,
        given?: openstack.Provider,
    ) {
        super("pulumi-mesos:openstack:Project", scopedName(opts.parent, plan.name), {}, opts);
        this.cloud = cloudRef(plan);
        this.hooks = createCloudHooks(scopedName(this, plan.name), this.cloud, site.cluster);
        const identity = new CloudProject(
            scopedName(this, `project-${plan.name}`),
            { project: plan.name, cloud: this.cloud },
            { parent: this },
        );
        this.checks = given === undefined ? [] : [identity];
        this.provider =
            given ??
            new openstack.Provider(
                scopedName(this, `openstack-${plan.name}`),
                // Without the id, the plugin would use the project of the variable OS_PROJECT_ID.
                { ...providerArgs(plan), tenantId: identity.projectId },
                { parent: this, version: PLUGIN_VERSION },
            );
        this.createKeyPairs(site);
        this.createServerGroups(site);
        this.createSecurityGroups(site);
        this.registerOutputs({});
    }

    /** Options for OpenStack resources in the project. */
    public childOptions(): pulumi.CustomResourceOptions {
        return { parent: this, provider: this.provider, dependsOn: this.checks };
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

    /** The name of a key pair, created by the site or existing. */
    public keyPair(name: string): pulumi.Input<string> {
        return this.keyPairs.get(name)?.name ?? name;
    }

    private createKeyPairs({ keyPairs }: OpenStackPlan): void {
        for (const { name, publicKey, publicKeyFile } of this.selectOwn(keyPairs)) {
            const args = { name, publicKey: publicKey ?? readSourceFile(publicKeyFile ?? "").trim() };
            this.keyPairs.set(name, new openstack.compute.Keypair(this.resourceName(name), args, this.childOptions()));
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
        const groups = this.selectOwn(site.securityGroups);
        for (const { name } of groups) {
            const args = { name, description: `Made by pulumi-mesos for the site ${site.cluster}` };
            const group = new openstack.networking.SecGroup(this.resourceName(name), args, this.childOptions());
            this.securityGroups.set(name, group);
        }
        // After all groups, because rules refer to other groups.
        for (const group of groups) for (const rule of group.rules) this.createSecurityRule(group, rule);
    }

    private createSecurityRule({ name }: SecurityGroupPlan, { protocol, ports, remote }: SecurityRulePlan): void {
        const [low, high] = ports;
        const range = low === high ? `${low}` : `${low}-${high}`;
        const service = protocol === "tcp" ? range : `${protocol}-${range}`;
        const source = "group" in remote ? remote.group : remote.cidr;
        new openstack.networking.SecGroupRule(
            this.resourceName(`${name}-${service}-from-${source}`),
            {
                securityGroupId: this.securityGroup(name),
                direction: "ingress",
                ethertype: "IPv4",
                protocol,
                portRangeMin: low,
                portRangeMax: high,
                ...("group" in remote
                    ? { remoteGroupId: this.securityGroup(remote.group) }
                    : { remoteIpPrefix: remote.cidr }),
            },
            this.childOptions(),
        );
    }

    private selectOwn<T extends { readonly project: string }>(items: readonly T[]): T[] {
        return items.filter(({ project }) => project === this.plan.name);
    }

    /** Names in OpenStack are unique in a project, those of resources in the whole stack. */
    private resourceName(name: string): string {
        return scopedName(this, `${this.plan.name}-${name}`);
    }
}

function providerArgs({ cloud, authUrl, tenant, region }: ProjectPlan): openstack.ProviderArgs {
    const common = { tenantName: tenant, region };
    if (cloud !== undefined) return { ...common, cloud };
    // With an address, the cloud in the variable `OS_CLOUD` is another one. An empty name makes the plugin ignore it.
    return authUrl === undefined ? common : { ...common, cloud: "", authUrl };
}
