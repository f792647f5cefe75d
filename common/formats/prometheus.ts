import { escapePattern } from "./pattern";

/** Escapes the value of a label in Prometheus' text format. */
export const escapeLabel = (text: string): string => text.replace(/[\\"]/g, "\\$&").replaceAll("\n", "\\n");

/** A quoted pattern for PromQL's `=~` and `!~` that matches exactly these values. */
export const matchAny = (values: readonly string[]): string => `"${escapeLabel(values.map(escapePattern).join("|"))}"`;
