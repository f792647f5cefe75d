/** A whole site from one declaration. */
import * as pulumi from "@pulumi/pulumi";
import type { MarathonServerInput, MastersInput, ServerInput } from "../provider/sdk";
import type { SitePlan } from "../site";
import { peekField } from "../site/peekField";
import { operatorPrincipal } from "../site/plan/principals";
import type { SiteDeclaration } from "../schema/declaration";
import { countAsChild } from "./shared/outputs";
import { applyScope, createScope, enterScope, inheritScope, type Scope } from "./shared/scope";
import { readStackValue } from "./shared/stackConfig";
import { type SecretInputs, SiteInputs, type WithInputs } from "./site/inputs";
import type { Origins } from "./site/inspector";
import { SiteDeadline } from "./site/programEnd";
import { createProgramSite, type ProgramSite, SiteOutputs } from "./site/programSite";
import { SiteWork } from "./site/siteWork";
import { useStackFileSite } from "./site/stackFileSite";
import { failOnceUnderMocks } from "./site/underMocks";
import type { StackOutputs } from "./site/outputs";
import { wholeLayout } from "./site/wholeLayout";
import type { WorkloadOutputs } from "./workload";
import { keepMessage, planEarly } from "./site/createSite";

export interface MesosSiteArgs {
    /**
     * The declaration, as documented in docs/reference.md.
     * @default - `site` in the stack's configuration
     */
    readonly site?: SiteDeclaration;
}

export interface MesosSiteDeclaration {
    /** As documented in docs/reference.md. Addresses, URLs and other texts may be Outputs. */
    readonly site: WithInputs<SiteDeclaration>;
    /**
     * Secrets that the site uses instead of generating them, and those of `${secret:NAME}`, by name.
     * @default - those of the stack's configuration
     */
    readonly givenSecrets?: SecretInputs;
}

type Options = pulumi.ComponentResourceOptions;

type SiteParameters =
    | [name: string, args: MesosSiteDeclaration, opts?: Options]
    | [args?: MesosSiteArgs | MesosSiteDeclaration, opts?: Options];

function readParameters([first, second, third]: SiteParameters): {
    name?: string;
    args: Partial<MesosSiteDeclaration>;
    opts: Options;
} {
    if (typeof first !== "string") return { args: first ?? {}, opts: (second as Options | undefined) ?? {} };
    const args = second as Partial<MesosSiteDeclaration> | undefined;
    if (args?.site === undefined)
        throw new pulumi.RunError(
            `MesosSite "${first}" has no \`site\`\n  fix: pass the declaration; for the site of the stack file, leave out the name`,
        );
    return { name: first, args, opts: third ?? {} };
}

/**
 * A Mesos site: ZooKeeper, masters, agent pools, schedulers, monitoring, backups, and the site's work. It is planned when the
 * program has nothing else to do, together with the apps, jobs and quotas that take its servers.
 *
 * If its declaration has Outputs, or leaves addresses to OpenStack, its fields with plain values cannot be read; each names the
 * Output to use instead.
 */
export class MesosSite extends pulumi.ComponentResource {
    /** The cluster's name, when all agents are registered with the engine. */
    public readonly cluster: pulumi.Output<string>;
    /** The credential for Mesos' operator API. */
    public readonly operator: { readonly principal: string; readonly secret: pulumi.Output<string> };
    /** Certificates of the site's own authority, PEM; empty if it has none. */
    public readonly authorities: pulumi.Output<string>;
    /** Secrets of the frameworks, by principal. */
    public readonly frameworks: Readonly<Record<string, { readonly secret: pulumi.Output<string> }>>;

    readonly #deadline: SiteDeadline;
    readonly #created: Promise<ProgramSite>;
    readonly #outputs: SiteOutputs;
    readonly #planEarly: () => SitePlan | undefined;
    #plan: SitePlan | undefined;

