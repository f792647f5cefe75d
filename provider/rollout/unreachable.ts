/** The hosts that a run cannot reach, and how many of them it tolerates. */
import { HostError, type HostUnreachableError } from "../../common/errors";
import { isRunFor, readRunContext } from "../../common/runContext";
import { majority } from "../../site/plan/quorum";
import { serviceKinds } from "../../site/serviceKinds";
import type { HostConfigInputs } from "../host/config";

export const MEMBER_FIX =
    "bring back the members that are down, or replace one with another host (docs/runbooks/masters.md#replace), then run again";

/** The members of a quorum change together: one that came back with its old settings could break it. */
export const unreachableMemberError = ({ host, step, reason }: HostUnreachableError): HostError =>
    new HostError(
        host,
        step,
        `${reason}\n  a quorum is changed only when all of its members can be reached`,
        MEMBER_FIX,
    );

/** Other tiers have no limit: when a whole site is out of reach, its quorums and pools fail the run. */
function limitOf({ service, rollout }: HostConfigInputs): number {
    if (service.kind === "mesosAgent") return rollout.maxUnreachable ?? 1;
    const isQuorum = serviceKinds()[service.kind].servers === "quorum";
    return isQuorum ? service.members.length - majority(service.members.length) : Infinity;
}

function limitError(config: HostConfigInputs, error: HostUnreachableError, others: readonly string[]): HostError {
    const { host, service, rollout } = config;
    if (service.kind !== "mesosAgent") return error;
    const count =
        others.length === 0
            ? ""
            : `${others.length + 1} of its hosts do not answer (${[...others, host].sort().join(", ")}), and `;
    return new HostError(
        host,
        error.step,
        `${error.reason}\n  ${rollout.tier}: ${count}maxUnreachable is ${limitOf(config)}`,
        `${error.fix ?? "bring the host back"}; or mark hosts that stay down with \`offline\`${error.step === "refresh" && !isRunFor("review") ? ", then run up once without --refresh" : ""}`,
    );
}

/** Adds an `offline` mark that the state does not have yet. */
export function withDeclaredOffline(config: HostConfigInputs): HostConfigInputs {
    const { offline } = readRunContext();
    const isMarked = offline !== undefined && offline.cluster === config.cluster && offline.hosts.includes(config.host);
    return isMarked ? { ...config, offline: true } : config;
}

/** Those of one tier. */
export class UnreachableHosts {
    private readonly errors = new Map<string, HostUnreachableError>();

    private readonly noted = new Map<string, HostUnreachableError>();

    /** Notes a host without counting it: the refresh does not know yet whether it changes, or is now marked offline. */
    public note({ host, offline }: HostConfigInputs, error: HostUnreachableError): void {
        if (offline !== true) this.noted.set(host, error);
    }

    /**
     * Notes a host that the run goes on without.
     *
     * @throws {HostError} when that is one host too many
     */
    public tolerate(config: HostConfigInputs, error: HostUnreachableError): void {
        if (config.offline === true || config.awaitsSetup === true) return;
        const others = [...this.errors.keys()].filter((host) => host !== config.host);
        if (others.length >= limitOf(config)) throw limitError(config, error, others);
        this.errors.set(config.host, error);
    }

    /** Why this run has not reached the host; undefined if it has, or has not tried. */
    public findReason({ host, offline }: HostConfigInputs): string | undefined {
        return offline === true ? "it is declared offline" : (this.errors.get(host) ?? this.noted.get(host))?.reason;
    }
}

/** A host that has never been reached may have a wrong address, so only services that run beside others may wait for their creation. */
export const mayBeCreatedLater = ({ service: { kind }, offline, awaitsSetup }: HostConfigInputs): boolean =>
    offline === true || awaitsSetup === true || kind === "nodeExporter" || serviceKinds()[kind].servers === "timer";

/** Whether the host misses a secret or a certificate, without which it may be refused when it comes back. */
function missesCredentials(before: HostConfigInputs, after: HostConfigInputs): boolean {
    return Object.entries(after.files).some(([path, { content, mode }]) => {
        const isCredential = ["0600", "0640"].includes(mode) || content.includes("BEGIN CERTIFICATE");
        return isCredential && before.files[path]?.content !== content;
    });
}

/** The warning about a pending change. @param before undefined for a new service */
export function describePending(
    config: HostConfigInputs,
    before: HostConfigInputs | undefined,
    reason: string,
): string {
    const lines = [`${config.host}: the change of ${config.rollout.tier} stays pending: ${reason}`];
    if (before !== undefined && missesCredentials(before, config))
        lines.push(
            "it has not received the new secrets, certificates or addresses, and may be unable to rejoin the site without them",
        );
    const step = config.offline === true ? "remove its `offline` mark and run up" : "run up";
    return [...lines, `fix: when the host is back, ${step}`].join("\n  ");
}
