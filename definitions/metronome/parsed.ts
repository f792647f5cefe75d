/** The typed fields of jobs. */
import { listField, objectField } from "../basicFields";
import { type Parsed, parseFields } from "../parse";
import { jobFields, scheduleFields } from "./fields";

const fields = { ...jobFields, schedules: listField(objectField(scheduleFields)) };

export type ParsedJob = Parsed<typeof fields>;
export type RunSettings = NonNullable<ParsedJob["run"]>;

/** @param definition a job: declared, in its normal form, or as Metronome returns it */
export const parseJob = (definition: unknown): ParsedJob => parseFields(fields, definition);
