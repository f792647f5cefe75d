/** The images that the Mesos containerizer will pull, and where it looks for them. */
import { type Capacity, type Demand, listEligiblePools } from "../../definitions/marathon";
import { locateMesosImage } from "../../common/imageName";
import type { Issue } from "../../common/issue";
import type { SiteConfig } from "../schema";

/** With the place where it is declared. */
export interface PulledImage extends Pick<Issue, "path" | "file" | "line"> {
    readonly name: string;
    /** Of its manifest. */
    readonly url: string;
    /** One on which it may run. */
    readonly pool: string;
    readonly loginSecret: string | undefined;
}

export interface ImageUser {
    readonly path: string;
    readonly demand: Demand;
    /** @default - those that fit its demand */
    readonly pools?: readonly string[];
}

/** Each image once, with its first user. */
export function listPulledImages(
    site: SiteConfig,
    users: readonly ImageUser[],
    agents: readonly Capacity[],
): PulledImage[] {
    const images = new Map<string, PulledImage>();
    for (const { path, demand, pools } of users)
        for (const name of demand.container?.imageNames ?? []) {
            const [pool = ""] = pools ?? listEligiblePools(demand, agents);
            const config = site.pools[pool];
            if (config === undefined) continue;
            const location = locateMesosImage(name, config.flags["docker_registry"]?.toString());
            if (location === undefined || images.has(location.url)) continue;
            const { url, registry } = location;
            images.set(url, { path, name, url, pool, loginSecret: config.registries[registry]?.loginSecret });
        }
    return [...images.values()];
}
