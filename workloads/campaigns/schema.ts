/** `workloads.validations` and `workloads.productions`. Hosts read parts of them as written here, by the same schemas. */
import * as z from "zod";
import { loginGroups } from "../../site/schema/pages";
import { absolutePath, nonEmptyText } from "../../site/schema/values";
import { productionFields, validationFields } from "./program/settings";

export const PREFERRED_PORTS = { port: 9123, statusPort: 9180 } as const;

const openPort = (use: string, preferred: number) =>
    z
        .int()
        .min(1)
        .max(65535)
        .optional()
        .describe(
            `TCP port ${use}. Default: ${preferred} if it is free on the host, or else another port, which the campaign then keeps.`,
        );

const campaignHostFields = {
    host: nonEmptyText("Host that runs the campaign's manager, to which the workers connect, and keeps the results."),
    port: openPort("of the manager", PREFERRED_PORTS.port),
    statusPort: openPort("of the campaign's page, metrics and health check", PREFERRED_PORTS.statusPort),
    dir: absolutePath(
        "Folder for the results and for the data that an interrupted run needs to continue. Default: `mesos-campaign/KIND-NAME` on the host's data volume, or else in `/var/lib`.",
    ).optional(),
    ownWorkers: z
        .boolean()
        .optional()
        .describe(
            "Gives the campaign's workers a password and a system user of their own, and makes its folders and logs private. Default: true; with `existing` masters, it must be set.",
        ),
    owners: loginGroups("read its logs and results, and control it"),
};

/** Hosts get absolute paths only. */
const filePath = z
    .string()
    .regex(/^[^\s'"]*[^\s'"/]$/, { error: "must be the path of a file, without spaces or quotes" });

const inputSources = {
    inputList: filePath
        .optional()
        .describe(
            "File with one input on each line; instead of `inputs`. A relative path names a file of up to 32 MiB in the project's folder, an absolute one a file on the host.",
        ),
    inputsFrom: nonEmptyText(
        "Name of a production on the same host; instead of `inputs`. The input is its merged file, or without a merge the result of each job.",
    ).optional(),
};

const files = z
    .array(filePath)
    .default([])
    .describe(
        "Programs and data that are copied into the folder of each task. A relative path names a text or binary file of up to 1 MiB in the project's folder, an absolute one a file on the host.",
    );

export const campaignFolders = {
    field: "campaigns",
    sections: { production: "productions", validation: "validations" },
} as const;

export const campaignFields = {
    campaigns: z
        .array(z.string().min(1))
        .optional()
        .describe(
            "Folders with one campaign in each YAML or JSON file: `kind: production` or `kind: validation`, its fields, and a `name` unless it is the file's. Paths are relative to the project's folder; subfolders are included. Default: none.",
        ),
    validations: z
        .record(z.string(), z.strictObject({ ...campaignHostFields, ...validationFields, ...inputSources, files }))
        .default({})
        .describe("Release validations by name. Each runs a list of inputs through several stages."),
    productions: z
        .record(z.string(), z.strictObject({ ...campaignHostFields, ...productionFields, files }))
        .default({})
        .describe("Monte Carlo productions by name. The jobs of each differ only in their seed."),
};
