/** Prometheus, and the node exporter on every host. */
import { type Placement, placeOn, readOnly } from "../../ports";
import { dropped, each, keep } from "../../rehearsal/fieldClass";
import type { SiteConfig } from "../../schema";
import type { CoreService } from "../service";
import { checkMonitoring } from "./checks";
import { planNodeExporters, planPrometheus } from "./plan";

const placeMonitors = ({ monitoring }: SiteConfig): Placement[] =>
    placeOn(
        "monitoring",
        ["monitoring"],
        ["hosts", monitoring?.hosts],
        [
            { field: "port", value: monitoring?.port, audience: "people", protection: readOnly },
            {
                field: "exporterPort",
                value: monitoring?.exporterPort,
                audience: "loopback",
                title: "exporter",
                protection: readOnly,
            },
        ],
    );

export const nodeExporter: CoreService = {
    kind: "nodeExporter",
    plan: planNodeExporters,
    component: "monitoring",
    waitsFor: "nothing",
};

export const monitoring: CoreService = {
    kind: "monitoring",
    place: placeMonitors,
    check: checkMonitoring,
    rehearsal: {
        monitoring: keep("hosts port exporterPort nodeExporterPort everySec keepDays maxDiskPercent healthTimeoutSec", {
            alertmanagers: dropped([]),
            alertmanagerAccess: dropped(),
            heartbeat: dropped(),
            rules: each(keep("expr summary severity forSec labels page runbook")),
            alerts: keep(
                "forSec diskFreePercent memoryFreePercent clockOffsetMs usedPercent failedTasks certificateDays backupAgeHours",
            ),
        }),
    },
    plan: planPrometheus,
    component: "monitoring",
};
