/** `marathon.handOver` takes effect with the next `up`, so an app that leaves in the same edit would be deleted. */
import { type Issue, makeIssue } from "../../../common/issue";
import { suggestName } from "../../../common/nearest";
import { formatPath } from "../../fieldPath";
import type { CheckedItem } from "../../plan/workItems";
import type { SiteConfig } from "../../schema";

export function checkHandOver({ marathon }: SiteConfig, items: readonly CheckedItem[]): Issue[] {
    const ids = items.map(({ definition }) => definition.id);
    return (marathon?.handOver ?? []).flatMap((id, index) =>
        ids.includes(id)
            ? []
            : makeIssue(
                  "HAND_OVER_UNKNOWN",
                  formatPath(["marathon", "handOver", index]),
                  "is not a declared app or pod",
                  {
                      value: id,
                      fix:
                          suggestName(id, ids) ??
                          "keep the app's or pod's file or resource until up has run once with this entry, or the app or pod would be deleted; then remove both the definition and this entry",
                  },
              ),
    );
}
