/** A campaign's settings as the manager takes them: checked, with all defaults, and with compiled commands. */
import { networkInterfaces } from "node:os";
import { basename } from "node:path";
import { locatePageFiles } from "../../../programs/pages/pageFiles";
import { markOfHost } from "../../../programs/service/managerMark";
import { RESERVE_BYTES } from "./checks";
import { credentialCopy } from "./credentials";
import { privateFolder } from "./folder";
import { readRecord } from "./runRecord";
import { type Assignment, type Campaign, type Production, projectOf, type Work } from "./settings";
import { compileStages, type StageScript } from "./stageScript";

export interface ManagerSettings extends Omit<Campaign, "work" | "assignment">, Pick<Work, "kind" | "retries"> {
    readonly assignment: Omit<Assignment, "folder"> | undefined;
    readonly project: string;
    readonly stages: readonly StageScript[];
    readonly production:
        Pick<Production, "jobs" | "seed" | "eventsPerJob" | "maxFailedPercent" | "allowIdenticalResults"> | undefined;
    /** Maximum number of tasks that Work Queue has at a time. */
    readonly window: number | undefined;
    /** Their names in the run's folder. */
    readonly files: readonly string[];
    /** Paths by variable. */
    readonly credentials: Readonly<Record<string, string>>;
    readonly trustedRedirects: Work["trustedRedirects"];
    readonly onWorkers: Work["requires"]["onWorkers"];
    /** URL of the run's own folder. */
    readonly upload: string | undefined;
    /** Followed by an attempt's name, it is the URL of that attempt's large files. */
    readonly transfersUrl: string;
    /** While this file exists, that server speaks HTTPS too. */
    readonly authoritiesFile: string;
    /** Free space that results must leave on the disk. */
    readonly reserveBytes: number;
    /** The digest of the run's environment. A worker with another one must not run its tasks. */
    readonly workerEnvironment: string | undefined;
    /** By it, the framework tells this manager from one on a former host. */
    readonly priority: number;
    readonly privateFolder: string;
}

function formatTransfersUrl({ address, statusPort }: Campaign): string {
    const own = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
    const host = address ?? own.find(({ family, internal }) => family === "IPv4" && !internal)?.address ?? "127.0.0.1";
    return `http://${host.includes(":") ? `[${host}]` : host}:${statusPort}/transfers/`;
}

export function toManagerSettings(campaign: Campaign, runFolder: string): ManagerSettings {
    const { work, assignment, ...service } = campaign;
    const { kind, retries, credentials = [], upload } = work;
    return {
        ...service,
        kind,
        retries,
        project: projectOf(campaign),
        stages: compileStages(work, runFolder, assignment !== undefined),
        assignment: assignment && {
            release: assignment.release,
            tarball: assignment.tarball,
            referenceFolder: assignment.referenceFolder,
            doubt: assignment.doubt,
        },
        production: kind === "production" ? { ...work, maxFailedPercent: work.maxFailedPercent ?? 0 } : undefined,
        window: kind === "production" ? work.chunk : undefined,
        files: work.files.map((file) => basename(file)),
        credentials: Object.fromEntries(credentials.map((item) => [item.variable, credentialCopy(campaign, item)])),
        trustedRedirects: work.trustedRedirects,
        onWorkers: work.requires.onWorkers,
        upload: upload === undefined ? undefined : `${upload.replace(/\/$/, "")}/${basename(runFolder)}`,
        transfersUrl: formatTransfersUrl(campaign),
        authoritiesFile: locatePageFiles(campaign.statusPort).authorities,
        reserveBytes: RESERVE_BYTES,
        workerEnvironment: readRecord(runFolder)?.workers?.digest,
        priority: campaign.address === undefined ? 0 : markOfHost(campaign.address),
        privateFolder: privateFolder(campaign),
    };
}
