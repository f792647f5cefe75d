/** The server of the front page: `front-page.js FILE`. It runs on a host, with the parts of `status` that need no stack. */
import type { AddressInfo } from "node:net";
import type { FrontPageFile } from "../../programs/pages/settings";
import { startPage } from "../../programs/pages/server";
import { tryReadJson } from "../../programs/service/files";
import { exitWith, logLine, messageOf } from "../../programs/service/process";
import { securityHeaders } from "../../common/liveBody";
import { Collector } from "./collector";
import { frontPageRoutes } from "./server";
import { connectSources } from "./sources";

async function serve(file: string | undefined): Promise<void> {
    if (file === undefined) exitWith(2, "usage: front-page.js FILE");
    // The parser's own error could quote a password.
    const settings = tryReadJson(file) as FrontPageFile | undefined;
    if (settings === undefined)
        exitWith(2, `${file} cannot be read as JSON; \`pulumi-mesos up --refresh\` writes it again`);
    const collector = new Collector(settings, connectSources(settings), logLine);
    const routes = frontPageRoutes(settings, () => collector.overview());
    const server = await startPage(settings.listen, routes, { headers: securityHeaders });
    logLine(`listening on port ${(server.address() as AddressInfo).port}`);
    setInterval(() => void collector.collect(), settings.everySec * 1000);
    await collector.collect();
}

process.on("SIGTERM", () => process.exit(0));
serve(process.argv[2]).catch((error: unknown) => exitWith(1, messageOf(error)));
