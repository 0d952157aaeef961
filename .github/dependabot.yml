version: 2

updates:
  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: monthly}
    groups:
      actions: {patterns: ["*"]}

  - package-ecosystem: gomod
    directories: [/, /internal/testing/e2e]
    schedule: {interval: monthly}
    # One pull request, because internal/testing/e2e replaces the root module and must stay tidy with it.
    groups:
      go: {patterns: ["*"]}
    ignore:
      - dependency-name: github.com/flinkmm2/*
