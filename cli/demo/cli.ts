/** `pulumi-mesos demo`: deploys the example site on simulated hosts, and previews two changes with the real engine. */
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { constants, tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { UserError } from "../../common/errors";
import { preparePulumi, previewEnv } from "../engine/run";
import { importModule, importSteps } from "../importModule";
import { renderHtml } from "../report/renderHtml";
import { renderText } from "../report/renderText";
import { createReport, type Report } from "../report/report";
import { runPreview } from "../report/runPreview";
import { refusedEdits, rollingEdits, withEdits } from "./edits";
import { EXAMPLE_FILE, EXAMPLE_STACK, useOwnBackend, useOwnHome, writeExampleProject } from "./project";
import { describeChange, describeRefusal, describeSite } from "./story";
import type { DemoOptions } from "./verb";
import "../../workloads";

/** A folder that is deleted when the process ends, also by a signal. */
function makeTemporaryFolder(): string {
    const folder = realpathSync(mkdtempSync(join(tmpdir(), "pulumi-mesos-demo-")));
    process.once("exit", () => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }));
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const)
        process.once(signal, () => process.exit(128 + constants.signals[signal]));
    return folder;
}

async function deploySite(project: string): Promise<void> {
    const engine = await preparePulumi({ cwd: project, needed: [] });
    // As in a preview, the state need not be written at every step.
    const env = { ...engine.env, ...previewEnv(["preview"]) };
    const { run } = await importSteps();
    for (const command of [
        ["stack", "init", EXAMPLE_STACK],
        ["up", "--yes", "--skip-preview", "--suppress-outputs"],
    ]) {
        const { code, stdout, stderr } = await run(engine.pulumi, ["-C", project, ...command, "--non-interactive"], {
            env,
            allowFailure: true,
        });
        if (code !== 0) throw new UserError(`cannot deploy the example site\n${stdout.slice(-2000)}${stderr.trim()}`);
    }
}

function write(file: string, text: string): void {
    if (file === "-") process.stdout.write(text);
    else writeFileSync(file, text, { mode: 0o600 });
}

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

/** @returns the exit status */
export async function runDemo({ json, markdown, html }: DemoOptions): Promise<number> {
    const parts: string[] = [];
    const show = (part: string): void => {
        parts.push(part);
        if (markdown === undefined && json !== "-") process.stdout.write(`${renderText(part)}\n`);
    };
    show(describeSite());
    const folder = makeTemporaryFolder();
    const project = join(folder, "site");
    writeExampleProject(project);
    useOwnBackend(folder);
    useOwnHome(join(folder, "home"));
    process.stderr.write("deploying it on simulated hosts …\n\n");
    await deploySite(project);
    const preview = async (): Promise<Report> =>
        createReport(await runPreview({ stack: EXAMPLE_STACK, folder: project, look: "no", isQuiet: true }));
    const change = await withEdits(project, rollingEdits, preview);
    show(describeChange(change.diff, change.result));
    const refusal = await withEdits(project, refusedEdits, preview);
    show(describeRefusal(refusal.diff, refusal.result));
    if (json !== undefined) write(json, `${JSON.stringify(change.result, undefined, 2)}\n`);
    if (markdown !== undefined) write(markdown, parts.join("\n"));
    const page = html ?? (await findDefaultPage());
    writeFileSync(page, renderHtml("pulumi-mesos demo", parts.join("\n")));
    if (change.result.verdict === "refused") return 1;
    process.stderr.write(describeNextSteps(page));
    return 0;
}
