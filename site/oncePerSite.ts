import type { SiteConfig } from "./schema";

/** For a list that checks and planners ask for many times, such as once for each campaign. A site never changes, so it is made once. */
export function oncePerSite<Item>(list: (site: SiteConfig) => readonly Item[]): (site: SiteConfig) => readonly Item[] {
    const lists = new WeakMap<SiteConfig, readonly Item[]>();
    return (site) => {
        const items = lists.get(site) ?? list(site);
        lists.set(site, items);
        return items;
    };
}
