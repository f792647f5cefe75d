/** `backup`: what a site needs to recover from a disaster, and where it is stored. */
import * as z from "zod";
import {
    absolutePath,
    booleanField,
    durationSec,
    hostList,
    integerField,
    nonEmptyText,
    rolloutFields,
} from "../../schema/values";

/** `type key`, as in known_hosts without the host. */
const hostKey = /^(ssh-ed25519|ssh-rsa|ecdsa-sha2-nistp\d+) [A-Za-z0-9+/]+=*$/;

const timesOfDay = z
    .array(z.string().regex(/^([01]\d|2[0-3]):[0-5]\d$/, { error: "must be a time of day such as 02:30" }))
    .min(1);

const plainName = z.string().regex(/^[a-z0-9][a-z0-9-]*$/, { error: "must be lower-case letters, digits and hyphens" });

const dataSchema = z.strictObject({
    app: z
        .string()
        .regex(/^(\/[a-z0-9.-]+)+$/, { error: "must be the full id of an app or pod, such as /shop/db" })
        .optional()
        .describe(
            "App or pod whose persistent volumes are saved. With `path`, the app or pod that uses the directory, and is stopped during a restore.",
        ),
    path: absolutePath("Directory on each of the hosts. Other file systems below it are left out.").optional(),
    volume: nonEmptyText("Id of a persistent volume in `reservations`.").optional(),
    workload: nonEmptyText(
        "`builds` for the build store, `analysis` for the notebooks of all users, `productions` or `validations` for all such campaigns, or e.g. `productions.NAME` for one.",
    ).optional(),
    hosts: hostList(
        "For `app` and `path`: the hosts that may have the data. Only these hosts get the password of its backups",
    )
        .min(1)
        .optional(),
    pool: nonEmptyText("Pool whose hosts may have the data; instead of `hosts`.").optional(),
    before: nonEmptyText(
        "Shell command that runs in each directory or volume before it is saved, such as a database's dump. If it fails, nothing is saved or deleted.",
    ).optional(),
    user: nonEmptyText("User that runs the `before` command. Default: the owner of the directory.").optional(),
    beforeTimeoutSec: durationSec("Time limit for the `before` command", 3600),
    exclude: z
        .array(z.string().regex(/^[^/]/, { error: "must be relative to the directory, such as cache or **/*.tmp" }))
        .default([])
        .describe("Paths that are left out, relative to the directory, with the wildcards `*` and `**`."),
    at: timesOfDay.optional().describe("Times of the daily backups. Default: `timer.at`."),
    keep: z
        .int()
        .min(1)
        .optional()
        .describe(
            "Number of latest snapshots to keep. The same number of daily snapshots is kept too. Default: `backup.keep`.",
        ),
    keepMonthly: integerField("Number of monthly snapshots to keep in addition.", 0, 0),
    login: plainName
        .optional()
        .describe(
            "Separate account at the store: an SSH user with the secret `backup-key-LOGIN`, or the secrets `backup-s3-access-key-LOGIN` and `backup-s3-secret-key-LOGIN`. All hosts of the entry share it. Default: see `timer.access`.",
        ),
});

export type DataConfig = z.output<typeof dataSchema>;

/** An entry of `backup.data` with only these fields. */
export const defaultEntry = (fields: Partial<DataConfig>): DataConfig => ({
    ...dataSchema.parse({}, { jitless: true }),
    ...fields,
});

const timerSchema = z.strictObject({
    at: timesOfDay
        .default(["02:30"])
        .describe(
            "Times of the daily backups, by the hosts' clocks. A backup that was missed while a host was off is made when the host starts.",
        ),
    to: z
        .string()
        .regex(/^(ssh:\/\/([\w.-]+@)?[\w.-]+(:\d+)?\/[\w./-]+|s3:\/\/[a-z0-9][a-z0-9.-]+(\/[\w./-]+)?|\/[\w./-]+)$/, {
            error: "must be ssh://user@host/folder, s3://bucket/folder or an absolute path",
        })
        .optional()
        .describe(
            "The store: `ssh://[user@]host[:port]/folder`, `s3://bucket[/folder]` (see `s3`), or a folder that every host mounts from another machine. Default: `backup.to`.",
        ),
    access: z
        .enum(["perHost", "shared"])
        .default("perHost")
        .describe(
            "`perHost`: an agent can change only its own backups. On an SSH store, `up` authorizes a restricted key for each host; for S3, each agent with data needs the secrets `backup-s3-access-key-HOST` and `backup-s3-secret-key-HOST`; a folder cannot be the store if any agent has data. `shared`: all hosts get the same login, so each host can delete every backup. For SSH, the login is the private key in the stack's secret `backup-key`.",
        ),
    hostKeys: z
        .array(z.string().regex(hostKey, { error: "must be `type key`, as in known_hosts without the host's name" }))
        .default([])
        .describe(
            "Host keys of the SSH store. No other key is accepted. If the list is empty, `up` reads the keys from the store.",
        ),
    ...rolloutFields(60),
});

