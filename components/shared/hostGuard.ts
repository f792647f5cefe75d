/** Refuses a run that adds a machine a second time, or under an address that it does not have, before it changes any host. */
import * as pulumi from "@pulumi/pulumi";
import { type Connection, sshAddressOf } from "../../clients/ssh/connection";
import { groupBy } from "../../common/groupBy";
import { isRunFor, readRunContext } from "../../common/runContext";
import type { CheckedHost, CheckHostsResult } from "../../provider/functions/checkHosts";
import { findPending } from "../../provider/pending";
import { isExampleAddress } from "../../site/checks/placeholders";
import { type DeployedService, listRecordedServices, type PlacedService } from "../../site/deployed/resources";
import { listServices } from "../../site/plan/services";
import type { GuardedRun, PlannedRun, RunCheck } from "./guard";
import { hasEngine } from "./ownState";
import { connectBeforeRun } from "./packageGuard";

type Service = PlacedService & Pick<DeployedService, "machine">;

const describeAddresses = (connection: Connection): string =>
    `${connection.address} ${sshAddressOf(connection)} ${connection.port ?? 22}`;

const groupByHost = (services: readonly Service[]) => groupBy(services, ({ host }) => host);

/** The cloud tells virtual machines apart, so they are neither `new` nor `leaving`. */
function listCheckedHosts(run: PlannedRun, failed: readonly string[]): CheckedHost[] {
    const { plan, setup, recorded } = run;
    const planned = groupByHost(listServices(plan));
    const created = recorded.filter(({ outputs }) => findPending(outputs)?.isNew !== true);
    const deployed = groupByHost(listRecordedServices(created));
    const machines = new Set(plan.instances.map(({ host }) => host));
    const prepared = new Set(setup.map(({ host }) => host));
    const findConnection = connectBeforeRun(run, failed);
    const findRole = (spec: Service): CheckedHost["role"] | undefined => {
        if (!planned.has(spec.host)) return spec.machine === undefined ? "leaving" : undefined;
        const known = deployed.get(spec.host)?.map(({ connection }) => describeAddresses(connection)) ?? [];
        return machines.has(spec.host) || known.includes(describeAddresses(spec.connection)) ? "staying" : "new";
    };
    return [...new Map([...deployed, ...planned])].flatMap(([host, services]) => {
        const [spec] = services;
        const role = findRole(spec);
        const connection = role === "leaving" ? spec.connection : findConnection(spec);
        if (role === undefined || connection === undefined) return [];
        // The preview of an example connects to nothing.
        if (spec.offline === true || (pulumi.runtime.isDryRun() && isExampleAddress(connection.address))) return [];
        const kinds = services.map(({ service }) => service.kind);
        return { host, address: spec.connection.address, connection, role, kinds, hasSetup: prepared.has(host) };
    });
}

async function checkHosts(run: GuardedRun, failed: readonly string[]): Promise<void> {
    const hosts = listCheckedHosts(run, failed);
    if (hosts.every(({ role }) => role === "staying")) return;
    const args = { cluster: run.plan.cluster, hosts: JSON.stringify(hosts) };
    const { faults = [], warnings = [] } = (await pulumi.runtime.invoke("mesos:index:checkHosts", args, {
        parent: run.owner,
    })) as CheckHostsResult;
    for (const warning of warnings) await pulumi.log.warn(warning);
    if (faults.length > 0) throw new pulumi.RunError([...faults, "nothing was changed"].join("\n"));
}

/** A restore and the autoscaler must not be stopped by a host that they leave alone. */
export function guardHosts(run: GuardedRun): RunCheck | undefined {
    if (!hasEngine() || isRunFor("repair") || readRunContext().resize) return undefined;
    return (failed) => checkHosts(run, failed);
}
