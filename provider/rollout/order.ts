/** Which hosts change together and in which order. Pure. */

/** The part that a host plays in its tier right now. */
export type Role = "absent" | "down" | "follower" | "leader" | "serving";

export interface Candidate {
    readonly host: string;
    readonly role: Role;
    /** The change stops the service for a moment. */
    readonly restarts: boolean;
    /** It is taken out of service without a restart. @default false */
    readonly drains?: boolean;
    /** The host was not part of the tier before. */
    readonly isNew: boolean;
    /** Nothing is left of its service, as on a reinstalled host. @default false */
    readonly isBlank?: boolean;
}

export interface QuorumState {
    /** Members that serve now. */
    readonly serving: number;
    /** Members needed for a quorum. */
    readonly quorum: number;
    readonly members: number;
    /** New members start before the present ones change, not after. */
    readonly newcomersFirst: boolean;
}

const RANK: Record<Role, number> = { absent: 0, down: 1, serving: 2, follower: 2, leader: 3 };

/** Whether a member of a quorum counts towards it. */
export const isServing = (role: Role | undefined): boolean => role === "leader" || role === "follower";

/** Orders names as a person would: bm2 before bm10. */
export const compareHosts = (a: { readonly host: string }, b: { readonly host: string }): number =>
    a.host.localeCompare(b.host, "en", { numeric: true });

const compareRoles = (a: Candidate, b: Candidate): number => RANK[a.role] - RANK[b.role];

/**
 * Waves of a quorum tier. Hosts that do not restart go first, all together; then one host at a time: those that are down, the
 * followers, and the leader last. Without a quorum all hosts go at once, because a new quorum can only form together.
 *
 * With the leader last there is one election instead of two, and a new leader is never older than its followers.
 */
export function planQuorumWaves<T extends Candidate>(candidates: readonly T[], state: QuorumState): T[][] {
    const sorted = [...candidates].sort(compareHosts);
    if (state.serving < state.quorum) return sorted.length > 0 ? [sorted] : [];
    const unaffected = sorted.filter(({ restarts, isNew }) => !restarts && !isNew);
    const newcomers = sorted.filter(({ isNew }) => isNew);
    const present = sorted.filter(({ restarts, isNew }) => restarts && !isNew).sort(compareRoles);
    const rolling = state.newcomersFirst ? [...newcomers, ...present] : [...present, ...newcomers];
    return [...(unaffected.length > 0 ? [unaffected] : []), ...rolling.map((candidate) => [candidate])];
}

/**
 * Moves the current leader to the end of the remaining waves: a rollout takes minutes, and another member may lead by then. New
 * members keep their places.
 *
 * @param roles current roles; without a known leader nothing changes
 */
export function moveLeaderLast<T extends Candidate>(waves: readonly T[][], roles: ReadonlyMap<string, Role>): T[][] {
    const isRolling = ([first, ...others]: readonly T[]): boolean =>
        first !== undefined && others.length === 0 && first.restarts && !first.isNew;
    const isLeader = ([first]: readonly T[]): boolean => roles.get(first?.host ?? "") === "leader";
    const rolling = waves.filter(isRolling);
    if (!rolling.some(isLeader)) return [...waves];
    const current = rolling.map((wave) => wave.map((host) => ({ ...host, role: roles.get(host.host) ?? host.role })));
    const ordered = [...current.filter((wave) => !isLeader(wave)), ...current.filter(isLeader)];
    return waves.map((wave) => (isRolling(wave) ? (ordered.shift() ?? wave) : wave));
}

/** Waves of a pool: new hosts, blank ones and those that stay in service at once, the others `maxUnavailable` at a time. */
export function planPoolWaves<T extends Candidate>(candidates: readonly T[], maxUnavailable: number): T[][] {
    const sorted = [...candidates].sort(compareHosts);
    const takesTurn = ({ restarts, drains = false, isNew, isBlank = false }: T): boolean =>
        (restarts || drains) && !isNew && !isBlank;
    const atOnce = sorted.filter((candidate) => !takesTurn(candidate));
    const rolling = sorted.filter(takesTurn).sort(compareRoles);
    const waves = atOnce.length > 0 ? [atOnce] : [];
    for (let i = 0; i < rolling.length; i += maxUnavailable) waves.push(rolling.slice(i, i + maxUnavailable));
    return waves;
}

/**
 * Checks that stopping a member now leaves a quorum. Where every member is needed (two members, or the step between two sizes of
 * masters) none could ever change, so there it is allowed.
 *
 * @returns the reason against it, or undefined
 */
export function explainQuorumLoss({ host, role, restarts }: Candidate, state: QuorumState): string | undefined {
    const { serving, quorum, members } = state;
    const isCounted = isServing(role) || role === "serving";
    if (!restarts || !isCounted || serving - 1 >= quorum || quorum >= members) return undefined;
    return `only ${serving} members serve and ${quorum} are needed: without ${host} the quorum would be lost`;
}

/**
 * Checks that the members that stay have a quorum. Removing all members is allowed: it ends the site.
 *
 * @returns the reason against it, or undefined
 */
export function explainRemovalRefusal(
    members: readonly string[],
    leaving: ReadonlySet<string>,
    serving: ReadonlySet<string>,
): string | undefined {
    const staying = members.filter((name) => !leaving.has(name));
    const alive = staying.filter((name) => serving.has(name)).length;
    const needed = Math.floor(members.length / 2) + 1;
    if (staying.length === 0 || alive >= needed) return undefined;
    return `only ${alive} of ${members.length} members would still be serving (remaining: ${staying.join(", ")}), but ${needed} are needed for a quorum`;
}
