/** The site of a stack file, and the hosts that hold the data of each part. */
import { parseExport, type RecordedResource } from "../../clients/pulumiState";
import type { Connection } from "../../clients/ssh/connection";
import { UserError } from "../../common/errors";
import { formatIssues, type SitePlan } from "../../site";
import { selectSiteResources } from "../../site/deployed/record";
import { type BackupPartSettings, registryBackupSettings, zookeeperBackupSettings } from "../../site/plan/backup";
import { expandHosts, resolveHosts } from "../../site/plan/hosts";
import { frameworkStates } from "../../site/plan/zookeeperRoot";
import type { SiteConfig } from "../../site/schema";
import { hasPlaceholder } from "../../site/unknownValues";
import { listSchedulerPlans } from "../../site/workloads/workload";
import { completeConnections } from "../../stack/connections";
import { planLocation, type StackLocation } from "../../stack/location";
import { withPlace } from "../../stack/placedSite";
import type { PulumiStack, StateResource } from "../../stack/pulumiStack";
import type { HostPart, Requirements } from "./manifest";
import type { Progress } from "./progress";

/** A host that holds a part. */
export interface Member {
    readonly host: string;
    readonly connection: Connection;
    /** For the programs in `programs/backup`. */
    readonly settings: BackupPartSettings;
}

export interface RescueSite extends StackLocation {
    readonly site: SiteConfig;
    readonly plan: SitePlan;
    readonly members: Readonly<Record<HostPart, readonly Member[]>>;
}

/** What the steps of a rescue work with. */
export interface RescueContext {
    readonly site: RescueSite;
    readonly stack: PulumiStack;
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

/** @throws {UserError} with all faults of the stack file */
export function readSite(location: StackLocation): RescueSite {
    const result = planLocation(location);
    if ("issues" in result)
        throw new UserError(
            `${location.recorded ? "the program's site" : "the stack file"} is invalid; nothing was changed\n${formatIssues(result.issues)}`,
        );
    const { site, plan } = result;
    return { ...location, site, plan, members: findMembers(site, plan) };
}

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

/** The site with the addresses, regions and host keys of its virtual machines from the state. Everything else is as declared. */
export function addMachineConnections(site: RescueSite, resources: readonly StateResource[]): RescueSite {
    const { plan, site: config } = withPlace(site, site, resources);
    const members = plan === site.plan ? site.members : findMembers(config, plan);
    return { ...site, site: config, ...completeConnections({ plan, members }, resources) };
}
