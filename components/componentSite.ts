/** A site from single components. */
import * as pulumi from "@pulumi/pulumi";
import type { SitePlan } from "../site";
import type { SiteDeclaration } from "../schema/declaration";
import type { CloudSettings } from "./openstack/programCloud";
import { type Section, SiteDraft } from "./site/draft";
import type { SecretInputs, WithInputs } from "./site/inputs";
import type { StackOutputs } from "./site/outputs";
import type { WorkloadOutputs } from "./workload";

/** The fields of the [stack file](../docs/reference.md) that are not components. The default of `cluster` is the site's name. */
export interface ComponentSiteArgs extends WithInputs<
    Partial<Omit<SiteDeclaration, Section | "hosts" | "pools" | "autoscaler" | "rehearsal" | "openstack">>
> {
    /** Projects, networks, images and key pairs of the site's virtual machines. @default - it has none */
    readonly openstack?: CloudSettings;
    /**
     * Secrets that the site uses instead of generating them, by name, e.g. `principal-agent` for existing masters.
     * @default - those of the stack's configuration
     */
    readonly givenSecrets?: SecretInputs;
}

const drafts = new WeakMap<ComponentSite, SiteDraft>();

/** @throws {pulumi.RunError} if a program in JavaScript has passed something else */
export function draftOf(site: ComponentSite): SiteDraft {
    const draft = drafts.get(site);
    if (draft !== undefined) return draft;
    throw new pulumi.RunError(
        "`site` must be a ComponentSite\n  fix: declare one; to extend a MesosSite, add to its declaration",
    );
}

/**
 * The settings of a whole site, which components join with their argument `site`. It is planned when the program has nothing else
 * to do, so components may be declared after an `await`.
 *
 * It is not a Pulumi resource: what belongs to the whole site, such as its secrets, is a child of its `ZooKeeperEnsemble`.
 */
export class ComponentSite {
    /** @param name the prefix of all resource names in the site */
    public constructor(
        public readonly name: string,
        args: ComponentSiteArgs = {},
        opts: Pick<pulumi.ResourceOptions, "aliases"> = {},
    ) {
        const misplaced = ["hosts", "pools"].find((key) => key in args);
        if (misplaced !== undefined)
            throw new pulumi.RunError(
                `ComponentSite "${name}" does not take \`${misplaced}\`\n  fix: declare them as components, or use MesosSite`,
            );
        drafts.set(this, new SiteDraft(name, args, opts));
    }

    /**
     * Keeps the site open for components until `work` has finished. Only a program that shares its process needs this: in a test
     * runner, or inline with the Automation API.
     */
    public waitFor<T>(work: Promise<T>): Promise<T> {
        draftOf(this).deadline.waitFor(work);
        return work;
    }

    /** For the program to export, so that `stack output` works as for a stack file. */
    public get outputs(): StackOutputs {
        return draftOf(this).outputs.forStack();
    }

    /** Addresses of the site's servers, by kind, when the masters serve. */
    public get endpoints(): pulumi.Output<pulumi.Unwrap<SitePlan["endpoints"]>> {
        return draftOf(this).outputs.read(
            (site) => site.endpoints,
            ({ masters }) => masters.ready,
        );
    }

    /** URLs of the site's frameworks, and what their clients need. */
    public get workloads(): pulumi.Output<pulumi.Unwrap<WorkloadOutputs>> {
        return draftOf(this).outputs.workloads();
    }
}
