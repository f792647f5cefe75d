/** Defaults that keep apps available and their secrets private. Deployed sites keep what they have, and are warned of the risk. */
import { type Issue, makeIssue } from "../../common/issue";
import { asObject, asString } from "../../common/json";
import { followerPaths } from "../plan/discovery";
import { launcherPath } from "../plan/launchers";
import { schedulerPaths } from "../plan/schedulers";
import type { SiteConfig } from "../schema";
import { titleInSentence } from "../serviceKinds";
import type { ReadResources } from "./state";

type Section<Name extends keyof SiteConfig> = NonNullable<SiteConfig[Name]>;

interface ChangedDefault<T> {
    readonly path: string;
    readonly earlier: T;
    readonly current: T;
    readonly risk: string;
    /** The servers that restart for the current value. @default - none */
    readonly restarts?: string;
}

const SCALE_INTERVAL_MS = 15_000;

class DefaultChooser {
    public constructor(
        private readonly readResources: ReadResources,
        private readonly warnings: Issue[],
    ) {}

    private choose<T extends string | number | boolean>(
        isKept: boolean,
        { path, earlier, current, risk, restarts }: ChangedDefault<T>,
    ): T {
        if (!isKept) return current;
        const field = path.slice(path.lastIndexOf(".") + 1);
        const effect = restarts === undefined ? "" : `, which restarts ${restarts}'s servers in turn`;
        const fix = `write \`${field}: ${earlier}\` to keep it, or better \`${field}: ${current}\`${effect}`;
        this.warnings.push(
            makeIssue("DEFAULT_KEPT", path, `is not set, so the deployed value ${earlier} is kept: ${risk}`, { fix }),
        );
        return earlier;
    }

    /** The texts of a file on all hosts that have it. */
    private readFiles(path: string): string[] {
        return (this.readResources() ?? [])
            .map(({ inputs = {} }) => asString(asObject(asObject(inputs["files"])[path])["content"]))
            .filter((text) => text !== "");
    }

    private isDeployedWithout(path: string, word: string): boolean {
        const texts = this.readFiles(path);
        return texts.length > 0 && !texts.some((text) => text.includes(word));
    }

    public chooseLogging<T extends Section<"marathon" | "metronome">>(kind: "marathon" | "metronome", config: T): T {
        if (config.members === undefined || config.logDefinitions !== undefined) return config;
        const logDefinitions = this.choose(this.isDeployedWithout(launcherPath(kind), "AppDefinition"), {
            path: `${kind}.logDefinitions`,
            earlier: true,
            current: false,
            risk: "the secrets in definitions are written to the journal",
            restarts: titleInSentence(kind),
        });
        return { ...config, logDefinitions };
    }

    public chooseFlags(marathon: Section<"marathon">): Section<"marathon"> {
        if (marathon.members === undefined) return marathon;
        const { env } = schedulerPaths("marathon");
        const { features = [], settings } = marathon;
        const chosen = { ...marathon };
        if (!features.join().includes("task_killing")) {
            chosen.taskKilling ??= this.choose(this.isDeployedWithout(env, "task_killing"), {
                path: "marathon.taskKilling",
                earlier: false,
                current: true,
                risk: "tasks get new requests while they stop",
                restarts: "Marathon",
            });
            if (chosen.taskKilling) chosen.features = [...features, "task_killing"];
        }
        if ("scale_apps_interval" in settings) return chosen;
        const intervalMs = this.choose(this.isDeployedWithout(env, "SCALE_APPS_INTERVAL"), {
            path: "marathon.settings.scale_apps_interval",
            earlier: 300_000,
            current: SCALE_INTERVAL_MS,
            risk: "some instances of a lost agent may be replaced five minutes late",
            restarts: "Marathon",
        });
        // The earlier value is Marathon's own. Writing it out would restart the servers.
        return intervalMs === SCALE_INTERVAL_MS
            ? { ...chosen, settings: { ...settings, scale_apps_interval: intervalMs } }
            : chosen;
    }

    public chooseRollback(marathon: Section<"marathon">): Section<"marathon"> {
        // A program's own apps have their own settings.
        const apps = (this.readResources() ?? []).flatMap(({ type, urn, inputs = {} }) =>
            /^mesos:index:Marathon(App|Pod)$/.test(type) &&
            /pulumi-mesos:\w+:\w+\$mesos:/.test(urn) &&
            "onFailure" in inputs
                ? [inputs]
                : [],
        );
        const onFailure =
            marathon.onFailure ??
            this.choose(
                apps.some((app) => app["onFailure"] === "keep"),
                {
                    path: "marathon.onFailure",
                    earlier: "keep",
                    current: "rollBack",
                    risk: "a failed update stays, and Marathon's next leader ends the instances that still serve",
                } as const,
            );
        if (onFailure === "keep") return { ...marathon, onFailure };
        const crashLoopSec =
            marathon.crashLoopSec ??
            this.choose(
                apps.some((app) => app["onFailure"] === "rollBack" && !app["crashLoopSec"]),
                {
                    path: "marathon.crashLoopSec",
                    earlier: 0,
                    current: 60,
                    risk: "an update that crashes stays until its time limit, and a failover of Marathon meanwhile ends the instances that still serve",
                },
            );
        return { ...marathon, onFailure, crashLoopSec };
    }

    public chooseDrain(balancer: Section<"loadBalancer">): Section<"loadBalancer"> {
        if (balancer.drainSec !== undefined) return balancer;
        const isKept = this.readFiles(followerPaths("balance").settings).some((text) => /"drainSec": 600\b/.test(text));
        const drainSec = this.choose(isKept, {
            path: "loadBalancer.drainSec",
            earlier: 600,
            current: 0,
            risk: "a new app, label or agent ends the long connections of all apps ten minutes later",
        });
        return { ...balancer, drainSec };
    }
}

/** @param warnings gets one for each deployed value that is kept */
export function chooseAvailabilityDefaults(
    site: SiteConfig,
    readResources: ReadResources,
    warnings: Issue[],
): SiteConfig {
    const chooser = new DefaultChooser(readResources, warnings);
    const chosen = { ...site };
    if (site.marathon)
        chosen.marathon = chooser.chooseLogging("marathon", chooser.chooseFlags(chooser.chooseRollback(site.marathon)));
    if (site.metronome) chosen.metronome = chooser.chooseLogging("metronome", site.metronome);
    if (site.loadBalancer) chosen.loadBalancer = chooser.chooseDrain(site.loadBalancer);
    return chosen;
}
