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
      - uses: actions/checkout@v5
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: actions/setup-go@v6
        with: {go-version: 1.26.x, check-latest: true, cache-dependency-path: "**/go.sum"}
      # Unlike make lint, this fails when the live database cannot be reached.
      - run: scripts/vulncheck.sh live
