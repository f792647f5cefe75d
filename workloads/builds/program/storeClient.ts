/** Sends a run's files to the store, and reads the store's verdict. Waits while the store is unavailable. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { requestText } from "../../../clients/http/request";
import { setTimeout as sleep } from "node:timers/promises";
import { runCommand } from "../../../programs/service/command";
import { sign, SIGNATURE_HEADER } from "./logins";
import type { RunProgress, RunRecord, RunResult } from "./runs";
import { type Build, CHECK_LOGIN } from "./settings";

const RETRY_MS = { first: 100, longest: 2000 };
/** Mesos kills a stopped run soon after this time. */
const STOPPED_PATIENCE_MS = 30_000;

/** The store often needs only a moment, so the pauses begin short. @param attempt counts from 0 */
const pauseAfter = (attempt: number): Promise<void> => sleep(Math.min(RETRY_MS.longest, RETRY_MS.first * 2 ** attempt));

export class StoreClient {
    private reportTimer: NodeJS.Timeout | undefined;
    private lastUpload: Promise<boolean> = Promise.resolve(true);

    /** @param folder is uploaded: `state.json` and `log/` */
    public constructor(
        private readonly build: Pick<Build, "store" | "heartbeatSec" | "patienceSec">,
        private readonly run: string,
        private readonly folder: string,
        private readonly log: (line: string) => void,
        private readonly signal: AbortSignal,
    ) {
        mkdirSync(join(folder, "log"), { recursive: true });
    }

    /** Uploads run one after the other, because each of them replaces files. */
    private uploadFiles(source: string, target: string): Promise<boolean> {
        const { rsync, user, passwordFile } = this.build.store;
        const module = user === CHECK_LOGIN.user ? CHECK_LOGIN.module : "incoming";
        this.lastUpload = this.lastUpload.then(async () => {
            const { code, text } = await runCommand("rsync", [
                ...["-r", "--timeout=60", "--contimeout=20", `--password-file=${passwordFile}`],
                ...[source, `rsync://${user}@${rsync}/${module}/${this.run}/${target}`],
            ]);
            if (code !== 0) this.log(`upload to the store failed (${code}): ${text.trim().split("\n")[0] ?? ""}`);
            return code === 0;
        });
        return this.lastUpload;
    }

    /** Reports the run's progress now and every `heartbeatSec`. */
    public async startReporting(currentProgress: () => RunProgress): Promise<void> {
        let isUploading = false;
        const report = async (): Promise<void> => {
            isUploading = true;
            writeFileSync(join(this.folder, "state.json"), `${JSON.stringify(currentProgress())}\n`);
            await this.uploadFiles(`${this.folder}/`, "");
            isUploading = false;
        };
        this.reportTimer = setInterval(() => {
            if (!isUploading) void report();
        }, this.build.heartbeatSec * 1000);
        await report();
    }

    /**
     * Sends a signed request for this run. It is repeated while the store is unavailable, is still working on it, or has another password.
     * @returns undefined when there is no answer in time, or the store is too old to know the request
     */
    public async ask(path: string, request: object, patienceSec = this.build.patienceSec): Promise<unknown> {
        const { url, passwordFile } = this.build.store;
        const body = JSON.stringify({ run: this.run, ...request });
        const deadline = Date.now() + Math.min(patienceSec, this.build.patienceSec) * 1000;
        for (let attempt = 0; !this.signal.aborted && Date.now() < deadline; attempt++) {
            const headers = { [SIGNATURE_HEADER]: sign(readFileSync(passwordFile, "utf8"), body) };
            try {
                const { response, text } = await requestText(
                    `${url}${path}`,
                    { method: "POST", headers, body },
                    30_000,
                );
                if (response.statusCode === 200) return JSON.parse(text);
                if (![202, 403, 503].includes(response.statusCode ?? 0)) return undefined;
            } catch {
                // The store is unavailable: try again.
            }
            await pauseAfter(attempt);
        }
        return undefined;
    }

    private async retryUntilDefined<T>(tryOnce: () => Promise<T | undefined>): Promise<T | undefined> {
        const startMs = Date.now();
        for (let attempt = 0; ; attempt++) {
            const result = await tryOnce();
            const patienceMs = this.signal.aborted ? STOPPED_PATIENCE_MS : this.build.patienceSec * 1000;
            if (result !== undefined || Date.now() - startMs > patienceMs) return result;
            await pauseAfter(attempt);
        }
    }

    /**
     * Uploads logs, tarballs and finally the result, after which the store begins to check them.
     * @param tarballs folder with the tarballs; undefined for none
     * @returns the store's record of the run; undefined when the store could not be reached
     */
    public async finishRun(result: RunResult, tarballs: string | undefined): Promise<RunRecord | undefined> {
        clearInterval(this.reportTimer);
        const resultFile = join(this.folder, "..", "result.json");
        writeFileSync(resultFile, `${JSON.stringify(result)}\n`);
        const uploadRun = async (): Promise<true | undefined> => {
            const isComplete =
                (await this.uploadFiles(`${this.folder}/`, "")) &&
                (tarballs === undefined || (await this.uploadFiles(`${tarballs}/`, "tars/"))) &&
                (await this.uploadFiles(resultFile, "result.json"));
            return isComplete || undefined;
        };
        if ((await this.retryUntilDefined(uploadRun)) === undefined) return undefined;
        // A store that has lost its power before its verdict may have lost the upload too.
        let mayBeLost = false;
        return this.retryUntilDefined(async () => {
            const record = await this.readRecord();
            // A private store does not repeat the message of a failure.
            if (typeof record === "object")
                return record.state === "failed" ? { ...record, message: result.message } : record;
            if (record === "unreachable") mayBeLost = true;
            else if (mayBeLost) mayBeLost = (await uploadRun()) === undefined;
            return undefined;
        });
    }

    private async readRecord(): Promise<RunRecord | "undecided" | "unreachable"> {
        try {
            const url = `${this.build.store.url}/results/${this.run}/run.json`;
            const { response, text } = await requestText(url, { headers: {} }, 10_000);
            const record = response.statusCode === 200 ? (JSON.parse(text) as RunRecord) : undefined;
            return record === undefined || record.state === "running" ? "undecided" : record;
        } catch {
            return "unreachable";
        }
    }
}
