/**
 * The declaration of a site, collected from single components.
 *
 * The parts of a site depend on each other in both directions: ZooKeeper must admit Marathon, and agents must know it to drain.
 * So the site is planned as a whole, when the program has declared its components and their Outputs are resolved.
 */
import * as pulumi from "@pulumi/pulumi";
import { omitUndefined } from "../../common/json";
import { formatPath } from "../../site/fieldPath";
import { agentPrincipal, operatorPrincipal, principalSecret } from "../../site/plan/principals";
import type { SiteDeclaration } from "../../site/schema";
import { createAgents } from "../mesos/agents";
import { createMasters } from "../mesos/masters";
import { completeCloud } from "../openstack/programCloud";
import type { DeclaredHost } from "../shared/host";
import { createScheduler } from "../shared/schedulerService";
import { createScope, enterScope, type Scope } from "../shared/scope";
import { createEnsemble } from "../zookeeper/ensemble";
import { type SecretInputs, SiteInputs } from "./inputs";
import type { partTypes } from "./partTypes";
import { SiteDeadline } from "./programEnd";
import { createProgramSite, type ProgramSite, SiteOutputs } from "./programSite";
import type { Layout } from "./site";
import { SiteWork } from "./siteWork";
import { keepMessage } from "./createSite";
import { failOnceUnderMocks } from "./underMocks";

/** The sections of a stack file that are components in a program. */
export type Section = Exclude<keyof typeof partTypes, "pools">;

export type PartPath = readonly [Section] | readonly ["pools", string];

const toClusterName = (name: string): string =>
    name
        .toLowerCase()
        .replaceAll(/[^a-z0-9]+/g, "-")
        .replaceAll(/^-|-$/g, "");

export class SiteDraft {
    public readonly created: Promise<ProgramSite>;
    public readonly outputs: SiteOutputs;
    public readonly deadline = new SiteDeadline();
    private readonly scope: Scope;
    /** All but hosts and pools. */
    private readonly fields: Record<string, unknown>;
    private readonly pools: Record<string, unknown> = {};
    private readonly hosts = new Map<string, DeclaredHost>();
    private readonly givenSecrets: Record<string, pulumi.Input<string>>;
    /** By the path of their section in the declaration. */
    private readonly parts = new Map<string, pulumi.Resource>();
    private readonly origins: Record<string, string>;
    private readonly work = new SiteWork(
        () => this.created,
        () => this.fields,
    );
    private releaseOwner: (() => void) | undefined;

    /** @param name the prefix of all resource names */
    public constructor(
        private readonly name: string,
        { givenSecrets, ...settings }: { readonly givenSecrets?: SecretInputs },
        opts: pulumi.ResourceOptions,
    ) {
        this.fields = { cluster: toClusterName(name), ...omitUndefined(settings) };
        this.givenSecrets = { ...givenSecrets };
        this.origins = { "": `ComponentSite "${name}"` };
        this.scope = createScope(name, opts);
        this.created = failOnceUnderMocks(this.deadline.plan(name, () => this.create()).catch(keepMessage));
        this.outputs = new SiteOutputs(this.created, this.work);
    }

    public get hasMasters(): boolean {
        return this.parts.has("masters");
    }

    /** The frameworks and readers, as declared. */
    public get principals(): object {
        const { frameworks, readers } = this.fields as Pick<SiteDeclaration, "frameworks" | "readers">;
        return { ...frameworks, ...readers };
    }

    /** Resolves when a component may be registered: when all checks of the site have passed, or when ports need it as an ancestor. */
    public waitForChecks([section]: PartPath): Promise<void> {
        const checked = this.created.then(({ site }) => site.gate);
        if (section !== "zookeeper") return checked;
        return Promise.race([checked, new Promise<void>((resolve) => (this.releaseOwner ??= resolve))]);
    }

