name: test

on:
  push: {branches: [main]}
  pull_request:
  workflow_call:
    inputs:
      scope: {type: string, default: "", description: "all, to add the nightly tests"}

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with: {go-version: 1.27.x, check-latest: true, cache: false}
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with: {distribution: temurin, java-version: "25"}
      - uses: mamba-org/setup-micromamba@add3a49764cedee8ee24e82dfde87f5bc2914462 # v2.0.7
        with: {init-shell: none}
      # As root: it installs packages, and the container tests give directories to the images' user.
      - name: The check
        run: sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" bash .ci/run "$SCOPE"
        env: {SCOPE: "${{ inputs.scope }}"}
