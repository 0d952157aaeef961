name: govulncheck

on:
  push: {branches: [main]}
  pull_request:
  schedule: [{cron: "23 5 * * *"}]
  workflow_call:

permissions:
  contents: read

jobs:
  govulncheck:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with: {go-version: 1.27.x, check-latest: true, cache-dependency-path: "**/go.sum"}
      # Unlike make lint, this fails when the live database cannot be reached.
      - run: .ci/vulncheck.sh live
