/** When each part was last backed up, according to the hosts and to the store. */
import { dirname } from "node:path/posix";
import type { BackupStore } from "../../clients/backups/backupStore";
import { manifestName } from "../../clients/backups/location";
import type { Ssh } from "../../clients/ssh/ssh";
import { quoteForShell } from "../../common/formats/shell";
import { lastBackupFile } from "../../site/services/backup/plan";
import { backupParts, findLatest, parseManifest } from "../rescue/manifest";
import type { Member } from "../rescue/site";

export interface BackupRecord {
    readonly part: string;
    /** Seconds since 1970. */
    readonly time: number;
}

type Host = Pick<Member, "host" | "connection">;

const SSH_SEC = 10;
const METRICS_FOLDER = "/var/lib/prometheus/node-exporter";
const METRIC = "mesos_backup_last_success_timestamp_seconds";

const isRecord = (value: unknown): value is BackupRecord =>
    typeof value === "object" && value !== null && "part" in value && typeof (value as BackupRecord).time === "number";

export async function readHostRecords({ host, connection }: Host, ssh: Ssh): Promise<BackupRecord[]> {
    const command = `cat ${backupParts.map(lastBackupFile).join(" ")} 2>/dev/null || true`;
    const text = await ssh.runCommand(host, connection, command, { step: "backups", stdin: "", timeoutSec: SSH_SEC });
    return text
        .split("\n")
        .filter(Boolean)
        .map((line) => JSON.parse(line) as unknown)
        .filter(isRecord);
}

/** In one step: another program may be reading the file. */
const replaceFile = (path: string, text: string): string =>
    `printf '%s\\n' ${quoteForShell(text)} >${path}.$$; mv ${path}.$$ ${path}`;

/** Writes the same files as `record_success` in mesos_backup.py, so that other machines and the alerts know of a backup. */
export async function writeHostRecord(
    { host, connection }: Host,
    record: BackupRecord & { readonly folder: string; readonly bytes: number },
    ssh: Ssh,
): Promise<void> {
    const { part, time } = record;
    const sample = `# TYPE ${METRIC} gauge\n${METRIC}{part="${part}"} ${time}`;
    // No timer backs up the state, so its age raises no alert.
    const metrics =
        part === "pulumi"
            ? ""
            : `if test -d ${METRICS_FOLDER}; then ${replaceFile(`${METRICS_FOLDER}/mesos_backup_${part}.prom`, sample)}; fi`;
    const script = `umask 022
mkdir -p ${dirname(lastBackupFile(part))}
${replaceFile(lastBackupFile(part), JSON.stringify(record))}
${metrics}
`;
    await ssh.runCommand(host, connection, "sh -e", {
        step: "record of the backup",
        stdin: script,
        timeoutSec: 3 * SSH_SEC,
    });
}

/**
 * The parts of the backups that a restore would use.
 *
 * @throws {UserError} when the store or one of their manifests cannot be read
 */
export async function readStoreRecords(store: BackupStore, cluster: string): Promise<BackupRecord[]> {
    const names = await store.listFolders();
    const records: BackupRecord[] = [];
    for (const name of new Set(backupParts.flatMap((part) => findLatest(names, cluster, part) ?? []))) {
        const text = (await store.readFile(name, manifestName)).toString();
        const { parts, time } = parseManifest(text, `${store.location}/${name}/${manifestName}`);
        records.push(...Object.keys(parts).map((part) => ({ part, time: Date.parse(time) / 1000 })));
    }
    return records;
}
