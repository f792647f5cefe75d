/** A site's declaration with the hosts and the work that stand in files of their own. */
import { type MergedSite, mergeHostFiles } from "./hostFiles/merge";
import { checkRangeTotals } from "./hostRanges";
import { locateInWorkFiles, mergeWorkFiles } from "./workFiles";

/**
 * @param config a site's declaration, not yet checked
 * @param root the folder to which its paths refer
 */
export function mergeSiteFiles(config: unknown, root: string): MergedSite {
    const tooLarge = checkRangeTotals(config);
    const hosts = mergeHostFiles(tooLarge.length > 0 ? undefined : config, root);
    const work = mergeWorkFiles(hosts.config, root);
    return {
        config: work.config,
        issues: [...tooLarge, ...hosts.issues, ...work.issues],
        warnings: [...hosts.warnings, ...work.warnings],
        texts: new Map([...hosts.texts, ...work.texts]),
        groups: hosts.groups,
        locate: (issues) => locateInWorkFiles(hosts.locate(issues), work.files),
    };
}
