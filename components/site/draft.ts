/**
 * The declaration of a site, collected from single components.
 *
 * The parts of a site depend on each other in both directions: ZooKeeper must admit Marathon, and agents must know it to drain.
 * So the site is planned as a whole, when the program has declared its components and their Outputs are resolved.
 */
import { setImmediate } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { isDeepStrictEqual } from "node:util";
import { formatPath } from "../../site/fieldPath";
import { agentPrincipal, operatorPrincipal, principalSecret } from "../../site/plan/principals";
import type { SiteDeclaration } from "../../site/schema";
import { createAgents } from "../mesos/agents";
import { createMasters } from "../mesos/masters";
import type { DeclaredHost } from "../shared/host";
import { createScheduler } from "../shared/schedulerService";
import { createScope, enterScope, type Scope } from "../shared/scope";
import { createEnsemble } from "../zookeeper/ensemble";
import { type SecretInputs, SiteInputs, type WithInputs } from "./inputs";
import { createProgramSite, keepMessage, type ProgramSite, SiteOutputs } from "./programSite";
import type { Layout, Pool } from "./site";

const settingNames = [
    "authentication",
    "backup",
    "certificates",
    "cluster",
    "confirm",
    "distribution",
    "domain",
    "frameworks",
    "readers",
    "nodejs",
    "secrets",
    "ssh",
    "taskUsers",
] as const;

/** Fields at the top of the stack file that apply to all parts of a site. */
export type SiteSettings = WithInputs<Partial<Pick<SiteDeclaration, (typeof settingNames)[number]>>> & {
    /**
     * Secrets that the site uses instead of generating them, by name, e.g. `principal-agent` for existing masters.
     * @default - those of the stack's configuration
     */
    readonly givenSecrets?: SecretInputs;
};

/** A component of the program. */
export interface Origin {
    /** For messages, e.g. `AgentPool "work"`. */
    readonly title: string;
    readonly component: pulumi.Resource;
}

const toClusterName = (name: string): string =>
    name
        .toLowerCase()
        .replaceAll(/[^a-z0-9]+/g, "-")
        .replaceAll(/^-|-$/g, "");

export const LATE_FIX = "fix: declare all components of a site in one go, with no `await` or `apply` between them";

export class SiteDraft {
    public readonly created: Promise<ProgramSite>;
    public readonly outputs: SiteOutputs;
    private readonly scope: Scope;
    private readonly settings: Record<string, unknown> = {};
    private readonly sections: Record<string, unknown> = {};
    private readonly pools: Record<string, unknown> = {};
    private readonly hosts = new Map<string, DeclaredHost>();
    private readonly givenSecrets: Record<string, pulumi.Input<string>> = {};
    /** By the path of their section in the declaration. */
    private readonly parts = new Map<string, Origin>();
    /** Titles of the components that have declared a path. */
    private readonly origins = new Map<string, string>();
    private defaultCluster: string;
    private isClosed = false;

    /** @param name of the ensemble, the prefix of all resource names */
    public constructor(name: string, opts: pulumi.ComponentResourceOptions) {
        this.scope = createScope(name, opts);
        this.defaultCluster = name;
        this.created = this.create().catch(keepMessage);
        this.outputs = new SiteOutputs(this.created);
    }

    public get hasMasters(): boolean {
        return this.parts.has("masters");
    }

    /** @throws {pulumi.RunError} if it is too late, or the site has such a part */
    private addPart(path: string, origin: Origin): void {
        if (this.isClosed) throw new pulumi.RunError(`${origin.title} comes after its site was planned\n  ${LATE_FIX}`);
        const other = this.parts.get(path);
        if (other !== undefined)
            throw new pulumi.RunError(
                `${origin.title} and ${other.title} are in the same site, which can have only one\n  fix: remove one of them; to share ZooKeeper or masters, declare them in the second site as \`existing\``,
            );
        this.parts.set(path, origin);
        this.origins.set(path, origin.title);
        enterScope(origin.component, this.scope);
    }

