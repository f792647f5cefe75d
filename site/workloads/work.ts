/** How a workload reports its work to `status` and `why`. */
import type { JsonObject } from "../../common/json";

/** Why a piece of work fails. */
export interface WorkCause {
    /** Sentences. */
    readonly text: string;
    /** What the work itself has reported, one line each. @default - nothing */
    readonly evidence?: readonly string[];
    /** @default - the text says it */
    readonly fix?: string;
}

export interface WorkState {
    /** `busy`: it is under way, or waits as declared. `unknown`: the server that knows it cannot be read. */
    readonly state: "ok" | "busy" | "failing" | "unknown";
    /** Without its name, e.g. "running, 40 of 100 tasks done". */
    readonly text: string;
    /** Shown as a bar. @default - none */
    readonly progress?: { readonly used: number; readonly total: number };
    /** The name under which it gets workers at present. @default - it needs none */
    readonly project?: string;
    /** For `why`. @default - the text says it all */
    readonly causes?: readonly WorkCause[];
}

/** A piece of work, such as one campaign, whose state a status page of the site has. */
export interface ReportedWork {
    /** A noun in lower case, e.g. "production". */
    readonly kind: string;
    readonly name: string;
    /** The host of the page. */
    readonly host: string;
    /** Of the page, with a slash at the end. */
    readonly url: string;
    /** Makes it a batch (clients/batch) that `logs`, `tasks` and `run` accept: the name of its token's secret. @default - it is none */
    readonly tokenSecret?: string;
    /** @param status the page's `/status.json`, possibly from an older version of its program */
    readonly describe: (status: JsonObject) => WorkState;
}

/** What a program reports as `troubles`: problems that need an administrator's attention. */
export const listTroubles = ({ troubles }: JsonObject): string[] =>
    Array.isArray(troubles) ? troubles.map(String) : [];
