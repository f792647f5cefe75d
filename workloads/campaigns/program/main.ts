/**
 * mesos-campaign: runs a Monte Carlo production or a release validation on Work Queue, and serves its page.
 *
 *     mesos-campaign /etc/mesos-campaign/NAME.json
 *     mesos-campaign --check /etc/mesos-campaign/NAME.json
 */
import { readFileSync, statSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import * as z from "zod";
import { exitWith, logLine, messageOf, VERSION } from "../../../programs/service/process";
import { workFaults } from "./faults";
import { identifyService } from "./identity";
import { CampaignRun } from "./run";
import { startCampaignServer } from "./server";
import { type Campaign, campaignSchema } from "./settings";

class SettingsError extends Error {}

function readSettings(file: string): Campaign {
    const parsed = campaignSchema.safeParse(JSON.parse(readFileSync(file, "utf8")));
    if (!parsed.success) throw new SettingsError(`${file}:\n${z.prettifyError(parsed.error)}`);
    const faults = workFaults(parsed.data.work).map(({ path, message }) => `${file}: ${path}: ${message}`);
    if (faults.length > 0) throw new SettingsError(faults.join("\n"));
    return parsed.data;
}

/** @returns a function that returns the file's latest settings that can be applied without a restart */
function followSettings(file: string): () => Campaign {
    const readStamp = (): number | undefined => statSync(file, { throwIfNoEntry: false })?.ctimeMs;
    let stamp = readStamp();
    let campaign = readSettings(file);
    return () => {
        if (stamp === readStamp()) return campaign;
        stamp = readStamp();
        try {
            const changed = readSettings(file);
            if (identifyService(changed) !== identifyService(campaign)) logLine("the new settings need a restart");
            else if (!isDeepStrictEqual(changed, campaign)) campaign = changed;
        } catch (error) {
            logLine(`keeping the previous settings: ${messageOf(error)}`);
        }
        return campaign;
    };
}

async function runCampaign(readCampaign: () => Campaign): Promise<void> {
    const run = new CampaignRun({ readCampaign, version: VERSION, log: logLine });
    await startCampaignServer(readCampaign().statusPort, run, () => readCampaign().tokenFile);
    const stopCampaign = (signal: string): void => {
        logLine(`${signal}: stopping; finished tasks are kept`);
        run.stop();
    };
    process.on("SIGTERM", stopCampaign).on("SIGINT", stopCampaign);
    await run.serve();
    process.exit(0);
}

async function runProgram(argv: readonly string[]): Promise<void> {
    const isCheck = argv[0] === "--check";
    const file = argv[isCheck ? 1 : 0];
    if (file === undefined) exitWith(2, "usage: mesos-campaign [--check] FILE");
    const readCampaign = followSettings(file);
    if (isCheck) logLine("the configuration has no faults");
    else await runCampaign(readCampaign);
}

if (require.main === module) {
    runProgram(process.argv.slice(2)).catch((error: unknown) =>
        exitWith(error instanceof SettingsError ? 2 : 1, messageOf(error)),
    );
}
