/** The three parts of the demo, in Markdown. */
import { UserError } from "../../common/errors";
import { groupBy } from "../../common/groupBy";
import { PROJECT_DIR } from "../../common/project";
import { formatNames, toGiB } from "../../common/wording";
import { markdown, renderCode, renderTable } from "../../operations/report/markdownText";
import { renderMarkdown } from "../../operations/report/renderMarkdown";
import type { Report } from "../../operations/report/report";
import { formatIssues, planSiteWork } from "../../site";
import { planStackFile } from "../../stack/location";
import { EXAMPLE_FILE, STACK_FILE } from "./project";

const joinBlocks = (...blocks: readonly string[]): string => `${blocks.join("\n\n")}\n`;
const renderDiff = (lines: readonly string[]): string => renderCode(lines, "diff").source;

/** @throws {UserError} when the example was edited, and has errors */
export function describeSite(): string {
    const { stack, result } = planStackFile(EXAMPLE_FILE, undefined, PROJECT_DIR);
    if ("issues" in result) throw new UserError(formatIssues(stack.locate(result.issues, EXAMPLE_FILE)));
    const { site, plan } = result;
    const planned = planSiteWork(site, plan, PROJECT_DIR, stack.values);
    if ("issues" in planned) throw new UserError(formatIssues(stack.locate(planned.issues, EXAMPLE_FILE)));
    const { apps, jobs } = planned.work.summary;
    const kinds = groupBy(Object.keys(site.hosts), (key) =>
        site.hosts[key]?.kind === "openstack" ? "OpenStack" : "Bare metal",
    );
    const facts: (readonly [string, readonly string[]])[] = [
        ...kinds,
        ["ZooKeeper", [formatNames(Object.keys(site.zookeeper.members ?? {}))]],
        ["Mesos masters", site.masters.members ?? []],
        ["Apps", apps.map(({ id }) => id)],
        ["Jobs", jobs.map(({ id }) => id)],
        ["Workloads", Object.keys(site.workloads)],
    ];
    const pools = Object.entries(site.pools).map(([name, { hosts, resources }]) => [
        name,
        hosts.join(", "),
        `${resources.cpus} CPUs, ${toGiB(resources.memMiB)} GiB`,
    ]);
    return joinBlocks(
        "## 1. The site",
        `One stack file, \`${STACK_FILE}\`, declares the cluster **${plan.cluster}**:`,
        facts.map(([title, names]) => markdown`- **${title}**: ${names.join(", ")}`.source).join("\n"),
        renderTable(["pool", "hosts", "an agent offers"], pools).source,
    );
}

export function describeChange(diff: readonly string[], report: Report): string {
    // Drift and the example's own warnings are not about this change.
    const page = renderMarkdown({ ...report, unseen: [], warnings: [] });
    return joinBlocks(
        "## 2. A change, before it happens",
        "The site is now deployed, on simulated hosts. A pull request changes these values:",
        renderDiff(diff),
        page.replace(/^## /m, "### "),
    );
}

export const describeRefusal = (diff: readonly string[], { errors }: Pick<Report, "errors">): string =>
    joinBlocks(
        "## 3. A change that is refused",
        "Another one would remove two of the three masters at once:",
        renderDiff(diff),
        ...errors.map((error) => renderCode(error.split("\n")).source),
    );
