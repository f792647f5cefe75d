/** The virtual machines of a {@link FakeStack}. As with the real engine, a run that fails leaves a part of them in the state. */
import type { OpenStack } from "../../../clients/openstack/client";
import type { CloudRef } from "../../../clients/openstack/credentials";
import type { RecordedResource } from "../../../clients/pulumiState";
import { nameOf } from "../../../clients/pulumiUrn";
import { UserError } from "../../../common/errors";
import type { SitePlan } from "../../../site/plan/types";
import { connectOpenStack, createProject } from "../openstack";
import type { FaultyNetwork } from "./network";
import type { FakeStack } from "./stack";

const PROJECT = "pulumi-mesos:openstack:Project";
const PARENT = `urn:pulumi:s::p::${PROJECT}::p`;
const INSTANCE = "openstack:compute/instance:Instance";

export class FakeCloud {
    /** Ids by host, in the declared project. Any other project is disabled. */
    public readonly servers = new Map<string, string>();
    public instanceQuota = 10;
    private count = 0;

    public constructor(
        private readonly stack: FakeStack,
        public plan: SitePlan,
    ) {}

    private get name(): string {
        return this.plan.openstack?.projects[0]?.cloud ?? "";
    }

    private find(name: string): RecordedResource | undefined {
        return this.stack.resources.find(({ urn }) => nameOf(urn) === name);
    }

    private record(type: string, name: string, fields: Partial<RecordedResource>): void {
        const resource = { urn: `urn:pulumi:s::p::${PROJECT}$${type}::${name}`, type, parent: PARENT, ...fields };
        this.stack.resources = [...this.stack.resources.filter(({ urn }) => urn !== resource.urn), resource];
    }

    private refresh(): void {
        const { stack, name } = this;
        if ((this.find("project-p")?.inputs?.["projectId"] ?? name) !== name) throw new UserError("401");
        if (this.find("p") === undefined) stack.resources = [{ urn: PARENT, type: PROJECT }, ...stack.resources];
        const ids = [...this.servers.values()];
        stack.resources = stack.resources.filter(({ type, id = "" }) => type !== INSTANCE || ids.includes(id));
        this.record("mesos:index:CloudProject", "project-p", {
            inputs: { project: "p", projectId: name, cloud: { cloud: name } },
        });
    }

    /** Those of `up --refresh` for the machines, by title. */
    public listSteps(): (readonly [string, () => void])[] {
        if (this.plan.instances.length === 0) return [];
        const steps = this.plan.instances.flatMap(({ host, address }) => {
            const create = (): void => {
                if (this.find(`${host}-instance`) !== undefined) return;
                this.servers.set(host, `server-${++this.count}`);
                this.record(INSTANCE, `${host}-instance`, { id: this.servers.get(host) });
            };
            const boot = (): void =>
                this.record("mesos:index:Machine", `${host}-machine`, {
                    inputs: { host, instance: this.servers.get(host) ?? "", connection: { address } },
                });
            return [[`create ${host}`, create] as const, [`boot ${host}`, boot] as const];
        });
        return [["refresh", () => this.refresh()], ...steps];
    }

    /** @returns the declared hosts without a machine that has booted */
    public listMissing(): string[] {
        return this.plan.instances
            .map(({ host }) => host)
            .filter(
                (host) =>
                    !this.servers.has(host) ||
                    this.find(`${host}-machine`)?.inputs?.["instance"] !== this.servers.get(host),
            );
    }

    public connect(network: FaultyNetwork, { cloud }: CloudRef): OpenStack {
        if (cloud !== this.name) throw new UserError("401");
        const project = createProject({
            identity: { id: cloud, name: cloud },
            servers: Array.from(this.servers, ([name, id]) => ({ id, name, status: "ACTIVE", metadata: {} })),
            flavors: [{ id: "f", name: "f", vcpus: 1, ram: 1024 }],
            zones: ["a", "b", "c"],
            keyPairs: ["k"],
            instanceQuota: this.instanceQuota,
        });
        return network.wrap("cloud", {
            ...connectOpenStack(project, { hasImage: () => Promise.resolve(true) }),
        }) as OpenStack;
    }
}
