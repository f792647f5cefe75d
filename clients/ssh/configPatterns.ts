/** Finds the hosts that the user's SSH configuration cannot tell apart, so that ssh is asked about only one of them. */
import { wildcardPattern } from "../../common/formats/pattern";

/** The same text for hosts whose proxy is the same; undefined if ssh must be asked about this very host. */
export type Classifier = (address: string) => string | undefined;

/** With these, more than the patterns in the files decides: a command, the name service, or files that are chosen by host. */
const UNPREDICTABLE = /^\s*(match\b.*\bexec\b|canonicalizehostname[\s="]+(yes|true|always))/im;
const INCLUDE_BY_HOST = /^\s*include\b.*%/im;

/** @param config the text of all files that ssh reads */
export function createClassifier(config: string): Classifier {
    if (INCLUDE_BY_HOST.test(config)) return () => undefined;
    if (!/^\s*"?proxy(jump|command)\b/im.test(config)) return () => "";
    const matchesReplacedNames = /^\s*hostname\b.*%/im.test(config) && /^\s*match\b.*\bhost\b/im.test(config);
    if (UNPREDICTABLE.test(config) || matchesReplacedNames) return () => undefined;
    // A word that is no pattern only makes more classes. `Match` ignores case, and `Host` does not.
    const lines = config.match(/^\s*"?(host|hostname|match)\b.*/gim) ?? [];
    const words = new Set(lines.flatMap((line) => `${line} ${line.toLowerCase()}`.split(/[\s,="'!]+/)));
    const patterns = [...words].filter((word) => /[*?]/.test(word)).map(wildcardPattern);
    return (address) => {
        if (words.has(address) || address !== address.toLowerCase()) return undefined;
        return patterns.map((pattern) => Number(pattern.test(address))).join("");
    };
}
