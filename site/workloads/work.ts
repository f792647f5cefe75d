/** How a workload reports its work to `status` and `why`. */
import type { Demand } from "../../definitions/marathon";
import type { ReleaseRow } from "../../clients/releases/row";
import type { JsonObject } from "../../common/json";
import type { WorkSubject } from "../../programs/pages/settings";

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
    /** What is wrong with failing work, for lists of problems. @default - the text says it */
    readonly problem?: string;
    /** Shown as a bar. @default - none */
    readonly progress?: { readonly used: number; readonly total: number };
    /** The name under which it gets workers at present. @default - it needs none */
    readonly project?: string;
    /** Its runs that have no agent yet, for `why`. @default - none */
    readonly waiting?: readonly { readonly name: string; readonly demand: Demand }[];
    /** The hosts with which it has stopped; "" stands for an unknown one. @default - none */
    readonly lostOn?: readonly string[];
    /** For `why`. @default - the text says it all */
    readonly causes?: readonly WorkCause[];
}

/** How the front page reads one kind of work. It runs on a host, without the stack file. */
export interface WorkReader {
    readonly describe: (status: JsonObject, subject: WorkSubject) => WorkState;
    /** The newest few. @default - the work makes no releases */
    readonly listReleases?: (status: JsonObject, subject: WorkSubject) => ReleaseRow[];
}

export interface ReportedWork extends WorkSubject {
    /** Another name by which `why` finds it. @default - none */
    readonly alias?: string;
    /** For somebody who gives its alias to `run`, which cannot start or stop it. @default - none */
    readonly runFix?: string;
    /** Makes it a batch (clients/batch) that `logs`, `tasks` and `run` accept: the name of its token's secret. @default - it is none */
    readonly tokenSecret?: string;
    /** @param status the page's `/status.json`, possibly from an older version of its program */
    readonly describe: (status: JsonObject) => WorkState;
}

/** What a program reports as `troubles`: problems that need an administrator's attention. */
export const listTroubles = ({ troubles }: JsonObject): string[] =>
    Array.isArray(troubles) ? troubles.map(String) : [];
