/** `pulumi-mesos status`: the state of a site. */
import { renameSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { firstLine, UsageError } from "../../common/errors";
import { openSite, type OpenSite } from "../../operations/observe/connect";
import { readCoreHours } from "../../operations/observe/shares/coreHours";
import { FollowedSite } from "../../operations/observe/status/followSite";
import type { SiteStatus } from "../../operations/observe/status/model";
import { createReport } from "../../operations/report/report";
import { runPreview } from "../../stack/preview/runPreview";
import { hasColors } from "../commandLine";
import { withProgressLine } from "../progressLine";
import { createDetailReader } from "./details";
import { renderPage } from "./page";
import { parsePort, serveStatus } from "./serve";
import { formatCoreHours, parsePeriod } from "./shares";
import { formatTable } from "./table";
import type { StatusOptions } from "./verb";

/** Replaces the file in one step, because a browser may be reading it. */
function writePage(file: string, text: string): void {
    writeFileSync(`${file}.new`, text, { mode: 0o600 });
    renameSync(`${file}.new`, file);
}

/** A table in the width and colours of the terminal, or plain text. With `--watch` it replaces the previous one. */
function formatStatus(status: SiteStatus, isWatching: boolean): string {
    const { isTTY, columns, rows } = process.stdout;
    const colours = hasColors();
    if (!isTTY) return `${formatTable(status, { colours })}\n`;
    return isWatching
        ? `\u001b[H\u001b[2J${formatTable(status, { columns, colours, rows })}\n`
        : `${formatTable(status, { columns, colours })}\n`;
}

async function findDrift({ stack, folder }: OpenSite): Promise<string[]> {
    try {
        const { drift = [], unseen } = createReport(await runPreview({ stack, folder, look: "try" }));
        return [
            ...drift.flatMap(({ names, lines }) => lines.map((line) => `${names.join(", ")}: ${line}`)),
            ...unseen.map((line) => `not checked: ${line}`),
        ];
    } catch (error) {
        return [`not checked: ${firstLine(error)}`];
    }
}

function parseInterval(watch: string | undefined): number | undefined {
    if (watch === undefined) return undefined;
    const seconds = Number(watch);
    if (!(seconds >= 1 && seconds <= 3600))
        throw new UsageError(`--watch is "${watch}": 1 to 3600 seconds are allowed`);
    return seconds;
}

/** @returns the exit status */
export async function showStatus({
    json,
    html,
    watch,
    drift,
    serve,
    usage,
    port: portOption,
    ...options
}: StatusOptions): Promise<number> {
    const intervalSec = parseInterval(watch);
    if (serve && (json || html !== undefined)) throw new UsageError("--serve excludes --json and --html");
    if (!serve && portOption !== undefined) throw new UsageError("--port needs --serve");
    const period = usage === undefined ? undefined : parsePeriod(usage, Date.now());
    if (period && (serve || drift || html !== undefined || watch !== undefined))
        throw new UsageError("--usage excludes --serve, --watch, --html and --drift");
    const port = parsePort(portOption);
    const deployed = await openSite(options);
    if (period !== undefined) {
        const report = await readCoreHours(deployed.plan, period);
        process.stdout.write(`${json ? JSON.stringify(report, undefined, 2) : formatCoreHours(report)}\n`);
        return 0;
    }
    const site = await FollowedSite.start(deployed, options);
    const read = async () => site.read(drift ? await findDrift(deployed) : undefined);
    const { stack } = deployed;
    const readDetail = createDetailReader(site);
    if (serve) return serveStatus({ stack, read, readDetail, port, refreshSec: intervalSec ?? 10 });
    for (;;) {
        const status = await withProgressLine(read);
        if (html !== undefined) writePage(html, renderPage(status, intervalSec));
        const isWatching = intervalSec !== undefined;
        process.stdout.write(
            json ? `${JSON.stringify(status, undefined, isWatching ? 0 : 2)}\n` : formatStatus(status, isWatching),
        );
        if (!isWatching) return status.problems.length === 0 ? 0 : 1;
        await sleep(intervalSec * 1000);
    }
}
