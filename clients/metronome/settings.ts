/**
 * The variables that Metronome 0.6.33 to 0.6.70 reads (`application.conf`, `MetronomeConfig.scala`), without those that the plan sets.
 * It ignores all others, and hands most values on to the flags of the Marathon 1.7 inside it.
 */
import { argument, atLeast, chunkCount, gpuBehavior, int, marathonFeatures } from "../marathon/flags";
import { listOf, matching, MAX_INT, oneOf, type SettingType, wholeNumber, withType } from "../settingTypes";

/** The longest duration of Scala. */
const MAX_MS = 9_223_372_036_854;

/** Its parser also reads fractions and exponents, and cuts the fraction off. */
const truncated = ({ allowed, accepts }: SettingType): SettingType => ({
    allowed,
    accepts: (value) =>
        /^\s*[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?[df]?\s*$/i.test(value) &&
        accepts(String(Math.trunc(parseFloat(value)))),
});

const milliseconds = (max: number): SettingType =>
    truncated(wholeNumber(-max, max, `a number of milliseconds without a unit, up to ${max}`));

/** Java reads `7d` as the floating-point number 7. */
export const isMistakenForNumber = (name: string, value: string): boolean =>
    /^[\d.]+d$/i.test(value) && /_(timeout|interval|delay|max|ms)$/.test(name);

export const metronomeVariables: ReadonlyMap<string, SettingType> = new Map([
    ...withType(
        milliseconds(MAX_MS),
        `akka_actor_startup_max akka_ask_timeout killtask_kill_retry_timeout leader_preparation_timeout
        mesos_failover_timeout scheduler_reconciliation_interval scheduler_reconciliation_timeout
        scheduler_task_launch_confirm_timeout scheduler_task_launch_timeout scheduler_task_lost_expunge_initial_delay
        scheduler_task_lost_expunge_interval zk_session_timeout zk_timeout`,
    ),
    ...withType(milliseconds(MAX_INT), "leader_proxy_timeout"),
    ...withType(truncated(int), "history_count killtask_kill_chunksize"),
    ...withType(truncated(atLeast(0)), "zk_compression_threshold"),
    ...withType(truncated(atLeast(1)), "statsd_transmission_interval_ms"),
    ...withType(truncated(wholeNumber(1, MAX_INT)), "statsd_port"),
    ...withType(truncated(wholeNumber(0, 5)), "histogram_reservoir_significant_digits"),
    ...withType(truncated(chunkCount), "histogram_reservoir_reset_chucks"),
    ...withType(
        matching(/^(true|false|yes|no|on|off)$/, "true, false"),
        "histogram_reservoir_reset_periodically scheduler_suppress_offers statsd_enabled zk_compression_enabled",
    ),
    ...withType(listOf(oneOf([...marathonFeatures, "maintenance_mode"])), "features_enable"),
    ...withType(gpuBehavior, "gpu_scheduling_behavior"),
    ...withType(argument, "statsd_host"),
    ...withType(
        matching(/^(?!-\D)/, "text that does not begin with a hyphen"),
        "mesos_executor_default mesos_leader_ui_url metric_prefix plugin_conf plugin_dir scheduler_task_env_vars_prefix",
    ),
]);
