/** What the components that join a site have in common. */
import * as pulumi from "@pulumi/pulumi";
import { type ComponentSite, draftOf } from "../componentSite";
import type { DeclaredHost } from "../shared/host";
import { waitWithoutDependency } from "../shared/outputs";
import { inheritScope } from "../shared/scope";
import type { PartPath, SiteDraft } from "./draft";
import type { WithInputs } from "./inputs";
import type { ProgramSite } from "./programSite";

/** The fields of a section of the stack file, with hosts in place of their names. */
export type PartArgs<Fields, Omitted extends string = never> = WithInputs<
    Omit<NonNullable<Fields>, "hosts" | "members" | Omitted>
> & {
    readonly site: ComponentSite;
    /** @default - none; `existing` names servers that others run */
    readonly hosts?: readonly DeclaredHost[];
};

/** In place of the site, for a component whose caller registers its resources. */
export const NO_SITE: object = {};

interface PartKind {
    /** Without the package, e.g. `mesos:AgentPool`. */
    readonly type: string;
    readonly path: PartPath;
    /** The section's fields that name the hosts. */
    readonly place: (hosts: string[]) => object;
    /** The component's outputs in the state. @default - none */
    readonly record?: (site: ProgramSite, draft: SiteDraft) => pulumi.Inputs | Promise<pulumi.Inputs>;
}

const sites = new WeakMap<object, ComponentSite>();

export const findSite = (part: object): ComponentSite | undefined => sites.get(part);

export abstract class SitePart extends pulumi.ComponentResource {
    readonly #title: string;

    protected constructor(
        { type, path, place, record }: PartKind,
        name: string,
        { site, hosts, ...fields }: PartArgs<object>,
        opts: pulumi.ComponentResourceOptions = {},
    ) {
        const draft = site === NO_SITE ? undefined : draftOf(site);
        // Resources wait for their parents, so none is registered before all checks of the site have passed.
        const checked = draft && waitWithoutDependency(draft.waitForChecks(path));
        super(
            `pulumi-mesos:${type}`,
            name,
            {},
            checked ? pulumi.mergeOptions(opts, { dependsOn: checked, transformations: [inheritScope] }) : opts,
        );
        this.#title = `${type.slice(type.indexOf(":") + 1)} "${name}"`;
        if (draft === undefined) return;
        sites.set(this, site);
        draft.addPart(path, this.#title, this, { ...fields, ...(hosts && place(hosts.map((host) => host.name))) });
        for (const host of hosts ?? []) draft.addHost(host);
        if (record !== undefined) this.registerOutputs(draft.outputs.describe((created) => record(created, draft)));
    }

    /** The SDK waits for this before it looks for the children of a component in `dependsOn`. */
    protected override async initialize(): Promise<void> {
        // It is called before the constructor has finished.
        await Promise.resolve();
        if (sites.has(this)) await this.draft.created;
    }

    protected get draft(): SiteDraft {
        const site = sites.get(this);
        if (site !== undefined) return draftOf(site);
        throw new pulumi.RunError(`${this.#title} was created from a plan\n  fix: use the outputs of its MesosSite`);
    }
}
