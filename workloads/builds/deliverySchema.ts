/** `workloads.builds.deliveries`: services that take published releases to CVMFS, tarballs and package repositories. */
import * as z from "zod";
import { nonEmptyText, tcpPort } from "../../site/schema/values";
import { DEFAULT_PORT, deliveryFields, folderSchema } from "./program/delivery/settings";
import { networksSchema } from "./program/settings";

const deliverySchema = z
    .strictObject({
        host: nonEmptyText("Host that runs the delivery. It need not be an agent."),
        releases: z.array(z.string().min(1)).min(1).describe("Releases to deliver, from all of their builders."),
        ...deliveryFields,
        readers: networksSchema
            .optional()
            .describe(
                "Networks that may read the delivery's files. Access is restricted only if the files are private or this field is set. Default: the `readers` of the builds.",
            ),
        user: z
            .string()
            .regex(/^[a-z_][a-z0-9_-]{0,31}$/, { error: "must be a login name" })
            .optional()
            .describe("System user. With `cvmfs`, set it to the repository's owner. Default: `mesos-delivery`."),
        dir: folderSchema
            .optional()
            .describe("Folder for tarballs, packages and temporary files. Default: `/var/lib/mesos-delivery/NAME`."),
        statusPort: tcpPort(
            "of the delivery's page, files, metrics and health check, unique on its host",
            DEFAULT_PORT,
        ),
    })
    .describe("A service that delivers published releases: to CVMFS, as tarballs, or as RPM and Debian packages.");

export const deliveriesSchema = z
    .record(z.string(), deliverySchema)
    .optional()
    .describe("Deliveries by name. Default: releases stay in the store.");

export type DeclaredDelivery = z.output<typeof deliverySchema>;
