/**
 * mesos-campaign: runs a Monte Carlo production or a release validation on Work Queue, and serves its status.
 *
 *     mesos-campaign /etc/mesos-campaign/NAME.json
 *     mesos-campaign --check /etc/mesos-campaign/NAME.json
 */
import { readFileSync } from "node:fs";
import * as z from "zod";
import { startHttpServer } from "../../../programs/service/httpServer";
import { exitWith, logLine, messageOf, VERSION } from "../../../programs/service/process";
import { answerStatus, type StatusPages } from "../../../programs/service/statusServer";
import { formatCampaignMetrics, formatCampaignPage, type Status } from "./report";
import { CampaignRun } from "./run";
import { type Campaign, campaignSchema } from "./settings";
import { workFaults } from "./faults";

export const campaignPages = (status: () => Status): StatusPages => ({
    page: () => formatCampaignPage(status()),
    status,
    metrics: () => formatCampaignMetrics(status()),
    health: () => status().state,
});

function readCampaign(file: string): Campaign {
    const parsed = campaignSchema.safeParse(JSON.parse(readFileSync(file, "utf8")));
    if (!parsed.success) exitWith(2, `${file}:\n${z.prettifyError(parsed.error)}`);
    const faults = workFaults(parsed.data.work);
    if (faults.length > 0) exitWith(2, faults.map(({ path, message }) => `${file}: ${path}: ${message}`).join("\n"));
    return parsed.data;
}

/** The server stays up after the campaign's end, with the final status. */
async function runCampaign(campaign: Campaign): Promise<void> {
    const run = new CampaignRun({ campaign, version: VERSION, log: logLine });
    const pages = campaignPages(() => run.status());
    await startHttpServer({ port: campaign.statusPort }, ({ path }) => answerStatus(path, pages));
    const stopCampaign = (signal: string): void => {
        logLine(`${signal}: stopping; finished tasks are kept`);
        void run.stopRun().then(() => process.exit(0));
    };
    process.on("SIGTERM", stopCampaign).on("SIGINT", stopCampaign);
    await run.runCampaign();
}

async function runProgram(argv: readonly string[]): Promise<void> {
    const isCheck = argv[0] === "--check";
    const file = argv[isCheck ? 1 : 0];
    if (file === undefined) exitWith(2, "usage: mesos-campaign [--check] FILE");
    const campaign = readCampaign(file);
    if (isCheck) logLine("the configuration has no faults");
    else await runCampaign(campaign);
}

if (require.main === module) {
    runProgram(process.argv.slice(2)).catch((error: unknown) => exitWith(1, messageOf(error)));
}
