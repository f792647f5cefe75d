/** The flags of Marathon 1.11 (`AllConf.scala` and its traits). It exits on an unknown flag and on a value that it cannot parse. */
import { matching, MAX_INT, oneOf, type Settings, type SettingType, wholeNumber, withType } from "../settingTypes";

const MAX_LONG = 2 ** 63;

/** Turned on by `--NAME` and off by `--disable_NAME`. */
const toggle = matching(/^(true|false|)$/, "true, false");
/** Off unless it is given. */
const plainSwitch = { ...toggle };

export const int = wholeNumber(-MAX_INT - 1, MAX_INT, `a whole number without a unit, up to ${MAX_INT}`);
const long = wholeNumber(-MAX_LONG, MAX_LONG, "a whole number without a unit");
export const atLeast = (min: number): SettingType => wholeNumber(min, MAX_LONG, `a whole number, at least ${min}`);
export const argument = matching(/^(?!-\D)./, "text that is not empty and does not begin with a hyphen");
export const chunkCount = matching(/^\+?(?!0*1$)\d{1,9}$/, "0, or a whole number above 1");
export const gpuBehavior = oneOf(["restricted", "unrestricted", "undefined"]);

export const marathonFeatures = ["external_volumes", "gpu_resources", "secrets", "task_killing", "vips"];

/** 1.11 has removed them all, and only accepts that they are turned off. */
const disabledFeature =
    /^(disable_(api_heavy_events|app_c|json_schemas_resource|kamon_metrics|proxy_events|sanitize_accepted_resource_roles|sync_proxy|text_plain_tasks))?$/;

