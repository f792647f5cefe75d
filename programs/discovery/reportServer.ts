/** Serves the load balancer's report on a socket, to which HAProxy forwards from its health port. */
import { rmSync } from "node:fs";
import { createServer, type Server } from "node:http";
import type { DiscoveryReport } from "../../clients/discoveryReport";

export function serveReport(socket: string, createReport: () => DiscoveryReport): Server {
    rmSync(socket, { force: true });
    return createServer((_, response) => {
        response
            .writeHead(200, { "Content-Type": "application/json", Connection: "close" })
            .end(JSON.stringify(createReport()));
    }).listen(socket);
}