    /**
     * A site with a name, which prefixes the names of all its resources. A program can have several.
     */
    public constructor(name: string, args: MesosSiteDeclaration, opts?: Options);
    /**
     * The site without a name, by default that of the stack file. Its resources have the URNs that `pulumi-mesos up` gives them,
     * so they are children of `opts.parent`. A program can have one.
     */
    public constructor(args?: MesosSiteArgs | MesosSiteDeclaration, opts?: Options);
    public constructor(...parameters: SiteParameters) {
        const { name, args, opts } = readParameters(parameters);
        super(
            "pulumi-mesos:index:MesosSite",
            name ?? "site",
            {},
            pulumi.mergeOptions(opts, { transformations: [inheritScope] }),
        );
        const scope = createScope(name, opts);
        enterScope(this, scope);
        const layout = wholeLayout(this, name === undefined ? this.optionsBeside(scope, opts) : { parent: this });
        const inputs = new SiteInputs(name, args.site, args.givenSecrets);
        const origins: Origins = name === undefined ? {} : { "": `MesosSite "${name}"` };
        const written = args.site ?? readStackFileSite();
        const work = new SiteWork(
            () => this.#created,
            () => written,
        );
        const create = async (): Promise<ProgramSite> => {
            await inputs.resolve();
            return createProgramSite(inputs, scope, layout, origins, work);
        };
        this.#deadline = new SiteDeadline();
        this.#created = failOnceUnderMocks(this.#deadline.plan(name ?? "site", create).catch(keepMessage));
        this.#planEarly = () =>
            inputs.isPending
                ? undefined
                : planEarly({ declaration: inputs.declaration, secrets: inputs.secrets }, scope);
        const outputs = new SiteOutputs(this.#created, work);
        this.#outputs = outputs;
        this.cluster = outputs.read((site) => site.cluster);
        this.operator = {
            principal: peekField(written, "masters")?.existing?.reader ?? operatorPrincipal,
            secret: outputs.read((site) => site.operator.secret),
        };
        this.authorities = outputs.read((site) => site.authorities);
        this.frameworks = outputs.frameworks({ ...written.frameworks, ...written.readers });
        this.registerOutputs(outputs.describe(() => ({ cluster: this.cluster })));
    }

    /** For components that are not children of the site, but inherit its options and count as part of it. */
    private optionsBeside(scope: Scope, opts: Options): Options {
        const adopt: pulumi.ResourceTransformation = (args) => {
            countAsChild(this, args.resource);
            return applyScope(scope, args);
        };
        return pulumi.mergeOptions({ ...opts, aliases: undefined }, { transformations: [adopt] });
    }

    /** The SDK waits for this before it looks for the children of a component in `dependsOn`. */
    protected override async initialize(): Promise<void> {
        // It is called before the constructor has finished.
        await Promise.resolve();
        await this.#created;
    }

    /**
     * Keeps the site open for apps, jobs and quotas until `work` has finished. Only a program that shares its process needs this: in a
     * test runner, or inline with the Automation API.
     */
    public waitFor<T>(work: Promise<T>): Promise<T> {
        this.#deadline.waitFor(work);
        return work;
    }

    /** For the program to export, so that `stack output` works as for a stack file. */
    public get outputs(): StackOutputs {
        return this.#outputs.forStack();
    }

    /** The argument `server` of apps, pods and groups, which then wait for Marathon. */
    public get marathon(): MarathonServerInput {
        return this.#outputs.marathon();
    }

    /** The argument `server` of jobs and schedules, which then wait for Metronome. */
    public get metronome(): ServerInput {
        return this.#outputs.server("metronome");
    }

    /** The operator API with its credential, when the masters serve: `new MesosQuota("q", { ...site.api, role })`. */
    public get api(): MastersInput {
        return this.#outputs.masters();
    }

    /** Addresses of the site's servers, by kind. */
    public get endpointsOutput(): pulumi.Output<pulumi.Unwrap<SitePlan["endpoints"]>> {
        return this.#outputs.read(
            (site) => site.endpoints,
            ({ masters }) => masters.ready,
        );
    }

    /** URLs of the site's frameworks, and what their clients need. */
    public get workloads(): pulumi.Output<pulumi.Unwrap<WorkloadOutputs>> {
        return this.#outputs.workloads();
    }

    /** The same as {@link workloads}. */
    public get workloadsOutput(): pulumi.Output<pulumi.Unwrap<WorkloadOutputs>> {
        return this.workloads;
    }

    /** Addresses of the site's servers, by kind. See also {@link endpointsOutput}. */
    public get endpoints(): SitePlan["endpoints"] {
        return this.requirePlan("endpoints", "use `endpointsOutput`").endpoints;
    }

    /** See also {@link endpointsOutput}. */
    public get zookeeper(): Pick<SitePlan["zookeeper"], "connect"> {
        return { connect: this.requirePlan("zookeeper", "use `endpointsOutput.zookeeper`").zookeeper.connect };
    }

    /** See also {@link api}. */
    public get masters(): Pick<SitePlan["masters"], "endpoints"> {
        return { endpoints: this.requirePlan("masters", "use `api`").masters.endpoints };
    }

    private requirePlan(field: string, fix: string): SitePlan {
        this.#plan ??= this.#planEarly();
        if (this.#plan !== undefined) return this.#plan;
        throw new pulumi.RunError(
            `\`${field}\` is not available until the site's Outputs and assigned addresses are known\n  fix: ${fix}`,
        );
    }
}

/** Unchecked. */
function readStackFileSite(): Partial<SiteDeclaration> {
    useStackFileSite();
    return JSON.parse(readStackValue("site") ?? "{}") as Partial<SiteDeclaration>;
}
