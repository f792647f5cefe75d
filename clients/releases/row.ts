/** A run of a release as pages list it, whether or not it was published. */
import type { PublishedRun } from "./types";

export interface ReleaseRow {
    /** `RELEASE.BUILDER`. */
    readonly build: string;
    readonly run: string;
    /** Of the run's page. @default - the store no longer has its logs */
    readonly url?: string | undefined;
    /** Empty while it is not known. */
    readonly version: string;
    /** Its end, or else its start, in milliseconds since 1970. */
    readonly at: number;
    /** `built`, the stage of a running build, or how it has ended otherwise. */
    readonly state: string;
    /** `none`: the release declares no QA. @default - the run has not got that far */
    readonly qa?: string | undefined;
    readonly published?: PublishedRun | undefined;
}
