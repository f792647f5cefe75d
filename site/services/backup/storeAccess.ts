/** How hosts log in to the store of their backups. By default, none gets a login that can change another's backups. */
import { parseSshLocation, storeKindOf } from "../../../clients/backups/location";
import type { Escape } from "../../../common/formats/escapes";
import type { SiteConfig } from "../../schema";
import type { BackupConfig } from "./schema";
import { dataSecret, type DataSet, listDataSets } from "./dataSets";
import { managedFile } from "../../plan/files";
import { expandRanges } from "../../hostRanges";
import { derivedSecretMark, secretMark, valueMark } from "../../plan/secrets";
import { findStoreHost, listStoreConnections } from "./storeConnections";
import type { KeyScope, ManagedFile, SecretPlan, StoreAccessPlan } from "../../plan/types";

type Timer = NonNullable<BackupConfig["timer"]>;

/** The stack's secret with the private key for `access: shared`. The administrator creates it. */
const SHARED_KEY = "backup-key";
/** The generated secret from which the hosts' confined keys follow. No host has it. */
export const KEY_SEED = "backup-keys";
/** The value with the store's lines of known_hosts, if the stack file has no host keys. */
export const KNOWN_HOSTS = "backup-known-hosts";

/** The stack's secrets with the key of an S3-compatible store. */
export const s3Secrets = { accessKey: "backup-s3-access-key", secretKey: "backup-s3-secret-key" } as const;

/** A host's timer for one set of data; without one, the timers of ZooKeeper and the masters. */
type Writer = { readonly set: DataSet; readonly host: string } | undefined;

const hasConfinedKeys = ({ to, access }: Timer): boolean => storeKindOf(to) === "ssh" && access === "perHost";

/** They hold the login of the site's own backups. */
export const listTimerHosts = ({ zookeeper, masters }: SiteConfig): string[] => [
    ...new Set(expandRanges([...Object.keys(zookeeper.members ?? {}), ...(masters.members ?? [])])),
];

/** The other hosts with data, unless their entry has an account of its own. */
export function listDataOnlyHosts(site: SiteConfig, sets = listDataSets(site)): string[] {
    const servers = listTimerHosts(site);
    const hosts = sets.flatMap((set) => (set.config.login === undefined ? set.hosts : []));
    return [...new Set(hosts)].filter((host) => !servers.includes(host));
}

function findScope({ cluster, rehearsal }: SiteConfig, { to }: Timer, writer: Writer): KeyScope {
    const root = new URL(to).pathname.replace(/\/+$/, "");
    if (writer === undefined) return { mode: "site", folder: root, owner: cluster };
    const mode = rehearsal === undefined ? "write" : "read";
    return { mode, folder: `${root}/restic/${cluster}/${writer.set.name}`, owner: writer.host };
}

const keyMark = ({ mode, folder, owner }: KeyScope, format: Escape): string =>
    derivedSecretMark(KEY_SEED, [mode, folder, owner].join(" "), [format]);

/** The end of the names of a writer's secrets. Only the store's owner can restrict a key of S3, so each agent needs one. */
function findLogin(site: SiteConfig, { to, access }: Timer, writer: Writer): string | undefined {
    if (writer === undefined) return undefined;
    // A rehearsal's hosts are the administrator's own, and have other names.
    const isPerHost = storeKindOf(to) === "s3" && access === "perHost" && site.rehearsal === undefined;
    return (
        writer.set.config.login ?? (isPerHost && !listTimerHosts(site).includes(writer.host) ? writer.host : undefined)
    );
}

const withLogin = (secret: string, login: string | undefined): string =>
    login === undefined ? secret : `${secret}-${login}`;

const listWriters = (site: SiteConfig): Writer[] => [
    undefined,
    ...listDataSets(site).flatMap((set) => set.hosts.map((host) => ({ set, host }))),
];

function listLoginSecrets(site: SiteConfig, timer: Timer, writer: Writer): SecretPlan[] {
    const login = findLogin(site, timer, writer);
    if (login === undefined && hasConfinedKeys(timer)) return [{ name: KEY_SEED, length: 40 }];
    const names = { ssh: [SHARED_KEY], s3: Object.values(s3Secrets), folder: [] }[storeKindOf(timer.to)];
    const secrets = names.map((name) => ({ name: withLogin(name, login), length: 0, given: true }));
    if (login === undefined || login === writer?.set.config.login) return secrets;
    const purpose = `of a key for ${login} alone, so that it cannot delete other backups (docs/runbooks/backup.md#in-an-s3-bucket)`;
    return secrets.map((secret) => ({ ...secret, purpose }));
}

