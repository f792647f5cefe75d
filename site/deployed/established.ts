/** Whether a quorum or a scheduler has served before, so that it must have data. */
import type { RecordedResource } from "../../clients/pulumiState";
import type { Service } from "../plan/types";
import { MOVED } from "./place";
import { SERVICES, ZOOKEEPER_ROOTS } from "./resources";

/** The outputs of a HostConfig name no system until its service has been healthy once. */
export const hasServed = (outputs: { readonly system?: unknown } | undefined): boolean => Boolean(outputs?.system);

/** The clients of a quorum count too: the members' own resources leave the state when their machines are replaced. */
export function isEstablished(service: Service, readResources: () => readonly RecordedResource[]): boolean {
    if (service.kind !== "zookeeper" && service.kind !== "mesosMaster" && !("frameworkName" in service)) return false;
    const isMember = (address: unknown): boolean =>
        address === MOVED || service.members.some((member) => member.address === address);
    const usesEnsemble = (servers: readonly (string | undefined)[] = []): boolean =>
        servers.some((server) => isMember(server?.replace(/:\d+$/, "")));
    const resources = readResources();
    if (service.kind === "zookeeper" && ZOOKEEPER_ROOTS.list(resources).some(({ servers }) => usesEnsemble(servers)))
        return true;
    return SERVICES.list(resources).some(({ service: other, outputs }) => {
        if (!hasServed(outputs)) return false;
        if (other.kind === service.kind) return true;
        if (service.kind === "zookeeper") return "zookeeper" in other && usesEnsemble(other.zookeeper.servers);
        return (
            service.kind === "mesosMaster" &&
            "masters" in other &&
            other.masters.some(({ address }) => isMember(address))
        );
    });
}
