/** `frameworks.NAME.relay`: a way to the masters for a framework that has no login. */
import * as z from "zod";
import { hostList, portRange, rolloutFields, tcpPort } from "../../schema/values";

export const relaySchema = z
    .strictObject({
        hosts: hostList("Hosts on which the framework's scheduler runs"),
        users: z
            .array(z.union([z.string().min(1), z.int().min(0)]))
            .min(1)
            .describe("Users of these hosts that get the framework's rights, by name or id. They are not created."),
        port: tcpPort(
            "of the relay. It must be below 1024, so that no unprivileged user can listen on it and pose as the relay",
            505,
        ),
        schedulerPorts: z
            .array(portRange)
            .default([])
            .describe(
                "Ranges of ports at which tasks connect to the scheduler. Security groups open them to the site's hosts.",
            ),
        ...rolloutFields(120),
    })
    .describe(
        "A relay that logs in for the framework, which then uses `127.0.0.1:505` as its master and needs no secret. Its hosts also get the scheduler driver for Java.",
    );
