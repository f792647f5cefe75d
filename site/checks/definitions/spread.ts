/** Apps whose instances may all land on one agent. Marathon fills the first offer, and spreads only by constraints. */
import { demandOfApp, demandOfPod } from "../../../definitions/marathon";
import { hasHealthCheck } from "../../../definitions/marathon/upgrade";
import type { DeclaredWork, DefinitionReport } from "./work";
import { parseApp } from "../../../definitions/marathon/parsed";

const SPREADING: readonly string[] = ["UNIQUE", "GROUP_BY", "MAX_PER"];
const PINNING: readonly string[] = ["CLUSTER", "IS"];

export function checkSpread({ items }: DeclaredWork, report: DefinitionReport): void {
    for (const { kind, definition, source, pools = [], fitsWith } of items) {
        const { instances, constraints, hostPorts } = (kind === "app" ? demandOfApp : demandOfPod)(definition);
        const hasClients = hasHealthCheck(definition) || parseApp(definition).labels?.["HAPROXY_GROUP"] !== undefined;
        const isPlaced = constraints.some(
            ({ field, operator }) =>
                SPREADING.includes(operator) || (/^@?hostname$/.test(field) && PINNING.includes(operator)),
        );
        if (instances < 2 || !hasClients || isPlaced || hostPorts.length > 0) continue;
        // Two agents are enough for that. Unlike GROUP_BY, it also lets Marathon 1.11 add instances.
        const most = Math.ceil(instances / 2);
        if (pools.length === 0 || !fitsWith?.({ field: "hostname", operator: "MAX_PER", value: String(most) }))
            continue;
        report.warn(
            "NOT_SPREAD",
            `${source}${kind === "app" ? "" : "/scaling"}/instances`,
            "without MAX_PER, GROUP_BY or UNIQUE, all instances may run on one agent, and be lost together",
            {
                value: instances,
                fix:
                    kind === "app"
                        ? `add [hostname, MAX_PER, "${most}"] to constraints`
                        : `add {fieldName: hostname, operator: MAX_PER, value: "${most}"} to scheduling.placement.constraints`,
            },
        );
    }
}
