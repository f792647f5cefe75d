/** What ZooKeeper, masters, pools and schedulers have in common as components. */
import * as pulumi from "@pulumi/pulumi";
import { waitWithoutDependency } from "../shared/outputs";
import { inheritScope } from "../shared/scope";
import type { Origin, SiteDraft } from "./draft";

const drafts = new WeakMap<object, SiteDraft>();

/**
 * The site that a component joins.
 *
 * @param part the component that it builds on
 * @param argument for the error, e.g. `masters`
 * @throws {pulumi.RunError} if that is not a component, or belongs to a `MesosSite`
 */
export function draftOf(part: object | undefined, argument: string): SiteDraft {
    const draft = part && drafts.get(part);
    if (draft === undefined)
        throw new pulumi.RunError(
            `\`${argument}\` must be a component that this program has declared with \`hosts\` or \`existing\`\n  fix: declare one; to extend a MesosSite, add to its declaration`,
        );
    return draft;
}

/** A component that the program declares, or that a site creates from its plan. */
export abstract class SitePart extends pulumi.ComponentResource {
    readonly #title: string;

    /** @param draft undefined for a part that is planned already */
    protected constructor(
        type: string,
        name: string,
        draft: SiteDraft | undefined,
        opts: pulumi.ComponentResourceOptions = {},
    ) {
        // Resources wait for their parents, so none is registered before all checks of the site have passed.
        const checked = draft && waitWithoutDependency(draft.created.then(({ site }) => site.gate));
        super(
            `pulumi-mesos:${type}`,
            name,
            {},
            checked ? pulumi.mergeOptions(opts, { dependsOn: checked, transformations: [inheritScope] }) : opts,
        );
        this.#title = `${type.slice(type.indexOf(":") + 1)} "${name}"`;
        if (draft !== undefined) drafts.set(this, draft);
    }

    protected get origin(): Origin {
        return { title: this.#title, component: this };
    }

    /** The SDK waits for this before it looks for the children of a component in `dependsOn`. */
    protected override async initialize(): Promise<void> {
        // It is called before the constructor has finished.
        await Promise.resolve();
        await drafts.get(this)?.created;
    }

    /**
     * A field that only a planned part has.
     *
     * @param instead what a declared part has for the same purpose
     */
    protected requirePlanned<T>(value: T | undefined, field: string, instead: string): T {
        if (value !== undefined) return value;
        throw new pulumi.RunError(
            `\`${field}\` of ${this.#title} is not known before its site is planned\n  fix: use \`${instead}\``,
        );
    }

    /** An Output that only a declared part has. */
    protected get outputs(): SiteDraft["outputs"] {
        const draft = drafts.get(this);
        if (draft !== undefined) return draft.outputs;
        throw new pulumi.RunError(`${this.#title} was created from a plan\n  fix: use the outputs of its MesosSite`);
    }
}
