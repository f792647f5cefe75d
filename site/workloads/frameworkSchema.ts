/** The fields that all of the site's own frameworks have in the stack file. */
import type * as z from "zod";
import { avoidSchema } from "../../programs/service/settings";
import { frameworkFields } from "../schema/services";
import { durationSec, hostList, hostPackage, nonEmptyText, rolloutFields, tcpPort } from "../schema/values";

/** @param tasks what the framework runs on the agents, e.g. "workers" */
export const ownFrameworkFields = (name: string, tasks: string, port: number) => ({
    members: hostList("Hosts that run the framework. One instance leads, the others stand by"),
    ...frameworkFields(name, `mesos-${name}`),
    package: hostPackage(`mesos-${name}`)
        .unwrap()
        .optional()
        .describe(
            "Install the framework from this package, which `pulumi-mesos packages` builds. Default: `up` copies the program of the installed version.",
        ),
    port: tcpPort("of the framework's page, metrics and health check", port),
    role: nonEmptyText(`Role of the ${tasks}. Default: the principal's first role.`).optional(),
    failoverTimeoutSec: durationSec(`Maximum downtime of the framework before Mesos kills its ${tasks}`, 86_400),
    startSec: durationSec(`Time limit for Mesos to start one of the ${tasks}`, 300),
    avoid: avoidSchema.prefault({}),
    ...rolloutFields(120),
});

export type FrameworkConfig = z.output<z.ZodObject<ReturnType<typeof ownFrameworkFields>>>;
