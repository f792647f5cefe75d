/** The pipeline for GitLab. A merge request brings its own copy of it, so only pipelines of the default branch get secrets. */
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

const inputs = Object.entries(inputDescriptions).map(
    ([name, text]) => `  ${name}:\n    value: ""\n    description: ${text}`,
);

const renderPipeline = ({
    stacks,
    keyFile,
    isProgram,
}: PipelineSite): string => `# Checks and previews merge requests, deploys them when they are merged, and audits the site on a schedule.
# Mark all variables with secrets as protected: every branch can read the others.
# See ${GUIDE}.
workflow:
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
variables:
  STACKS: ${quote(stacks)} # deployed in this order
  POLICY: ${POLICY_OPTIONS}
  GIT_DEPTH: "0"
${inputs.join("\n")}
default:
  image: node:24-bookworm

# It runs the request's code, so it gets no secrets.
check:
  interruptible: true
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
  script:
    - npm ci${isProgram === true ? `\n    - ${TEST_COMMAND}` : ""}
    - |
      echo "For a preview, a maintainer reads the changes and then opens:"
      echo "$CI_PROJECT_URL/-/pipelines/new?ref=$CI_DEFAULT_BRANCH&var[REQUEST]=$CI_MERGE_REQUEST_IID&var[COMMIT]=\${CI_MERGE_REQUEST_SOURCE_BRANCH_SHA:-$CI_COMMIT_SHA}"
    - ${renderScript("check", 6)}

# The runner must reach the hosts. There is no cache, through which another job could plant a program.
.site:
  before_script:
    - npm ci
    - |
      copy() {
        [ -n "$1" ] || return 0
        [ -f "$1" ] || { echo "the variable for $2 must have the type File"; exit 1; }
        { cat "$1"; echo; } | install -D -m 600 /dev/stdin "$2"
      }
      copy "$SSH_KEY" ${keyFile}
      copy "$SSH_KNOWN_HOSTS" ~/.ssh/known_hosts
      copy "$CLOUDS_YAML" ~/.config/openstack/clouds.yaml

preview:
  extends: .site
  rules:
    - if: $CI_PIPELINE_SOURCE == "web" && ($REQUEST || $COMMIT)
  script:
    - ${ADMIT_COMMAND}
    - git diff --quiet HEAD^ -- package.json package-lock.json || npm ci
    - ${renderScript("preview", 6)}

deploy:
  extends: .site
  resource_group: site
  timeout: 6h
  rules:
    - if: $CI_PIPELINE_SOURCE == "push"
    - if: $CI_PIPELINE_SOURCE == "web" && $PLAN
  script:
    - ${installAge("")}
    - ${renderScript("deploy", 6)}

audit:
  extends: .site
  timeout: 6h
  rules:
    - if: $REQUEST || $COMMIT || $PLAN
      when: never
    - if: $CI_PIPELINE_SOURCE == "schedule" || $CI_PIPELINE_SOURCE == "web"
  script:
    - ${installAge("")}
    - ${renderScript("audit", 6)}
`;

export const renderGitlabFiles = (site: PipelineSite): Record<string, string> => ({
    ".gitlab-ci.yml": renderPipeline(site),
});
