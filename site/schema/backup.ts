/** `backup`: what a site needs to recover from a disaster, and where it is stored. */
import * as z from "zod";
import { absolutePath, booleanField, durationSec, hostList, integerField, nonEmptyText, rolloutFields } from "./values";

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
            "App or pod whose persistent volumes are saved. With `path`, the one that uses the directory: a restore stops it meanwhile.",
        ),
    path: absolutePath("Directory on each of the hosts. Other file systems below it are left out.").optional(),
    volume: nonEmptyText("Id of a persistent volume in `reservations`.").optional(),
    workload: nonEmptyText(
        "`builds` for the build store, `analysis` for the notebooks of all users, `productions` or `validations` for all such campaigns, or e.g. `productions.NAME` for one.",
    ).optional(),
    hosts: hostList("For `app` and `path`: the hosts that may have the data. Only they get its password")
        .min(1)
        .optional(),
    pool: nonEmptyText("Pool of these hosts; instead of `hosts`.").optional(),
    before: nonEmptyText(
        "Shell command that runs in each directory or volume before it is saved, such as a database's dump. If it fails, nothing is saved or deleted.",
    ).optional(),
    user: nonEmptyText("User of that command. Default: the owner of the directory.").optional(),
    beforeTimeoutSec: durationSec("Time limit for that command", 3600),
    exclude: z
        .array(z.string().regex(/^[^/]/, { error: "must be relative to the directory, such as cache or **/*.tmp" }))
        .default([])
        .describe("Paths that are left out, relative to the directory, with the wildcards `*` and `**`."),
    at: timesOfDay.optional().describe("Times of the daily backups. Default: `timer.at`."),
    keep: z
        .int()
        .min(1)
        .optional()
        .describe("Keeps this many of the latest snapshots, and one for each of as many days. Default: `backup.keep`."),
    keepMonthly: integerField("Also keeps one snapshot for each of this many months.", 0, 0),
    login: plainName
        .optional()
        .describe(
            "Separate account at the store: an SSH user with the secret `backup-key-LOGIN`, or the secrets `backup-s3-access-key-LOGIN` and `backup-s3-secret-key-LOGIN`. Default: the timer's account, which can delete every backup.",
        ),
});

const timerSchema = z
    .strictObject({
        at: timesOfDay
            .default(["02:30"])
            .describe(
                "Times of the daily backups, by the hosts' clocks. A backup that was missed while a host was off is made when it starts.",
            ),
        to: z
            .string()
            .regex(
                /^(ssh:\/\/([\w.-]+@)?[\w.-]+(:\d+)?\/[\w./-]+|s3:\/\/[a-z0-9][a-z0-9.-]+(\/[\w./-]+)?|\/[\w./-]+)$/,
                {
                    error: "must be ssh://user@host/folder, s3://bucket/folder or an absolute path",
                },
            )
            .describe(
                "Destination: `ssh://[user@]host[:port]/folder`, with the private key in the stack's secret `backup-key`; `s3://bucket[/folder]` (see `s3`); or a folder that every host mounts from another machine.",
            ),
        hostKeys: z
            .array(
                z.string().regex(hostKey, { error: "must be `type key`, as in known_hosts without the host's name" }),
            )
            .default([])
            .describe("Host keys of the SSH target. No other key is accepted."),
        ...rolloutFields(60),
    })
    .describe(
        "Daily backups by the hosts themselves. A systemd timer runs on every ZooKeeper host and on every master; the leader of each makes the backup. The hosts do not have Pulumi's state: use `pulumi-mesos backup` for it. Default: none.",
    );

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

export const backupSchema = z
    .strictObject({
        recipients: z
            .array(
                z.string().regex(/^(age1[02-9ac-hj-np-z]{58}|ssh-(ed25519|rsa) [A-Za-z0-9+/=]+( .*)?)$/, {
                    error: "must be a public key of age (age1…) or of SSH (ssh-ed25519 …)",
                }),
            )
            .min(1)
            .describe(
                "Public keys for which backups are encrypted with age (`age-keygen`). Any one of the private keys can restore a backup. Keep one outside the site, together with the stack's passphrase.",
            ),
        to: z
            .string()
            .regex(
                /^(ssh:\/\/([\w.-]+@)?[\w.-]+(:\d+)?\/[\w./-]+|s3:\/\/[a-z0-9][a-z0-9.-]+(\/[\w./-]+)?|[\w./~-]+)$/,
                {
                    error: "must be a folder, ssh://user@host/folder or s3://bucket/folder",
                },
            )
            .default("backups")
            .describe(
                "Destination of `pulumi-mesos backup`: a folder (relative to the project's folder), `ssh://[user@]host[:port]/folder`, or `s3://bucket[/folder]` (see `s3`).",
            ),
        s3: s3Schema.optional(),
        keep: integerField(
            "Number of backups to keep. After each good backup, older ones of this cluster are deleted.",
            14,
        ),
        programs: booleanField(
            "`pulumi-mesos backup` also keeps the Mesos, Marathon and Metronome that the hosts run, each release once. `restore` then does not need their sources.",
            false,
        ),
        timer: timerSchema.optional(),
        data: z
            .record(plainName, dataSchema)
            .optional()
            .describe("Data that the hosts save to `timer.to` with restic, by names of your choice. Default: none."),
        maxAgeHours: z
            .number()
            .gt(0)
            .default(48)
            .describe(
                "Maximum age of a backup, in hours. `pulumi-mesos status` reports an older one as a problem, and a restore from it needs `--accept-old`.",
            ),
    })
    .describe("Backups of ZooKeeper's data, the masters' registry, Pulumi's state and the apps' data. Default: none.");

export const rehearsalSchema = z
    .strictObject({ apps: z.array(z.string()).default([]).describe("Ids of the apps and pods that start.") })
    .describe(
        "Marks the site as a disposable copy; `restore --rehearse` writes it. The copy makes no backups, sends no alerts and runs no jobs, and nothing in it is protected.",
    );
