/** Permissions of ZooKeeper's root. A new ensemble lets every client change them, and so lock all others out. */
import type { Credential } from "../credential";
import type { Route } from "../ssh/connection";
import { type Acl, digestId, OPEN_ACL } from "./acl";
import { sessionOptionsVia, toDigest, withSession } from "./client";
import { ERROR_CODE, hasErrorCode, ifNodeExists } from "./errors";
import type { ZooKeeperSession } from "./session";

const [READ, CREATE, DELETE, ADMIN, ALL] = [1, 4, 8, 16, 31];
/** Lets a client keep a top-level node. */
const USE = READ | CREATE | DELETE;
/** ZooKeeper's own nodes, which are as open as the root. Quotas for any path are set below them. */
const SYSTEM_NODES = ["/zookeeper", "/zookeeper/quota"];

/** Whether other clients may create top-level nodes: never, always, or as long as they have some. */
export type RootMode = "exclusive" | "shared" | "auto";

export interface RootPolicy {
    readonly mode: RootMode;
    /** The only user who may change the permissions. */
    readonly owner: Credential;
    /** They may create and delete top-level nodes. */
    readonly users: readonly Credential[];
    /** Where the owner, and then the users, keep their state. */
    readonly paths: readonly string[];
}

export interface Ensemble {
    /** `host:port` each. */
    readonly servers: readonly string[];
    readonly route: Route;
}

/** `sharedFor` lists the nodes because of which the mode `auto` still admits other clients. */
export type RootClaim =
    { readonly kind: "owned"; readonly sharedFor: readonly string[] } | { readonly kind: "refused" };

/** All methods throw an error when no server answers. */
export interface RootClient {
    /** @param formerOwners logins that may own the root now */
    claimRoot(ensemble: Ensemble, policy: RootPolicy, formerOwners?: readonly Credential[]): Promise<RootClaim>;
    isRootOwned(ensemble: Ensemble, policy: RootPolicy): Promise<boolean>;
    /** Opens the root to everybody again, unless somebody else owns it. */
    releaseRoot(ensemble: Ensemble, owner: Credential): Promise<void>;
}

type RootSession = Pick<ZooKeeperSession, "getAcl" | "setAcl" | "getChildren">;

const grant = (login: Credential, perms: number): Acl => ({ perms, scheme: "digest", id: digestId(toDigest(login)) });
const grantEverybody = (perms: number): Acl => ({ perms, scheme: "world", id: "anyone" });

async function planRoot(session: RootSession, { mode, owner, users, paths }: RootPolicy) {
    const current = await session.getAcl("/");
    const own = new Set(["zookeeper", ...paths.map((path) => path.split("/")[1])]);
    const isOpen = current.some(({ scheme, perms }) => scheme === "world" && (perms & CREATE) !== 0);
    const names = mode === "auto" && isOpen ? await session.getChildren("/") : [];
    const sharedFor = names.filter((name) => !own.has(name)).map((name) => `/${name}`);
    const isDeclared = ({ scheme, id }: Acl): boolean =>
        scheme === "world" ||
        (scheme === "digest" && [owner, ...users].some(({ principal }) => id.startsWith(`${principal}:`)));
    // A framework that leaves the site deletes its node after this change, and an ensemble that was taken over may have users of its own.
    const kept = current
        .filter((entry) => !isDeclared(entry))
        .map((entry) => ({ ...entry, perms: entry.perms & ~ADMIN }));
    const wanted = [
        grant(owner, ALL),
        ...users.map((user) => grant(user, USE)),
        ...kept,
        grantEverybody(mode === "shared" || sharedFor.length > 0 ? USE : READ),
    ];
    return { current, wanted, sharedFor: sharedFor.sort() };
}

/** @returns undefined when the session lacks a permission */
const ifPermitted = <T>(work: Promise<T>): Promise<T | undefined> =>
    work.catch((error: unknown) => {
        if (hasErrorCode(error, ERROR_CODE.noAuth)) return undefined;
        throw error;
    });

/**
 * Agents do not log in, and create the masters' node if it is missing, as in a new ensemble. Everybody could then join the election.
 * @returns such a node, if it holds only the owner's masters, or if they have yet to start
 */
async function findOpenElection(
    session: RootSession,
    { mode, owner, paths: [path] }: RootPolicy,
): Promise<string | undefined> {
    if (path === undefined) return undefined;
    const readAcl = async (node: string): Promise<readonly Acl[]> =>
        (await ifPermitted(ifNodeExists(session.getAcl(node)))) ?? [];
    const isOpen = (await readAcl(path)).some(({ scheme, perms }) => scheme === "world" && perms !== READ);
    if (!isOpen) return undefined;
    const names = await session.getChildren(path);
    // In a shared ensemble, an empty node may be meant for masters that others run, and that do not log in.
    if (names.length === 0) return mode === "shared" ? undefined : path;
    if (!names.every((name) => /^(log_replicas$|json\.info_)/.test(name))) return undefined;
    const { id } = grant(owner, ALL);
    // The log's node lasts, so it tells whether the cluster was founded by masters that do not log in.
    const telling = names.includes("log_replicas") ? ["log_replicas"] : names;
    const acls = await Promise.all(telling.map((name) => readAcl(`${path}/${name}`)));
    return acls.every((acl) => acl.some((entry) => entry.id === id)) ? path : undefined;
}

/** @returns false when the root belongs to somebody else */
async function setRootAcls(session: RootSession, root: readonly Acl[], system: readonly Acl[]): Promise<boolean> {
    const isSet = await ifPermitted(session.setAcl("/", root).then(() => true));
    if (isSet === undefined) return false;
    for (const path of SYSTEM_NODES) await ifPermitted(ifNodeExists(session.setAcl(path, system)));
    return true;
}

/** Sets the permissions with the logins that the session has. */
export async function applyRootPolicy(session: RootSession, policy: RootPolicy): Promise<RootClaim> {
    const plan = await ifPermitted(planRoot(session, policy));
    const system = [grant(policy.owner, ALL), grantEverybody(READ)];
    if (plan === undefined || !(await setRootAcls(session, plan.wanted, system))) return { kind: "refused" };
    const election = await findOpenElection(session, policy);
    if (election !== undefined) await ifPermitted(session.setAcl(election, system));
    return { kind: "owned", sharedFor: plan.sharedFor };
}

export async function followsRootPolicy(session: RootSession, policy: RootPolicy): Promise<boolean> {
    const format = (acl: readonly Acl[]): string =>
        acl
            .map(({ scheme, id, perms }) => `${scheme}:${id}:${perms}`)
            .sort()
            .join();
    const plan = await ifPermitted(planRoot(session, policy));
    if (plan === undefined || format(plan.current) !== format(plan.wanted)) return false;
    return (await findOpenElection(session, policy)) === undefined;
}

const optionsFor = ({ servers, route }: Ensemble) => sessionOptionsVia(servers, route);

export const rootClient: RootClient = {
    claimRoot: (ensemble, policy, formerOwners = []) =>
        withSession(optionsFor(ensemble), [policy.owner, ...formerOwners], (session) =>
            applyRootPolicy(session, policy),
        ),
    isRootOwned: (ensemble, policy) =>
        withSession(optionsFor(ensemble), [policy.owner], (session) => followsRootPolicy(session, policy)),
    async releaseRoot(ensemble, owner) {
        await withSession(optionsFor(ensemble), [owner], (session) => setRootAcls(session, OPEN_ACL, OPEN_ACL));
    },
};
