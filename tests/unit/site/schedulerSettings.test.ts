import { checkMarathonFlags, readFlags } from "../../../lab/marathon/flags";
import { changed, faultsOf, planOf, textOf, type Tree, warningsOf } from "./sites";

const site = (kind: string, fields: object): Tree =>
    changed({ frameworks: { [kind]: { roles: ["r"] } }, [kind]: { members: ["bm1"], ...fields } });

function variablesOf(kind: string, settings: object): Record<string, string> {
    const text = textOf(planOf(site(kind, { settings })).schedulers[0]?.members ?? [], `/etc/${kind}/${kind}.env`);
    return Object.fromEntries(
        [...text.matchAll(/^(\w+)=["']?(.*?)["']?$/gm)].map(([, name = "", value = ""]) => [name, value]),
    );
}

const startStandIn = (env: NodeJS.ProcessEnv): void => checkMarathonFlags(readFlags("MARATHON_", [], env));

test.each([
    [{ metrics_prometheus: true }, { MARATHON_METRICS_PROMETHEUS: "" }],
    [{ metrics_prometheus: "" }, { MARATHON_METRICS_PROMETHEUS: "" }],
    [{ http_compression: false }, { MARATHON_DISABLE_HTTP_COMPRESSION: "" }],
    [{ http_compression: "false" }, { MARATHON_DISABLE_HTTP_COMPRESSION: "" }],
    [{ disable_store_cache: true }, { MARATHON_DISABLE_STORE_CACHE: "" }],
    [{ disable_store_cache: false }, { MARATHON_STORE_CACHE: "" }],
    [{ leader_proxy_ssl_ignore_hostname: false }, {}],
    [{ http_realm: true }, { MARATHON_HTTP_REALM: "true" }],
])("Marathon gets %j as %j", (settings, added) => {
    const variables = variablesOf("marathon", settings);
    expect(variables).toEqual({ ...variablesOf("marathon", {}), ...added });
    expect(() => startStandIn(variables)).not.toThrow();
});

test("the stand-in exits where Marathon does", () => {
    expect(() => startStandIn({ MARATHON_HA: "true" })).toThrow("--ha takes no value");
    expect(() => startStandIn({ MARATHON_COLOUR: "red" })).toThrow("--colour is not a flag");
    expect(() => startStandIn({ MARATHON_ZK_TIMEOUT: "5s" })).toThrow("--zk_timeout takes a whole number");
});

test("Metronome's switches keep their values", () => {
    expect(variablesOf("metronome", { statsd_enabled: false })).toMatchObject({ METRONOME_STATSD_ENABLED: "false" });
});

test.each([
    ["marathon", { max_app: 5 }, "FLAG_UNKNOWN", 'did you mean "max_apps"?'],
    ["marathon", { task_launch_timeout: "10min" }, "FLAG_VALUE", "600000"],
    ["marathon", { draining_seconds: "2m" }, "FLAG_VALUE", "120"],
    ["marathon", { ha: "yes" }, "FLAG_VALUE", undefined],
    ["marathon", { webui_url: "" }, "FLAG_VALUE", undefined],
    ["marathon", { disable_ha: true, ha: true }, "FLAG_VALUE", "remove it"],
    ["marathon", { max_running_deployments: 500 }, "FLAG_VALUE", "marathon.settings.group_versions_cache_size: 1001"],
    ["marathon", { mesos_authentication_secret: "x" }, "FLAG_OWNED", "remove it: credentials are generated"],
    ["metronome", { plugin_dir: "/plugins" }, "FLAG_VALUE", "set both, or neither"],
    ["metronome", { scheduler_task_launch_timeout: "1800s" }, "FLAG_VALUE", "1800000"],
    ["metronome", { features_enable: "secrets,gpus" }, "FLAG_VALUE", undefined],
])("%s would not start with %j", (kind, settings, code, fix) => {
    const faults = faultsOf(site(kind, { settings })).map((fault) => [fault.code, fault.path, fault.fix]);
    expect(faults).toEqual([[code, `${kind}.settings.${Object.keys(settings)[0] ?? ""}`, fix]]);
});

test("a misspelt feature is refused", () => {
    expect(faultsOf(site("marathon", { features: ["vips", "secret"] }))).toMatchObject([
        { path: "marathon.features[1]", fix: 'did you mean "secrets"?' },
    ]);
});

test.each([
    ["marathon", { revive_offers_repetitions: 3 }, "1.11 does not support"],
    ["marathon", { deprecated_features: "text_plain_tasks" }, "1.11 does not support"],
    ["marathon", { app_info_module_execution_context_size: 2 }, "ignores"],
    ["metronome", { history_cont: 5 }, "ignores"],
    ["metronome", { mesos_failover_timeout: "7d" }, "not as days"],
])("some %s starts with %j, which gets a warning", (kind, settings, message) => {
    const tree = site(kind, { settings });
    expect(faultsOf(tree)).toEqual([]);
    expect(warningsOf(tree).find(({ path }) => path.includes("settings"))?.message).toContain(message);
});

test("an unknown flag is refused for an image, unless it has a program of its own", () => {
    const image = { source: "mesosphere/marathon:v1.11.24", sha256: "9b1c4e7a".repeat(8) };
    const fields = { image, settings: { colour: "red" } };
    expect(faultsOf(site("marathon", fields))).toMatchObject([{ code: "FLAG_UNKNOWN" }]);
    expect(faultsOf(site("marathon", { ...fields, program: "/opt/pulumi-mesos/marathon/bin/fork" }))).toEqual([]);
});

test.each([
    ["/srv/metronome-0.6.33-b28106a.tgz", true],
    ["/srv/metronome-0.6.44.tgz", true],
    ["/srv/metronome-0.6.70.tgz", false],
    ["https://10.0.6.33/metronome.tgz", false],
])("%s gets threads for the runs that a new leader takes over: %s", (source, hasThreads) => {
    const [scheduler] = planOf(site("metronome", { tarball: { source, sha256: "9b1c4e7a".repeat(8) } })).schedulers;
    expect(textOf(scheduler?.members ?? [], "/etc/metronome/metronome.env").includes("parallelism-min=256")).toBe(
        hasThreads,
    );
});
