/** The hosts' own rules. They come before all other services: a new host must be admitted, and its ports closed, before those start. */
import * as pulumi from "@pulumi/pulumi";
import type { HostSpec } from "../../site/plan/types";
import { createHostConfig, type SiteContext } from "./serviceHost";
import { registerInTurn } from "./throttle";

export interface FirewallArgs {
    readonly members: readonly HostSpec[];
    readonly site: SiteContext;
    /** Where the rules were while they guarded only Metronome. @default - the same parent */
    readonly formerParent?: pulumi.Resource | undefined;
}

export class Firewall extends pulumi.ComponentResource {
    /** By host. Resolves when the engine has finished with all that wait for no virtual machine. */
    public readonly loaded: Promise<ReadonlyMap<string, pulumi.Resource>>;

    public constructor(name: string, args: FirewallArgs, opts: pulumi.ComponentResourceOptions) {
        const { members, site, formerParent } = args;
        const former = { type: "pulumi-mesos:metronome:MetronomeFirewall", parent: formerParent };
        const aliases = [formerParent === undefined ? { type: former.type } : former];
        super("pulumi-mesos:shared:Firewall", name, {}, pulumi.mergeOptions(opts, { aliases }));
        const resources = new Map<string, pulumi.Resource>();
        const create = (spec: HostSpec): pulumi.Resource => {
            const resource = createHostConfig(spec, site, { parent: this, dependsOn: [] });
            resources.set(spec.host, resource);
            return resource;
        };
        // Machines are replaced in turns, which wait for the services on other machines.
        const needsMachine = ({ host, connection }: HostSpec): boolean =>
            [host, connection.jump?.host ?? ""].some((one) => site.hosts.get(one)?.machine !== undefined);
        members.filter(needsMachine).forEach(create);
        const others = members.filter((spec) => !needsMachine(spec));
        this.loaded = registerInTurn(others, create).then(() => resources);
        this.registerOutputs({});
    }
}
