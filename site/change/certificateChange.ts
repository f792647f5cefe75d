/** When certificates of the site's own authority are renewed, and how a new authority takes over. The caller passes the time. */

const dayMs = 86_400_000;
const hourMs = 3_600_000;

/** Whole days until a time, rounded down; negative if it has passed. */
export const daysUntil = (until: string, now: number): number => Math.floor((Date.parse(until) - now) / dayMs);

/**
 * Whether a certificate must be renewed: less than a third of its lifetime is left, or more than its whole lifetime, because it
 * was made when the stack file allowed more. A certificate that may last as long as its authority is renewed if it ends earlier.
 * A day is tolerated, because clocks differ.
 *
 * @param until end of the certificate, ISO 8601
 * @param now milliseconds since 1970
 * @param days lifetime as declared
 * @param limit end of the authority's own certificate, which no other one outlives
 */
export function isDue(until: string, now: number, days: number, limit?: string): boolean {
    const limitMs = limit === undefined ? Infinity : Date.parse(limit) - now;
    const lifetimeMs = Math.min(days * dayMs, limitMs);
    const leftMs = Date.parse(until) - now;
    const endsEarly = lifetimeMs === limitMs && leftMs < limitMs - dayMs;
    return endsEarly || leftMs < lifetimeMs / 3 || leftMs > lifetimeMs + dayMs;
}

/**
 * Whether two sets of authorities have one in common.
 *
 * @param before PEM; undefined for the public authorities
 * @param after likewise
 */
export function sharesAuthority(before: string | undefined, after: string | undefined): boolean {
    if (before === undefined || after === undefined) return before === after;
    const certificatesIn = (pem: string): string[] =>
        Array.from(pem.matchAll(/-BEGIN CERTIFICATE-+([^-]*)-/g), ([, text = ""]) => text.replace(/\s/g, ""));
    const known = certificatesIn(before);
    return certificatesIn(after).some((certificate) => known.includes(certificate));
}

/** The part of an authority's state on which its renewal depends. Times are ISO 8601. */
export interface AuthorityState {
    /** End of the certificate that signs. */
    readonly notAfter: string;
    /** The declared `generation` of the newest authority. */
    readonly generation: number;
    /** A new authority, trusted since this time, that will sign later. */
    readonly next?: { readonly since: string };
    /** The previous authority, which no longer signs since this time, but is still trusted. */
    readonly previous?: { readonly since: string };
}

/**
 * The next step of an authority. A new one is first trusted (`prepare`), then it signs (`switch`), and then the old one is no
 * longer trusted (`drop`). At any time, all clients trust the authorities that have signed the certificates in use. An
 * expired authority has no clients left to consider, so a new one takes over at once (`replace`).
 */
export type AuthorityStep = "keep" | "prepare" | "switch" | "drop" | "replace";

export interface DeclaredAuthority {
    /** Its lifetime. */
    readonly days: number;
    /** Minimum time between two steps. */
    readonly overlapHours: number;
    /** A change requests a new authority. */
    readonly generation: number;
    /** Some hosts have not taken the last step yet. @default false */
    readonly paused?: boolean;
}

export function nextAuthorityStep(state: AuthorityState, declared: DeclaredAuthority, now: number): AuthorityStep {
    if (Date.parse(state.notAfter) <= now) return "replace";
    const isOver = (since: string): boolean =>
        declared.paused !== true && now - Date.parse(since) >= declared.overlapHours * hourMs;
    if (state.next !== undefined) return isOver(state.next.since) ? "switch" : "keep";
    if (state.previous !== undefined) return isOver(state.previous.since) ? "drop" : "keep";
    const isRequested = declared.generation !== state.generation;
    return isRequested || isDue(state.notAfter, now, declared.days) ? "prepare" : "keep";
}
