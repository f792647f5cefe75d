/** Escapes the value of a label in Prometheus' text format. */
export const escapeLabel = (text: string): string => text.replace(/[\\"]/g, "\\$&").replaceAll("\n", "\\n");
