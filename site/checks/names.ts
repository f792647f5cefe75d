/** Checks of names and references that several parts of the stack file have. */
import { suggestName } from "../../common/nearest";
import type { Report } from "./report";

/** Checks the name of a pool, principal, builder or the like: it becomes part of host files, ids and host names. */
export function checkName(code: string, path: string, name: string, report: Report): void {
    if (!/^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/.test(name))
        report.addError(code, path, "is not a valid name", {
            value: name,
            allowed: "lower-case letters, digits and dashes",
        });
}

/** @param thing as in "there is no pool with this name" */
export function reportUnknownName(
    code: string,
    path: string,
    thing: string,
    name: string,
    known: readonly string[],
    report: Report,
): void {
    report.addError(code, path, `there is no ${thing} with this name`, {
        value: name,
        allowed: [...known].sort().join(", ") || "none is declared",
        fix: suggestName(name, known),
    });
}

/** Names of roles that Mesos accepts (docs/roles.md): path components that are not `.` or `..` and do not begin with a dash. */
export function isRole(role: string): boolean {
    return (
        role === "*" ||
        role.split("/").every((part) => /^[^-*\s/\\][^\s/*\\]*$/.test(part) && part !== "." && part !== "..")
    );
}

export function checkRoleName(path: string, role: string, report: Report): void {
    if (!isRole(role))
        report.addError("ROLE_NAME", path, "is not a valid role", {
            value: role,
            allowed: 'names joined by "/", without spaces',
        });
}

/** Checks that exactly one of two fields is set. */
export function checkEitherOr(
    code: string,
    path: string,
    section: object,
    [first, second]: readonly [string, string],
    report: Report,
): void {
    const given = [first, second].filter((key) => (section as Record<string, unknown>)[key] !== undefined);
    if (given.length !== 1)
        report.addError(code, path, `set either \`${first}\` or \`${second}\``, { allowed: "exactly one of the two" });
}
