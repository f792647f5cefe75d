/** `workloads.dds`. Hosts read parts of it as written here, by the same schemas. */
import * as z from "zod";
import { durationSec } from "../../site/schema/values";
import { ownFrameworkFields } from "../../site/workloads/frameworkSchema";
import { sessionSchema, submissionsSchema, toolsSchema } from "./program/settings";

const ddsSchema = z
    .strictObject({
        ...ownFrameworkFields("dds", "agents", 9098),
        sessions: z
            .record(z.string(), sessionSchema)
            .default({})
            .describe("DDS sessions by name. This site runs their agents, but does not start the sessions."),
        submissions: submissionsSchema.optional(),
        tools: toolsSchema,
        pollSec: durationSec("Interval at which the sessions' commanders are contacted", 5),
        goneSec: durationSec(
            "Time after which a session is considered over if nothing listens at its commander's address",
            60,
        ),
    })
    .describe("A Mesos framework that keeps the agents of DDS sessions running.");

export const ddsFields = { dds: ddsSchema.optional() };
