// Generated from the field tables of the checks by `npm run generated`. Do not edit.
import type { FieldInput, OneOf } from "./inputs";

/** A schedule of a job, as in Metronome's API. */
export type ScheduleDefinition = {
    /** Allowed: two or more lower-case letters, digits and hyphens, e.g. every-night. */
    id: FieldInput<string>;
    cron: FieldInput<string>;
    /** @default "UTC" */
    timezone?: FieldInput<string>;
    /** A whole number, 1 or more. @default 900 */
    startingDeadlineSeconds?: FieldInput<number>;
    /** @default "ALLOW" */
    concurrencyPolicy?: FieldInput<OneOf<"ALLOW" | "FORBID">>;
    /** @default true */
    enabled?: FieldInput<boolean>;
    /** @deprecated This field is reported by the server, and ignored in a definition. */
    nextRunAt?: unknown;
};
