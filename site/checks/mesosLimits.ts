/** Fields of `masters` and `pools` whose flags Mesos takes only within limits that the schema does not state. */
import { MAX_DURATION_SEC } from "../../clients/mesos/flagRules";
import { formatPath } from "../fieldPath";
import type { PoolConfig, SiteConfig } from "../schema";
import { isRole } from "./names";
import type { CheckInput, Report } from "./report";

const masterLimits = {
    // src/master/flags.cpp
    agentPingTimeoutSec: 900,
    agentReregisterTimeoutSec: MAX_DURATION_SEC,
    registryFetchTimeoutSec: MAX_DURATION_SEC,
    registryStoreTimeoutSec: MAX_DURATION_SEC,
    zkSessionTimeoutSec: MAX_DURATION_SEC,
};

const poolLimits = {
    executorRegistrationTimeoutSec: MAX_DURATION_SEC,
    recoveryTimeoutSec: MAX_DURATION_SEC,
    gcDelayHours: Math.floor(MAX_DURATION_SEC / 3600),
};

function checkUpperLimits<K extends string>(
    path: string,
    section: Readonly<Partial<Record<NoInfer<K>, number>>>,
    limits: Readonly<Record<K, number>>,
    report: Report,
): void {
    for (const [field, limit] of Object.entries<number>(limits) as [K, number][])
        if ((section[field] ?? 0) > limit)
            report.addError("MESOS_LIMIT", `${path}.${field}`, "Mesos does not start with this value", {
                value: section[field],
                allowed: `up to ${limit}`,
                fix: String(limit),
            });
}

function checkPool(name: string, pool: PoolConfig, report: Report): void {
    const path = formatPath(["pools", name]);
    checkUpperLimits(path, pool, poolLimits, report);
    // Mesos accepts these characters within a name, although the site's other roles must not have them.
    if (!isRole(pool.defaultRole.replace(/[^/]{2,}|\\/g, (part) => part.replace(/[*\\]/g, "x"))))
        report.addError("ROLE_NAME", `${path}.defaultRole`, "is not a valid role", {
            value: pool.defaultRole,
            allowed: 'names joined by "/", without spaces',
        });
    const overrides = Object.entries(pool.overrides).map(
        ([range, { resources }]) => [formatPath(["pools", name, "overrides", range]), resources] as const,
    );
    for (const [owner, { cpus = 1 } = {}] of [[path, pool.resources] as const, ...overrides])
        if (Math.round(cpus * 1000) === 0)
            report.addError(
                "MESOS_LIMIT",
                `${owner}.resources.cpus`,
                "Mesos counts CPUs in thousandths, and does not start with less than one thousandth",
                {
                    value: cpus,
                    allowed: "0.001 or more",
                },
            );
}

/** A master that requires fault domains ignores agents without one. */
function checkRequiredDomain({ masters, domain, pools }: SiteConfig, report: Report): void {
    const value = masters.flags["require_agent_domain"];
    if (
        /^(true|1)$/.test(String(value)) &&
        masters.members !== undefined &&
        domain === undefined &&
        Object.keys(pools).length > 0
    )
        report.addError(
            "FLAG_VALUE",
            "masters.flags.require_agent_domain",
            "no agent could register, because the site has no fault domains",
            {
                value,
                fix: "set `domain.region`, or remove the flag",
            },
        );
}

export function checkMesosLimits({ site }: CheckInput, report: Report): void {
    if (site.masters.members !== undefined) checkUpperLimits("masters", site.masters, masterLimits, report);
    for (const [name, pool] of Object.entries(site.pools)) checkPool(name, pool, report);
    checkRequiredDomain(site, report);
}
