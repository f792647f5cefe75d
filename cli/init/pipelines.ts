/** The pipelines of a site's repository. docs/gitops.md describes them. */
import { existsSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { findPulumiProject, listStackFiles } from "../../clients/pulumiProject";
import { quoteForShell } from "../../common/formats/shell";
import { loadStack } from "../../site/load";
import { peekField } from "../../site/peekField";
import { findOwnProgram, inspectProgram } from "../../stack/program/inspect";
import { locateStack } from "../../stack/stackFiles";
import { exampleAnswers, type SiteAnswers } from "./answers";
import { renderGithubFiles } from "./githubWorkflows";
import { renderGitlabFiles } from "./gitlabPipeline";
import { GUIDE, POLICY_FILE, type PipelineSite } from "./pipelineSteps";

const forges = {
    github: { render: renderGithubFiles, earlierFile: ".github/workflows/preview.yml" },
    gitlab: { render: renderGitlabFiles, earlierFile: ".gitlab-ci.yml" },
};

/** By default the policies require three zones, and a new stack file names none. */
const policySettings = '{\n  "zones": "advisory"\n}\n';

/** A runner has another home folder. */
function quotePath(path: string): string {
    const home = [`${homedir()}/`, "~/"].find((prefix) => path.startsWith(prefix));
    return home === undefined ? quoteForShell(path) : `~/${quoteForShell(path.slice(home.length))}`;
}

/** @returns the declarations in the stack's file and in its program */
async function readSites(folder: string, stack: string): Promise<unknown[]> {
    const location = locateStack({ stack, cwd: folder });
    const { sites } = await inspectProgram(location);
    return [loadStack(location.file).config, ...sites.map(({ config }) => config)];
}

async function readPipelineSite(folder: string, answers: SiteAnswers | undefined): Promise<PipelineSite> {
    const project = findPulumiProject(folder);
    const stacks = project === undefined ? [] : listStackFiles(project);
    const isProgram = findOwnProgram(folder) !== undefined;
    // A new program cannot run before its packages are installed.
    const isNew = isProgram && answers !== undefined;
    const sites = isNew ? [{ ssh: answers }] : await Promise.all(stacks.map((stack) => readSites(folder, stack)));
    const keyFiles = sites.flat().map((site) => peekField(site, "ssh")?.privateKeyFile);
    const keyFile = keyFiles.find(Boolean) ?? exampleAnswers.privateKeyFile;
    return { stacks: stacks.join(" ") || "prod", keyFile: quotePath(keyFile), isProgram };
}

/**
 * @param answers of the site that was just written, if any
 * @returns texts, by their paths from the project's folder
 */
export const renderPipelines = async (
    forge: keyof typeof forges,
    folder: string,
    answers?: SiteAnswers,
): Promise<Record<string, string>> => ({
    ...forges[forge].render(await readPipelineSite(folder, answers)),
    [POLICY_FILE]: policySettings,
});

export function explainPipelines(forge: keyof typeof forges, folder: string): string {
    const { earlierFile } = forges[forge];
    const path = join(folder, earlierFile);
    const isEarlier = existsSync(path) && !readFileSync(path, "utf8").includes("pulumi-mesos ci ");
    const note = isEarlier ? `${earlierFile} was left as it is. To replace it, delete it and run this again.\n` : "";
    return `\nThe pipelines deploy the stacks listed in their STACKS variable. Protect their secrets as ${GUIDE} says.\n${note}`;
}
