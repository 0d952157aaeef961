# Entries in each stage, to be added to values-production.yaml.
files: true
migrations:
  orders:
    flink: {job: copy-orders}
  payments:
    flink: {resource: flink/flinkdeployment/copy-payments}
    approve: sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
    by: li
    step: watch --shard auto/4
  the-longest-name-that-an-entry-may-have1:
    flink: {job: copy-audit}
    source: {bootstrap: kafka-audit.example.com:9093}
    topics: [audit]
    connector: {file: '{"topics": "audit"}'}
    step: rollback
