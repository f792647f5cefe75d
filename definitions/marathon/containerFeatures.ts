/** What tasks can ask of the Mesos containerizer, and what an agent needs for it. From the isolators' `prepare` in Mesos 1.11. */
import { isObject } from "../../common/json";
import type { Network, Volume } from "./parsed";

interface Feature {
    /** Completes "no pool has …". */
    readonly title: string;
    /** The first one is the usual one. None for what needs flags instead. */
    readonly isolators: readonly string[];
    /** Without it, the task fails. Otherwise it starts, and lacks what it has asked for. */
    readonly isRequired: boolean;
}

const hostVolumes = { title: "volumes from the host", isolators: ["filesystem/linux", "filesystem/shared"] };

export const containerFeatures = {
    network: { title: "a CNI network for the Mesos containerizer", isolators: [], isRequired: true },
    hostVolume: { ...hostVolumes, isRequired: true },
    podVolume: { ...hostVolumes, isRequired: false },
    dockerVolume: { title: "external volumes", isolators: ["docker/volume"], isRequired: false },
    csiVolume: { title: "CSI volumes", isolators: ["volume/csi"], isRequired: false },
    secretVolume: { title: "volumes for secrets", isolators: ["volume/secret"], isRequired: false },
    gpuInImage: { title: "GPU devices for images", isolators: ["gpu/nvidia"], isRequired: false },
    seccomp: { title: "seccomp profiles", isolators: ["linux/seccomp"], isRequired: false },
    ipc: { title: "IPC namespaces", isolators: ["namespaces/ipc"], isRequired: false },
} as const satisfies Record<string, Feature>;

export type ContainerFeature = keyof typeof containerFeatures;

const allFeatures = Object.keys(containerFeatures) as ContainerFeature[];

/** @param hasNetworks the agent has a directory of CNI networks, or another isolator for networks */
export const listOfferedFeatures = (isolation: readonly string[], hasNetworks: boolean): ContainerFeature[] =>
    allFeatures.filter((name) =>
        name === "network" ? hasNetworks : containerFeatures[name].isolators.some((one) => isolation.includes(one)),
    );

/** What to set for a pool that lacks a feature. */
export function describeSetting(feature: ContainerFeature): string {
    const [isolator] = containerFeatures[feature].isolators;
    return isolator === undefined
        ? "use the network mode host; or install CNI plugins and networks in a `setup` script, and set the flags network_cni_plugins_dir and network_cni_config_dir"
        : `add ${isolator} to \`isolation\``;
}

/** The parts of an app, pod or job that ask for features. */
export interface ContainerParts {
    readonly networks: readonly Network[];
    readonly volumes: readonly Volume[];
    /** One for each container. */
    readonly containers: readonly {
        readonly hasImage: boolean;
        readonly gpus?: number;
        readonly linuxInfo?: unknown;
    }[];
}

export function listNeededFeatures({ networks, volumes, containers }: ContainerParts): ContainerFeature[] {
    const hasVolume = (field: keyof Volume): boolean => volumes.some((volume) => volume[field] !== undefined);
    const hasProvider = (name: string): boolean => volumes.some(({ external }) => external?.provider === name);
    const hasLinuxInfo = (field: string): boolean =>
        containers.some(({ linuxInfo }) => isObject(linuxInfo) && linuxInfo[field] !== undefined);
    const isNeeded: Record<ContainerFeature, boolean> = {
        network: networks.some(({ mode }) => mode !== "host"),
        hostVolume: hasVolume("hostPath"),
        podVolume: hasVolume("host"),
        dockerVolume: hasProvider("dvdi"),
        csiVolume: hasProvider("csi"),
        secretVolume: hasVolume("secret"),
        gpuInImage: containers.some(({ hasImage, gpus = 0 }) => hasImage && gpus > 0),
        seccomp: hasLinuxInfo("seccomp"),
        ipc: hasLinuxInfo("ipcInfo"),
    };
    return allFeatures.filter((name) => isNeeded[name]);
}
