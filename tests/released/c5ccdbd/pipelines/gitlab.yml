workflow:
    rules:
        - if: $CI_PIPELINE_SOURCE == "merge_request_event"
        - if: $CI_PIPELINE_SOURCE == "push"

# Checks of the project itself for every push. CONTRIBUTING.md describes the tiers.
check:
    image: node:24-bookworm
    timeout: 90m
    interruptible: true
    rules:
        - if: $CI_PIPELINE_SOURCE == "push"
    variables:
        PULUMI_MESOS_CACHE: $CI_PROJECT_DIR/.cache/pulumi-mesos
    cache:
        key:
            files: [package-lock.json, toolchain/core/go.mod]
        paths: [.cache/pulumi-mesos]
    script:
        - npm ci --ignore-scripts
        - npm run test:all -- check fast
        - PULUMI_MESOS_ENGINE=auto npm run test:all -- package

# A page for each stack in every merge request: what merging would do. docs/pipeline.md says what to set.
# It only reads: nothing here may change a host, an app or the state.
preview:
    image: node:24-bookworm
    timeout: 1h
    interruptible: true
    rules:
        # The program of the merge request runs with the stack's secrets: never one from a fork.
        - if: $CI_PIPELINE_SOURCE == "merge_request_event" && $PULUMI_MESOS_STACKS && $CI_MERGE_REQUEST_SOURCE_PROJECT_ID == $CI_PROJECT_ID
    variables:
        PULUMI_MESOS_CACHE: $CI_PROJECT_DIR/.cache/pulumi-mesos
        PULUMI_MESOS_FAIL_ON: refused,policy
    cache:
        key:
            files: [package-lock.json, toolchain/core/go.mod]
        paths: [.cache/pulumi-mesos]
    script:
        - |
            status=0
            for stack in $PULUMI_MESOS_STACKS; do
                cli/pipeline.sh "$stack" --policy-pack policy || status=$?
            done
            exit "$status"
    artifacts:
        when: always
        paths: [bin/reports]
        expire_in: 1 week
