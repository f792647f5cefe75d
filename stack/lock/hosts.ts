/** The hosts that keep the lock of a stack's sites. */
import { existsSync } from "node:fs";
import { firstLine } from "../../common/errors";
import { compareNames } from "../../common/wording";
import type { LockHost } from "../../provider/lock/share";
import { keepsLock } from "../../provider/lock/siteLock";
import { isReachable, type PlacedService, SERVICES } from "../../site/deployed/resources";
import { keepMembers } from "../../site/plan/elastic";
import { listServices } from "../../site/plan/services";
import type { SitePlan } from "../../site/plan/types";
import { completeConnections } from "../connections";
import { preparePulumi } from "../engine/run";
import { planLocation, type StackLocation } from "../location";
import { PulumiStack } from "../pulumiStack";
import { readRecordedSites } from "../recordedSite";

const MIN_HOSTS = 5;
/** These keep the lock while the only server reboots, or when all servers are lost. */
const MIN_OTHERS = 2;

function chooseHosts(services: readonly PlacedService[]): LockHost[] {
    const online = services.filter(({ offline }) => offline !== true);
    const servers = new Set(online.filter(({ service }) => keepsLock(service.kind)).map(({ host }) => host));
    const hosts = [...new Map(online.map(({ host, connection }) => [host, { host, connection }])).values()];
    const others = hosts.filter(({ host }) => !servers.has(host)).sort((a, b) => compareNames(a.host, b.host));
    return [
        ...hosts.filter(({ host }) => servers.has(host)),
        ...others.slice(0, Math.max(MIN_OTHERS, MIN_HOSTS - servers.size)),
    ];
}

/** Leaves out elastic pools, and virtual machines whose host keys the plan lacks: something else may answer at their addresses. */
export function listLockHosts(plan: SitePlan): LockHost[] {
    const machines = new Set(plan.instances.map(({ host }) => host));
    const isKnown = ({ host, connection: { hostKeys, jump } }: LockHost): boolean =>
        (!machines.has(host) || hostKeys !== undefined) &&
        (jump === undefined || isKnown({ host: jump.host, connection: jump }));
    return chooseHosts(listServices(keepMembers(plan, new Set())).filter(isKnown));
}

/** Reads the state only if the stack file does not tell enough. A restore must work without it, so a failure is only logged. */
export async function findLockHosts(location: StackLocation, log: (line: string) => void): Promise<LockHost[]> {
    const warn = (error: unknown): undefined => {
        log(`hosts that are recorded only in the state are not locked: ${firstLine(error)}`);
    };
    // A first use may build the engine, which takes longer than a query or a lease. The verb reports a failure itself.
    await preparePulumi({ cwd: location.folder, needed: [] }).catch(() => undefined);
    // The engine may still ask for the passphrase. Without it, the recorded services name the hosts.
    const sites = await readRecordedSites(location).catch(() => []);
    const plans = [
        ...(existsSync(location.file) ? [location] : []),
        ...sites.map((recorded) => ({ ...location, recorded })),
    ]
        .map((site) => planLocation(site))
        .flatMap((result) => ("plan" in result ? [result.plan] : []));
    if (plans.length > 0 && plans.every(({ instances }) => instances.length === 0)) return plans.flatMap(listLockHosts);
    const state = await new PulumiStack(location.folder, location.stack).exportState().catch(warn);
    const resources = state?.resources ?? [];
    if (plans.length > 0) return plans.flatMap((plan) => listLockHosts(completeConnections(plan, resources)));
    return chooseHosts(SERVICES.list(resources).filter(isReachable));
}
