import * as pulumi from "@pulumi/pulumi";
import type { SiteDeclaration } from "../../schema/declaration";
import { type ComponentSite, draftOf } from "../componentSite";
import { type DeclaredHost, hostFields } from "../shared/host";
import { withDependencies } from "../shared/outputs";
import { inheritScope } from "../shared/scope";
import type { WithInputs } from "../site/inputs";
import type { ProgramSite } from "../site/programSite";
import type { VirtualMachine } from "./virtualMachine";

type Entry = Extract<NonNullable<SiteDeclaration["hosts"]>[string], { kind: "openstack" }>;

/** The fields of an entry under [`hosts`](../../docs/reference.md#hostsname-kind-openstack). */
export interface OpenStackHostArgs extends WithInputs<Omit<Entry, "kind" | "protect" | "address">> {
    /** The site that creates it. The host's project uses the OpenStack provider of the options, if they have one. */
    readonly site: ComponentSite;
    /** IPv4 address in its network. Most clouds let only the network's owner choose one. @default - OpenStack assigns one */
    readonly address?: pulumi.Input<string>;
    /** The host that it is reached through. @default - as `ssh` says */
    readonly bastion?: DeclaredHost;
}

/**
 * A virtual machine with its port and volumes. The site that uses it creates it, with the security groups and the server group
 * that its services need.
 */
export class OpenStackHost extends pulumi.ComponentResource implements DeclaredHost {
    public readonly dependsOn = [];
    readonly #declaration: DeclaredHost["declaration"];
    readonly #created: Promise<ProgramSite>;

    public constructor(
        public readonly name: string,
        { site, ...args }: OpenStackHostArgs,
        opts: pulumi.ComponentResourceOptions = {},
    ) {
        const draft = draftOf(site);
        super(
            "pulumi-mesos:openstack:OpenStackHost",
            name,
            {},
            pulumi.mergeOptions(opts, { transformations: [inheritScope] }),
        );
        const fields = { ...hostFields("openstack", args), protect: opts.protect };
        const provider = this.getProvider("openstack:compute/instance:Instance");
        this.#declaration = { title: `OpenStackHost "${name}"`, fields, bastion: args.bastion, provider };
        this.#created = draft.created;
        draft.addHost(this);
        this.registerOutputs(
            draft.outputs.describe(() => ({ assignedAddress: this.read((machine) => machine.assignedAddress) })),
        );
    }

    public get declaration(): DeclaredHost["declaration"] {
        return this.#declaration;
    }

    public get component(): pulumi.Resource {
        return this;
    }

    /** @throws {pulumi.RunError} if another site has it */
    public join(created: Promise<unknown>): void {
        if (created !== this.#created)
            throw new pulumi.RunError(
                `${this.declaration.title} is in two sites\n  fix: give each site its own machines`,
            );
    }

    /** Nova's id, when the machine has booted. */
    public get instanceId(): pulumi.Output<string> {
        return this.read(({ instanceId, dependsOn }) => withDependencies(instanceId, dependsOn));
    }

    /** Neutron's id of the port, which outlives a replacement of the instance. */
    public get portId(): pulumi.Output<string> {
        return this.read(({ port }) => port.id);
    }

    /** The address in its network. */
    public get address(): pulumi.Output<string> {
        return this.read(({ address }) => address);
    }

    /** Undefined if it has none. */
    public get floatingIp(): pulumi.Output<string | undefined> {
        return this.read(({ floatingIp }) => floatingIp?.address);
    }

    /** Cinder's id; undefined if it has no data volume. */
    public get dataVolumeId(): pulumi.Output<string | undefined> {
        return this.read(({ machine }) => machine.volume && pulumi.output(machine.volume).id);
    }

    private read<T>(select: (machine: VirtualMachine) => pulumi.Input<T>): pulumi.Output<T> {
        const value = this.#created.then(({ site, inputs }) =>
            inputs.tie(site.tie(select(site.context.hosts.get(this.name) as VirtualMachine))),
        );
        return pulumi.output(value) as pulumi.Output<T>;
    }

    protected override async initialize(): Promise<void> {
        // It is called before the constructor has finished.
        await Promise.resolve();
        await this.#created.catch((error: unknown) => {
            if (!pulumi.log.hasErrors()) throw error;
        });
    }
}