export function backupSecrets(site: SiteConfig): SecretPlan[] {
    const timer = site.backup?.timer;
    if (timer === undefined) return [];
    return [
        ...listWriters(site).flatMap((writer) => listLoginSecrets(site, timer, writer)),
        ...listDataSets(site).map(({ name }) => ({ name: dataSecret(name), length: 40 })),
    ];
}

/** @returns undefined unless the hosts get confined keys */
export function planStoreAccess(site: SiteConfig): StoreAccessPlan | undefined {
    const { cluster, rehearsal } = site;
    const timer = site.backup?.timer;
    if (timer === undefined || !hasConfinedKeys(timer)) return undefined;
    const hasTimers = rehearsal === undefined && listTimerHosts(site).length > 0;
    const writers = listWriters(site).filter((writer) => writer !== undefined || hasTimers);
    if (writers.length === 0) return undefined;
    // The addresses of virtual machines come from their resources.
    const planned = { site, plan: { instances: [] } };
    return {
        name: rehearsal === undefined ? cluster : `${cluster}.rehearsal`,
        location: timer.to,
        host: findStoreHost(planned, parseSshLocation(timer.to).address)?.name,
        connections: listStoreConnections(planned, timer.to),
        needsHostKeys: timer.hostKeys.length === 0,
        grants: writers
            .filter((writer) => writer?.set.config.login === undefined)
            .map((writer) => findScope(site, timer, writer))
            .map((scope) => ({ ...scope, key: keyMark(scope, "sshPublicKey") })),
    };
}

/** The store's host keys in the format of known_hosts. */
export function formatKnownHosts(location: string, keys: readonly string[]): string {
    const { hostname, port } = new URL(location);
    const name = port === "" || port === "22" ? hostname : `[${hostname}]:${port}`;
    return keys.map((key) => `${name} ${key}\n`).join("");
}

const listSshOptions = (key: string, knownHosts: string): string[] => [
    ...["-i", key, "-o", "IdentitiesOnly=yes"],
    ...["-o", `UserKnownHostsFile=${knownHosts}`, "-o", "StrictHostKeyChecking=yes"],
];

/** In the format of Amazon's clients. */
const formatS3Key = (login: string | undefined): string => `[default]
aws_access_key_id = ${secretMark(withLogin(s3Secrets.accessKey, login))}
aws_secret_access_key = ${secretMark(withLogin(s3Secrets.secretKey, login))}
`;

/** What a host needs to write to the store. */
interface TargetAccess {
    readonly packages: readonly string[];
    readonly files: Readonly<Record<string, ManagedFile>>;
    /** For the programs of `programs/backup`. */
    readonly settings: object;
}

/** @param prefix of the paths of its files */
export function targetAccess(site: SiteConfig, timer: Timer, prefix: string, writer?: Writer): TargetAccess {
    const { to, hostKeys } = timer;
    const login = findLogin(site, timer, writer);
    const [key, knownHosts, s3Key] = [`${prefix}id`, `${prefix}known_hosts`, `${prefix}s3-key.ini`];
    switch (storeKindOf(to)) {
        case "ssh": {
            const isConfined = login === undefined && hasConfinedKeys(timer);
            const mark = isConfined
                ? keyMark(findScope(site, timer, writer), "sshPrivateKey")
                : secretMark(withLogin(SHARED_KEY, login));
            return {
                packages: ["openssh-client"],
                files: {
                    [knownHosts]: managedFile(formatKnownHosts(to, hostKeys) || valueMark(KNOWN_HOSTS)),
                    [key]: managedFile(`${mark}\n`),
                },
                settings: {
                    to: login === undefined ? to : to.replace(/^ssh:\/\/([^@/]+@)?/, `ssh://${login}@`),
                    sshOptions: listSshOptions(key, knownHosts),
                    isConfined: isConfined || undefined,
                },
            };
        }
        case "s3":
            return {
                packages: ["python3-boto3"],
                files: { [s3Key]: managedFile(formatS3Key(login)) },
                settings: { to, s3: { ...site.backup?.s3, keyFile: s3Key } },
            };
        case "folder":
            return { packages: [], files: {}, settings: { to } };
    }
}
