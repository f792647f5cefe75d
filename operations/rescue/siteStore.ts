/** Opens a store of backups with the site's settings and secrets. */
import type { BackupStore } from "../../clients/backups/backupStore";
import { storeKindOf } from "../../clients/backups/location";
import type { S3Access } from "../../clients/backups/s3Store";
import { openStore } from "../../clients/backups/store";
import { firstLine, UserError } from "../../common/errors";
import { s3Secrets } from "../../site/services/backup/storeAccess";
import { listStoreConnections } from "../../site/services/backup/storeConnections";
import { addMachineConnections, requireBackup, type RescueContext, type RescueSite } from "./site";

const ACCESS_KEY_VARIABLE = "PULUMI_MESOS_S3_ACCESS_KEY";
const SECRET_KEY_VARIABLE = "PULUMI_MESOS_S3_SECRET_KEY";

type SiteAndStack = Pick<RescueContext, "site" | "stack">;

/** The site with the addresses and host keys of its virtual machines, as far as the state has them. */
export async function connectMachines({ site, stack }: SiteAndStack): Promise<RescueSite> {
    if (site.plan.openstack === undefined) return site;
    return addMachineConnections(site, (await stack.exportState())?.resources ?? []);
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
