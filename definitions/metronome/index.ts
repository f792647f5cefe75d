/** Metronome's jobs and schedules as data: checks and normal forms. */
export { isSameCron, listRunDays, parseCron } from "./cron";
export { checkJob, checkJobs, inspectJob, type Job, normalizeJob } from "./job";
export {
    checkSchedule,
    isTimeZone,
    scheduleToSend,
    normalizeSchedule,
    runsAsDeclared,
    type Schedule,
} from "./schedule";
export { type Finding, Findings, isRefused, predictRefusal, type Refusal } from "../finding";
