/** Where the site's own Marathon differs from the program's defaults, so that apps stay available. */
import type { SiteConfig } from "../schema";

type MarathonConfig = NonNullable<SiteConfig["marathon"]>;

/** Milliseconds, with the risk of Marathon's own value. */
export const MARATHON_TIMES = {
    scale_apps_interval: {
        own: 300_000,
        ms: 15_000,
        risk: "some instances of a lost agent may be replaced five minutes late",
    },
    launch_queue_request_timeout: {
        own: 3000,
        ms: 30_000,
        risk: "an overloaded Marathon may end all old instances at the start of an update",
    },
    leader_proxy_read_timeout: {
        own: 10_000,
        ms: 30_000,
        risk: "requests through a standby fail while the leader is overloaded",
    },
};

export const DEFAULT_CRASH_LOOP_SEC = 60;

export const listsTaskKilling = ({ features = [] }: MarathonConfig): boolean =>
    features.join().includes("task_killing");

export const listFeatures = (marathon: MarathonConfig): string[] => [
    ...(marathon.features ?? []),
    ...(marathon.taskKilling === false || listsTaskKilling(marathon) ? [] : ["task_killing"]),
];

/** Marathon's own values are left out, so that writing one down restarts nothing. */
export function withMarathonDefaults(marathon: MarathonConfig): MarathonConfig {
    const settings = new Map(Object.entries(marathon.settings));
    for (const [name, { own, ms }] of Object.entries(MARATHON_TIMES)) {
        if (!settings.has(name)) settings.set(name, ms);
        else if (settings.get(name) === own) settings.delete(name);
    }
    return { ...marathon, features: listFeatures(marathon), settings: Object.fromEntries(settings) };
}
