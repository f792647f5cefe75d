/** Whether the declared build of Mesos knows the flags and isolators in the stack file, and accepts the values of the flags. */
import { findRuleFault } from "../../clients/mesos/flagRules";
import {
    findMisspelt,
    findValueFault,
    firstVersions,
    type FlagType,
    flagTypes,
    hasModules,
    isolators,
    type MesosProgram,
    presentName,
    type ValueFault,
} from "../../clients/mesos/flags";
import { findNearest } from "../../common/nearest";
import { formatPath } from "../fieldPath";
import { declaredVersion } from "../plan/distribution";
import { hasSecretReference } from "../plan/mesosSecrets";
import type { Distribution, PoolConfig } from "../schema";
import type { Report } from "./report";
import { isOlderVersion } from "../../common/versions";

/** Other builds may have flags and isolators of their own. */
const isRelease = (distribution: Distribution): boolean =>
    distribution.flavour === "apache" &&
    (distribution.kind === "apt" || distribution.kind === "dnf") &&
    (distribution.version === undefined || declaredVersion(distribution) !== undefined);

/** @returns the version that first has it, if the declared one does not */
function findFirstVersion(name: string, distribution: Distribution): string | undefined {
    const first = firstVersions[name];
    const version = declaredVersion(distribution);
    return first !== undefined && version !== undefined && isOlderVersion(version, first) ? first : undefined;
}

function findFault(name: string, type: FlagType, value: string, flags: PoolConfig["flags"]): ValueFault | undefined {
    const checkRule = (text: string): ValueFault | undefined =>
        findRuleFault(presentName(name), type, text, hasModules(flags));
    const fault = findValueFault(type, value);
    if (fault !== undefined) return (fault.meant === undefined ? undefined : checkRule(fault.meant)) ?? fault;
    // A secret may be any part of the value.
    return hasSecretReference(value) ? undefined : checkRule(value);
}

/** @param own names that the site's other settings refuse, which need no second fault */
export function checkMesosFlags(
    program: MesosProgram,
    path: readonly string[],
    values: PoolConfig["flags"],
    own: ReadonlySet<string>,
    distribution: Distribution,
    report: Report,
): void {
    const types = flagTypes[program];
    for (const [name, given] of Object.entries(values)) {
        if (!/^[a-z][a-z0-9_]*$/.test(name) || own.has(presentName(name))) continue;
        const flagPath = formatPath([...path, name]);
        const type = types[name];
        if (type === undefined) {
            checkUnknownFlag(program, flagPath, name, distribution, report);
            continue;
        }
        const present = presentName(name);
        if (present !== name && Object.hasOwn(values, present))
            report.addError(
                "FLAG_NAME",
                flagPath,
                `is an old name of ${present}, and the ${program} would not start with both`,
                {
                    value: given,
                    allowed: "one of the two names",
                    fix: `remove it, and keep ${present}`,
                },
            );
        const value = String(given);
        // Line breaks and quotation marks are refused for all flags.
        const fault = /['\n\r]/.test(value) ? undefined : findFault(name, type, value, values);
        if (fault !== undefined)
            report.addError("FLAG_VALUE", flagPath, `the ${program} would not start with this value`, {
                value: name === "docker_config" ? undefined : given,
                allowed: fault.allowed,
                fix: fault.meant,
            });
        const first = findFirstVersion(name, distribution);
        if (first !== undefined)
            report.addWarning("FLAG_VERSION", flagPath, `Mesos ignores this flag before version ${first}`, {
                value: declaredVersion(distribution),
            });
    }
}

function checkUnknownFlag(
    program: MesosProgram,
    path: string,
    name: string,
    distribution: Distribution,
    report: Report,
): void {
    const known = Object.keys(flagTypes[program]);
    const misspelt = findMisspelt(name, known);
    const message = `the ${program} of Apache Mesos have no such flag, and ignore it`;
    // clusterd and the site's own builds have further flags.
    if (misspelt === undefined && distribution.flavour === "clusterd") return;
    const nearest = misspelt ?? findNearest(name, known);
    report.addWarning("FLAG_UNKNOWN", path, message, {
        value: name,
        fix: nearest === undefined ? "keep it only for a build that has it" : `did you mean "${nearest}"?`,
    });
}

/** Old names, which Mesos replaces with a warning. */
const renamedIsolators = ["cgroups", "process", "posix/disk"];

/** Checks a pool's `isolation`. Modules can add isolators of any name. */
export function checkIsolators(path: string, pool: PoolConfig, distribution: Distribution, report: Report): void {
    const { isolation, flags, containerizers } = pool;
    if (!containerizers.includes("mesos")) return;
    isolation.forEach((name, index) => {
        const isolatorPath = `${path}.isolation[${index}]`;
        if (isolators.includes(name)) {
            const first = findFirstVersion(name, distribution);
            if (first !== undefined)
                report.addError("ISOLATOR_VERSION", isolatorPath, `agents do not start with ${name} before ${first}`, {
                    value: name,
                    fix: `remove it, or install Mesos ${first} or newer`,
                });
            return;
        }
        if (renamedIsolators.includes(name)) return;
        const misspelt = findMisspelt(name, isolators);
        if (hasModules(flags) && misspelt === undefined) return;
        const message = "Apache Mesos has no such isolator, and its agents do not start with it";
        const details = {
            value: name,
            allowed: "an isolator of Mesos, or of a module in `flags.modules`",
            fix: misspelt === undefined ? undefined : `did you mean "${misspelt}"?`,
        };
        if (hasModules(flags) || !isRelease(distribution))
            report.addWarning("ISOLATOR_UNKNOWN", isolatorPath, message, details);
        else report.addError("ISOLATOR_UNKNOWN", isolatorPath, message, details);
    });
}
