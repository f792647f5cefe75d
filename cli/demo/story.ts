/** The three parts of the demo. */
import { UserError } from "../../common/errors";
import { groupBy } from "../../common/groupBy";
import { PROJECT_DIR } from "../../common/project";
import { formatNames, toGiB } from "../../common/wording";
import {
    type Block,
    codeBlock,
    codeSpans,
    heading,
    listItem,
    paragraph,
    strong,
    tableBlock,
} from "../../operations/report/pageBlocks";
import type { ChangeReport } from "../../operations/report/report";
import { renderReportPage } from "../../operations/report/reportPage";
import { formatIssues, planSiteWork } from "../../site";
import { planStackFile } from "../../stack/location";
import { EXAMPLE_FILE, STACK_FILE } from "./project";

/** @throws {UserError} when the example was edited, and has errors */
export function describeSite(): Block[] {
    const { stack, result } = planStackFile(EXAMPLE_FILE, PROJECT_DIR);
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
    return [
        heading(2, "1. The site"),
        paragraph("One stack file, ", codeSpans(STACK_FILE), ", declares the cluster ", strong(plan.cluster), ":"),
        ...facts.map(([title, names]) => listItem(strong(title), `: ${names.join(", ")}`)),
        tableBlock(["pool", "hosts", "an agent offers"], pools),
    ];
}

export const describeChange = (diff: readonly string[], report: ChangeReport): Block[] => [
    heading(2, "2. A change, before it happens"),
    paragraph("The site is now deployed, on simulated hosts. A pull request changes these values:"),
    codeBlock(diff, "diff"),
    // Drift and the example's own warnings are not about this change.
    ...renderReportPage({ ...report, unseen: [], warnings: [] }).map((block) =>
        block.kind === "heading" ? { ...block, level: 3 } : block,
    ),
];

export const describeRefusal = (diff: readonly string[], { errors }: Pick<ChangeReport, "errors">): Block[] => [
    heading(2, "3. A change that is refused"),
    paragraph("Another one would remove two of the three masters at once:"),
    codeBlock(diff, "diff"),
    ...errors.map((error) => codeBlock(error.split("\n"))),
];
