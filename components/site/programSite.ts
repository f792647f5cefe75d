/** A site that a program declares, and the Outputs that it gives to other resources. */
import * as pulumi from "@pulumi/pulumi";
import type { Issue } from "../../common/issue";
import type { MarathonServerInput, MastersInput, ServerInput } from "../../provider/sdk";
import { markAddresses } from "../../provider/sdk/siteMark";
import { withDependencies } from "../shared/outputs";
import type { Scope } from "../shared/scope";
import { makeError } from "../shared/stackFile";
import { serverArgs } from "../shared/work";
import type { WorkloadOutputs } from "../workload";
import { createSite } from "./createSite";
import type { SiteInputs } from "./inputs";
import { findInspector, findOrigin, type Origins } from "./inspector";
import { selectOutputs, type StackOutputs } from "./outputs";
import type { ProgramRecord } from "./record";
import type { Layout, Site } from "./site";
import type { SiteWork } from "./siteWork";
import { requireStackFileSite } from "./stackFileSite";

export interface ProgramSite {
    readonly site: Site;
    readonly inputs: SiteInputs;
}

/**
 * @param inputs resolved, if they are pending
 * @throws {pulumi.RunError} with every error in the declaration
 */
export function createProgramSite(
    inputs: SiteInputs,
    scope: Scope,
    layout: Layout,
    origins: Origins,
    work: SiteWork,
): ProgramSite | Promise<ProgramSite> {
    const { declaration, secrets } = inputs;
    const locate = (issues: readonly Issue[]): Issue[] =>
        issues.map((issue) => ({
            ...inputs.hidePlaceholders(issue),
            file: issue.file ?? findOrigin(origins, issue.path),
        }));
    if (inputs.issues.length > 0) throw makeError(locate(inputs.issues));
    requireStackFileSite(declaration);
    findInspector()?.report(() => ({
        name: scope.name,
        declaration,
        givenSecrets: inputs.givenTexts,
        origins,
        work: work.read(),
    }));
    scope.tie = inputs.tie;
    const record = layout.isEnsembleOnly === true ? undefined : describeProgram(inputs);
    const site = createSite(
        { declaration, secrets, program: work.close(), locate: declaration === undefined ? undefined : locate },
        { ...layout, program: work, record },
    );
    return site instanceof Promise ? site.then((later) => ({ site: later, inputs })) : { site, inputs };
}

/** Undefined for the site of the stack file. */
function describeProgram({ declaration, givenTexts, secrets, tie }: SiteInputs): ProgramRecord | undefined {
    if (declaration === undefined) return undefined;
    return {
        // Its URLs may contain logins.
        declaration: pulumi.secret(tie(JSON.stringify(declaration))),
        secrets: Object.fromEntries(Object.keys(givenTexts).map((name) => [name, secrets.value(name)])),
    };
}

/** Values of a site that is planned later. */
export class SiteOutputs {
    public constructor(
        private readonly created: Promise<ProgramSite>,
        private readonly work: SiteWork,
    ) {}

    /** For `registerOutputs`. A site that was not planned has none. */
    public describe(select: (site: ProgramSite) => pulumi.Inputs | Promise<pulumi.Inputs>): Promise<pulumi.Inputs> {
        return this.created.then(select, () => ({}));
    }

    public forStack(): StackOutputs {
        return selectOutputs((select) => this.created.then(({ site, inputs }) => inputs.tie(select(site))));
    }

    /** @param after the resources that the value depends on */
    public read<T>(
        select: (site: Site) => T,
        after: (site: Site) => readonly pulumi.Resource[] = () => [],
    ): pulumi.Output<pulumi.Unwrap<T>> {
        const value = this.created.then(({ site, inputs }) =>
            withDependencies(inputs.tie(site.tie(select(site))), after(site)),
        );
        return pulumi.output(value) as pulumi.Output<pulumi.Unwrap<T>>;
    }

    /** Like {@link read}, for the addresses of servers. An app, job or quota that takes them becomes work of the site. */
    public readAddresses<T>(
        select: (site: Site) => T,
        after: (site: Site) => readonly pulumi.Resource[],
    ): pulumi.Output<pulumi.Unwrap<T>> {
        return markAddresses(this.read(select, after), this.work.join);
    }

    public workloads(): pulumi.Output<pulumi.Unwrap<WorkloadOutputs>> {
        return this.readAddresses(
            (site) => site.workloads,
            ({ schedulers }) => Object.values(schedulers).flatMap(({ ready }) => ready),
        );
    }

    /** Each field is an Output of its own: a preview that does not know the password still knows the role. */
    public server(kind: "marathon" | "metronome"): ServerInput {
        const field = <Key extends keyof ServerInput>(key: Key) => this.read((site) => readServer(site, kind)[key]);
        return {
            urls: this.readAddresses(
                (site) => readServer(site, kind).urls,
                (site) => site.schedulers[kind]?.ready ?? [],
            ),
            username: field("username"),
            password: field("password"),
            ca: field("ca"),
            route: field("route"),
        };
    }

    public marathon(): MarathonServerInput {
        return {
            ...this.server("marathon"),
            role: this.read(({ servers }) => servers.marathon?.role),
            features: this.read(({ servers }) => servers.marathon?.features),
            defaultNetworkName: this.read(({ servers }) => servers.marathon?.defaultNetworkName),
            enforcedGroups: this.read(({ servers }) => servers.marathon?.enforcedGroups),
        };
    }

    public masters(): MastersInput {
        return {
            masters: this.readAddresses(
                ({ masters }) => masters.endpoints,
                ({ masters }) => masters.ready,
            ),
            operator: this.read((site) => site.mastersArgs().operator),
            tls: this.read((site) => site.mastersArgs().tls),
            connection: this.read((site) => site.mastersArgs().connection),
        };
    }

    /** @param frameworks as declared */
    public frameworks(frameworks: object = {}): Readonly<Record<string, { readonly secret: pulumi.Output<string> }>> {
        return Object.fromEntries(
            Object.keys(frameworks).map((principal) => [
                principal,
                { secret: this.read((site) => site.frameworks[principal]?.secret ?? "") },
            ]),
        );
    }
}

function readServer(site: Site, kind: "marathon" | "metronome"): ServerInput {
    const server = site.servers[kind];
    if (server === undefined)
        throw new pulumi.RunError(`the site of the cluster ${site.plan.cluster} declares no ${kind}`);
    return serverArgs(server, site.readSecret);
}
