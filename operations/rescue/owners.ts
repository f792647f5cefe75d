/**
 * Owners of the data in ZooKeeper. The data of a backup from before a rotation of secrets is protected by the old passwords, which
 * nobody has any more: masters and schedulers would find their state, but could not read it.
 */
import { randomBytes } from "node:crypto";
import { digestId, soleOwnerAcl } from "../../clients/zookeeper/acl";
import { sessionOptionsVia, withSession, type ZooKeeperClient, zookeeperClient } from "../../clients/zookeeper/client";
import { ifNodeExists } from "../../clients/zookeeper/errors";
import { changeAcls } from "../../clients/zookeeper/owners";
import { applyRootPolicy, type RootClient, rootClient, type RootPolicy } from "../../clients/zookeeper/root";
import { ZooKeeperSession } from "../../clients/zookeeper/session";
import { COMPLETE_NODE } from "../../clients/zookeeper/tree";
import { UserError } from "../../common/errors";
import { zookeeperSecret } from "../../site/plan/principals";
import { routeToMembers } from "../../site/plan/routes";
import type { LoginPlan } from "../../site/plan/types";
import { listStates } from "../../site/plan/zookeeperRoot";
import { listParts } from "../../site/workloads/workload";
import type { SiteStack } from "../../stack/siteStack";
import { setAdministrator } from "./hosts";
import type { RescueSite } from "./site";

/** ZooKeeper's own name for the user who may change any node. */
const SUPER_USER = "super";
/** For a restarted ensemble to serve again. */
const RESTART_MS = 90_000;

export interface OwnedPath {
    readonly path: string;
    readonly user: string;
    /** Name of the secret with the user's password. */
    readonly secret: string;
}

/** The paths at which the site's own masters, schedulers and workloads keep their state. */
export function listOwnedPaths({ site, plan }: Pick<RescueSite, "site" | "plan">): OwnedPath[] {
    const masters = { path: site.masters.zkPath, user: site.masters.zkUser, secret: zookeeperSecret };
    return [...(plan.masters.members.length > 0 ? [masters] : []), ...listStates(plan)];
}

/** Without the frameworks that have no password yet: `up` adds them. */
function findRootPolicy({ plan }: RescueSite, passwords: ReadonlyMap<string, string>): RootPolicy | undefined {
    const { root } = plan.zookeeper;
    if (root === undefined || !passwords.has(root.owner.secret)) return undefined;
    const login = ({ user, secret }: LoginPlan) => ({ principal: user, secret: passwords.get(secret) ?? "" });
    return {
        ...root,
        owner: login(root.owner),
        users: root.users.filter(({ secret }) => passwords.has(secret)).map(login),
    };
}

const realClient = { ...zookeeperClient, ...rootClient };

export const ensembleOf = ({ plan, members }: RescueSite) => ({
    servers: plan.endpoints.zookeeper.map(({ address, port }) => `${address}:${port}`),
    route: routeToMembers(members.zookeeper),
});

/**
 * Gives paths that belong to an old password to the current one of their owner. For this, the members of ZooKeeper restart with a
 * temporary administrator, and then again without it. No master or scheduler can work during a restore anyway.
 *
 * @returns the changed paths
 */
export async function reclaimPaths(
    site: RescueSite,
    stack: Pick<SiteStack, "readSecrets">,
    client: Pick<ZooKeeperClient & RootClient, "isSoleOwner" | "claimRoot"> = realClient,
): Promise<string[]> {
    const { servers, route } = ensembleOf(site);
    const owned = listOwnedPaths(site);
    const passwords = await stack.readSecrets([zookeeperSecret, ...owned.map(({ secret }) => secret)]);
    const foreign: { path: string; owner: { user: string; password: string } }[] = [];
    for (const { path, user, secret } of owned) {
        const password = passwords.get(secret);
        if (password === undefined) continue;
        if (!(await client.isSoleOwner({ servers, path, route }, { principal: user, secret: password })))
            foreign.push({ path, owner: { user, password } });
    }
    const root = findRootPolicy(site, passwords);
    const isRootForeign = root !== undefined && (await client.claimRoot({ servers, route }, root)).kind === "refused";
    if (foreign.length === 0 && !isRootForeign) return [];
    const digest = { user: SUPER_USER, password: randomBytes(24).toString("hex") };
    const restartWith = (administrator: string): Promise<unknown> =>
        Promise.all(site.members.zookeeper.map((member) => setAdministrator(member, administrator)));
    try {
        await restartWith(digestId(digest));
        const session = await ZooKeeperSession.open({ digest, ...sessionOptionsVia(servers, route, RESTART_MS) });
        try {
            if (isRootForeign) await applyRootPolicy(session, root);
            for (const { path, owner } of foreign) await changeAcls(session, path, (acl) => soleOwnerAcl(acl, owner));
        } finally {
            await session.close();
        }
    } finally {
        await restartWith("");
    }
    return [...(isRootForeign ? ["/"] : []), ...foreign.map(({ path }) => path)];
}

/**
 * Tells workloads that their nodes lack what has happened since the backup. In a rehearsal, they have nothing to act on.
 *
 * @returns what the administrator has left to do
 */
export async function markIncomplete(site: RescueSite, stack: Pick<SiteStack, "readSecret">): Promise<string[]> {
    if (site.site.rehearsal !== undefined) return [];
    const { servers, route } = ensembleOf(site);
    const states = listParts(site.plan, "states");
    for (const { path, user, secret } of states) {
        const password = await stack.readSecret(secret);
        if (password === undefined) continue;
        await withSession(
            sessionOptionsVia(servers, route, RESTART_MS),
            [{ principal: user, secret: password }],
            (session) => ifNodeExists(session.removeNode(`${path}/${COMPLETE_NODE}`)),
        );
    }
    return states.map(({ afterRestore }) => afterRestore);
}

/**
 * Gives the chosen passwords access to paths that servers have written with several passwords. A new stack knows only the chosen ones,
 * so it could not do this itself.
 *
 * @param found all passwords on the hosts, by secret
 * @param chosen one password for each secret
 * @returns the changed paths
 */
export async function sharePaths(
    site: RescueSite,
    found: ReadonlyMap<string, readonly { readonly value: string }[]>,
    chosen: ReadonlyMap<string, string>,
    client: Pick<ZooKeeperClient & RootClient, "shareOwnership" | "claimRoot"> = realClient,
): Promise<string[]> {
    const { servers, route } = ensembleOf(site);
    const changed = new Set<string>();
    for (const { path, user, secret } of listOwnedPaths(site)) {
        const current = { principal: user, secret: chosen.get(secret) ?? "" };
        const passwords = new Set((found.get(secret) ?? []).map(({ value }) => value));
        passwords.delete(current.secret);
        for (const password of passwords) {
            await client
                .shareOwnership({ servers, path, route }, [{ principal: user, secret: password }, current])
                .catch((error: unknown) => {
                    throw new UserError(
                        `nothing was changed: the permissions of ${path} in ZooKeeper cannot be changed: ${(error as Error).message}\n  fix: bring the ensemble back, then run this again`,
                    );
                });
            changed.add(path);
        }
    }
    const root = findRootPolicy(site, chosen);
    const formerOwners = [...new Set((found.get(zookeeperSecret) ?? []).map(({ value }) => value))].map((secret) => ({
        principal: site.site.masters.zkUser,
        secret,
    }));
    if (root !== undefined && formerOwners.length > 1) await client.claimRoot({ servers, route }, root, formerOwners);
    return [...changed];
}
