/** Whether a quorum or a scheduler has served before, so that it must have data. */
import type { RecordedResource } from "../../clients/pulumiState";
import { asObject, asString, objectsIn } from "../../common/json";
import type { Service } from "../plan/types";
import { MOVED } from "./place";

/** The outputs of a HostConfig name no system until its service has been healthy once. */
export const hasServed = (outputs: unknown): boolean => asString(asObject(outputs)["system"]) !== "";

/** The clients of a quorum count too: the members' own resources leave the state when their machines are replaced. */
export function isEstablished(service: Service, readResources: () => readonly RecordedResource[]): boolean {
    if (service.kind !== "zookeeper" && service.kind !== "mesosMaster" && !("frameworkName" in service)) return false;
    const isMember = (address: unknown): boolean =>
        address === MOVED || service.members.some((member) => member.address === address);
    const usesEnsemble = (servers: unknown): boolean =>
        Array.isArray(servers) && servers.some((server) => isMember(asString(server).replace(/:\d+$/, "")));
    return readResources().some(({ type, inputs = {}, outputs }) => {
        if (type === "mesos:index:ZooKeeperRoot")
            return service.kind === "zookeeper" && usesEnsemble(inputs["servers"]);
        if (type !== "mesos:index:HostConfig" || !hasServed(outputs)) return false;
        const { kind, masters, zookeeper } = asObject(inputs["service"]);
        if (kind === service.kind) return true;
        if (service.kind === "zookeeper") return usesEnsemble(asObject(zookeeper)["servers"]);
        return service.kind === "mesosMaster" && objectsIn(masters).some(({ address }) => isMember(address));
    });
}
