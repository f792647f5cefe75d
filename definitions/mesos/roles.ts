/** How nested roles relate to those above them. */

/** The tasks of `physics/reco` count towards the quota of `physics`, but Mesos does not hold them to it. */
export const quotaRoleOf = (role: string): string => role.split("/")[0] ?? role;

/** A role also gets what is reserved for the roles above it. */
export const listUsableRoles = (roles: readonly string[]): string[] => [
    ...new Set([
        "*",
        ...roles.flatMap((role) => role.split("/").map((_, index, parts) => parts.slice(0, index + 1).join("/"))),
    ]),
];
