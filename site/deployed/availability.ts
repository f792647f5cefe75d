/** Defaults that keep apps available and their secrets private. Deployed sites keep what they have, and are warned of the risk. */
import type { Issue } from "../../common/issue";
import type { SiteConfig } from "../schema";
import { titleInSentence } from "../serviceKinds";
import { type ChangedDefault, chooseDefault, type KeptDefaults } from "./keptDefaults";

type Section<Name extends keyof SiteConfig> = NonNullable<SiteConfig[Name]>;

/** Milliseconds. The earlier values are Marathon's own. */
export const MARATHON_TIMES = {
    scale_apps_interval: {
        earlier: 300_000,
        current: 15_000,
        risk: "some instances of a lost agent may be replaced five minutes late",
    },
    launch_queue_request_timeout: {
        earlier: 3000,
        current: 30_000,
        risk: "an overloaded Marathon may end all old instances at the start of an update",
    },
    leader_proxy_read_timeout: {
        earlier: 10_000,
        current: 30_000,
        risk: "requests through a standby fail while the leader is overloaded",
    },
};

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
        for (const [name, times] of Object.entries(MARATHON_TIMES)) {
            if (name in settings) continue;
            const ms = this.choose({ ...times, path: `marathon.settings.${name}`, restarts: "Marathon's servers" });
            // Writing out the earlier value would restart the servers.
            if (ms === times.current) chosen.settings = { ...chosen.settings, [name]: ms };
        }
        return chosen;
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

    public chooseRetention(monitoring: Section<"monitoring">): Section<"monitoring"> {
        if (monitoring.maxDiskPercent !== undefined) return monitoring;
        const maxDiskPercent = this.choose({
            path: "monitoring.maxDiskPercent",
            earlier: 100,
            current: 50,
            risk: "metrics can fill the disk",
            restarts: "Prometheus' servers",
        });
        return { ...monitoring, maxDiskPercent };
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
    if (site.monitoring) chosen.monitoring = chooser.chooseRetention(site.monitoring);
    if (site.loadBalancer) chosen.loadBalancer = chooser.chooseDrain(site.loadBalancer);
    return chosen;
}
