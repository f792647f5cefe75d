/** Resources as GET_AGENTS reports them: with the stack of reservations, and the older fields beside it. */
import type { Resource } from "../../clients/mesos/messages";
import type { JsonObject } from "../../common/json";

type Listed = JsonObject & Resource;

const UUID = "0f6b1c52-e285-11f1-9d1e-02420ad5000b";

export function reservedScalar(name: string, value: number, principal = "marathon", role = "services"): Listed {
    const reservations = [{ type: "DYNAMIC" as const, role, principal }];
    return { name, type: "SCALAR", scalar: { value }, role, reservation: { principal }, reservations };
}

export const volumeResource = (id: string, principal: string, role = "services"): Listed =>
    Object.assign(reservedScalar("disk", 10, principal, role), {
        disk: { persistence: { id, principal }, volume: { mode: "RW", container_path: "data" } },
    });

export const marathonVolumeId = (app: string): string => `${app.slice(1).replaceAll("/", "_")}#data#${UUID}`;

/** An agent with one instance of an app that has a volume `data` of 10 MiB. */
export const resourcesWithVolume = (app: string): Listed[] => [
    { name: "disk", type: "SCALAR", scalar: { value: 1014 }, role: "*" },
    reservedScalar("cpus", 0.1),
    reservedScalar("mem", 64),
    volumeResource(marathonVolumeId(app), "marathon"),
];

export const appWithVolume = (id: string, size = 10): JsonObject => ({
    id,
    cmd: "serve",
    cpus: 0.1,
    mem: 64,
    container: { type: "MESOS", volumes: [{ containerPath: "data", mode: "RW", persistent: { size } }] },
});
