import * as pulumi from "@pulumi/pulumi";
import type { SiteDeclaration } from "../../site/schema";
import { type ComponentSite, draftOf } from "../componentSite";
import { type DeclaredHost, hostFields } from "../shared/host";
import { withDependencies } from "../shared/outputs";
import { inheritScope } from "../shared/scope";
import type { WithInputs } from "../site/inputs";
import { waitForProgramEnd } from "../site/programEnd";
import type { ProgramSite } from "../site/programSite";
import type { VirtualMachine } from "./virtualMachine";

type Entry = Extract<NonNullable<SiteDeclaration["hosts"]>[string], { kind: "openstack" }>;

/** The section [`openstack`](../../docs/reference.md#openstack): projects, networks, failure domains, images and key pairs. */
export type OpenStackDeclaration = WithInputs<NonNullable<SiteDeclaration["openstack"]>>;

/** The fields of an entry under [`hosts`](../../docs/reference.md#hostsname-kind-openstack). */
export interface OpenStackHostArgs extends WithInputs<Omit<Entry, "kind" | "protect" | "address">> {
    /** With it, the host's project uses the OpenStack provider of the options, if they have one. */
    readonly site?: ComponentSite;
    /** @default - OpenStack assigns one */
    readonly address?: pulumi.Input<string>;
    /** For a host without `site`: the same for all hosts of a site. */
    readonly openstack?: OpenStackDeclaration;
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
    #created: Promise<unknown> | undefined;

    public constructor(
        public readonly name: string,
        { site, openstack, ...args }: OpenStackHostArgs,
        opts: pulumi.ComponentResourceOptions = {},
    ) {
        super(
            "pulumi-mesos:openstack:OpenStackHost",
            name,
            {},
            pulumi.mergeOptions(opts, { transformations: [inheritScope] }),
        );
        const fields = { ...hostFields("openstack", args), protect: opts.protect };
        // Released versions, which have no `site`, ignored providers. A change of provider may replace a machine.
        const provider = site && this.getProvider("openstack:compute/instance:Instance");
        this.#declaration = { title: `OpenStackHost "${name}"`, fields, openstack, bastion: args.bastion, provider };
        if (site === undefined) return;
        const draft = draftOf(site);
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
        if (this.#created !== undefined)
            throw new pulumi.RunError(
                `${this.declaration.title} is in two sites\n  fix: give each site its own machines`,
            );
        this.#created = created;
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
        const value = this.waitForSite().then(({ site, inputs }) =>
            inputs.tie(site.tie(select(site.context.hosts.get(this.name) as VirtualMachine))),
        );
        return pulumi.output(value) as pulumi.Output<T>;
    }

    private async waitForSite(): Promise<ProgramSite> {
        // Its site may be declared right after it.
        await Promise.resolve();
        if (this.#created === undefined) await waitForProgramEnd();
        if (this.#created !== undefined) return this.#created as Promise<ProgramSite>;
        throw new pulumi.RunError(
            `${this.declaration.title} belongs to no site\n  fix: pass a ComponentSite as \`site\``,
        );
    }

    protected override async initialize(): Promise<void> {
        await this.waitForSite().catch((error: unknown) => {
            if (!pulumi.log.hasErrors()) throw error;
        });
    }
}
