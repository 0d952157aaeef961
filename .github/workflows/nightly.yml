name: nightly

# A push runs few tests on real servers, and has the race detector only on the concurrent code.
on:
  schedule: [{cron: "41 2 * * *"}]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  all:
    uses: ./.github/workflows/test.yml
    with: {scope: all}

  race:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with: {go-version: 1.27.x, check-latest: true, cache: false}
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with: {distribution: temurin, java-version: "25"}
      - uses: mamba-org/setup-micromamba@add3a49764cedee8ee24e82dfde87f5bc2914462 # v2.0.7
        with: {init-shell: none}
      - run: .ci/kubernetes-tools.sh
      - run: sudo apt-get install -y prometheus openjdk-17-jdk-headless # the runner has Chromium
      - run: make race
        env: {FLINKMM2_MATRIX: "1"}
