/** How a verb gets from its options to a running site: its plan, SSH to its hosts, and clients of its servers. */
import type { PendingOperation, RecordedResource } from "../../clients/pulumiState";
import type { Connection } from "../../clients/ssh/connection";
import { openSsh } from "../../clients/ssh/ssh";
import { firstLine, UserError } from "../../common/errors";
import { withDeployedSchedulers } from "../../site/deployed/schedulers";
import { keepMembers } from "../../site/plan/elastic";
import { expandHosts } from "../../site/plan/hosts";
import { schedulerServer } from "../../site/plan/schedulers";
import { listServices } from "../../site/plan/services";
import type { SitePlan } from "../../site/plan/types";
import { hasPlaceholder } from "../../site/unknownValues";
import { listReportedWork } from "../../site/workloads/workload";
import { prepareCloudVariables } from "../../stack/cloudVariables";
import { completeConnections, connectMachines } from "../../stack/connections";
import { planDeclaredWork } from "../../stack/declaredWork";
import { ExcerptStack } from "../../stack/excerptStack";
import type { HeadStart } from "../../stack/headStart";
import { keepDeployed, planLocation, requirePlan, type StackLocation, type ValidSite } from "../../stack/location";
import { listMembers } from "../../stack/members";
import { locateSite, readRecordedSites, type SiteOptions } from "../../stack/recordedSite";
import { readStackSecrets } from "../../stack/stackSecrets";
import { findTarget, mayMeanHost, unknownTarget } from "./findTarget";
import { SiteServers } from "./servers";

export interface SiteHost {
    readonly host: string;
    readonly connection: Connection;
}

/** A site as it is deployed. Its `plan` has the hosts that exist now. */
export interface OpenSite extends ValidSite {
    /** With every host that an elastic pool may have. */
    readonly declared: SitePlan;
    /** The site's part of the state when it was opened; none if that cannot be read. Secrets may be encrypted. */
    readonly resources: readonly RecordedResource[];
    /** The steps that a run has begun and not ended. @default - none */
    readonly pending?: readonly PendingOperation[] | undefined;
    readonly state: ExcerptStack;
}

export interface OpenOptions extends SiteOptions, HeadStart {
    /** No server is asked, so only virtual machines need the state. @default false */
    readonly isForSsh?: boolean;
}

/** The result is discarded: this only makes V8 compile the planners before the state arrives. */
function planAhead(location: StackLocation): void {
    const result = planLocation(location, { isWanted: () => false });
    if ("plan" in result) planDeclaredWork(location, result.site, result.plan);
}

/**
 * Finds and plans the site, in whatever form it is declared. It needs the stack's key only if a program declares the site.
 *
 * @param query the name that a query is about, or ""; the plan is then an outline. @default - the whole site is checked and planned
 * @throws {UsageError} when there is no such project, stack or site
 */
export async function openSite(options: OpenOptions, query?: string): Promise<OpenSite> {
    let headStart: HeadStart = options;
    const location = await locateSite(options, (files) => {
        const whole = new ExcerptStack(files, options);
        headStart = whole;
        return readRecordedSites(files, whole);
    });
    const state = new ExcerptStack(location, headStart);
    const alone = options.isForSsh ? planLocation(location) : undefined;
    if (alone !== undefined && "plan" in alone && alone.plan.openstack === undefined)
        return { ...location, ...alone, declared: alone.plan, resources: [], state };

    const exported = state.exportState();
    // The engine is still decrypting.
    if (options.exported !== undefined && location.recorded === undefined) planAhead(location);
    // Most of a site of registered hosts is right without the state. Whatever needs more reports why it cannot be read.
    const { resources = [], pending } = (await exported.catch(() => undefined)) ?? {};
    const isWanted = query === undefined ? undefined : mayMeanHost(query);
    const valid = requirePlan(keepDeployed(location, resources), { resources, isWanted });
    if (valid.plan.openstack !== undefined) await exported;
    if (valid.plan.masters.endpoints.every(({ address }) => hasPlaceholder(address)))
        throw new UserError(
            `the addresses of the masters are unknown: the stack ${location.stack} has no state with their ports\n  fix: run pulumi-mesos up first; if the site already runs, check the backend, or see docs/runbooks/rescue.md`,
        );
    const declared = connectMachines(valid.plan, resources);
    return {
        ...valid,
        declared,
        plan: keepMembers(declared, listMembers(declared, resources)),
        resources,
        pending,
        state,
    };
}

