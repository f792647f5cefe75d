/** Upgrade and unreachable strategies: what the server refuses, and what it accepts although no update could ever finish. */
import type { Findings } from "../finding";
import { instancesOf } from "./change";
import { checkUnreachable } from "./commonRules";
import { hasExternalVolumes, isResident } from "./defaults";
import { fixedPortsOf } from "./demand";
import type { Rule } from "./rule";
import { checkKillGrace } from "./taskRules";
import { canExceedCount, isHealthIgnored, upgradeLimitsOf } from "./upgrade";
import type { UpgradeStrategy } from "./parsed";
import type { CheckedDefinition } from "./rule";

/** Some apps must never run twice at the same time. */
function checkSingleInstance(app: CheckedDefinition, cause: string, findings: Findings): void {
    const upgrade = app.upgradeStrategy ?? {};
    for (const name of ["maximumOverCapacity", "minimumHealthCapacity"] as const)
        if (upgrade[name] !== 0)
            findings.refuse(
                "APP_UPGRADE_SINGLE",
                `/upgradeStrategy/${name}`,
                `must be 0 with ${cause}, so that two instances never run at the same time`,
                {
                    value: upgrade[name],
                    allowed: "0",
                    fix: "upgradeStrategy: { minimumHealthCapacity: 0, maximumOverCapacity: 0 }",
                    server: { error: "got 1.0, expected 0.0" },
                },
            );
    const { instances = 0 } = app;
    if (instances > 1)
        findings.refuse("APP_INSTANCES_SINGLE", "/instances", `must be at most 1 with ${cause}`, {
            value: instances,
            server: { error: `got ${instances}, expected 1 or less` },
        });
}

/** Persistent volumes keep a task on its agent. */
function checkResident(app: CheckedDefinition, findings: Findings): void {
    const { maximumOverCapacity: overCapacity } = app.upgradeStrategy ?? {};
    if (overCapacity !== undefined && overCapacity > 0)
        findings.refuse(
            "APP_UPGRADE_RESIDENT",
            "/upgradeStrategy/maximumOverCapacity",
            "must be 0: an app with persistent volumes cannot have extra instances",
            { value: overCapacity, allowed: "0", server: { error: `got ${overCapacity.toFixed(1)}, expected 0.0` } },
        );
}

/** Strategies that leave no room for a new instance. */
export function checkDeadlock(
    app: CheckedDefinition,
    upgrade: UpgradeStrategy,
    path: string,
    findings: Findings,
): void {
    const instances = instancesOf(app);
    const { minHealthy, extra } = upgradeLimitsOf(app);
    if (extra !== 0 || instances === 0) return;
    const needsAll = minHealthy >= instances && !isResident(app);
    if (isHealthIgnored(app) && !(needsAll && canExceedCount(app)))
        findings.warn(
            "APP_UPGRADE_STUCK",
            path,
            `Marathon 1.11 never starts an update with this strategy and these checks: up first stops ${Math.max(1, instances - minHealthy)} of ${instances} instances, and a restart in Marathon itself hangs`,
            { value: upgrade, fix: "use a health check that Mesos runs: MESOS_HTTP, MESOS_TCP or COMMAND" },
        );
    else if (needsAll && upgrade.maximumOverCapacity === 0)
        findings.warn(
            "APP_UPGRADE_TIGHT",
            path,
            `all ${instances} instances must stay healthy and none may be added: an update starts an extra one anyway, and waits forever if no agent has room for it`,
            { value: upgrade, fix: "lower minimumHealthCapacity, or raise maximumOverCapacity" },
        );
}

export function checkFixedPorts(
    app: CheckedDefinition,
    ports: readonly number[],
    upgrade: UpgradeStrategy,
    path: string,
    findings: Findings,
): void {
    if (ports.length === 0 || upgrade.minimumHealthCapacity !== 1 || instancesOf(app) === 0) return;
    const field = path.slice(1).replaceAll("/", ".");
    findings.warn(
        "APP_FIXED_PORT",
        path,
        `old instances keep host port ${ports.join(", ")} while new ones start: an update needs a spare agent`,
        { fix: `if there is no spare agent, set ${field}: { minimumHealthCapacity: 0, maximumOverCapacity: 0 }` },
    );
}

export const checkStrategies: Rule = ({ read, app }, findings) => {
    const isSingle = app.labels?.["MARATHON_SINGLE_INSTANCE_APP"] === "true";
    if (isSingle) checkSingleInstance(app, "the label MARATHON_SINGLE_INSTANCE_APP", findings);
    else if (hasExternalVolumes(app)) checkSingleInstance(app, "an external volume", findings);
    else if (isResident(app)) checkResident(app, findings);
    if (isResident(app) && typeof app.unreachableStrategy === "object")
        findings.refuse(
            "APP_UNREACHABLE_RESIDENT",
            "/unreachableStrategy",
            'must be "disabled": a task with persistent volumes cannot start on another agent',
            {
                fix: 'set it to "disabled", or remove it',
                server: { path: "/", error: "unreachableStrategy must be disabled for resident tasks" },
            },
        );
    checkDeadlock(app, app.upgradeStrategy ?? {}, "/upgradeStrategy", findings);
    checkFixedPorts(app, fixedPortsOf(app), app.upgradeStrategy ?? {}, "/upgradeStrategy", findings);
    checkUnreachable(app.unreachableStrategy, "/unreachableStrategy", findings);
    if (read.residency !== undefined && !isResident(app))
        findings.warn("APP_RESIDENCY", "/residency", "has no effect without a persistent volume: dropped");
    checkKillGrace(app.taskKillGracePeriodSeconds, "/taskKillGracePeriodSeconds", findings);
};
