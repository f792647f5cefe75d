import * as pulumi from "@pulumi/pulumi";
import { confirms } from "../../common/consent";
import { formatRanges } from "../../common/ranges";
import { type MastersArgs, MesosMaintenance, MesosQuota, MesosReservation, MesosWeight } from "../../provider/sdk";
import { nameReservation } from "../../site/change/volumes/risks";
import type { WorkPlan } from "../../site/plan/work";
import { adoptImported } from "../shared/imported";
import { protectIf } from "../shared/protection";
import { areVolumesGuarded, declaredDeployment } from "../shared/volumeGuard";
import { scopedName } from "../shared/scope";

export interface OperatorSettingsArgs extends Pick<WorkPlan, "quotas" | "weights" | "maintenance" | "reservations"> {
    readonly masters: MastersArgs;
    readonly cluster: string;
    /** The declaration's consents. @default - none */
    readonly confirm?: string;
    /** Resources that must exist before the masters answer. */
    readonly after: readonly pulumi.Resource[];
    /** Agent pools by name. Resources are reserved after all agents of the pool are configured. */
    readonly pools: ReadonlyMap<string, pulumi.Resource>;
}

/** The pools that a quota waits for: Mesos refuses guarantees for more than its agents have. */
export const listQuotaPools = (
    { guarantees }: WorkPlan["quotas"][number],
    pools: OperatorSettingsArgs["pools"],
): pulumi.Resource[] => (Object.keys(guarantees).length > 0 ? [...pools.values()] : []);

/** Quotas, weights, maintenance windows and reservations of the cluster. */
class OperatorSettings extends pulumi.ComponentResource {
    public constructor(name: string, args: OperatorSettingsArgs, opts?: pulumi.ComponentResourceOptions) {
        super("pulumi-mesos:mesos:OperatorSettings", name, {}, adoptImported(opts));
        const { masters, quotas, weights, maintenance, reservations, after } = args;
        const options = { parent: this, dependsOn: [...after] };
        for (const quota of quotas)
            new MesosQuota(
                scopedName(this, quota.role),
                { ...masters, ...quota },
                { parent: this, dependsOn: [...after, ...listQuotaPools(quota, args.pools)] },
            );
        for (const { role, weight } of weights)
            new MesosWeight(scopedName(this, role), { ...masters, role, weight }, options);
        for (const { name: window, machines, start, durationSec } of maintenance)
            new MesosMaintenance(scopedName(this, window), { ...masters, machines, start, durationSec }, options);
        for (const reservation of reservations) this.createReservation(reservation, args);
        this.registerOutputs({});
    }

    private createReservation(
        { name, hostname, role, resources, ports, labels, volumes, pool }: WorkPlan["reservations"][number],
        { masters, cluster, confirm, after, pools }: OperatorSettingsArgs,
    ): void {
        const agents = pools.get(pool ?? "");
        const hasVolumes = Object.keys(volumes).length > 0;
        const isConfirmed = confirms({ cluster, confirm }, "volumes", nameReservation({ role, hostname }));
        declaredDeployment(this).reservations.push({ hostname, role, labels, volumes });
        new MesosReservation(
            scopedName(this, name),
            {
                ...masters,
                hostname,
                role,
                resources,
                ports: ports.length > 0 ? ports.map((range) => formatRanges([range])) : undefined,
                labels: Object.keys(labels).length > 0 ? labels : undefined,
                volumes: hasVolumes ? volumes : undefined,
                cluster,
            },
            {
                parent: this,
                dependsOn: agents === undefined ? [...after] : [...after, agents],
                // Deleting a volume deletes its data.
                protect: protectIf(hasVolumes && !isConfirmed && !areVolumesGuarded()),
                // After `up --replace`, the engine would otherwise try the refused deletion again in every run.
                deleteBeforeReplace: hasVolumes || undefined,
            },
        );
    }
}

/** @returns no component if the site has no settings but those that its program registers */
export function createOperatorSettings(
    name: string,
    args: OperatorSettingsArgs,
    opts: pulumi.ComponentResourceOptions,
): pulumi.Resource[] {
    const quotas = args.quotas.filter(({ origin }) => origin === undefined);
    const weights = args.weights.filter(({ origin }) => origin === undefined);
    const count = quotas.length + weights.length + args.maintenance.length + args.reservations.length;
    return count === 0 ? [] : [new OperatorSettings(name, { ...args, quotas, weights }, opts)];
}
