/** What the pipelines of GitHub and GitLab share. */
import { PACKAGE } from "../../stack/projectFile";

export interface PipelineSite {
    /** Separated by spaces. */
    readonly stacks: string;
    /** Where the stacks expect their key for SSH, as a word for a shell. */
    readonly keyFile: string;
    /** The site is a program, whose types and tests the check runs first. @default false */
    readonly isProgram?: boolean;
}

export const GUIDE = `${PACKAGE}/docs/gitops.md`;
export const POLICY_FILE = "site-policy.json";
export const POLICY_OPTIONS = `--policy-pack ${PACKAGE}/policy --policy-pack-config ${POLICY_FILE}`;

/** Goes on after a stack has failed. */
const forAllStacks = (command: string): string[] => [
    "status=0",
    "for stack in $STACKS; do",
    `  npx pulumi-mesos ${command} || status=$?`,
    "done",
    'exit "$status"',
];

const request = '--request "$REQUEST" --commit "$COMMIT"';

export const ADMIT_COMMAND = `npx pulumi-mesos ci admit ${request} $STACKS`;

export const TEST_COMMAND = "npm run test --if-present";

const scripts = {
    check: forAllStacks('check -s "$stack"'),
    preview: forAllStacks(`ci preview -s "$stack" ${request} $POLICY`),
    deploy: [
        "for stack in $STACKS; do",
        '  npx pulumi-mesos ci deploy -s "$stack" --accept "$PLAN" $POLICY || exit',
        "done",
    ],
    audit: forAllStacks('ci audit -s "$stack" --renew $POLICY'),
};

/** As a block of YAML. */
export const renderScript = (name: keyof typeof scripts, indentation: number): string =>
    ["|", ...scripts[name]].join(`\n${" ".repeat(indentation)}`);

export const inputDescriptions = {
    REQUEST: "The number of the request whose preview you approve",
    COMMIT: "The full id of the commit that you have reviewed, to approve its preview",
    PLAN: "The ids of plans to deploy even though no request shows them",
};

/** The backup of the state needs it. Without it, the deployment still runs, and reports that. */
export const installAge = (sudo: string): string =>
    `command -v age || (${sudo}apt-get update && ${sudo}apt-get install -y age) || true`;
