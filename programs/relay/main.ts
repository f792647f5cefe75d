/**
 * Logs in to the masters for a framework on this host.
 *
 *   relay.js FILE     serves the scheduler API to the users in the settings file
 */
import { readFileSync } from "node:fs";
import { exitWith, logLine } from "../service/process";
import { createRelay } from "./relay";
import type { RelayFile } from "./settings";

function readSettings(file: string): RelayFile {
    const text = readFileSync(file, "utf8");
    try {
        return JSON.parse(text) as RelayFile;
    } catch {
        // The parser's message could quote the secret.
        return exitWith(2, `${file} is not JSON; \`pulumi-mesos up --refresh\` writes it again`);
    }
}

const settings = readSettings(process.argv[2] ?? exitWith(2, "usage: relay.js FILE"));
const { address, port } = settings.listen;
process.on("SIGTERM", () => process.exit(0));
createRelay(settings, logLine).listen(port, address, () => logLine(`listening at ${address}:${port}`));
