/** `backup`: what a site needs to recover from a disaster, and where it is stored. */
import * as z from "zod";
import { booleanField, integerField, rolloutFields } from "./values";

/** `type key`, as in known_hosts without the host. */
const hostKey = /^(ssh-ed25519|ssh-rsa|ecdsa-sha2-nistp\d+) [A-Za-z0-9+/]+=*$/;

const timerSchema = z
    .strictObject({
        at: z
            .array(z.string().regex(/^([01]\d|2[0-3]):[0-5]\d$/, { error: "must be a time of day such as 02:30" }))
            .min(1)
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
        maxAgeHours: z
            .number()
            .gt(0)
            .default(48)
            .describe(
                "Maximum age of a backup, in hours. `pulumi-mesos status` reports an older one as a problem, and a restore from it needs `--accept-old`.",
            ),
    })
    .describe("Backups of ZooKeeper's data, the masters' registry and Pulumi's state. Default: none.");
