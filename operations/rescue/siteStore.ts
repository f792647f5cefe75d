/** Opens a store of backups with the site's settings and secrets. */
import type { BackupStore } from "../../clients/backups/backupStore";
import { storeKindOf } from "../../clients/backups/location";
import type { S3Access } from "../../clients/backups/s3Store";
import { parseSshLocation } from "../../clients/backups/sshLogin";
import { openStore } from "../../clients/backups/store";
import type { Connection } from "../../clients/ssh/connection";
import { firstLine, UserError } from "../../common/errors";
import { s3Secrets } from "../../site/plan/backup";
import { expandHosts, type Host } from "../../site/plan/hosts";
import { addMachineConnections, requireBackup, type RescueContext, type RescueSite } from "./site";

const ACCESS_KEY_VARIABLE = "PULUMI_MESOS_S3_ACCESS_KEY";
const SECRET_KEY_VARIABLE = "PULUMI_MESOS_S3_SECRET_KEY";

type SiteAndStack = Pick<RescueContext, "site" | "stack">;
type PlannedSite = Pick<RescueSite, "site" | "plan">;

/** The site with the addresses and host keys of its virtual machines, as far as the state has them. */
export async function connectMachines({ site, stack }: SiteAndStack): Promise<RescueSite> {
    if (site.plan.openstack === undefined) return site;
    return addMachineConnections(site, (await stack.exportState())?.resources ?? []);
}

/** A host of the site has its own settings; any other machine gets those of the whole site. */
function findConnection({ site, plan }: PlannedSite, address: string): Connection {
    const { hosts } = expandHosts(site);
    const machines = new Map(plan.instances.map(({ host, connection }) => [host, connection]));
    const jumpThrough = (name = ""): Connection["jump"] => {
        const connection = machines.get(name) ?? hosts.get(name)?.connection;
        return connection && { ...connection, host: name };
    };
    const namesOf = (host: Host) => [
        host.name,
        host.hostname,
        host.address,
        host.connection.sshAddress,
        machines.get(host.name)?.address,
    ];
    const host = [...hosts.values()].find((candidate) => namesOf(candidate).includes(address));
    if (host !== undefined) return machines.get(host.name) ?? { ...host.connection, jump: jumpThrough(host.bastion) };
    const { user = "root", port, privateKeyFile, knownHostsFile, proxyJump, bastion } = site.ssh;
    return { address, user, port, privateKeyFile, knownHostsFile, proxyJump, jump: jumpThrough(bastion) };
}

/** The host keys that `backup.timer` declares, if its store is on this machine. */
function findTimerKeys({ site }: PlannedSite, address: string): readonly string[] | undefined {
    const timer = site.backup?.timer;
    if (timer === undefined || storeKindOf(timer.to) !== "ssh") return undefined;
    return parseSshLocation(timer.to).address === address ? timer.hostKeys : undefined;
}

/** The ways to an `ssh://` location that the stack file describes, the preferred one first. */
export function listStoreConnections(site: PlannedSite, location: string): Connection[] {
    const { address, user, port } = parseSshLocation(location);
    const declared = findConnection(site, address);
    const preferred = { ...declared, user: user ?? declared.user, port: port ?? declared.port };
    const routes = [preferred];
    // A store should outlive the site, and so its bastion.
    if (declared.jump !== undefined || declared.proxyJump !== undefined)
        routes.push({ ...preferred, jump: undefined, proxyJump: undefined });
    const hostKeys = findTimerKeys(site, address);
    return hostKeys === undefined ? routes : routes.flatMap((route) => [route, { ...route, hostKeys }]);
}

/**
 * The address of the S3-compatible store, and its key from the stack's configuration. That is in the stack file, which is still there
 * after a disaster.
 *
 * @throws {UserError} with everything that is missing
 */
async function readS3Access({ site, stack }: SiteAndStack): Promise<S3Access> {
    const { s3 } = requireBackup(
        site,
        "declare `backup` with the address of the store in `s3`; to read backups, use the section with which they were made",
    );
    const readKey = async (variable: string, secret: string): Promise<string | undefined> =>
        process.env[variable] ||
        stack.readConfigSecret(secret).catch((error: unknown) => {
            throw new UserError(
                `${firstLine(error)}\n  fix: if the stack's key is lost, set ${ACCESS_KEY_VARIABLE} and ${SECRET_KEY_VARIABLE}`,
            );
        });
    const accessKey = await readKey(ACCESS_KEY_VARIABLE, s3Secrets.accessKey);
    const secretKey = await readKey(SECRET_KEY_VARIABLE, s3Secrets.secretKey);
    if (s3 !== undefined && accessKey !== undefined && secretKey !== undefined) return { ...s3, accessKey, secretKey };
    const faults = [
        ...(s3 === undefined ? [`${site.file} has no backup.s3: { endpoint: https://HOST }`] : []),
        ...(await stack.findMissingSecrets(Object.values(s3Secrets))),
    ];
    throw new UserError(`the access to the S3 store is not configured\n  ${faults.join("\n  ")}`);
}

/**
 * @param location a folder, `ssh://…` or `s3://…`
 * @param timeoutSec for each operation. @default - enough for large backups
 */
export async function openSiteStore(
    context: SiteAndStack,
    location: string,
    timeoutSec?: number,
): Promise<BackupStore> {
    const kind = storeKindOf(location);
    const s3 = kind === "s3" ? await readS3Access(context) : undefined;
    // Backups must be readable even if the state is not.
    const site = kind === "ssh" ? await connectMachines(context).catch(() => context.site) : undefined;
    const connections = site && listStoreConnections(site, location);
    return openStore(location, context.site.folder, s3, { connections, timeoutSec });
}
