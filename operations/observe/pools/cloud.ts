/** Flavors and quotas of the OpenStack projects that an elastic pool uses. */
import { type Flavor, HttpOpenStack, type OpenStack, type Usage } from "../../../clients/openstack/client";
import type { CloudRef } from "../../../clients/openstack/credentials";
import { countMachineNeeds, findShortfalls } from "../../../provider/functions/cloudQuotas";
import { cloudRef } from "../../../provider/sdk/cloudRef";
import type { InstancePlan, PoolPlan, SitePlan } from "../../../site";
import { listPoolHosts } from "../../../site/plan/elastic";

export type ConnectCloud = (cloud: CloudRef) => Pick<OpenStack, "listFlavors" | "getUsage">;

interface ProjectFacts {
    readonly name: string;
    /** All machines that the pool may have in the project. */
    readonly instances: readonly InstancePlan[];
    readonly flavors: ReadonlyMap<string, Flavor>;
    readonly usage: Readonly<Record<string, Usage>>;
}

function countNeeds({ instances, flavors }: ProjectFacts, hosts: readonly string[]): Record<string, number> {
    const machines = instances
        .filter(({ host }) => hosts.includes(host))
        .map(({ host, flavor, bootVolume, extraNetworks, floatingIpPool }) => ({
            name: host,
            flavor,
            bootVolumeGiB: bootVolume?.sizeGiB,
            ports: [host, ...extraNetworks.map(({ network }) => `${host}-${network}`)],
            floatingIp: floatingIpPool !== undefined,
        }));
    const reserved = new Set(instances.filter(({ isAssigned }) => isAssigned).map(({ host }) => host));
    const none = new Set<string>();
    return {
        ...countMachineNeeds(machines, flavors, { servers: none, volumes: none, ports: reserved }),
        floatingIps: machines.filter(({ floatingIp }) => floatingIp).length,
    };
}

export class PoolCloud {
    private constructor(private readonly projects: readonly ProjectFacts[]) {}

    /** @throws {Error} when a cloud does not answer, or there are no credentials */
    public static async read(
        plan: SitePlan,
        pool: PoolPlan,
        connect: ConnectCloud = (cloud) => new HttpOpenStack(cloud),
    ): Promise<PoolCloud> {
        const hosts = new Set(listPoolHosts(pool));
        const projects: ProjectFacts[] = [];
        for (const project of plan.openstack?.projects ?? []) {
            const { name } = project;
            const instances = plan.instances.filter(
                (instance) => instance.project === name && hosts.has(instance.host),
            );
            if (instances.length === 0) continue;
            const api = connect(cloudRef(project));
            const [flavors, usage] = await Promise.all([api.listFlavors(), api.getUsage()]);
            projects.push({ name, instances, usage, flavors: new Map(flavors.map((flavor) => [flavor.name, flavor])) });
        }
        return new PoolCloud(projects);
    }

    /** By the machines' flavors. */
    public countCores(hosts: readonly string[]): number {
        return this.projects.reduce((sum, project) => sum + (countNeeds(project, hosts)["cores"] ?? 0), 0);
    }

    /** The first quota that is too small for these new machines. */
    public findShortfall(hosts: readonly string[]): string | undefined {
        return this.projects.flatMap((project) =>
            findShortfalls(countNeeds(project, hosts), project.usage).map((line) => `project ${project.name}: ${line}`),
        )[0];
    }

    /** The hosts that would exceed a quota if they were created in this order. */
    public listBeyondQuota(hosts: readonly string[]): string[] {
        return hosts.filter((_, index) => this.findShortfall(hosts.slice(0, index + 1)) !== undefined);
    }

    /** E.g. "project one uses 4 of 40 cores, 2 of 20 instances". */
    public describeQuota(): string {
        const lines = this.projects.map(({ name, usage }) => {
            const amounts = ["cores", "instances"].map((key) => {
                const { used = 0, limit = -1 } = usage[key] ?? {};
                return limit < 0 ? `${used} ${key} (no limit)` : `${used} of ${limit} ${key}`;
            });
            return `project ${name} uses ${amounts.join(", ")}`;
        });
        return lines.join("; ");
    }
}
