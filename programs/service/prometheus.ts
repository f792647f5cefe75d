/** Prometheus' text format, version 0.0.4. */
import { escapeLabel } from "../../common/formats/prometheus";

export interface Sample {
    readonly value: number;
    readonly labels?: Readonly<Record<string, string>>;
    /** Follows the metric's name: `_sum` and `_count` of a summary. */
    readonly suffix?: string;
}

export interface Metric {
    readonly type: "gauge" | "counter" | "summary";
    readonly name: string;
    readonly help: string;
    readonly samples: readonly Sample[];
}

/** @param value undefined for a metric that is to be omitted */
export function createMetric(
    type: Metric["type"],
    name: string,
    help: string,
    value: number | boolean | readonly Sample[] | undefined,
): Metric {
    const samples = typeof value === "object" ? value : [{ value: Number(value) }];
    return { type, name, help, samples: value === undefined ? [] : samples };
}

export function formatSample(name: string, { value, labels = {}, suffix = "" }: Sample): string {
    const pairs = Object.entries(labels).map(([label, text]) => `${label}="${escapeLabel(text)}"`);
    return `${name}${suffix}${pairs.length === 0 ? "" : `{${pairs.join(",")}}`} ${value}`;
}

/**
 * Leaves out metrics without samples.
 * @param prefix of all names
 */
export function formatMetrics(prefix: string, metrics: readonly Metric[]): string {
    const lines = metrics
        .filter(({ samples }) => samples.length > 0)
        .flatMap(({ name, type, help, samples }) => [
            `# HELP ${prefix}${name} ${help}`,
            `# TYPE ${prefix}${name} ${type}`,
            ...samples.map((sample) => formatSample(`${prefix}${name}`, sample)),
        ]);
    return `${lines.join("\n")}\n`;
}
