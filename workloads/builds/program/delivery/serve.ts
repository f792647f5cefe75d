/** A delivery's HTTP server: its status, and below `/files/` its tarballs and package repositories. */
import { existsSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { html } from "../../../../common/html";
import { renderState } from "../../../../programs/pages/releases";
import { formatPage, formatSection, formatTable, formatTroubles, linkTo } from "../../../../programs/service/html";
import { createMetric, formatMetrics } from "../../../../programs/service/prometheus";
import { createRoutes, type HttpContext, readPath, readQuery, type Routes } from "../../../../programs/service/routes";
import { sendFile } from "../../../../programs/service/sendFile";
import { statusRoutes } from "../../../../programs/service/statusServer";
import { mayRead, refuseReader } from "../access";
import { type Delivery, type DeliveryStatus, STATES } from "./delivery";
import type { DeliveryConfig } from "./settings";

const REFRESH_SEC = 10;

function formatDeliveryPage({ items, served = [], troubles }: DeliveryStatus): string {
    const versionOf = (run: string): string => items.find((item) => item.run === run)?.version ?? "";
    const latestRows = served.flatMap(({ build, format, latest }) =>
        latest === undefined ? [] : [[build, format, versionOf(latest), latest]],
    );
    const rows = items.map(({ run, version, standing, format, state, detail }) => [
        run,
        version,
        renderState(served.some((one) => one.format === format && one.latest === run) ? "latest" : standing),
        format,
        standing === "released" || state !== "delivered" ? renderState(state) : "only under its run's name",
        state === "delivered" && format === "tarball" ? linkTo(detail, detail) : detail,
    ]);
    const latest = formatSection("Latest", ["build", "format", "version", "run"], latestRows);
    const table = formatTable(["run", "version", "standing", "format", "state", "place or reason"], rows);
    return formatPage(
        "Delivery",
        html`<h1>Delivery</h1>\n${formatTroubles(troubles)}\n${latest}<h2>Runs</h2>${table}`,
        REFRESH_SEC,
    );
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

function answerFile(c: HttpContext, config: DeliveryConfig): Response | Promise<Response> {
    if (!mayRead(c, config, config.identity === undefined ? [] : [config.identity.keyFile])) return refuseReader(c);
    const path = readPath(c);
    const file = join(config.dir, path);
    if (path.split("/").includes("..") || !existsSync(file)) return c.notFound();
    if (statSync(file).isFile()) return sendFile(c, file);
    const rows = readdirSync(file).map((name) => [linkTo(join(path, name), name)]);
    return c.html(formatPage(path, html`<h1>${path}</h1>\n${formatTable(["name"], rows)}`));
}

export function deliveryRoutes(delivery: Delivery): Routes {
    const status = (): DeliveryStatus => delivery.status();
    const pages = statusRoutes({
        page: () => formatDeliveryPage(status()),
        status,
        metrics: () => formatDeliveryMetrics(status()),
        health: () => "running",
    });
    return createRoutes()
        .get("/files/*", (c) => answerFile(c, delivery.config))
        .get("/releases.json", (c) => delivery.ledger.sign("releases", delivery.listReleases(), readQuery(c)))
        .get("/status.json", (c, next) =>
            readQuery(c).has("challenge") ? delivery.ledger.sign("status", status(), readQuery(c)) : next(),
        )
        .route("/", pages);
}
