/** The demo's tour: deploys the example site on simulated hosts, and previews two changes with the real engine. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { UserError } from "../../common/errors";
import { groupBy } from "../../common/groupBy";
import { importModule } from "../../common/importModule";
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
import { renderHtml } from "../../operations/report/renderHtml";
import { type ChangeReport, createReport } from "../../operations/report/report";
import { renderReportPage } from "../../operations/report/reportPage";
import { formatIssues, planSiteWork } from "../../site";
import { planStackFile } from "../../stack/location";
import { runPreview } from "../../stack/preview/runPreview";
import { renderText } from "../reportText";
import { refusedEdits, rollingEdits, withEdits } from "./edits";
import { EXAMPLE_FILE, EXAMPLE_STACK, runEngine, STACK_FILE, useOwnHome, writeSimulatedProject } from "./project";
import "../../workloads";

async function findDefaultPage(): Promise<string> {
    const { cacheDir } = await importModule<{ cacheDir: () => string }>("toolchain/places.mjs");
    mkdirSync(cacheDir(), { recursive: true });
    return join(cacheDir(), "demo.html");
}

const describeNextSteps = (
    page: string,
): string => `The previews were real and the hosts simulated: nothing was created, and no host or cloud was contacted. Next:
  see this in a browser:    ${pathToFileURL(page).href}
  read the site:            ${EXAMPLE_FILE}
  begin a site of your own: pulumi-mesos init NAME
`;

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

const describeChange = (diff: readonly string[], report: ChangeReport): Block[] => [
    heading(2, "2. A change, before it happens"),
    paragraph("The site is now deployed, on simulated hosts. A pull request changes these values:"),
    codeBlock(diff, "diff"),
    // Drift and the example's own warnings are not about this change.
    ...renderReportPage({ ...report, unseen: [], warnings: [] }).map((block) =>
        block.kind === "heading" ? { ...block, level: 3 } : block,
    ),
];

const describeRefusal = (diff: readonly string[], { errors }: Pick<ChangeReport, "errors">): Block[] => [
    heading(2, "3. A change that is refused"),
    paragraph("Another pull request would remove two of the three masters at once:"),
    codeBlock(diff, "diff"),
    ...errors.map((error) => codeBlock(error.split("\n"))),
];

/**
 * @param folder a temporary one, with the backend
 * @returns the exit status
 */
export async function runTour(folder: string, html: string | undefined): Promise<number> {
    const parts: Block[] = [];
    const show = (part: readonly Block[]): void => {
        parts.push(...part);
        process.stdout.write(`${renderText(part)}\n`);
    };
    show(describeSite());
    const project = join(folder, "site");
    writeSimulatedProject(project);
    useOwnHome(join(folder, "home"));
    process.env["PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION"] = "true";
    await runEngine(project, ["stack", "init"]);
    process.stderr.write("deploying it on simulated hosts …\n\n");
    await runEngine(project, ["up", "--yes", "--skip-preview", "--suppress-outputs"]);
    const preview = async (): Promise<ChangeReport> =>
        createReport(await runPreview({ stack: EXAMPLE_STACK, folder: project, look: "no", isQuiet: true }));
    const change = await withEdits(project, rollingEdits, preview);
    show(describeChange(change.diff, change.result));
    const refusal = await withEdits(project, refusedEdits, preview);
    show(describeRefusal(refusal.diff, refusal.result));
    const page = html ?? (await findDefaultPage());
    writeFileSync(page, renderHtml("pulumi-mesos demo", parts));
    if (change.result.verdict === "refused") return 1;
    process.stderr.write(describeNextSteps(page));
    return 0;
}
