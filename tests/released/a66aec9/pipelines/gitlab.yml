# Previews the stacks for every merge request and comments what merging would change. It changes nothing.
# Set under Settings, CI/CD, Variables:
#   PULUMI_MESOS_STACKS         the stacks, for example prod test; without it, this job does not run
#   PULUMI_BACKEND_URL          masked; where the state is; read access is sufficient
#   PULUMI_CONFIG_PASSPHRASE    masked; the stacks' passphrase; not for Pulumi Cloud
#   and the backend's credentials, masked: PULUMI_ACCESS_TOKEN, or those of AWS, Google or Azure
#   GITLAB_TOKEN                masked; a project access token with the scope api, for the comment
workflow:
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
preview:
  image: node:24-bookworm
  timeout: 1h
  interruptible: true
  rules:
    # The program of the request runs with the stack's secrets, so requests from forks are skipped.
    - if: $PULUMI_MESOS_STACKS && $CI_MERGE_REQUEST_SOURCE_PROJECT_ID == $CI_PROJECT_ID
  variables:
    PULUMI_MESOS_CACHE: $CI_PROJECT_DIR/.cache/pulumi-mesos
  cache:
    key:
      files: [package-lock.json]
    paths: [.cache/pulumi-mesos]
  script:
    - npm ci
    - |
      status=0
      for stack in $PULUMI_MESOS_STACKS; do
          npx pulumi-mesos report -s "$stack" --comment --fail-on refused,policy --policy-pack node_modules/pulumi-mesos/policy --policy-pack-config site-policy.json || status=$?
      done
      exit "$status"