/** The hosts that exist now, also those without a service, ready for SSH. */
function listHosts({ site, declared, plan, resources }: OpenSite): SiteHost[] {
    const absent = new Set(listServices(declared).map(({ host }) => host));
    for (const { host } of listServices(plan)) absent.delete(host);
    const hosts = [...expandHosts(site).hosts.values()]
        .filter(({ name, address }) => !absent.has(name) && !hasPlaceholder(address))
        .map(({ name, connection }) => ({ host: name, connection }));
    return plan.instances.length === 0 ? hosts : completeConnections(hosts, resources);
}

/**
 * @param query a host's name or address, or a part that only one name has
 * @throws {UsageError} when no host, or more than one, has it
 */
export function findHost(open: OpenSite, query: string): SiteHost {
    const targets = listHosts(open).map((one) => ({
        ...one,
        kind: "host",
        name: one.host,
        aliases: [one.connection.address],
    }));
    const found = query === "" ? undefined : findTarget(query, targets);
    if (found === undefined) throw unknownTarget(query, targets, ["host"]);
    return { host: found.host, connection: found.connection };
}

/** The passwords of Marathon and Metronome, and the tokens of campaigns, by name. Without them, these servers refuse to answer. */
async function readPasswords(
    { site, plan, state }: OpenSite,
    logins: readonly string[],
    recorded: ReadonlyMap<string, string>,
): Promise<ReadonlyMap<string, string>> {
    const isMissing = (name: string): boolean => !recorded.has(name);
    const tokens = listReportedWork(site, plan).flatMap(({ tokenSecret }) => tokenSecret ?? []);
    if (![...logins, ...tokens].some(isMissing)) return recorded;
    try {
        // A campaign that is not deployed has no token, so the configuration is not searched for it.
        const generated = await state.readGenerated(tokens);
        return new Map([...generated, ...(await state.readSecrets(logins.filter(isMissing))), ...recorded]);
    } catch (error) {
        process.stderr.write(`continuing without the passwords of the servers: ${firstLine(error)}\n`);
        return recorded;
    }
}

/** Clients of the masters, the agents, Marathon and Metronome, with their routes, certificates and logins. */
export async function connectServers(open: OpenSite): Promise<SiteServers> {
    const { site, state } = open;
    const work = planDeclaredWork(open, site, open.declared);
    const secrets = await readStackSecrets(open.plan, state);
    const plan = withDeployedSchedulers(secrets.plan, open.resources);
    const marathon = site.marathon && schedulerServer("marathon", site, plan);
    const metronome = site.metronome && schedulerServer("metronome", site, plan);
    const logins = [marathon, metronome].flatMap((server) => server?.passwordSecret ?? []);
    const passwords = await readPasswords(open, logins, new Map(Object.entries(secrets.passwords ?? {})));
    const pageAuthorities = plan.pages && secrets.authorities;
    const access = { ...secrets, plan, site, work, passwords, pageAuthorities, ssh: openSsh };
    return new SiteServers(access, { marathon, metronome });
}

/** For `status` and `why`, which also ask the site's cloud. */
export function connectForQuestions(open: OpenSite): Promise<SiteServers> {
    if (open.plan.openstack !== undefined) Object.assign(process.env, prepareCloudVariables(open, "preview"));
    return connectServers(open);
}
