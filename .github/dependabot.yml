version: 2

updates:
  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: monthly}
    groups:
      actions: {patterns: ["*"]}

  - package-ecosystem: gomod
    # The modules of go.work.
    directories: [/, /clientprops, /docker, /examples/kubernetes, /examples/runbook, /faults, /stores, /telemetry]
    schedule: {interval: monthly}
    # In one pull request: the others replace the root, and are not tidy once it has moved alone.
    groups:
      go: {patterns: ["*"]}
    # They stay at v0.0.0 on main: see docs/releasing.md.
    ignore:
      - dependency-name: github.com/flinkmm2/*