const s3Schema = z
    .strictObject({
        endpoint: z
            .string()
            .regex(/^https?:\/\/[\w.-]+(:\d+)?$/, { error: "must be https://host or https://host:port" })
            .describe("URL of the store. The hosts and your machine must trust its certificate."),
        region: z
            .string()
            .regex(/^[\w-]+$/)
            .default("us-east-1")
            .describe("Region of the store. Most stores other than Amazon's accept any value."),
    })
    .describe(
        "S3-compatible store for `s3://` destinations: Amazon S3, Ceph, OpenStack Swift or MinIO. The bucket must exist. The stack's secrets `backup-s3-access-key` and `backup-s3-secret-key` hold its key, which needs permission to list, read, write and delete objects in the bucket.",
    );

export const backupLocation = z
    .string()
    .regex(/^(ssh:\/\/([\w.-]+@)?[\w.-]+(:\d+)?\/[\w./-]+|s3:\/\/[a-z0-9][a-z0-9.-]+(\/[\w./-]+)?|[\w./~-]+)$/, {
        error: "must be a folder, ssh://user@host/folder or s3://bucket/folder",
    });

const sectionSchema = z.strictObject({
    recipients: z
        .array(
            z.string().regex(/^(age1[02-9ac-hj-np-z]{58}|ssh-(ed25519|rsa) [A-Za-z0-9+/=]+( .*)?)$/, {
                error: "must be a public key of age (age1…) or of SSH (ssh-ed25519 …)",
            }),
        )
        .min(1)
        .describe(
            "Public keys for which backups are encrypted with age (`age-keygen`). Any one of the private keys can restore a backup. Keep a private key outside the site.",
        ),
    to: backupLocation
        .default("backups")
        .describe(
            "Destination: `ssh://user@host[:port]/folder`, `s3://bucket[/folder]` (see `s3`), or a folder of this machine (relative to the project's folder). The hosts cannot save their data to such a folder.",
        ),
    s3: s3Schema.optional(),
    keep: integerField(
        "Number of backups to keep. After each good backup, older ones of this cluster are deleted.",
        14,
    ),
    programs: booleanField(
        "Deployments and `pulumi-mesos backup` also save one copy of each release of Mesos, Marathon and Metronome that the hosts run. `restore` then does not need the original sources.",
        true,
    ),
    timer: z
        .union([z.literal(false), timerSchema])
        .optional()
        .describe(
            "Daily backups by the hosts themselves. A systemd timer runs on every ZooKeeper host and on every master; the ZooKeeper leader and the leading master make the backups. Pulumi's state is saved by each deployment instead, because the hosts do not have it. `false`: the hosts save nothing, not even data. Default: on, if `to` is `ssh://user@…` or `s3://…`.",
        ),
    data: z
        .record(plainName, dataSchema)
        .optional()
        .describe(
            "Additional data to save, or different settings for data that is already saved, by names of your choice. Even without an entry, the hosts save the workloads' data, persistent volumes, and the directories that apps and jobs write to. Default: none.",
        ),
    exclude: z
        .array(nonEmptyText("A name."))
        .default([])
        .describe(
            "Data that is not saved, by the names that `check` lists, such as `analysis` or `productions.pilot`. `*`: all data that has no entry in `data`.",
        ),
    maxAgeHours: z
        .number()
        .gt(0)
        .default(48)
        .describe(
            "Maximum age of a backup, in hours. `pulumi-mesos status` reports an older one as a problem, and a restore from it needs `--accept-old`.",
        ),
});

type Timer = z.output<typeof timerSchema> & { readonly to: string };

export type BackupConfig = Omit<z.output<typeof sectionSchema>, "timer"> & { readonly timer?: Timer | undefined };

/** Hosts can reach such a place. Without a user, they and the administrator would log in to different accounts. */
export const isForHosts = (location: string): boolean => /^(s3:\/\/|ssh:\/\/[^/]+@)/.test(location);

function completeTimer({ timer, ...section }: z.output<typeof sectionSchema>): BackupConfig {
    const chosen = timer ?? (isForHosts(section.to) && timerSchema.parse({}));
    return chosen === false ? section : { ...section, timer: { ...chosen, to: chosen.to ?? section.to } };
}

export const backupSchema = z
    .union([z.literal(false), sectionSchema])
    .transform((section) => (section === false ? undefined : completeTimer(section)))
    .optional()
    .describe(
        "Backups of ZooKeeper's data, the masters' registry, Pulumi's state, the programs and all data. `false`: the site deliberately has no backups. Default: none, with a warning.",
    );

export const rehearsalSchema = z
    .strictObject({ apps: z.array(z.string()).default([]).describe("Ids of the apps and pods that start.") })
    .describe(
        "Marks the site as a disposable copy; `restore --rehearse` writes it. The copy makes no backups, sends no alerts and runs no jobs, and nothing in it is protected.",
    );
