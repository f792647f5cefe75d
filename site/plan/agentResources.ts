/** The flag `resources` of an agent. */
import type { AgentResources } from "./types";

const scalar = (name: string, value: number) => ({ name, type: "SCALAR", scalar: { value } });

/** Only JSON can describe disks. Agents without any get the short form, which is easier to read in a preview. */
export function formatResources({ cpus, memMiB, diskMiB, disks = [], gpus, ports }: AgentResources): string {
    const amounts = Object.entries({ cpus, mem: memMiB, disk: diskMiB });
    if (gpus !== undefined) amounts.push(["gpus", gpus]);
    if (disks.length === 0) {
        const ranges = ports.map(([low, high]) => `${low}-${high}`).join(",");
        return [...amounts.map(([name, amount]) => `${name}:${amount}`), `ports:[${ranges}]`].join(";");
    }
    return JSON.stringify([
        ...amounts.map(([name, amount]) => scalar(name, amount)),
        { name: "ports", type: "RANGES", ranges: { range: ports.map(([begin, end]) => ({ begin, end })) } },
        ...disks.map(({ type, path, sizeMiB }) => ({
            ...scalar("disk", sizeMiB),
            disk: { source: { type: type.toUpperCase(), [type]: { root: path } } },
        })),
    ]);
}

/** The disk space of an agent as Mesos counts it. */
export const totalDiskMiB = ({ diskMiB, disks = [] }: Pick<AgentResources, "diskMiB" | "disks">): number =>
    disks.reduce((sum, { sizeMiB }) => sum + sizeMiB, diskMiB);
