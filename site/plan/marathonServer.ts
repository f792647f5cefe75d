/** What apps and pods need to know of their Marathon: its groups, its flags, and how its deployments are awaited. */
import { factsFromFlags } from "../../definitions/marathon";
import type { GroupSettings } from "../../definitions/marathon/group";
import { type FromProgram, listGroups, type ProgramWork } from "../programWork";
import type { SiteConfig } from "../schema";
import { DEFAULT_CRASH_LOOP_SEC, listFeatures } from "./marathonDefaults";
import { schedulerRole, schedulerServer } from "./schedulers";
import type { ServerPlan, SitePlan } from "./types";
import type { MarathonFlags } from "./workItems";

type MarathonConfig = NonNullable<SiteConfig["marathon"]>;

export interface MarathonPlan extends ServerPlan {
    readonly role?: string;
    readonly features?: readonly string[];
    readonly defaultNetworkName?: string;
    readonly enforcedGroups?: readonly string[];
    readonly timeoutSec: number;
    readonly onFailure: "keep" | "rollBack";
    readonly crashLoopSec?: number;
}

export interface GroupPlan extends FromProgram {
    readonly id: string;
    readonly enforceRole?: boolean;
    readonly dependencies: readonly string[];
    /** Ids of the apps and pods in it. */
    readonly members: readonly string[];
}

type Groups = ReadonlyMap<string, Omit<GroupPlan, "members">>;

/** Groups from files, from the stack file and from the program. The settings of the last one win. */
export function mergeGroups(
    { marathon }: SiteConfig,
    program: ProgramWork,
    fromFiles: readonly GroupSettings[] = [],
): Groups {
    const declared = Object.entries(marathon?.groups ?? {}).map(([id, group]) => ({ id, ...group }));
    const all: (GroupSettings & FromProgram)[] = [...fromFiles, ...declared, ...listGroups(program)];
    return new Map(
        all.map(({ id, enforceRole, dependencies = [], origin }) => [id, { id, enforceRole, dependencies, origin }]),
    );
}

/** Resources are named by ids without the first slash. */
export const resourceName = (id: string): string => id.slice(1);

const enforcedGroups = (groups: Groups): string[] =>
    [...groups.values()].filter(({ enforceRole }) => enforceRole === true).map(({ id }) => resourceName(id));

/** Marathon's flags as far as the stack file states them. The plan itself sets those of the site's own Marathon. */
function declaredFlags(site: SiteConfig): Partial<Pick<MarathonConfig, "role" | "features" | "defaultNetworkName">> {
    const { marathon } = site;
    if (marathon?.members === undefined) return marathon ?? {};
    return { ...marathon, role: schedulerRole(site, marathon), features: listFeatures(marathon) };
}

export function marathonFlags(site: SiteConfig, groups: Groups): MarathonFlags {
    const flags = declaredFlags(site);
    return {
        facts: { ...factsFromFlags(flags), enforcedGroups: enforcedGroups(groups) },
        isRoleKnown: flags.role !== undefined,
        areFeaturesKnown: flags.features !== undefined,
    };
}

export function marathonServer(site: SiteConfig, plan: SitePlan, groups: Groups): MarathonPlan | undefined {
    const { marathon } = site;
    if (marathon === undefined) return undefined;
    const { role, features, defaultNetworkName } = declaredFlags(site);
    const enforced = enforcedGroups(groups);
    return {
        ...schedulerServer("marathon", site, plan),
        role,
        features,
        defaultNetworkName,
        enforcedGroups: enforced.length === 0 ? undefined : enforced,
        timeoutSec: marathon.timeoutSec,
        onFailure: marathon.onFailure ?? "rollBack",
        crashLoopSec: marathon.crashLoopSec ?? (marathon.onFailure === "keep" ? undefined : DEFAULT_CRASH_LOOP_SEC),
    };
}
