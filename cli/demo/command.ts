/** `pulumi-mesos demo`: a tour of the example site, or the report of its creation. */
import { mkdtempSync, realpathSync, rmSync } from "node:fs";
import { constants, tmpdir } from "node:os";
import { join } from "node:path";
import { gatherReport } from "../../operations/report/gatherReport";
import { prepareCloudVariables } from "../../stack/cloudVariables";
import { preparePulumi } from "../../stack/engine/run";
import { locateStack } from "../../stack/location";
import { runPreview } from "../../stack/preview/runPreview";
import { printReport } from "../reportText";
import { EXAMPLE_FILE, EXAMPLE_STACK, runEngine, useOwnBackend, useOwnHome, writeExampleProject } from "./project";
import { runTour } from "./tour";
import type { DemoOptions } from "./verb";

/** A folder that is deleted when the process ends, also by a signal. */
function makeTemporaryFolder(): string {
    const folder = realpathSync(mkdtempSync(join(tmpdir(), "pulumi-mesos-demo-")));
    process.once("exit", () => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }));
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const)
        process.once(signal, () => process.exit(128 + constants.signals[signal]));
    return folder;
}

const nextSteps = `
That was a preview: nothing was created, and no host or cloud was contacted. Next:
  see changes of this site: pulumi-mesos demo --tour
  read the site:            ${EXAMPLE_FILE}
  list its hosts and work:  pulumi-mesos plan -s ${EXAMPLE_FILE}
  begin a site of your own: pulumi-mesos init NAME
`;

async function reportCreation(folder: string, { json, markdown }: DemoOptions): Promise<number> {
    const project = join(folder, "site");
    writeExampleProject(project);
    const { env } = await preparePulumi({ cwd: project, needed: ["openstack", "command"] });
    useOwnHome(join(folder, "home"), env["PULUMI_HOME"]);
    process.stderr.write(`previewing ${EXAMPLE_FILE}\n`);
    await runEngine(project, ["stack", "init", "--no-select"]);
    const location = locateStack({ stack: EXAMPLE_STACK, cwd: project });
    Object.assign(process.env, prepareCloudVariables(location, "preview"));
    const report = await gatherReport(await runPreview({ ...location, look: "no" }), project, {
        location,
        canConnect: false,
    });
    printReport(report, { json, markdown });
    if (report.verdict === "refused") return 1;
    process.stderr.write(nextSteps);
    return 0;
}

/** Scripts read the report from a pipe, or ask for one of its formats. */
export const wantsTour = ({ tour, html, json, markdown }: DemoOptions, isTerminal: boolean): boolean =>
    tour === true || html !== undefined || (isTerminal && json === undefined && markdown === undefined);

/** @returns the exit status */
export function runDemo(options: DemoOptions): Promise<number> {
    const folder = makeTemporaryFolder();
    useOwnBackend(folder);
    return wantsTour(options, process.stdout.isTTY) ? runTour(folder, options.html) : reportCreation(folder, options);
}
