/** The workflows for GitHub. */
import { quote } from "./files";
import {
    ADMIT_COMMAND,
    GUIDE,
    inputDescriptions,
    installAge,
    type PipelineSite,
    POLICY_OPTIONS,
    renderScript,
    TEST_COMMAND,
} from "./pipelineSteps";

const installation = `      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 24
      - run: npm ci`;

/** A file of its own: as a skipped job of the other workflow, the check would count as passed. */
const renderCheck = ({
    stacks,
    isProgram,
}: PipelineSite): string => `# Checks every pull request. It runs the request's code, so it gets no secrets.
name: site-check
on:
  pull_request:
  merge_group:

permissions:
  contents: read
env:
  STACKS: ${quote(stacks)}
jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
${installation}${isProgram === true ? `\n      - run: ${TEST_COMMAND}` : ""}
      - name: Check
        run: ${renderScript("check", 10)}
`;

/** GitHub passes no secret that is not listed. Those of other backends stay empty. */
const backendSecrets = [
    "PULUMI_BACKEND_URL",
    "PULUMI_CONFIG_PASSPHRASE",
    "PULUMI_ACCESS_TOKEN",
    "AWS_ACCESS_KEY_ID",
    "AWS_SECRET_ACCESS_KEY",
    "AWS_REGION",
    "GOOGLE_CREDENTIALS",
    "AZURE_STORAGE_ACCOUNT",
    "AZURE_STORAGE_KEY",
];

const renderSecrets = (names: readonly string[]): string =>
    names.map((name) => `          ${name}: \${{ secrets.${name} }}`).join("\n");

const tokenEnv = `        env:
          GITHUB_TOKEN: \${{ github.token }}`;

const renderStep = (name: "preview" | "deploy" | "audit"): string => `${tokenEnv}
${renderSecrets(backendSecrets)}
        run: ${renderScript(name, 10)}`;

const renderJobStart = ({ keyFile }: PipelineSite): string => `    environment: site
    runs-on: ubuntu-24.04 # must reach the hosts, and be discarded after the job
    steps:
${installation}
      - uses: actions/cache@v6
        with:
          path: ~/.cache/pulumi-mesos
          key: pulumi-mesos-\${{ runner.os }}-\${{ hashFiles('package-lock.json') }}
      - name: Write credentials
        env:
${renderSecrets(["SSH_KEY", "SSH_KNOWN_HOSTS", "CLOUDS_YAML"])}
        run: |
          write() { [ -z "$1" ] || printf '%s\\n' "$1" | install -D -m 600 /dev/stdin "$2"; }
          write "$SSH_KEY" ${keyFile}
          write "$SSH_KNOWN_HOSTS" ~/.ssh/known_hosts
          write "$CLOUDS_YAML" ~/.config/openstack/clouds.yaml`;

const inputs = Object.entries(inputDescriptions).map(
    ([name, text]) => `      ${name}:\n        description: ${name}. ${text}`,
);

const renderLoop = (
    site: PipelineSite,
): string => `# Previews pull requests, deploys them when they are merged, and audits the site every night.
# Keep all secrets in the environment "site", and limit it to the default branch: every branch can read
# the secrets of the repository. See ${GUIDE}.
name: site
on:
  pull_request_target: # runs this file and the installation of the default branch
  push:
    branches: ["**"]
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:
    inputs:
${inputs.join("\n")}
permissions:
  contents: read
  pull-requests: write
env:
  STACKS: ${quote(site.stacks)} # deployed in this order
  POLICY: ${POLICY_OPTIONS}
  REQUEST: \${{ inputs.REQUEST || github.event.pull_request.number }}
  COMMIT: \${{ inputs.COMMIT || github.event.pull_request.head.sha }}
  PLAN: \${{ inputs.PLAN }}
jobs:
  preview:
    if: >-
      inputs.REQUEST || inputs.COMMIT ||
      (github.event.pull_request.head.repo.full_name == github.repository &&
      github.base_ref == github.event.repository.default_branch)
    concurrency:
      group: site-preview-\${{ inputs.REQUEST || github.event.pull_request.number }}
      cancel-in-progress: true
${renderJobStart(site)}
      - name: Admit the request
        id: admit
${tokenEnv}
        run: ${ADMIT_COMMAND}
      - if: steps.admit.outputs.merged
        run: git diff --quiet HEAD^ -- package.json package-lock.json || npm ci
      - name: Preview
        if: steps.admit.outputs.merged
${renderStep("preview")}
  deploy:
    if: (github.event_name == 'push' || inputs.PLAN) && github.ref_name == github.event.repository.default_branch
    concurrency:
      group: site-deploy
      cancel-in-progress: false
      queue: max # remove this line if your GitHub Enterprise Server does not know it
${renderJobStart(site)}
      - run: ${installAge("sudo ")}
      - name: Deploy
${renderStep("deploy")}
  audit:
    if: >-
      github.event_name == 'schedule' ||
      (github.event_name == 'workflow_dispatch' && !inputs.REQUEST && !inputs.COMMIT && !inputs.PLAN)
${renderJobStart(site)}
      - run: ${installAge("sudo ")}
      - name: Audit
${renderStep("audit")}
`;

export const renderGithubFiles = (site: PipelineSite): Record<string, string> => ({
    ".github/workflows/site-check.yml": renderCheck(site),
    ".github/workflows/site.yml": renderLoop(site),
});