const flags = [
    ...withType(
        toggle,
        `checkpoint ha http_compression internal_version_caching maintenance_mode mesos_authentication
        mesos_offer_constraints metrics metrics_datadog metrics_histogram_reservoir_reset_periodically
        metrics_prometheus metrics_statsd store_cache suppress_offers zk_compression`,
    ),
    ...withType(plainSwitch, "disable_http leader_proxy_ssl_ignore_hostname"),
    ...withType(
        int,
        `deployment_manager_request_timeout event_stream_max_outstanding_messages group_manager_request_timeout
        group_versions_cache_size http_max_concurrent_requests http_port https_port
        instance_tracker_num_parallel_loads instance_tracker_num_parallel_updates instance_tracker_update_queue_size
        kill_chunk_size launch_queue_request_timeout launch_tokens leader_proxy_connection_timeout
        leader_proxy_max_open_connections leader_proxy_read_timeout local_port_max local_port_min max_apps
        max_concurrent_marathon_health_checks max_instances_per_offer max_parallel_offers
        max_parallel_status_updates max_queued_offers max_queued_root_group_updates max_queued_status_updates
        max_running_deployments mesos_heartbeat_failure_threshold offer_matching_timeout storage_compaction_interval
        storage_compaction_scan_batch_size task_operation_notification_timeout task_tracker_request_timeout
        task_update_request_timeout zk_max_concurrency zk_max_versions zk_operation_base_retry_sleep_ms
        zk_operation_max_retries`,
    ),
    ...withType(
        long,
        `decline_offer_duration draining_seconds failover_timeout graceful_shutdown_timeout kill_retry_timeout
        launch_token_refresh_interval max_actor_startup_time mesos_heartbeat_interval
        min_mesos_offer_constraints_update_interval min_revive_offers_interval on_elected_prepare_timeout
        reconciliation_initial_delay reconciliation_interval scale_apps_initial_delay scale_apps_interval
        task_launch_confirm_timeout task_launch_timeout task_lost_expunge_initial_delay task_lost_expunge_interval
        task_reservation_timeout zk_connection_timeout zk_session_timeout zk_timeout`,
    ),
    ...withType(
        argument,
        `access_control_allow_origin assets_path default_network_name deprecated_features enable_features
        env_vars_prefix executor framework_name hostname http_address http_credentials http_realm https_address
        logging_level master mesos_authentication_principal mesos_authentication_secret
        mesos_authentication_secret_file mesos_leader_ui_url mesos_role mesos_user metrics_datadog_api_key
        metrics_datadog_host metrics_name_prefix metrics_statsd_host plugin_conf plugin_dir sentry_tags
        ssl_keystore_password ssl_keystore_path webui_url zk`,
    ),
    ...withType(
        wholeNumber(1, MAX_INT),
        `default_info_service_execution_context_size group_manager_execution_context_size metrics_datadog_port
        metrics_statsd_port scheduler_actions_execution_context_size storage_execution_context_size`,
    ),
    ...withType(atLeast(0), "zk_compression_threshold zk_max_node_size"),
    ...withType(
        atLeast(1),
        `metrics_datadog_transmission_interval_ms metrics_histogram_reservoir_resetting_interval_ms
        metrics_statsd_transmission_interval_ms`,
    ),
    ...withType(atLeast(2), "metrics_histogram_reservoir_highest_trackable_value"),
    ...withType(wholeNumber(0, 5), "metrics_histogram_reservoir_significant_digits"),
    ...withType(chunkCount, "metrics_histogram_reservoir_resetting_chunks"),
    ...withType(oneOf(["any", "unreserved", "reserved"], "i"), "accepted_resource_roles_default_behavior"),
    ...withType(oneOf(["off", "top"], "i"), "new_group_enforce_role"),
    ...withType(gpuBehavior, "gpu_scheduling_behavior"),
    ...withType(oneOf(["udp", "api"]), "metrics_datadog_protocol"),
    ...withType(oneOf(["curator"]), "leader_election_backend"),
    ...withType(oneOf(["zk", "mem"]), "internal_store_backend"),
    ...withType(matching(/^(file:\/|s3:\/\/[^\s/]+(?=\/))\S+$/, "file:///PATH or s3://BUCKET/PATH"), "backup_location"),
    ...withType(matching(/^(tcp|udp|ssl):\/\/\S+$/, "tcp://HOST:PORT, or the same with udp or ssl"), "logstash"),
    ...withType(matching(/^(?!-\D)[^\s"<>\\^`{|}]+$/, "a URL"), "sentry"),
    ...withType(
        matching(/^[a-z0-9]([a-z0-9_-]*[a-z0-9])?$/, "lower-case letters and digits, with - or _ between them"),
        "mesos_bridge_name",
    ),
];

export const marathonFlags: ReadonlyMap<string, SettingType> = new Map([
    ...flags,
    ...flags.filter(([, type]) => type === toggle).map(([name]) => [`disable_${name}`, toggle] as const),
]);

export const isSwitch = (name: string): boolean =>
    [toggle, plainSwitch].some((type) => type === marathonFlags.get(name));

/** The other flag of a switch that has two. */
export function oppositeFlag(name: string): string | undefined {
    if (marathonFlags.get(name) !== toggle) return undefined;
    return name.startsWith("disable_") ? name.slice("disable_".length) : `disable_${name}`;
}

/** Marathon leaves out the variables that it gives to its own tasks. */
export const isIgnoredFlag = (name: string): boolean => name.startsWith("app_");

/** Whether only other versions than 1.11 can accept a value of the right type. */
export function isRemovedValue(name: string, value: string): boolean {
    if (name === "deprecated_features") return !value.split(",").every((item) => disabledFeature.test(item.trim()));
    return name === "gpu_scheduling_behavior" && value === "undefined";
}

/** A switch takes no value: its variable is empty or missing. */
export function renderSwitches(settings: Settings): Settings {
    return Object.fromEntries(
        Object.entries(settings).flatMap(([name, value]) => {
            if (!isSwitch(name)) return [[name, value] as const];
            const flag = String(value) === "false" ? oppositeFlag(name) : name;
            return flag === undefined ? [] : [[flag, ""] as const];
        }),
    );
}
