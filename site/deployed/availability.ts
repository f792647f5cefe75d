/** Defaults that keep apps available and their secrets private. Deployed sites keep what they have, and are warned of the risk. */
import type { Issue } from "../../common/issue";
import type { SiteConfig } from "../schema";
import { titleInSentence } from "../serviceKinds";
import { type ChangedDefault, chooseDefault, type KeptDefaults } from "./keptDefaults";

type Section<Name extends keyof SiteConfig> = NonNullable<SiteConfig[Name]>;

const SCALE_INTERVAL_MS = 15_000;

class DefaultChooser {
    public constructor(
        private readonly kept: KeptDefaults,
        private readonly warnings: Issue[],
    ) {}

    private choose<T extends string | number | boolean>(changed: ChangedDefault<T>): T {
        return chooseDefault(this.kept, this.warnings, changed);
    }

    public chooseLogging<T extends Section<"marathon" | "metronome">>(kind: "marathon" | "metronome", config: T): T {
        if (config.members === undefined || config.logDefinitions !== undefined) return config;
        const logDefinitions = this.choose({
            path: `${kind}.logDefinitions`,
            earlier: true,
            current: false,
            risk: "the secrets in definitions are written to the journal",
            restarts: `${titleInSentence(kind)}'s servers`,
        });
        return { ...config, logDefinitions };
    }

    public chooseFlags(marathon: Section<"marathon">): Section<"marathon"> {
        if (marathon.members === undefined) return marathon;
        const { features = [], settings } = marathon;
        const chosen = { ...marathon };
        if (!features.join().includes("task_killing")) {
            chosen.taskKilling ??= this.choose({
                path: "marathon.taskKilling",
                earlier: false,
                current: true,
                risk: "tasks get new requests while they stop",
                restarts: "Marathon's servers",
            });
            if (chosen.taskKilling) chosen.features = [...features, "task_killing"];
        }
        if ("scale_apps_interval" in settings) return chosen;
        const intervalMs = this.choose({
            path: "marathon.settings.scale_apps_interval",
            earlier: 300_000,
            current: SCALE_INTERVAL_MS,
            risk: "some instances of a lost agent may be replaced five minutes late",
            restarts: "Marathon's servers",
        });
        // The earlier value is Marathon's own. Writing it out would restart the servers.
        return intervalMs === SCALE_INTERVAL_MS
            ? { ...chosen, settings: { ...settings, scale_apps_interval: intervalMs } }
            : chosen;
    }

    public chooseRollback(marathon: Section<"marathon">): Section<"marathon"> {
        const onFailure =
            marathon.onFailure ??
            this.choose({
                path: "marathon.onFailure",
                earlier: "keep",
                current: "rollBack",
                risk: "a failed update stays, and Marathon's next leader ends the instances that still serve",
            } as const);
        if (onFailure === "keep") return { ...marathon, onFailure };
        const crashLoopSec =
            marathon.crashLoopSec ??
            this.choose({
                path: "marathon.crashLoopSec",
                earlier: 0,
                current: 60,
                risk: "an update that crashes stays until its time limit, and a failover of Marathon meanwhile ends the instances that still serve",
            });
        return { ...marathon, onFailure, crashLoopSec };
    }

    public chooseDrain(balancer: Section<"loadBalancer">): Section<"loadBalancer"> {
        if (balancer.drainSec !== undefined) return balancer;
        const drainSec = this.choose({
            path: "loadBalancer.drainSec",
            earlier: 600,
            current: 0,
            risk: "a new app, label or agent ends the long connections of all apps ten minutes later",
        });
        return { ...balancer, drainSec };
    }
}

/** @param warnings gets one for each earlier default that is kept */
export function chooseAvailabilityDefaults(site: SiteConfig, kept: KeptDefaults, warnings: Issue[]): SiteConfig {
    const chooser = new DefaultChooser(kept, warnings);
    const chosen = { ...site };
    if (site.marathon)
        chosen.marathon = chooser.chooseLogging("marathon", chooser.chooseFlags(chooser.chooseRollback(site.marathon)));
    if (site.metronome) chosen.metronome = chooser.chooseLogging("metronome", site.metronome);
    if (site.loadBalancer) chosen.loadBalancer = chooser.chooseDrain(site.loadBalancer);
    return chosen;
}