    /**
     * @param title for messages, e.g. `AgentPool "work"`
     * @throws {pulumi.RunError} if it is too late, or the site has such a part
     */
    public addPart(path: PartPath, title: string, component: pulumi.Resource, fields: object): void {
        this.deadline.requireOpen(title);
        const key = formatPath(path);
        const other = this.origins[key];
        if (other !== undefined)
            throw new pulumi.RunError(
                `${title} and ${other} are in the same site, which can have only one\n  fix: remove one of them; to share ZooKeeper or masters, declare them in the second site as \`existing\``,
            );
        this.parts.set(key, component);
        this.origins[key] = title;
        enterScope(component, this.scope);
        if (path[0] === "pools") this.pools[path[1]] = fields;
        else this.fields[key] = fields;
    }

    public addHost(host: DeclaredHost): void {
        const present = this.hosts.get(host.name);
        if (present === host) return;
        if (present !== undefined)
            throw new pulumi.RunError(
                `the site has two hosts called ${host.name}\n  fix: declare the host once and pass it to every component, or rename one`,
            );
        const { title, bastion } = host.declaration;
        this.deadline.requireOpen(title);
        this.hosts.set(host.name, host);
        this.origins[formatPath(["hosts", host.name])] = title;
        if (host.component !== undefined) enterScope(host.component, this.scope);
        host.join?.(this.created);
        if (bastion !== undefined) this.addHost(bastion);
    }

    private async create(): Promise<ProgramSite> {
        const ensemble = this.requireEnsemble();
        if (!this.hasMasters) this.assumeMasters();
        const cluster = this.fields["cluster"] as pulumi.Input<string>;
        const hosts = Object.fromEntries([...this.hosts].map(([name, { declaration }]) => [name, declaration.fields]));
        const cloud = await completeCloud(this.fields["openstack"], [...this.hosts.values()], cluster);
        const declaration = {
            ...this.fields,
            openstack: cloud.openstack,
            hosts: { ...hosts, ...cloud.hosts },
            pools: this.pools,
        };
        const inputs = new SiteInputs(this.name, declaration, this.givenSecrets);
        await inputs.resolve();
        return createProgramSite(
            inputs,
            this.scope,
            { ...this.createLayout(ensemble), cloud },
            this.origins,
            this.work,
        );
    }

    private requireEnsemble(): pulumi.Resource {
        const ensemble = this.parts.get("zookeeper");
        if (ensemble !== undefined && (this.hasMasters || this.parts.size === 1)) return ensemble;
        throw new pulumi.RunError(
            `the site "${this.name}" has no ${ensemble === undefined ? "ZooKeeperEnsemble" : "MesosMasters"}\n  fix: declare that component with \`hosts\`, or with \`existing\` for servers that others run`,
        );
    }

    /** An ensemble alone is planned for masters that others run. Nothing connects to them. */
    private assumeMasters(): void {
        this.fields["masters"] = { existing: { addresses: { none: "none.invalid" } } };
        this.fields["distribution"] ??= { kind: "installed" };
        for (const principal of [operatorPrincipal, agentPrincipal])
            this.givenSecrets[principalSecret(principal)] = "unused";
    }

    private createLayout(owner: pulumi.Resource): Layout {
        const componentOf = (path: string): pulumi.Resource => this.parts.get(path) ?? owner;
        return {
            owner,
            releaseOwner: this.releaseOwner,
            isEnsembleOnly: !this.hasMasters,
            optionsFor: (part) => ({ parent: componentOf(part) }),
            hosts: this.hosts,
            zookeeper: (args) => createEnsemble(owner, args),
            masters: (args) => createMasters(componentOf("masters"), args),
            pool: (name, args) => {
                const pool = componentOf(formatPath(["pools", name]));
                return Object.assign(pool, createAgents(pool, args));
            },
            scheduler: (kind, args) => createScheduler(componentOf(kind), args),
            component: componentOf,
        };
    }
}
