/** `workloads.validations` and `workloads.productions`. Hosts read parts of them as written here, by the same schemas. */
import * as z from "zod";
import { absolutePath, nonEmptyText, tcpPort } from "../../site/schema/values";
import { productionFields, validationFields } from "./program/settings";

const campaignHostFields = {
    host: nonEmptyText("Host that runs the campaign's manager, to which the workers connect, and keeps the results."),
    port: tcpPort("of the manager, unique on its host", 9123),
    statusPort: tcpPort("of the campaign's page, metrics and health check, unique on its host", 9180),
    dir: absolutePath(
        "Folder for the results and for the data that an interrupted run needs to continue. Default: `/var/lib/mesos-campaign/KIND-NAME`.",
    ).optional(),
};

export const campaignFields = {
    validations: z
        .record(z.string(), z.strictObject({ ...campaignHostFields, ...validationFields }))
        .default({})
        .describe("Release validations by name. Each runs a list of inputs through several stages."),
    productions: z
        .record(z.string(), z.strictObject({ ...campaignHostFields, ...productionFields }))
        .default({})
        .describe("Monte Carlo productions by name. The jobs of each differ only in their seed."),
};
