import type { ContainerDemand } from "../../definitions/marathon";
import { TASK_USER_PARAMETER } from "../../definitions/mesos/dockerUser";
import type { Volume } from "./settings";

export interface Container {
    readonly image: string;
    readonly containerizer: "docker" | "mesos";
    readonly privileged: boolean;
    /** Docker runs the task as its user, not as the image's. The agent must have the site's wrapper for that. @default false */
    readonly setsDockerUser?: boolean | undefined;
}

/** A volume in Mesos' own form. */
interface Mount {
    readonly host_path: string;
    readonly container_path: string;
    readonly mode: "RO" | "RW";
}

/**
 * Mesos' ContainerInfo for a framework's tasks; undefined without an image and volumes.
 * @param imageMounts mounted only into an image
 */
export function containerInfo(
    container: Container | undefined,
    volumes: readonly Volume[],
    imageMounts: readonly Mount[] = [],
): object | undefined {
    const mounts = volumes.map(({ host, container: path = host, readOnly }): Mount => ({
        host_path: host,
        container_path: path,
        mode: readOnly ? "RO" : "RW",
    }));
    if (container === undefined) {
        return mounts.length === 0 ? undefined : { type: "MESOS", volumes: mounts };
    }
    const { image, containerizer, privileged, setsDockerUser } = container;
    // An image may name another signal, which the task's first process would ignore.
    const parameters = [
        { key: "stop-signal", value: "SIGTERM" },
        ...(setsDockerUser === true ? [TASK_USER_PARAMETER] : []),
    ];
    mounts.push(...imageMounts);
    return containerizer === "docker"
        ? { type: "DOCKER", docker: { image, privileged, network: "HOST", parameters }, volumes: mounts }
        : { type: "MESOS", volumes: mounts, mesos: { image: { type: "DOCKER", docker: { name: image } } } };
}

/**
 * What an agent needs to start a framework's task.
 * @param container undefined without an image
 */
export function demandOfContainer(
    container: { readonly containerizer: ContainerDemand["containerizer"]; readonly image: string } | undefined,
    hasVolumes: boolean,
    gpus = 0,
): ContainerDemand {
    if (container?.containerizer === "docker") return { containerizer: "docker" };
    const hasImage = container !== undefined;
    return {
        containerizer: "mesos",
        images: hasImage ? "docker" : undefined,
        imageNames: container && [container.image],
        features: [
            ...(hasVolumes ? ["hostVolume" as const] : []),
            ...(hasImage && gpus > 0 ? ["gpuInImage" as const] : []),
        ],
    };
}
