/** Metrics of Mesos, ZooKeeper and Marathon in the text format of Prometheus. */
import { parseAnswer } from "../../clients/answer";
import type { DiscoveryReport } from "../../clients/discoveryReport";
import { appsSchema } from "../../clients/marathon/answers";
import { summarizeApp } from "../../clients/marathon/status";
import { parseRoles } from "../../clients/mesos/state";
import { formatSample } from "../service/prometheus";

/** The current value of a metric. */
export interface Sample {
    /** `[a-zA-Z_][a-zA-Z0-9_]*` */
    readonly name: string;
    readonly value: number;
    readonly labels?: Readonly<Record<string, string>>;
}

/** "registrar/log/recovered" becomes "registrar_log_recovered"; a leading digit gets a "_" before it. */
export const metricName = (text: string): string =>
    text.replace(/[^a-zA-Z0-9_]+/g, "_").replace(/^(?=[^a-zA-Z_])/, "_");

/** Formats samples as `text/plain; version=0.0.4`, which requires that samples of the same name are together. */
export const formatSamples = (samples: readonly Sample[]): string =>
    [...samples]
        .sort((a, b) => Number(a.name > b.name) - Number(a.name < b.name))
        .map((sample) => `${formatSample(sample.name, sample)}\n`)
        .join("");

/** Samples `mesos_…` from `/metrics/snapshot` of a master or an agent. */
export function mesosSamples(snapshot: unknown): Sample[] {
    if (typeof snapshot !== "object" || snapshot === null) throw new Error("the answer has no metrics");
    return Object.entries(snapshot).flatMap(([name, value]) =>
        typeof value === "number" ? [{ name: `mesos_${metricName(name)}`, value }] : [],
    );
}

/** The CPUs that tasks hold, from the leader's `/roles`. Its metrics have them only for roles with a quota. */
export const roleSamples = (answer: unknown): Sample[] =>
    parseRoles(answer).map(({ name, allocated }) => ({
        name: "mesos_role_cpus",
        value: allocated?.["cpus"] ?? 0,
        labels: { role: name },
    }));

/** Samples `zookeeper_…` from the answer to `mntr`. The role in the ensemble is the label of `zookeeper_role`. */
export function zookeeperSamples(mntr: string): Sample[] {
    const values = new Map(
        Array.from(mntr.matchAll(/^zk_(\w+)\t(.*)$/gm), ([, name = "", value = ""]) => [name, value]),
    );
    const role = values.get("server_state");
    // A member without a quorum answers with a message.
    if (role === undefined) throw new Error(mntr.trim().split("\n")[0] || "the answer is empty");
    const samples: Sample[] = [{ name: "zookeeper_role", value: 1, labels: { role } }];
    for (const [name, text] of values)
        if (text !== "" && !Number.isNaN(Number(text)))
            samples.push({ name: `zookeeper_${metricName(name)}`, value: Number(text) });
    return samples;
}

/** Requested, running and serving tasks of each app, from Marathon's answer to `GET /v2/apps?embed=apps.counts`. */
export function appSamples(answer: unknown): Sample[] {
    return parseAnswer(appsSchema, answer, "Marathon's apps").apps.flatMap((app) => {
        const labels = { app: app.id };
        const { instances, running, healthy } = summarizeApp(app);
        return [
            { name: "marathon_app_instances", value: instances, labels },
            { name: "marathon_app_tasks_running", value: running, labels },
            { name: "marathon_app_tasks_serving", value: healthy, labels },
        ];
    });
}

/** Samples from the report of a load balancer or a name server. */
export function discoverySamples(report: DiscoveryReport | undefined): Sample[] {
    if (report === undefined) return [];
    const { isOutdated, ageSec, responses = [] } = report;
    return [
        { name: "discovery_outdated", value: Number(isOutdated) },
        ...(ageSec === undefined ? [] : [{ name: "discovery_age_seconds", value: ageSec }]),
        ...responses.flatMap(({ app, total, errors }) => [
            { name: "balancer_responses_last_minute", value: total, labels: { app } },
            { name: "balancer_errors_last_minute", value: errors, labels: { app } },
        ]),
    ];
}
