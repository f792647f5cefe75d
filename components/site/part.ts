/** What the components that join a site have in common. */
import * as pulumi from "@pulumi/pulumi";
import { type ComponentSite, draftOf } from "../componentSite";
import type { DeclaredHost } from "../shared/host";
import { waitWithoutDependency } from "../shared/outputs";
import { inheritScope } from "../shared/scope";
import type { PartPath, SiteDraft } from "./draft";
import type { WithInputs } from "./inputs";
import { partTypes } from "./partTypes";
import type { ProgramSite } from "./programSite";

/** The fields of a section of the stack file, with hosts in place of their names. */
export type PartArgs<Fields, Omitted extends string = never> = WithInputs<
    Omit<NonNullable<Fields>, "hosts" | "members" | Omitted>
> & {
    /** The site that the component joins. */
    readonly site: ComponentSite;
    /** The hosts that it runs on. @default - none; `existing` names servers that others run */
    readonly hosts?: readonly DeclaredHost[];
};

interface PartKind {
    readonly path: PartPath;
    /** The section's fields that name the hosts. */
    readonly place: (hosts: string[]) => object;
    /** The component's outputs in the state. @default - none */
    readonly record?: (site: ProgramSite) => pulumi.Inputs | Promise<pulumi.Inputs>;
}

export abstract class SitePart extends pulumi.ComponentResource {
    readonly #draft: SiteDraft;

    protected constructor(
        { path, place, record }: PartKind,
        name: string,
        { site, hosts, ...fields }: PartArgs<object>,
        opts: pulumi.ComponentResourceOptions = {},
    ) {
        const draft = draftOf(site);
        const type = partTypes[path[0]];
        // Resources wait for their parents, so none is registered before all checks of the site have passed.
        const dependsOn = waitWithoutDependency(draft.waitForChecks(path));
        super(type, name, {}, pulumi.mergeOptions(opts, { dependsOn, transformations: [inheritScope] }));
        this.#draft = draft;
        const title = `${type.slice(type.lastIndexOf(":") + 1)} "${name}"`;
        draft.addPart(path, title, this, { ...fields, ...(hosts && place(hosts.map((host) => host.name))) });
        for (const host of hosts ?? []) draft.addHost(host);
        if (record !== undefined) this.registerOutputs(draft.outputs.describe(record));
    }

    /** The SDK waits for this before it looks for the children of a component in `dependsOn`. */
    protected override async initialize(): Promise<void> {
        // It is called before the constructor has finished.
        await Promise.resolve();
        await this.#draft.created;
    }

    protected get draft(): SiteDraft {
        return this.#draft;
    }
}
