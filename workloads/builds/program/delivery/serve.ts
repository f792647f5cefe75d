/** A delivery's HTTP server: its status, and below `/files/` its tarballs and package repositories. */
import { existsSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { html } from "../../../../common/html";
import { renderState } from "../../../../programs/pages/releases";
import { formatPage, formatTable, formatTroubles, linkTo } from "../../../../programs/service/html";
import type { Answer, FileAnswer } from "../../../../programs/service/httpServer";
import { createMetric, formatMetrics } from "../../../../programs/service/prometheus";
import { answerStatus } from "../../../../programs/service/statusServer";
import { type DeliveryStatus, STATES } from "./delivery";

const REFRESH_SEC = 10;

function formatDeliveryPage({ items, troubles }: DeliveryStatus): string {
    const rows = items.map(({ run, version, format, state, detail }) => [
        run,
        version,
        format,
        renderState(state),
        state === "delivered" && format === "tarball" ? linkTo(detail, detail) : detail,
    ]);
    const table = formatTable(["run", "version", "format", "state", "place or reason"], rows);
    return formatPage("Delivery", html`<h1>Delivery</h1>\n${formatTroubles(troubles)}\n${table}`, REFRESH_SEC);
}

function formatDeliveryMetrics({ items, troubles }: DeliveryStatus): string {
    const groups = new Map(items.map(({ build, format }) => [`${build} ${format}`, { build, format }]));
    const samples = [...groups.values()].flatMap(({ build, format }) =>
        STATES.map((state) => ({
            value: items.filter((item) => item.build === build && item.format === format && item.state === state)
                .length,
            labels: { build, format, state },
        })),
    );
    return formatMetrics("delivery_", [
        createMetric("gauge", "releases", "The newest releases of each build.", samples),
        createMetric("gauge", "troubles", "Problems that need an administrator's attention.", troubles.length),
    ]);
}

function answerFile(path: string, dir: string): Answer | FileAnswer {
    const file = join(dir, path);
    if (path.split("/").includes("..") || !existsSync(file)) return [404, "text/plain", "not found\n"];
    if (statSync(file).isFile()) return { file, isDownload: true };
    const rows = readdirSync(file).map((name) => [linkTo(join(path, name), name)]);
    return [200, "text/html; charset=utf-8", formatPage(path, html`<h1>${path}</h1>\n${formatTable(["name"], rows)}`)];
}

export function answerDelivery(path: string, dir: string, status: () => DeliveryStatus): Answer | FileAnswer {
    if (path.startsWith("/files/")) return answerFile(path, dir);
    return answerStatus(path, {
        page: () => formatDeliveryPage(status()),
        status,
        metrics: () => formatDeliveryMetrics(status()),
        health: () => "running",
    });
}
