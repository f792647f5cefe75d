/** `monitoring`: Prometheus, its exporters and its alerts. */
import * as z from "zod";
import { secretName } from "../../schema/certificates";
import { durationSec, hostList, integerField, nonEmptyText, rolloutFields, tcpPort } from "../../schema/values";

const percentage = (meaning: string, defaultPercent: number) =>
    z.number().min(0).max(100).default(defaultPercent).describe(`${meaning}, in percent.`);

const alertsSchema = z.strictObject({
    forSec: durationSec("Time for which a condition must hold before its alert fires", 60),
    diskFreePercent: percentage("Minimum free space, and minimum free inodes, of each file system", 10),
    memoryFreePercent: percentage("Minimum free memory of each host", 5),
    clockOffsetMs: integerField(
        "Maximum difference between a host's clock and that of the Prometheus host, in milliseconds.",
        2000,
    ),
    usedPercent: percentage("Maximum share of the agents' CPUs, and of their memory, that is in use", 95),
    failedTasks: integerField("Maximum number of failed tasks within ten minutes.", 50, 0),
    certificateDays: z
        .number()
        .positive()
        .default(21)
        .describe(
            "Minimum remaining lifetime of the certificates of Mesos, Marathon, Metronome and ZooKeeper members, in days.",
        ),
    backupAgeHours: z.number().positive().default(26).describe("Maximum age of the last good backup, in hours."),
});

const webAddress = (meaning: string) =>
    z
        .string()
        .regex(/^https?:\/\/\S/, { error: "must begin with http:// or https://" })
        .optional()
        .describe(`${meaning} Default: none.`);

const ruleSchema = z
    .strictObject({
        expr: nonEmptyText("Condition in PromQL. Each series of its result is one alert."),
        summary: nonEmptyText(
            "One-line summary of the alert. It can use Prometheus' templates, such as `{{ $labels.instance }}`.",
        ),
        severity: z.enum(["warning", "critical"]).default("warning").describe("Value of the label `severity`."),
        forSec: z
            .int()
            .min(0)
            .optional()
            .describe("Time for which the condition must hold, in seconds. Default: `alerts.forSec`."),
        labels: z
            .record(z.string(), z.string())
            .optional()
            .describe("Further labels, for Alertmanager's routes. Default: none."),
        page: webAddress("Address of the page that shows the cause. It can use templates too."),
        runbook: webAddress("Address of the instructions to follow."),
    })
    .describe("An alert of the site's own.");

const alertmanagerAccessSchema = z
    .strictObject({
        user: nonEmptyText("User for HTTP basic authentication. Default: none.").optional(),
        passwordSecret: secretName
            .optional()
            .describe("Name of the stack's secret that holds the user's password. Default: none."),
        tokenSecret: secretName
            .optional()
            .describe("Name of the stack's secret that holds a bearer token; instead of `user`. Default: none."),
        ca: z
            .string()
            .optional()
            .describe(
                "Certificates, in PEM format, of the authorities that may have signed the Alertmanagers' certificates. Default: the authorities that the host trusts.",
            ),
    })
    .describe("Login and certificate authorities for all of `alertmanagers`. Default: none.");

export const monitoringSchema = z
    .strictObject({
        hosts: hostList("Hosts that run Prometheus. Each of them monitors the whole site"),
        port: tcpPort("of Prometheus and its page", 9090),
        exporterPort: tcpPort(
            "of the exporter for Mesos, ZooKeeper, Marathon and Metronome. It accepts connections from its own host only",
            9105,
        ),
        nodeExporterPort: tcpPort("of the node exporter on every host of the site", 9100),
        everySec: durationSec("Interval at which metrics are collected", 15),
        keepDays: integerField("Time for which metrics are kept, in days.", 30),
        maxDiskPercent: z
            .int()
            .min(1)
            .max(100)
            .default(50)
            .describe(
                "Maximum share of the file system that stored metrics may use. Above this limit, the oldest metrics are deleted even if they are newer than `keepDays`.",
            ),
        alertmanagers: z
            .array(
                z.string().regex(/^([A-Za-z0-9.-]+:\d{1,5}|https?:\/\/[A-Za-z0-9.-]+(:\d{1,5})?(\/[\w.~-]+)*\/?)$/, {
                    error: "must be host:port, or a URL like https://host/path",
                }),
            )
            .default([])
            .describe(
                "`host:port` or URL of each Alertmanager that receives the alerts, without `/api/…`. Without one, alerts appear only in `status` and on Prometheus' page.",
            ),
        alertmanagerAccess: alertmanagerAccessSchema.optional(),
        heartbeat: z
            .boolean()
            .optional()
            .describe(
                "Send the alert `Heartbeat` all the time, for a receiver that raises the alarm when it stops. Default: false.",
            ),
        alerts: alertsSchema.prefault({}).describe("Thresholds of the alerts."),
        rules: z.record(z.string(), ruleSchema).optional().describe("The site's own alerts, by name. Default: none."),
        ...rolloutFields(120),
    })
    .describe(
        "Prometheus with alert rules, an exporter for Mesos, ZooKeeper, Marathon and Metronome, and node exporters on all hosts.",
    );
