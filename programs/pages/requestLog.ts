/** The actions that have had an effect, and who asked for them. The page shows the latest ones. */
import { messageOf } from "../service/process";
import type { Html } from "../../common/html";
import { tryReadJson, writeText } from "../service/files";
import { formatLong, formatSection } from "../service/html";

export interface RecordedRequest {
    /** ISO 8601. */
    readonly at: string;
    readonly by: string;
    /** With its subject, e.g. "retry job-000007". */
    readonly action: string;
    readonly reason?: string | undefined;
}

const MAX_KEPT = 1000;
const MAX_SHOWN = 10;

export class RequestLog {
    /** The newest first. */
    private requests: readonly RecordedRequest[];

    public constructor(
        private readonly file: string,
        private readonly log: (line: string) => void,
    ) {
        const saved = tryReadJson(file);
        this.requests = Array.isArray(saved) ? (saved as RecordedRequest[]) : [];
    }

    public get latest(): readonly RecordedRequest[] {
        return this.requests.slice(0, MAX_SHOWN);
    }

    /** A full disk does not undo the action, so it is only logged. */
    public add(request: Omit<RecordedRequest, "at">): void {
        this.requests = [{ at: new Date().toISOString(), ...request }, ...this.requests].slice(0, MAX_KEPT);
        try {
            writeText(this.file, JSON.stringify(this.requests));
        } catch (error) {
            this.log(`the request by ${request.by} is not saved yet: ${messageOf(error)}`);
        }
    }
}

export function formatRequests(requests: readonly RecordedRequest[] = []): Html {
    const rows = requests.map(({ at, by, action, reason }) => [
        at.slice(0, 19).replace("T", " "),
        by,
        formatLong(reason === undefined || reason === "" ? action : `${action}: ${reason}`),
    ]);
    return formatSection("Latest actions", ["time (UTC)", "by", "action"], rows);
}
