/** Services that the site has given up while their hosts were out of reach. They start again if such a host returns. */
import type { RecordedResource } from "../../clients/pulumiState";
import type { HostSpec } from "../plan/hostSpec";
import { listServices } from "../plan/services";
import type { SitePlan } from "../plan/types";
import { resourcePrefix } from "../serviceKinds";
import { SECRETS_TYPE } from "./record";
import { type DeployedService, listRecordedServices, type PlacedService } from "./resources";

/** An output of the site's secrets, because every site has that component. */
export const FORMER_SERVICES = "formerServices";

export interface FormerService extends Pick<HostSpec, "host" | "connection"> {
    /** E.g. `production-pilot`. */
    readonly name: string;
    readonly units: readonly string[];
    /** Those that no other service needs. */
    readonly files: readonly string[];
    /** When it was given up, milliseconds since 1970. */
    readonly sinceMs: number;
    /** Its host is a virtual machine. @default false */
    readonly isVirtual?: boolean;
    /** A restore has left its whole host behind, which no `up` changes any more. @default false */
    readonly isAbandoned?: boolean;
}

/** The address counts, because a restore can give a name to another machine. */
export const identifyFormer = ({ name, connection }: Pick<FormerService, "name" | "connection">): string =>
    `${name} ${connection.address}`;

export const toFormer = (
    spec: PlacedService & Pick<DeployedService, "units" | "files" | "machine">,
    sinceMs: number,
): FormerService => ({
    name: resourcePrefix(spec),
    host: spec.host,
    connection: spec.connection,
    units: Object.keys(spec.units ?? {}),
    files: Object.entries(spec.files ?? {}).flatMap(([path, { isShared }]) => (isShared === true ? [] : path)),
    sinceMs,
    ...(spec.machine !== undefined && { isVirtual: true }),
});

export const readFormerServices = (resources: readonly RecordedResource[]): readonly FormerService[] =>
    (resources.find(({ type }) => type === SECRETS_TYPE)?.outputs?.[FORMER_SERVICES] ??
        []) as unknown as FormerService[];

/**
 * A virtual machine that the plan no longer has is deleted, and cannot return.
 *
 * @returns `leaving`: those that this run removes. `pending`: those of earlier runs that the plan has not taken back
 */
export function findFormerServices(
    plan: SitePlan,
    resources: readonly RecordedResource[],
    nowMs: number,
): { leaving: FormerService[]; pending: FormerService[] } {
    const planned = listServices(plan);
    const names = new Set(planned.map((spec) => `${resourcePrefix(spec)} ${spec.host}`));
    const machines = new Set(plan.instances.map(({ host }) => host));
    const canReturn = ({ host, isVirtual }: FormerService): boolean => isVirtual !== true || machines.has(host);
    const leaving = listRecordedServices(resources)
        .filter((spec) => !names.has(`${resourcePrefix(spec)} ${spec.host}`))
        .map((spec) => toFormer(spec, nowMs))
        .filter(canReturn);
    const recorded = readFormerServices(resources).filter(canReturn);
    if (recorded.length === 0) return { leaving, pending: [] };
    const present = new Set([...planned.map((spec) => toFormer(spec, nowMs)), ...leaving].map(identifyFormer));
    return { leaving, pending: recorded.filter((service) => !present.has(identifyFormer(service))) };
}
