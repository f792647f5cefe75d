import { setImmediate } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import type { SiteDeclaration } from "../../site/schema";
import { type DeclaredHost, hostFields } from "../shared/host";
import { inheritScope } from "../shared/scope";
import { LATE_FIX } from "../site/draft";
import type { WithInputs } from "../site/inputs";

type Entry = Extract<NonNullable<SiteDeclaration["hosts"]>[string], { kind: "openstack" }>;

/** The section [`openstack`](../../docs/reference.md#openstack): projects, networks, failure domains, images and key pairs. */
export type OpenStackDeclaration = WithInputs<NonNullable<SiteDeclaration["openstack"]>>;

/** The fields of an entry under [`hosts`](../../docs/reference.md#hosts). */
export interface OpenStackHostArgs extends WithInputs<Omit<Entry, "kind" | "protect">> {
    /** The same for all hosts of a site. */
    readonly openstack: OpenStackDeclaration;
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
        { openstack, ...args }: OpenStackHostArgs,
        opts: pulumi.ComponentResourceOptions = {},
    ) {
        super(
            "pulumi-mesos:openstack:OpenStackHost",
            name,
            {},
            pulumi.mergeOptions(opts, { transformations: [inheritScope] }),
        );
        const fields = { ...hostFields("openstack", args), protect: opts.protect };
        this.#declaration = { title: `OpenStackHost "${name}"`, fields, openstack, bastion: args.bastion };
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

    protected override async initialize(): Promise<void> {
        await setImmediate();
        if (this.#created === undefined && !pulumi.log.hasErrors())
            throw new pulumi.RunError(
                `${this.declaration.title} is not among the hosts of any component\n  ${LATE_FIX}`,
            );
        await this.#created;
    }
}
