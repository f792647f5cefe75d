/** Lines about resources. */
import { groupBy } from "../../common/groupBy";
import { sortNames } from "../../common/wording";

export interface LineGroup {
    /** All resources to which the same lines apply. */
    readonly names: readonly string[];
    readonly lines: readonly string[];
}

/** Resources without lines are left out. */
export function groupByLines(
    resources: readonly { readonly name: string; readonly lines: readonly string[] }[],
): LineGroup[] {
    const withLines = resources.filter(({ lines }) => lines.length > 0);
    return Array.from(groupBy(withLines, ({ lines }) => JSON.stringify(lines)).values(), (group) => ({
        names: sortNames(group.map(({ name }) => name)),
        lines: group[0].lines,
    }));
}
