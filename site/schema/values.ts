/** Types of fields that several parts of the schema have. */
import * as z from "zod";

/** @param use completes "TCP port …", e.g. "of the masters" */
export const tcpPort = (use: string, defaultPort: number) =>
    z.int().min(1).max(65535).default(defaultPort).describe(`TCP port ${use}.`);

export const portRange = z.string().regex(/^\d{1,5}-\d{1,5}$/, { error: "must be a range such as 31000-32000" });

export const cidrText = (meaning: string) =>
    z
        .string()
        .regex(/^\d{1,3}(\.\d{1,3}){3}\/\d{1,2}$/, { error: "must be a network such as 10.1.2.0/24" })
        .describe(meaning);

/** @param options `remark`: further sentences of the description */
export const durationSec = (
    meaning: string,
    defaultSec: number,
    { minimumSec = 1, remark = "" }: { readonly minimumSec?: number; readonly remark?: string } = {},
) => z.int().min(minimumSec).default(defaultSec).describe(`${meaning}, in seconds. ${remark}`.trim());

export const booleanField = (meaning: string, defaultValue: boolean) =>
    z.boolean().default(defaultValue).describe(meaning);

export const integerField = (meaning: string, defaultValue: number, minimum = 1) =>
    z.int().min(minimum).default(defaultValue).describe(meaning);

export const sizeMiB = (meaning: string, minimumMiB = 1) => z.int().min(minimumMiB).describe(`${meaning}, in MiB.`);

export const nonEmptyText = (meaning: string) => z.string().min(1).describe(meaning);

export const hostList = (meaning: string) =>
    z.array(z.string().min(1)).describe(`${meaning}. Names, or ranges such as \`alibuild[01-20]\`.`);

export const absolutePath = (meaning: string) =>
    z
        .string()
        .regex(/^\/[^\s'"]*$/, { error: "must be an absolute path without spaces or quotes" })
        .describe(meaning);

export const zookeeperPath = (meaning: string, defaultPath: string) =>
    z
        .string()
        .regex(/^(\/(?!\.\.?\/)[A-Za-z0-9._-]+)*\/[A-Za-z0-9._-]*[A-Za-z0-9]$/, {
            error: `must be a ZooKeeper path such as ${defaultPath}`,
        })
        .default(defaultPath)
        .describe(meaning);

/** A package from the hosts' package manager. */
export const hostPackage = (defaultName: string) =>
    z
        .strictObject({
            name: nonEmptyText("Name of the package.").default(defaultName),
            version: nonEmptyText(
                "Exact version. Default: the installed version, or the newest if none is installed.",
            ).optional(),
        })
        .prefault({})
        .describe("Package from the hosts' package manager. It must not start any service itself.");

export const mesosFlags = z
    .record(z.string(), z.union([z.string(), z.number(), z.boolean()]))
    .default({})
    .describe(
        "Additional Mesos flags, by their names without dashes (`offer_timeout: 30secs`). A flag that has its own field on this page is refused, and so are misspelt names and values with which Mesos would not start. Flags that exist only in other builds of Mesos are passed on with a warning. `${secret:NAME}` in a value stands for a secret of the stack.",
    );

/** Fields of every service that is rolled out host by host. */
export const rolloutFields = (defaultTimeoutSec: number) => ({
    healthTimeoutSec: durationSec("Time limit for a host to become healthy after a change", defaultTimeoutSec, {
        remark: "If a host exceeds it, the rollout stops.",
    }),
});
