/** The autoscaler's status as text, as a page and as metrics. */
import { html } from "../../common/html";
import { formatCount } from "../../common/wording";
import { formatPage } from "../../programs/service/html";
import { createMetric, formatMetrics, type Metric } from "../../programs/service/prometheus";
import type { StatusPages } from "../../programs/service/statusServer";
import { type AutoscalerStatus, describePool, type PoolStatus } from "../observe/pools/status";

export const formatStatus = ({ pools, waiting, troubles }: AutoscalerStatus): string =>
    [
        ...pools.flatMap(describePool).map(({ name, text }) => `${name}: ${text}`),
        ...waiting.map(({ name, count }) => `waiting: ${formatCount(count, "task")} of ${name}`),
        ...troubles.map((trouble) => `problem: ${trouble}`),
    ].join("\n");

function formatAutoscalerMetrics({ pools, waiting, troubles }: AutoscalerStatus): string {
    const byPool = (name: string, help: string, valueOf: (pool: PoolStatus) => number): Metric =>
        createMetric(
            "gauge",
            name,
            help,
            pools.map((pool) => ({ value: valueOf(pool), labels: { pool: pool.name } })),
        );
    return formatMetrics("autoscaler_", [
        byPool("machines", "Machines of the pool.", ({ hosts }) => hosts.length),
        byPool("machines_max", "Largest allowed number of machines.", ({ max }) => max),
        byPool("cores", "Cores of the pool's machines.", ({ cores }) => cores?.now ?? 0),
        createMetric(
            "gauge",
            "tasks_waiting",
            "Mesos tasks without an agent.",
            waiting.reduce((sum, { count }) => sum + count, 0),
        ),
        createMetric("gauge", "troubles", "Problems that need an administrator.", troubles.length),
    ]);
}

export const createPages = (status: () => AutoscalerStatus) =>
    ({
        page: () => formatPage("Autoscaler", html`<h1>Autoscaler</h1>\n<pre>${formatStatus(status())}</pre>`, 10),
        status,
        metrics: () => formatAutoscalerMetrics(status()),
        health: () => "ok",
    }) satisfies StatusPages;
