/** A delivery's HTTP server: its status, and below `/files/` its tarballs and package repositories. */
import { existsSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { html } from "../../../../common/html";
import { formatPage, formatTable, linkTo } from "../../../../programs/service/html";
import { createMetric, formatMetrics } from "../../../../programs/service/prometheus";
import { createRoutes, type HttpContext, readPath, readQuery, type Routes } from "../../../../programs/service/routes";
import { sendFile } from "../../../../programs/service/sendFile";
import { statusRoutes } from "../../../../programs/service/statusServer";
import { mayRead, refuseReader } from "../access";
import { type Delivery, type DeliveryStatus, STATES } from "./delivery";
import { formatDeliveryPage } from "./page";
import type { DeliveryConfig } from "./settings";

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
        page: (c) =>
            formatDeliveryPage({
                status: status(),
                releases: delivery.listReleases(),
                config: delivery.config,
                origin: new URL(c.req.url).origin,
            }),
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
