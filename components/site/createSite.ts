/** Checks and plans a site, and has it registered. The stack file, `MesosSite` and the single components all come here. */
import * as pulumi from "@pulumi/pulumi";
import type { RecordedResource } from "../../clients/pulumiState";
import { parseConsents } from "../../common/consent";
import { readRunContext } from "../../common/runContext";
import { encodeFact } from "../../provider/facts";
import type { ServerName } from "../../provider/resources/connections";
import type { NoteServerArgs } from "../../provider/resources/presentServers";
import { requirePlugin } from "../../provider/sdk/pluginEntry";
import type { SitePlan } from "../../site";
import { checkRenames } from "../../site/change/hostRename";
import { listServerSources } from "../../site/deployed/record";
import { findAbsentHosts, keepMembers, listAssigned, type Membership, withFates } from "../../site/plan/elastic";
import { routeToScheduler } from "../../site/plan/routes";
import { readMembers, reviewMembers } from "../autoscale/members";
import type { SiteCloud } from "../openstack";
import { resolveOutput } from "../shared/outputs";
import { hasEngine } from "../shared/ownState";
import { findScope, type Scope } from "../shared/scope";
import {
    makeError,
    type PlannedSite,
    readSite,
    readWork,
    rereadWork,
    requireOwnKeys,
    requireSecrets,
    type SiteSource,
} from "../shared/stackFile";
import { readRecorded, stateOf } from "../shared/stackState";
import { endpointArgs } from "../shared/work";
import { combineGuards } from "./guards";
import { checkIdentity } from "./identity";
import { MissingAddresses } from "./missingAddresses";
import { type Layout, type PreparedSite, Site } from "./site";

type Plans = Pick<PreparedSite, "site" | "plan" | "work" | "setup">;

function completePlans(site: PlannedSite, { hosts, fates }: Membership, { work, setup } = readWork(site)): Plans {
    const absent = findAbsentHosts(site.plan, hosts);
    const present = setup.length === 0 ? undefined : setup.filter(({ host }) => !absent.has(host));
    return { site, plan: keepMembers(withFates(site.plan, fates), hosts), work, setup: present };
}

function openCloud({ site, plan }: Plans, layout: Layout, checkRun: PreparedSite["checkRun"]): SiteCloud | undefined {
    if (plan.openstack === undefined) return undefined;
    // Loaded only when it is needed: the OpenStack SDK takes most of the time that a program needs to start.
    // oxlint-disable-next-line typescript/no-require-imports
    const loaded = require("../openstack") as typeof import("../openstack");
    return new loaded.SiteCloud(plan.openstack, {
        confirm: plan.confirm,
        isProgram: layout.owner !== undefined,
        pools: plan.pools,
        marathonBastion: routeToScheduler(site, "marathon").jump?.host,
        recorded: readRecorded(findScope(layout.owner)),
        checkRun,
        options: layout.optionsFor("site"),
        given: layout.cloud,
        parentOf: (host) => layout.hosts?.get(host)?.component,
    });
}

/** `pulumi-mesos` holds the site's lock during a deployment, and backs up the state afterwards. */
function remindOfBackup({ site: { backup, rehearsal } }: PlannedSite): void {
    const isPlainUp = hasEngine() && !pulumi.runtime.isDryRun() && readRunContext().holder === undefined;
    if (isPlainUp && backup !== undefined && rehearsal === undefined)
        void pulumi.log.warn(
            `plain pulumi does not back up the state and its secrets\n  fix: after a change, run pulumi-mesos backup -s ${pulumi.getStack()}`,
        );
}

/** Keeps placeholders out of the inputs of all the site's resources. */
function tieInputs(layout: Layout, { tie }: MissingAddresses): Layout {
    const scope = findScope(layout.owner);
    if (scope !== undefined) {
        const tieOutputs = scope.tie;
        scope.tie = (props) => tie(tieOutputs?.(props) ?? props);
        return layout;
    }
    const transformations: pulumi.ResourceTransformation[] = [({ props, opts }) => ({ props: tie(props), opts })];
    return { ...layout, optionsFor: (part) => pulumi.mergeOptions(layout.optionsFor(part), { transformations }) };
}

/**
 * For the error of a site that is planned later. It reaches every resource that waits for the site, and the SDK would put the
 * names of their properties before its message, and print a stack without a line of the program.
 */
export function keepMessage(error: unknown): never {
    if (!pulumi.RunError.isInstance(error)) throw error;
    const { message } = error;
    error.stack = message;
    throw Object.defineProperty(error, "message", { get: () => message, set: () => undefined });
}

/**
 * The plan of a site that is not registered yet, without its warnings.
 *
 * @returns undefined if OpenStack assigns some of its addresses
 * @throws {pulumi.RunError} with every error in the declaration
 */
export function planEarly(source: Omit<SiteSource, "state">, scope: Scope): SitePlan | undefined {
    const { plan } = readSite({ ...source, state: stateOf(scope), addresses: {} });
    return listAssigned(plan.openstack).length > 0 ? undefined : keepMembers(plan, readMembers(plan));
}

