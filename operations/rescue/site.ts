/** A site, and the hosts that hold the data of each part. */
import { isDeepStrictEqual } from "node:util";
import { parseExport, type RecordedResource } from "../../clients/pulumiState";
import type { Connection } from "../../clients/ssh/connection";
import { UserError } from "../../common/errors";
import { placeSite, type SitePlan } from "../../site";
import { Choices } from "../../site/deployed/choices";
import { choosePorts } from "../../site/deployed/chosenPorts";
import { readPlace } from "../../site/deployed/place";
import { selectSiteResources } from "../../site/deployed/record";
import {
    type BackupPartSettings,
    registryBackupSettings,
    zookeeperBackupSettings,
} from "../../site/services/backup/plan";
import { keepMembers } from "../../site/plan/elastic";
import { expandHosts, resolveHosts } from "../../site/plan/hosts";
import { makePlan } from "../../site/plan/site";
import { frameworkStates } from "../../site/plan/zookeeperRoot";
import type { SiteConfig } from "../../site/schema";
import { hasPlaceholder } from "../../site/unknownValues";
import { listSchedulerPlans } from "../../site/workloads/workload";
import { completeConnections } from "../../stack/connections";
import { findProgramWork, requirePlan, type ValidSite } from "../../stack/location";
import type { StateResource } from "../../stack/pulumiStack";
import type { SiteStack } from "../../stack/siteStack";
import type { HostPart, Requirements } from "./manifest";
import type { Progress } from "./progress";

/** A host that holds a part. */
export interface Member {
    readonly host: string;
    readonly connection: Connection;
    /** For the programs in `programs/backup`. */
    readonly settings: BackupPartSettings;
}

export interface RescueSite extends ValidSite {
    readonly members: Readonly<Record<HostPart, readonly Member[]>>;
}

/** What the steps of a rescue work with. */
export interface RescueContext {
    readonly site: RescueSite;
    readonly stack: SiteStack;
    readonly progress: Progress;
    /** Reads a program's site again, after its machines have changed. @default - the stack file declares it */
    readonly readAgain?: () => Promise<RescueSite>;
}

/** The site's part of a state. @param text output of `pulumi stack export` */
export const parseOwnState = ({ recorded }: RescueSite, text: string): readonly RecordedResource[] =>
    selectSiteResources(recorded?.name, parseExport(text));

/** Whether addresses or ids come from resources that the state lacks. */
export const hasUnknowns = ({ recorded }: RescueSite): boolean =>
    hasPlaceholder(JSON.stringify(recorded?.config ?? ""));

export function findMembers(site: SiteConfig, plan: SitePlan): RescueSite["members"] {
    const masters = resolveHosts(site.masters.members ?? [], expandHosts(site).hosts);
    const statePaths = frameworkStates(listSchedulerPlans(plan)).map(({ path }) => path);
    const zookeeper = zookeeperBackupSettings(site, statePaths);
    return {
        zookeeper: plan.zookeeper.members.map(({ host, connection }) => ({ host, connection, settings: zookeeper })),
        registry: masters.map((host) => ({
            host: host.name,
            connection: host.connection,
            settings: registryBackupSettings(site, host),
        })),
    };
}

export const addMembers = (valid: ValidSite): RescueSite => ({
    ...valid,
    members: findMembers(valid.site, valid.plan),
});

const START_BACKUPS =
    'run age-keygen -o KEYFILE, keep that file safe, and declare its public key:\n    backup: { recipients: ["age1…"] }';

/** @throws {UserError} when the stack file has no `backup` */
export function requireBackup(
    { site, file, recorded }: RescueSite,
    fix = START_BACKUPS,
): NonNullable<SiteConfig["backup"]> {
    if (site.backup === undefined)
        throw new UserError(`${recorded === undefined ? file : "the program"} declares no backup\n  fix: ${fix}`);
    return site.backup;
}

export function requirementsFor({ site, plan }: RescueSite, acceptOld: boolean): Requirements {
    return {
        cluster: plan.cluster,
        maxAgeHours: site.backup?.maxAgeHours ?? 48,
        acceptOld,
        now: new Date(),
    };
}

/** A stack file does not tell what the apps of its program keep on agents. */
function addProgramData(valid: RescueSite, own: readonly RecordedResource[]): SiteConfig {
    const program = valid.recorded === undefined ? findProgramWork(valid, own) : [];
    if (program.length === 0) return valid.site;
    return { ...valid.site, appData: requirePlan(valid, { program }).site.appData };
}

/** Elastic pools keep the hosts that they have in the plan. */
function place(valid: RescueSite, own: readonly RecordedResource[]): RescueSite {
    const withPorts = choosePorts(addProgramData(valid, own), new Choices(own), own);
    if (valid.plan.openstack === undefined) {
        const isSame = (field: keyof SiteConfig): boolean => isDeepStrictEqual(withPorts[field], valid.site[field]);
        if (isSame("chosenPorts") && isSame("appData")) return valid;
        const plan = makePlan(withPorts, expandHosts(withPorts).hosts, valid.plan.warnings);
        return addMembers({ ...valid, site: withPorts, plan });
    }
    const { site, plan } = placeSite(withPorts, readPlace(own));
    return addMembers({
        ...valid,
        site,
        plan: keepMembers(plan, new Set(valid.plan.instances.map(({ host }) => host))),
    });
}

/**
 * The site with the addresses, regions, ports and host keys that a state has. Everything else is as declared: a rescue changes the state
 * as it goes, so the checks that compare the two do not apply.
 */
export function addMachineConnections(site: RescueSite, resources: readonly StateResource[]): RescueSite {
    const own = selectSiteResources(site.recorded?.name, resources as readonly RecordedResource[]);
    const { plan, members, ...placed } = place(site, own);
    return { ...placed, ...completeConnections({ plan, members }, own) };
}
