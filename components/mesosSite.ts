/** A whole site from one declaration. */
import * as pulumi from "@pulumi/pulumi";
import { omitUndefined } from "../common/json";
import type { MarathonServerInput, MastersInput, ServerArgs, ServerInput } from "../provider/sdk";
import type { SitePlan } from "../site";
import { operatorPrincipal } from "../site/plan/principals";
import type { SiteDeclaration } from "../schema/declaration";
import type { IMesosMasters } from "./mesos/masters";
import { countAsChild, withDependencies } from "./shared/outputs";
import type { IScheduler } from "./shared/schedulerService";
import { applyScope, createScope, enterScope, inheritScope, type Scope } from "./shared/scope";
import { readStackValue } from "./shared/stackConfig";
import { type SecretInputs, SiteInputs, type WithInputs } from "./site/inputs";
import type { Origins } from "./site/inspector";
import { requireBeforeEnd } from "./site/programEnd";
import { createProgramSite, type ProgramSite, recordSite, SiteOutputs } from "./site/programSite";
import type { Pool, Site } from "./site/site";
import { failOnceUnderMocks } from "./site/underMocks";
import { wholeLayout } from "./site/wholeLayout";
import type { WorkloadOutputs } from "./workload";
import type { IZooKeeperEnsemble } from "./zookeeper/ensemble";
import { keepMessage } from "./site/createSite";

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

/** Resources that use the server wait for it. The URLs stay plain, so the login carries the dependency. */
function afterScheduler(server: ServerArgs | undefined, scheduler: IScheduler | undefined): ServerArgs | undefined {
    if (server === undefined || scheduler === undefined || scheduler.ready.length === 0) return server;
    const field = server.password === undefined ? "username" : "password";
    return { ...server, [field]: withDependencies(server[field], scheduler.ready) };
}

/**
 * A Mesos site: ZooKeeper, masters, agent pools, schedulers, monitoring, backups, and the site's work.
 *
 * If its declaration has Outputs, or leaves addresses to OpenStack, it is planned when they are known. Its fields with plain values
 * cannot be read then; each names the Output to use instead.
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

    readonly #site: Site | undefined;
    readonly #created: Promise<ProgramSite>;
    readonly #outputs: SiteOutputs;

    /**
     * A site with a name, which prefixes the names of all its resources. A program can have several.
     *
     * @throws {pulumi.RunError} with every error in the declaration, before any of the site's resources is registered
     */
    public constructor(name: string, args: MesosSiteDeclaration, opts?: Options);
    /**
     * The site without a name, by default that of the stack file. Its resources have the URNs that `pulumi-mesos up` gives them,
     * so they are children of `opts.parent`. A program can have one.
     *
     * @throws {pulumi.RunError} with every error in the declaration, before any of the site's resources is registered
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
        const create = () => createProgramSite(inputs, scope, layout, origins);
        const created = inputs.isPending ? undefined : create();
        this.#site = created instanceof Promise ? undefined : created?.site;
        this.#created = failOnceUnderMocks(
            created === undefined
                ? requireBeforeEnd(name ?? "site", inputs.resolve())
                      .then(create)
                      .catch(keepMessage)
                : Promise.resolve(created),
        );
        const outputs = new SiteOutputs(this.#created);
        this.#outputs = outputs;
        this.cluster = outputs.read((site) => site.cluster);
        this.operator = {
            principal: this.#site?.operator.principal ?? operatorPrincipal,
            secret: outputs.read((site) => site.operator.secret),
        };
        this.authorities = outputs.read((site) => site.authorities);
        this.frameworks = this.#site?.frameworks ?? outputs.frameworks(listPrincipals(args.site));
        this.registerOutputs(outputs.describe((site) => ({ cluster: this.cluster, ...recordSite(site) })));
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
    public get workloadsOutput(): pulumi.Output<pulumi.Unwrap<WorkloadOutputs>> {
        return this.#outputs.read(readWorkloads);
    }

    /** Addresses of the site's servers, by kind. See also {@link endpointsOutput}. */
    public get endpoints(): SitePlan["endpoints"] {
        return this.requireSite("endpoints", "use `endpointsOutput`").endpoints;
    }

    /** URLs of the site's frameworks, and what their clients need. See also {@link workloadsOutput}. */
    public get workloads(): WorkloadOutputs {
        return readWorkloads(this.requireSite("workloads", "use `marathon`, `metronome` or `workloadsOutput`"));
    }

    /** See also {@link endpointsOutput}. */
    public get zookeeper(): IZooKeeperEnsemble {
        return this.requireSite("zookeeper", "use `endpointsOutput.zookeeper`").zookeeper;
    }

    /** See also {@link api}. */
    public get masters(): IMesosMasters {
        return this.requireSite("masters", "use `api`").masters;
    }

    /** By name. */
    public get pools(): ReadonlyMap<string, Pool> {
        return this.requireSite("pools", "put the whole site in `dependsOn`").pools;
    }

    private requireSite(field: string, fix: string): Site {
        if (this.#site !== undefined) return this.#site;
        throw new pulumi.RunError(
            `\`${field}\` is not known before the site's Outputs and assigned addresses are\n  fix: ${fix}`,
        );
    }
}

/** @param site by default, that of the stack file */
function listPrincipals(site?: MesosSiteDeclaration["site"]): object {
    const { frameworks, readers } = site ?? (JSON.parse(readStackValue("site") ?? "{}") as SiteDeclaration);
    return { ...frameworks, ...readers };
}

function readWorkloads({ workloads, schedulers }: Site): WorkloadOutputs {
    const marathon = afterScheduler(workloads.marathon, schedulers.marathon);
    const metronome = afterScheduler(workloads.metronome, schedulers.metronome);
    return { ...workloads, ...omitUndefined({ marathon, metronome }) };
}
