/** The engine and its state, for a {@link FakeSite}. Like the real one, it repairs only what a refresh has shown to be broken. */
import type { RecordedResource } from "../../../clients/pulumiState";
import { asString, type JsonObject } from "../../../common/json";
import { listServices } from "../../../site/plan/services";
import type { HostSpec, SitePlan } from "../../../site/plan/types";
import { resourcePrefix } from "../../../site/serviceKinds";
import type { FakeSite } from "./site";

const urnOf = (spec: HostSpec): string =>
    `urn:pulumi:s::p::mesos:index:HostConfig::${resourcePrefix(spec)}-${spec.host}`;

export class FakeStack {
    public resources: readonly RecordedResource[] = [];
    public apps: readonly JsonObject[] = [];
    private readonly services: readonly HostSpec[];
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

    private refresh(urns: readonly string[]): void {
        for (const spec of this.services.filter((one) => urns.includes(urnOf(one))))
            if (Object.keys(spec.units).some((unit) => !this.site.host(spec.host).running.has(unit)))
                this.broken.add(urnOf(spec));
    }

    private repair(urns: readonly string[]): number {
        const repaired = this.services.filter((spec) => urns.includes(urnOf(spec)) && this.broken.delete(urnOf(spec)));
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

    public up(flags: readonly string[]): number {
        const { site, services, apps } = this;
        if (flags.includes("--refresh")) this.refresh(services.map(urnOf));
        const changes = this.repair(services.map(urnOf));
        const findLive = (app: JsonObject) => site.listApps().find(({ id }) => id === app["id"]);
        for (const app of apps) if (findLive(app) === undefined) site.putApp(asString(app["id"]), app);
        for (const { id } of this.resources)
            if (id !== undefined && !apps.some((app) => app["id"] === id)) site.putApp(id, undefined);
        site.settle();
        this.resources = [
            ...services.map((spec) => ({
                urn: urnOf(spec),
                type: "mesos:index:HostConfig",
                inputs: { host: spec.host, service: { kind: spec.service.kind, hostname: spec.host } },
            })),
            ...apps.map((definition) => ({
                urn: asString(definition["id"]),
                type: "mesos:index:MarathonApp",
                id: asString(definition["id"]),
                inputs: { definition },
                outputs: { version: asString(findLive(definition)?.["version"]) },
            })),
        ];
        return changes;
    }

    /** The methods of `PulumiStack` that a restore calls. */
    public readonly commands = {
        exportState: () => (this.resources.length === 0 ? undefined : { text: this.text, resources: this.resources }),
        importState: (text: string) => {
            this.resources = (JSON.parse(text) as { deployment: Pick<FakeStack, "resources"> }).deployment.resources;
        },
        revealResources: () => this.resources,
        findMissingSecrets: () => [],
        readOutputs: () => ({}),
        readSecret: () => "secret",
        readSecrets: (names: readonly string[]) => new Map(names.map((name) => [name, "secret"])),
        refreshResources: (urns: readonly string[]) => this.refresh(urns),
        repairResources: (urns: readonly string[]) => this.repair(urns),
        deploy: (flags: readonly string[]) => this.up(flags),
    };
}
