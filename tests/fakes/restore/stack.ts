/** The engine and its state, for a {@link FakeSite}. Like the real one, it repairs only what a refresh has shown to be broken. */
import { parseExport, type RecordedResource } from "../../../clients/pulumiState";
import { nameOf } from "../../../clients/pulumiUrn";
import { asObject, asString, type JsonObject } from "../../../common/json";
import { listServices } from "../../../site/plan/services";
import type { HostSpec, SitePlan } from "../../../site/plan/types";
import { resourcePrefix } from "../../../site/serviceKinds";
import type { UpRequest } from "../../../stack/deploy/deployment";
import type { StateEdit } from "../../../stack/stateEdit";
import type { FakeSite } from "./site";

const SERVICE = "mesos:index:HostConfig";
const APP = "mesos:index:MarathonApp";

const urnOf = (spec: HostSpec): string =>
    `urn:pulumi:s::p::mesos:index:HostConfig::${resourcePrefix(spec)}-${spec.host}`;

export class FakeStack {
    /** Connections that a refresh has used, although they are not the declared ones. */
    public readonly strayRefreshes: string[] = [];
    public resources: readonly RecordedResource[] = [];
    public apps: readonly JsonObject[] = [];
    public services: readonly HostSpec[];
    private readonly broken = new Set<string>();
    private agentCount = 0;

    public constructor(
        private readonly site: FakeSite,
        plan: SitePlan,
    ) {
        this.services = listServices(plan);
    }

    public get text(): string {
        return JSON.stringify({ deployment: { resources: this.resources } });
    }

    private describe(spec: HostSpec): RecordedResource {
        const { host, connection, service } = spec;
        const instance = this.resources.find(({ urn }) => nameOf(urn) === `${host}-instance`)?.id;
        const inputs = {
            host,
            connection: { address: connection.address },
            service: { kind: service.kind, hostname: host },
            rollout: { tier: spec.rollout.tier },
        };
        return {
            urn: urnOf(spec),
            type: SERVICE,
            inputs: instance === undefined ? inputs : { ...inputs, machine: { instance } },
        };
    }

    private refresh(urns: readonly string[]): void {
        for (const { urn, inputs } of this.resources.filter((one) => one.type === SERVICE && urns.includes(one.urn))) {
            const address = asString(asObject(inputs?.["connection"])["address"]);
            if (address !== this.services.find((spec) => urnOf(spec) === urn)?.connection.address)
                this.strayRefreshes.push(address);
        }
        for (const spec of this.services.filter((one) => urns.includes(urnOf(one))))
            if (Object.keys(spec.units).some((unit) => !this.site.host(spec.host).running.has(unit)))
                this.broken.add(urnOf(spec));
    }

    private repair(urns: readonly string[]): number {
        const targeted = this.services.filter((spec) => urns.map(nameOf).includes(nameOf(urnOf(spec))));
        const created = targeted.filter((spec) => !this.resources.some(({ urn }) => urn === urnOf(spec)));
        const repaired = targeted.filter((spec) => this.broken.delete(urnOf(spec)) || created.includes(spec));
        this.resources = [...this.resources, ...created.map((spec) => this.describe(spec))];
        for (const { host: name, units, service } of repaired) {
            const host = this.site.host(name);
            if (service.kind === "mesosAgent") host.agentId ||= `S${++this.agentCount}`;
            for (const unit of Object.keys(units)) {
                host.installed.add(unit);
                host.start(unit);
            }
        }
        this.site.settle();
        return repaired.length;
    }

    public up({ isRefreshed }: Partial<UpRequest> = {}): number {
        const { site, services, apps } = this;
        if (isRefreshed) this.refresh(services.map(urnOf));
        const changes = this.repair(services.map(urnOf));
        const findLive = (app: JsonObject) => site.listApps().find(({ id }) => id === app["id"]);
        for (const app of apps) if (findLive(app) === undefined) site.putApp(asString(app["id"]), app);
        for (const { id } of this.resources.filter(({ type }) => type === APP))
            if (id !== undefined && !apps.some((app) => app["id"] === id)) site.putApp(id, undefined);
        site.settle();
        this.resources = [
            ...this.resources.filter(({ type }) => type !== SERVICE && type !== APP),
            ...services.map((spec) => this.describe(spec)),
            ...apps.map((definition) => ({
                urn: asString(definition["id"]),
                type: APP,
                id: asString(definition["id"]),
                inputs: { definition },
                outputs: { version: asString(findLive(definition)?.["version"]) },
            })),
        ];
        return changes;
    }

    /** The methods of `SiteStack` that a restore calls. */
    public readonly commands = {
        exportState: () => (this.resources.length === 0 ? undefined : { text: this.text, resources: this.resources }),
        importState: (text: string, edit: StateEdit) => void (this.resources = parseExport(edit(text))),
        rewriteState: (text: string) => void (this.resources = parseExport(text)),
        revealResources: () => this.resources,
        findMissingSecrets: () => [],
        readRecord: () => undefined,
        readSecret: () => "secret",
        readSecrets: (names: readonly string[]) => new Map(names.map((name) => [name, "secret"])),
        refreshResources: (urns: readonly string[]) => this.refresh(urns),
        repairResources: (urns: readonly string[]) => this.repair(urns),
        deploy: (deployment: UpRequest) => this.up(deployment),
    };
}
