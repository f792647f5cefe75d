/** `backup`: the S3 store, and the timer on the hosts. */
import { storeKindOf } from "../../../clients/backups/location";
import type { BackupConfig } from "./schema";
import type { CheckInput, Report } from "../../checks/report";

function checkS3({ to, timer, s3 }: BackupConfig, report: Report): void {
    const destination = [to, timer?.to].find((place) => place !== undefined && storeKindOf(place) === "s3");
    if (destination !== undefined && s3 === undefined)
        report.addError("BACKUP_S3", "backup.s3", `${destination} needs the endpoint of its S3 store`, {
            allowed: "{ endpoint: https://HOST[:PORT] }",
            fix: "declare `backup.s3`, and set the stack's secrets backup-s3-access-key and backup-s3-secret-key",
        });
    if (destination === undefined && s3 !== undefined)
        report.addError("BACKUP_S3", "backup.s3", "no backup uses this store", {
            value: s3.endpoint,
            fix: "remove it, or set `to: s3://BUCKET/FOLDER`",
        });
}

function checkHostKeys({ to, access, hostKeys }: NonNullable<BackupConfig["timer"]>, report: Report): void {
    const isRemote = storeKindOf(to) === "ssh";
    if (isRemote && access === "shared" && hostKeys.length === 0)
        report.addError("BACKUP_HOST_KEYS", "backup.timer.hostKeys", "the SSH target's host keys are missing", {
            allowed: "at least one key, e.g. ssh-ed25519 AAAA…",
            fix: `run ssh-keyscan ${new URL(to).hostname}, compare the keys with those that its owner gives you, and add them as \`type key\``,
        });
    if (!isRemote && hostKeys.length > 0)
        report.addError("BACKUP_HOST_KEYS", "backup.timer.hostKeys", "only an SSH target has host keys", {
            value: to,
            fix: "remove them, or set `to: ssh://user@host/folder`",
        });
}

/** Checks `backup`. */
export function checkBackup({ site: { backup } }: CheckInput, report: Report): void {
    if (backup === undefined) return;
    checkS3(backup, report);
    const { to, timer } = backup;
    if (timer === undefined) return;
    if (storeKindOf(timer.to) === "folder" && !timer.to.startsWith("/"))
        report.addError("BACKUP_PLACES", "backup.timer", "the hosts cannot write to a folder of this machine", {
            value: to,
            fix: "set `backup.to` to ssh://USER@HOST/FOLDER or s3://BUCKET/FOLDER",
        });
    if (timer.to !== to)
        report.addWarning("BACKUP_PLACES", "backup.timer.to", "`pulumi-mesos backup` uses another destination", {
            value: timer.to,
            fix: "use the same destination for both, because a restore reads all parts of a backup from one destination; or choose the destination with --from when you restore",
        });
    checkHostKeys(timer, report);
}
