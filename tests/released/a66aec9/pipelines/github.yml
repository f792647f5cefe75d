# Previews the stacks for every pull request and comments what merging would change. It changes nothing.
# Set under Settings, Secrets and variables, Actions:
#   variable PULUMI_MESOS_STACKS         the stacks, for example ["prod"]; without it, this workflow does not run
#   secret   PULUMI_BACKEND_URL          where the state is; read access is sufficient
#   secret   PULUMI_CONFIG_PASSPHRASE    the stacks' passphrase; not for Pulumi Cloud
#   and the credentials of the backend, under the names in the step "Preview"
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
    # The program of the request runs with the stack's secrets, so requests from forks are skipped.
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
          key: pulumi-mesos-${{ runner.os }}-${{ hashFiles('package-lock.json') }}
      - run: npm ci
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
        run: npx pulumi-mesos report -s "$STACK" --comment --fail-on refused,policy --policy-pack node_modules/pulumi-mesos/policy --policy-pack-config site-policy.json
