/** The demo's tour: deploys the example site on simulated hosts, and previews two changes with the real engine. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { importModule } from "../../common/importModule";
import type { Block } from "../../operations/report/pageBlocks";
import { renderHtml } from "../../operations/report/renderHtml";
import { createReport, type ChangeReport } from "../../operations/report/report";
import { runPreview } from "../../stack/preview/runPreview";
import { renderText } from "../reportText";
import { refusedEdits, rollingEdits, withEdits } from "./edits";
import { EXAMPLE_FILE, EXAMPLE_STACK, runEngine, useOwnHome, writeSimulatedProject } from "./project";
import { describeChange, describeRefusal, describeSite } from "./story";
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
