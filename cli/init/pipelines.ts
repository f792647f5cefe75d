/** The pipelines of a site's repository. docs/gitops.md describes them. */
import { existsSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { findPulumiProject, listStackFiles, stackFileOf } from "../../clients/pulumiProject";
import { quoteForShell } from "../../common/formats/shell";
import { asObject, asString } from "../../common/json";
import { loadStack } from "../../site/load";
import { exampleAnswers } from "./answers";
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

function readPipelineSite(folder: string): PipelineSite {
    const project = findPulumiProject(folder);
    const stacks = project === undefined ? [] : listStackFiles(project);
    const logins = stacks.map((stack) =>
        asObject(project && asObject(loadStack(stackFileOf(project, stack)).config)["ssh"]),
    );
    const keyFile = logins.map((ssh) => asString(ssh["privateKeyFile"])).find(Boolean);
    return { stacks: stacks.join(" ") || "prod", keyFile: quotePath(keyFile ?? exampleAnswers.privateKeyFile) };
}

/** @returns texts, by their paths from the project's folder */
export const renderPipelines = (forge: keyof typeof forges, folder: string): Record<string, string> => ({
    ...forges[forge].render(readPipelineSite(folder)),
    [POLICY_FILE]: policySettings,
});

export function explainPipelines(forge: keyof typeof forges, folder: string): string {
    const { earlierFile } = forges[forge];
    const path = join(folder, earlierFile);
    const isEarlier = existsSync(path) && !readFileSync(path, "utf8").includes("pulumi-mesos ci ");
    const note = isEarlier ? `${earlierFile} was left as it is. To replace it, delete it and run this again.\n` : "";
    return `\nThe pipelines deploy the stacks that their STACKS lists. Protect their secrets as ${GUIDE} says.\n${note}`;
}
