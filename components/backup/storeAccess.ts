/** The resource that lets the backup timers into their store. */
import type * as pulumi from "@pulumi/pulumi";
import { BackupAccess } from "../../provider/sdk";
import type { SitePlan, StoreAccessPlan } from "../../site/plan/types";
import { formatKnownHosts, KNOWN_HOSTS } from "../../site/services/backup/storeAccess";
import { connectionThrough } from "../shared/host";
import { scopedName } from "../shared/scope";
import type { SiteSecrets } from "../shared/secrets";
import type { SiteContext } from "../shared/serviceHost";

/** The timers of the servers and those of data share it. */
const created = new WeakMap<SiteSecrets, pulumi.Resource>();

/** Registers it, once for each site, and gives the site's secrets the store's host keys. @returns what the timers wait for */
export function requireStoreAccess(site: SiteContext): pulumi.Resource[] {
    const { storeAccess }: Pick<SitePlan, "cluster" | "storeAccess"> = site.plan;
    if (storeAccess === undefined) return [];
    const access = created.get(site.secrets) ?? createAccess(storeAccess, site);
    created.set(site.secrets, access);
    return [access];
}

function createAccess(
    { grants, host: own, ...store }: StoreAccessPlan,
    { hosts, secrets, setup, turns }: SiteContext,
): pulumi.Resource {
    const { location } = store;
    const { machine, dependsOn = [] } = hosts.get(own ?? "") ?? {};
    const connections = store.connections.map(({ user, port, ...route }) => ({
        ...(machine?.connection ?? connectionThrough(hosts.get(route.jump?.host ?? ""), route)),
        user,
        port,
    }));
    const access = new BackupAccess(
        scopedName(secrets, "backup-access"),
        { ...store, connections, grants: grants.map((grant) => ({ ...grant, key: secrets.fillText(grant.key) })) },
        { parent: secrets, dependsOn: [...dependsOn, ...(setup?.stepsOf(own ?? "") ?? [])] },
    );
    if (own !== undefined) turns?.addResource(own, access);
    secrets.addValue(
        KNOWN_HOSTS,
        // With `--target`, it may not exist yet.
        access.hostKeys.apply((keys: string[] | undefined) => (keys && formatKnownHosts(location, keys)) as string),
    );
    return access;
}
