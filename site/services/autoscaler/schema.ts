/** `pools.NAME.autoscale` and `autoscaler`: pools that grow with the work, and the service that resizes them. */
import * as z from "zod";
import { durationSec, integerField, nonEmptyText, rolloutFields, tcpPort } from "../../schema/values";

export const autoscaleSchema = z
    .strictObject({
        min: integerField("Number of machines that the pool always has.", 0, 0),
        max: z
            .int()
            .min(1)
            .describe(
                "Largest number of machines, except while `up` replaces them. The pool's `hosts` must name at least as many.",
            ),
        idleSec: durationSec("Time without tasks after which an agent is drained and its machine deleted", 600),
        waitSec: durationSec("Time for which work must wait before machines are added", 60, { minimumSec: 0 }),
        cooldownSec: durationSec("Pause after each change of the pool, and after each failed attempt", 120),
        keepOldImages: z
            .boolean()
            .optional()
            .describe(
                "When the image changes, running machines keep the old image, and only new machines get the new one. Default: `up` replaces the running machines.",
            ),
    })
    .describe(
        "Makes the pool elastic: its `hosts`, all on OpenStack, exist only while work needs them. Needs `autoscaler`. Default: all hosts always exist.",
    );

const plainPath = (meaning: string) =>
    z
        .string()
        .regex(/^\/[\w./+-]+$/, { error: "must be an absolute path of letters, digits and . _ + -" })
        .describe(meaning);

const plainName = (meaning: string) =>
    z
        .string()
        .regex(/^\w[\w./-]*$/, { error: "must be a name of letters, digits and . _ - /" })
        .describe(meaning);

export const autoscalerSchema = z
    .strictObject({
        host: nonEmptyText(
            "Host that runs the autoscaler. It holds the site's credentials, so it must not be an agent.",
        ),
        directory: plainPath("Checkout of the site's repository on the host: the folder of Pulumi.yaml."),
        stack: plainName(
            "Name of this stack. Default: the selected stack of the checkout, or its only one.",
        ).optional(),
        program: plainPath(
            "A command `pulumi-mesos` that you install and upgrade on the host yourself. Default: `up` copies the autoscaler of the installed version.",
        ).optional(),
        update: nonEmptyText(
            "Shell command that updates the checkout, e.g. `git pull --ff-only`. It runs in `directory` when the autoscaler starts and before each change. Default: none.",
        ).optional(),
        user: plainName("Existing user that owns the checkout and runs the autoscaler.").default("autoscaler"),
        environmentFile: plainPath(
            "Existing file on the host with the variables for the backend, the passphrase and OpenStack, one `NAME=value` per line.",
        ).default("/etc/pulumi-mesos-autoscaler.env"),
        port: tcpPort("of the autoscaler's page, metrics and health check", 9110),
        pollSec: durationSec("Interval at which queues and agents are read", 15),
        ...rolloutFields(120),
    })
    .describe("The service that resizes pools with `autoscale`.");

export type AutoscaleLimits = z.output<typeof autoscaleSchema>;
