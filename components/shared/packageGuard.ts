/** Refuses a run whose software cannot be fetched or installed on one of the hosts, before it changes any of them. */
import * as pulumi from "@pulumi/pulumi";
import type { RecordedResource } from "../../clients/pulumiState";
import type { Connection } from "../../clients/ssh/connection";
import { groupBy } from "../../common/groupBy";
import { formatIssue } from "../../common/issue";
import { isRunFor, readRunContext } from "../../common/runContext";
import type { CheckPackagesResult, Upload } from "../../provider/functions/checkPackages";
import { isRemote, listDownloads } from "../../provider/host/downloads";
import { describeInstallation, type Installation, mergeInstallations } from "../../provider/host/installation";
import { type HostSpec, secretsIn } from "../../site";
import { findReplacedMachines } from "../../site/change/volumes/machines";
import { isExampleAddress } from "../../site/checks/placeholders";
import { DeployedPackages } from "../../site/deployed/packages";
import { type DeployedService, SERVICES } from "../../site/deployed/resources";
import { listServices } from "../../site/plan/services";
import { workloads } from "../../site/workloads/workload";
import type { GuardedRun, PlannedRun, RunCheck } from "./guard";
import { hasEngine } from "./ownState";
import { warnOfIssues } from "./warnings";

/** Only the state has the address and the host keys of a virtual machine. Its login there is that of whoever ran the last `up`. */
function completeConnection(
    host: string,
    planned: Connection,
    known: Connection,
    machines: ReadonlySet<string>,
): Connection {
    const own = machines.has(host) ? { ...planned, address: known.address, hostKeys: known.hostKeys } : planned;
    const { jump } = planned;
    // A machine with a floating address is reached directly.
    if (jump === undefined || known.jump === undefined) return { ...own, jump: undefined };
    return { ...own, jump: { ...completeConnection(jump.host, jump, known.jump, machines), host: jump.host } };
}

const listInstalledArtifacts = (deployed: readonly DeployedService[]) =>
    deployed.flatMap(({ resource: { initErrors = [] }, artifacts = [] }) => (initErrors.length === 0 ? artifacts : []));

function listNewArtifacts({ artifacts }: HostSpec, deployed: readonly DeployedService[]): HostSpec["artifacts"] {
    const installed = listInstalledArtifacts(deployed);
    return artifacts.filter(({ kind, prefix, sha256 }) =>
        installed.every((old) => (kind === "python" ? old.prefix !== prefix : old.sha256 !== sha256)),
    );
}

const groupRecords = (recorded: readonly RecordedResource[]) => groupBy(SERVICES.list(recorded), ({ host }) => host);

function lacksPackageFile(services: readonly HostSpec[], deployed: readonly DeployedService[]): boolean {
    const installed = listInstalledArtifacts(deployed).map(({ sha256 }) => sha256);
    return services.some(({ artifacts }) =>
        artifacts.some(({ kind, sha256 }) => kind === "package" && !installed.includes(sha256)),
    );
}

/**
 * @param failed hosts whose virtual machine has failed
 * @returns a function that gives the connection to a host before the run; undefined if it, or its bastion, is yet to be created
 */
export function connectBeforeRun(
    { plan, recorded }: PlannedRun,
    failed: readonly string[],
): (planned: Pick<HostSpec, "host" | "connection">) => Connection | undefined {
    const machines = new Set(plan.instances.map(({ host }) => host));
    const replaced = findReplacedMachines(recorded, plan.openstack, failed);
    const deployed = groupRecords(recorded);
    return ({ host, connection }) => {
        if (!machines.has(host) && !machines.has(connection.jump?.host ?? "")) return connection;
        const known = deployed.get(host)?.[0].connection;
        return known === undefined || replaced.has(host)
            ? undefined
            : completeConnection(host, connection, known, machines);
    };
}

/**
 * What the run installs on the hosts that can be asked now. The plugin asks the others when their tier begins.
 * @param failed hosts whose virtual machine has failed
 */
export function listInstallations(run: PlannedRun, failed: readonly string[]): Installation[] {
    const { plan, setup, recorded } = run;
    const packages = new DeployedPackages(recorded);
    const prepared = new Set(setup.map(({ host }) => host));
    const deployed = groupRecords(recorded);
    const findConnection = connectBeforeRun(run, failed);
    return [...groupBy(listServices(plan), ({ host }) => host)].flatMap(([host, services]) => {
        const records = deployed.get(host) ?? [];
        const isComplete = (spec: HostSpec): boolean =>
            packages.listMissing(spec).length === 0 &&
            !listNewArtifacts(spec, records).some((artifact) => artifact.kind === "python" || isRemote(artifact));
        if (services.every((spec) => spec.offline === true || isComplete(spec))) return [];
        const installation = services
            .map((spec) =>
                describeInstallation(
                    { ...spec, siteVersions: packages.findSiteVersions(spec) },
                    packages.listMissing(spec),
                    listNewArtifacts(spec, records),
                ),
            )
            .reduce(mergeInstallations);
        const connection = findConnection(installation);
        const needsSecret = Object.values(installation.sources).some((text) => secretsIn(text).length > 0);
        if (connection === undefined || isExampleAddress(connection.address) || needsSecret) return [];
        const isTentative = prepared.has(host) || lacksPackageFile(services, records);
        return [{ ...installation, connection, isTentative, hasSetup: prepared.has(host) }];
    });
}

/** The files that the run uploads, also to machines that do not exist yet. */
export function listUploads({ plan, recorded }: PlannedRun): Upload[] {
    const deployed = groupRecords(recorded);
    return listServices(plan)
        .filter(({ offline }) => offline !== true)
        .flatMap((spec) =>
            listDownloads(spec, listNewArtifacts(spec, deployed.get(spec.host) ?? []))
                .filter((download) => !isRemote(download))
                .map((download) => ({ ...download, host: spec.host })),
        );
}

async function simulate(
    installations: readonly Installation[],
    uploads: readonly Upload[],
    parent: pulumi.Resource | undefined,
): Promise<CheckPackagesResult> {
    if (installations.length + uploads.length === 0) return {};
    const args = { installations: JSON.stringify(installations), uploads: JSON.stringify(uploads) };
    return (await pulumi.runtime.invoke("mesos:index:checkPackages", args, { parent })) as CheckPackagesResult;
}

/** A restore and the autoscaler must not be stopped by a host that they leave alone. */
export function guardPackages(run: GuardedRun): RunCheck | undefined {
    if (!hasEngine() || isRunFor("repair") || readRunContext().resize) return undefined;
    return async (failed) => {
        const installations = listInstallations(run, failed);
        const { faults = [], warnings = [], systems } = await simulate(installations, listUploads(run), run.owner);
        const software = new DeployedPackages(run.recorded, systems);
        const issues = workloads
            .list()
            .flatMap(({ checkSoftware }) => checkSoftware?.(run.site, run.plan, software) ?? []);
        for (const issue of issues) await warnOfIssues([issue], formatIssue(issue, ""));
        for (const warning of warnings) await pulumi.log.warn(warning);
        if (faults.length > 0) throw new pulumi.RunError([...faults, "nothing was changed"].join("\n"));
    };
}