/**
 * @returns a promise if elastic pools are compared with the cloud, or if OpenStack assigns addresses: their ports then come first, and the
 * site is planned again if one is new
 * @throws {pulumi.RunError} with every error in the declaration, before any resource is registered
 */
export function createSite(source: Omit<SiteSource, "state">, given: Layout): Site | Promise<Site> {
    requirePlugin();
    const scope = findScope(given.owner);
    const state = stateOf(scope);
    const site = readSite({ ...source, state });
    checkIdentity(site.plan, scope);
    const members = readMembers(site.plan);
    // Apps and jobs are checked against the agents that elastic pools can have.
    const declared = readWork(site);
    requireSecrets(site.plan, declared.work, source.secrets);
    requireOwnKeys(site);
    remindOfBackup(site);
    const registerWith = (hosts: Membership): Site | Promise<Site> =>
        registerSite(completePlans(site, hosts, declared), given, { ...source, state }, hosts);
    const reviewed = reviewMembers(site, declared.work, given.owner);
    return reviewed === undefined ? registerWith({ hosts: members }) : reviewed.then(registerWith).catch(keepMessage);
}

const TYPE_PREFIXES: Readonly<Record<ServerName, string>> = {
    marathon: "mesos:index:Marathon",
    metronome: "mesos:index:Metronome",
    masters: "mesos:index:Mesos",
};

/** @returns undefined if the site has no such server */
function findAccess(site: Site, name: ServerName): object | undefined {
    if (name === "masters") return site.mastersArgs();
    const server = site.servers[name];
    return server && { server: endpointArgs(server, site.readSecret) };
}

async function noteServer(site: Site, server: ServerName, owner: pulumi.Resource | undefined): Promise<void> {
    const isOnServer = ({ type }: RecordedResource): boolean => type.startsWith(TYPE_PREFIXES[server]);
    const own = readRecorded(findScope(owner)).filter(isOnServer);
    if (own.length === 0 && !readRecorded(undefined).some(isOnServer)) return;
    // If a secret has failed, the engine reports that, and deletes nothing.
    const access = await resolveOutput(pulumi.output(findAccess(site, server))).catch(() => undefined);
    if (access === undefined) return;
    // What neither belongs to the site nor has its server from there may be on any server, so the plugin goes by its address.
    const urns = own
        .filter((resource) =>
            [resource.urn, ...listServerSources(resource)].some((urn) => /pulumi-mesos:\w+:\w+\$/.test(urn)),
        )
        .map(({ urn }) => urn);
    const args: NoteServerArgs = { server, access, urns };
    await pulumi.runtime.invoke("mesos:index:noteServer", args, { parent: owner });
}

/** The engine deletes after the program's end, which waits for these calls. @param owner the site's component */
function notePresentServers(site: Site, owner: pulumi.Resource | undefined): Site {
    if (!pulumi.runtime.isDryRun())
        for (const server of ["marathon", "metronome", "masters"] as const) void noteServer(site, server, owner);
    return site;
}

function registerSite(draft: Plans, given: Layout, source: SiteSource, hosts: Membership): Site | Promise<Site> {
    const { site } = draft;
    const missing = new MissingAddresses();
    const isWaiting = listAssigned(draft.plan.openstack).length > 0;
    const layout = isWaiting ? tieInputs(given, missing) : given;
    const run = {
        site: site.site,
        plan: draft.plan,
        setup: draft.setup ?? [],
        recorded: readRecorded(findScope(given.owner)),
        secrets: site.secrets,
        owner: layout.owner,
    };
    const renames = site.state.isOutdated === true ? [] : checkRenames(run.plan, run.recorded);
    if (renames.length > 0) throw makeError(site.locate(renames));
    if (run.plan.confirm !== undefined)
        void pulumi.log.debug(encodeFact({ kind: "consents", consents: parseConsents(run.plan.confirm) }));
    const checkRun = combineGuards(run);
    const cloud = openCloud(draft, layout, checkRun);
    const register = (plans: Plans): Site => {
        const planWork: PreparedSite["planWork"] = (program, earlier) =>
            rereadWork({ ...source, program }, plans.site, earlier);
        return notePresentServers(new Site({ ...plans, cloud, checkRun, missing, planWork }, layout), layout.owner);
    };
    if (cloud === undefined || !isWaiting) return register(draft);
    layout.releaseOwner?.();
    return cloud
        .assignAddresses()
        .then((ports) => {
            const addresses = Object.fromEntries(Array.from(ports, ([host, { address }]) => [host, address]));
            const isAsRecorded = [...ports].every(
                ([host, { address }]) => site.site.place?.addresses[host] === address,
            );
            const plans = isAsRecorded ? draft : completePlans(readSite({ ...source, addresses }), hosts);
            missing.note(plans.plan, ports);
            return register(plans);
        })
        .catch(keepMessage);
}
