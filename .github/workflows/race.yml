name: race

# .ci/run has the race detector on the libraries only.
on:
  schedule: [{cron: "41 2 * * *"}]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  race:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - uses: actions/setup-go@v6
        with: {go-version: 1.26.x, check-latest: true, cache: false}
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: "17"}
      # As root: the container tests hand folders to the images' user.
      - run: sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" make race TESTFLAGS="-p 1"
