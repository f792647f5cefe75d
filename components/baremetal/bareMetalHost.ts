import type * as pulumi from "@pulumi/pulumi";
import type { SiteDeclaration } from "../../schema/declaration";
import { type ComponentSite, draftOf } from "../componentSite";
import { type DeclaredHost, hostFields } from "../shared/host";
import type { WithInputs } from "../site/inputs";

type Entry = Extract<NonNullable<SiteDeclaration["hosts"]>[string], { kind: "bareMetal" }>;

/** The fields of an entry under [`hosts`](../../docs/reference.md#hostsname-kind-baremetal). */
export interface BareMetalHostArgs extends WithInputs<Omit<Entry, "kind" | "protect">> {
    /** Needed only if no component has the host, e.g. when `workloads` names it. */
    readonly site?: ComponentSite;
    /** The host that it is reached through. @default - as `ssh` says */
    readonly bastion?: DeclaredHost;
}

export interface BareMetalHostOptions {
    /** Resources that must exist before the host is configured, besides those of its Outputs. @default - none */
    readonly dependsOn?: readonly pulumi.Resource[];
    /** Refuse to remove its services. @default false */
    readonly protect?: boolean;
}

/**
 * A machine that exists, or that another resource creates. The site configures services on it, and never installs or wipes it.
 *
 * It is not a Pulumi resource: there is nothing to create, and the engine needs time for each resource.
 */
export class BareMetalHost implements DeclaredHost {
    public readonly dependsOn: readonly pulumi.Resource[];
    public readonly declaration: DeclaredHost["declaration"];

    public constructor(
        public readonly name: string,
        args: BareMetalHostArgs,
        { dependsOn = [], protect }: BareMetalHostOptions = {},
    ) {
        this.dependsOn = dependsOn;
        const fields = { ...hostFields("bareMetal", args), site: undefined, protect };
        this.declaration = { title: `BareMetalHost "${name}"`, fields, bastion: args.bastion };
        if (args.site !== undefined) draftOf(args.site).addHost(this);
    }
}
