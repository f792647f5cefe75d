# A page for each stack in every pull request: what merging would do. docs/pipeline.md says what to set.
# It only reads: nothing here may change a host, an app or the state.
name: preview

on:
    pull_request:

permissions:
    contents: read
    pull-requests: write

concurrency:
    group: preview-${{ github.event.pull_request.number }}
    cancel-in-progress: true

jobs:
    preview:
        # The program of the pull request runs with the stack's secrets: never one from a fork.
        if: vars.PULUMI_MESOS_STACKS != '' && github.event.pull_request.head.repo.full_name == github.repository
        runs-on: ubuntu-24.04
        timeout-minutes: 60
        strategy:
            fail-fast: false
            matrix:
                stack: ${{ fromJSON(vars.PULUMI_MESOS_STACKS) }}
        steps:
            - uses: actions/checkout@v7
              with:
                  persist-credentials: false
            - uses: actions/setup-node@v7
              with:
                  node-version: 24
            - uses: actions/cache@v6
              with:
                  path: ~/.cache/pulumi-mesos
                  key: engine-${{ runner.os }}-${{ hashFiles('toolchain/**', 'package-lock.json') }}
            - name: Preview
              env:
                  STACK: ${{ matrix.stack }}
                  GITHUB_TOKEN: ${{ github.token }}
                  PULUMI_BACKEND_URL: ${{ secrets.PULUMI_BACKEND_URL }}
                  PULUMI_CONFIG_PASSPHRASE: ${{ secrets.PULUMI_CONFIG_PASSPHRASE }}
                  # For the backend that is used; the others stay empty.
                  PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
                  AWS_ACCESS_KEY_ID: ${{ secrets.AWS_ACCESS_KEY_ID }}
                  AWS_SECRET_ACCESS_KEY: ${{ secrets.AWS_SECRET_ACCESS_KEY }}
                  AWS_REGION: ${{ vars.AWS_REGION }}
                  GOOGLE_CREDENTIALS: ${{ secrets.GOOGLE_CREDENTIALS }}
                  AZURE_STORAGE_ACCOUNT: ${{ vars.AZURE_STORAGE_ACCOUNT }}
                  AZURE_STORAGE_KEY: ${{ secrets.AZURE_STORAGE_KEY }}
                  PULUMI_MESOS_FAIL_ON: ${{ vars.PULUMI_MESOS_FAIL_ON || 'refused,policy' }}
              run: cli/pipeline.sh "$STACK" --policy-pack policy
            - uses: actions/upload-artifact@v7
              if: always()
              with:
                  name: preview-${{ strategy.job-index }}
                  path: bin/reports
                  if-no-files-found: ignore
                  retention-days: 7
