/** What keeps an agent's disk from filling up: rotation of the tasks' output, and removal of unused images. */
import { quoteUnitArgument } from "../../common/formats/systemd";
import { renderTemplate } from "../render/templates";
import type { PoolConfig } from "../schema";
import { DEFAULT_IMAGE_HEADROOM, DEFAULT_TASK_OUTPUT } from "../schema/pools";
import { pullsImages, usesDocker } from "./agentContainers";
import { dockerAccess } from "./dockerAccess";
import { type Flags, managedFile } from "./files";
import { agentPaths } from "./paths";
import type { ManagedFile } from "./types";

const IMAGE_WATCH_SEC = 300;

const headroomOf = (pool: PoolConfig): number => pool.imageDiskHeadroom ?? DEFAULT_IMAGE_HEADROOM;

/** A pool's own logger module rotates the output itself. */
export const taskOutputOf = ({ taskOutput, flags }: PoolConfig): NonNullable<PoolConfig["taskOutput"]> =>
    taskOutput ?? (flags["container_logger"] === undefined && DEFAULT_TASK_OUTPUT);

/** Mesos removes the images of its own containerizer. */
export function imageGcFlags(pool: PoolConfig): Flags {
    if (!pullsImages(pool) || headroomOf(pool) === 0) return {};
    const config = {
        image_disk_headroom: headroomOf(pool),
        image_disk_watch_interval: { nanoseconds: IMAGE_WATCH_SEC * 1e9 },
    };
    return pool.flags["image_gc_config"] === undefined ? { image_gc_config: JSON.stringify(config) } : {};
}

/** The unit of programs/cleaner; none if it would have nothing to do. */
export function cleanerUnit(pool: PoolConfig, workDir: string): Record<string, ManagedFile> {
    const output = taskOutputOf(pool);
    if (output === false && (!usesDocker(pool) || headroomOf(pool) === 0)) return {};
    const { program, socket } = dockerAccess(pool.flags);
    const words = [
        agentPaths.cleaner,
        workDir,
        ...(output === false ? ["--max-mib", 0] : ["--max-mib", output.maxMiB, "--files", output.files]),
        ...(usesDocker(pool) ? ["--docker", program, socket, "--headroom", headroomOf(pool)] : []),
    ];
    const command = words.map((word) => quoteUnitArgument(String(word))).join(" ");
    return { [agentPaths.cleanerUnit]: managedFile(renderTemplate("cleaner.service", { command })) };
}
