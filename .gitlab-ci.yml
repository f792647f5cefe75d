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