    /** @param fields of the section, and {@link SiteSettings} */
    public addSection(
        section: "zookeeper" | "masters" | "marathon" | "metronome",
        origin: Origin,
        fields: object,
    ): void {
        this.addPart(section, origin);
        const own: Record<string, unknown> = {};
        for (const [key, value] of Object.entries(fields)) {
            if (key === "givenSecrets") Object.assign(this.givenSecrets, value);
            else if (settingNames.some((name) => name === key)) this.addSetting(key, value, origin.title);
            else own[key] = value;
        }
        this.sections[section] = own;
    }

    public addPool(name: string, origin: Origin, fields: object): void {
        this.addPart(formatPath(["pools", name]), origin);
        this.pools[name] = fields;
    }

    public setDefaultCluster(name: string): void {
        this.defaultCluster = name;
    }

    private addSetting(key: string, value: unknown, title: string): void {
        if (value === undefined) return;
        const present = this.settings[key];
        if (present !== undefined && !isDeepStrictEqual(present, value))
            throw new pulumi.RunError(
                `${title} and ${this.origins.get(key) ?? ""} have different values for \`${key}\`, which applies to their whole site\n  fix: give both the same value`,
            );
        this.settings[key] = value;
        this.origins.set(key, title);
    }

    /** @returns their names; undefined without hosts */
    public addHosts(hosts: readonly DeclaredHost[] | undefined): string[] | undefined {
        for (const host of hosts ?? []) this.addHost(host);
        return hosts?.map(({ name }) => name);
    }

    private addHost(host: DeclaredHost): void {
        const present = this.hosts.get(host.name);
        if (present === host) return;
        if (present !== undefined)
            throw new pulumi.RunError(
                `the site has two hosts called ${host.name}\n  fix: declare the host once and pass it to every component, or rename one`,
            );
        this.hosts.set(host.name, host);
        const { title, openstack, bastion } = host.declaration;
        this.origins.set(formatPath(["hosts", host.name]), title);
        this.addSetting("openstack", openstack, title);
        if (host.component !== undefined) enterScope(host.component, this.scope);
        host.join?.(this.created);
        if (bastion !== undefined) this.addHost(bastion);
    }

    private async create(): Promise<ProgramSite> {
        // Lets the program declare the other parts.
        await setImmediate();
        this.isClosed = true;
        // The components after the error were never declared, so the plan would be incomplete.
        if (pulumi.log.hasErrors())
            throw new pulumi.RunError("the site was not planned, because the program has failed");
        if (!this.hasMasters) this.assumeMasters();
        const hosts = Object.fromEntries([...this.hosts].map(([name, { declaration }]) => [name, declaration.fields]));
        const cluster = toClusterName(this.defaultCluster);
        const declaration = { cluster, ...this.settings, hosts, ...this.sections, pools: this.pools };
        const inputs = new SiteInputs(declaration, this.givenSecrets);
        await inputs.resolve();
        return createProgramSite(inputs, this.scope, this.createLayout(), (path) => this.findOrigin(path));
    }

    /** An ensemble alone is planned for masters that others run. Nothing connects to them. */
    private assumeMasters(): void {
        this.sections["masters"] = { existing: { addresses: { none: "none.invalid" } } };
        this.settings["distribution"] ??= { kind: "installed" };
        for (const principal of [operatorPrincipal, agentPrincipal])
            this.givenSecrets[principalSecret(principal)] = "unused";
    }

    private findOrigin(path: string): string | undefined {
        const found = [...this.origins].find(
            ([own]) => path.startsWith(own) && /^($|[.[])/.test(path.slice(own.length)),
        );
        return found?.[1] ?? this.origins.get("masters");
    }

    private createLayout(): Layout<Pool> {
        const componentOf = (path: string): pulumi.Resource => {
            const part = this.parts.get(path) ?? this.parts.get("zookeeper");
            if (part === undefined) throw new Error("a site begins with its ensemble");
            return part.component;
        };
        return {
            owner: componentOf("zookeeper"),
            optionsFor: (part) => ({ parent: componentOf(part) }),
            hosts: this.hosts,
            zookeeper: (args) => createEnsemble(componentOf("zookeeper"), args, "zookeeper"),
            masters: (args) => createMasters(componentOf("masters"), args),
            pool: (name, args) => {
                const pool = componentOf(formatPath(["pools", name]));
                return Object.assign(pool, createAgents(pool, args));
            },
            scheduler: (kind, args) => createScheduler(componentOf(kind), args),
        };
    }
}
