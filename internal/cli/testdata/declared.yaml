# What the Helm chart renders from the smallest values.
flink: {rest: "$FLINK", job: copy-orders}
source: {bootstrap: "$SOURCE"}
target: {bootstrap: "$TARGET"}
connect:
  urls: ["$CONNECT"]
  flushTimeout: 300ms
connector: {}
positions: {from: savepoint}
window: 20ms
state: {dir: "$WORK/state"}
attest: {by: li, isolation: {value: read_uncommitted}, autoRestartOff: {value: true}, maxDuplicates: {value: 0}}
