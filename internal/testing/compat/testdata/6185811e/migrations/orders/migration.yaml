# A migration from a Flink job to MirrorMaker 2, written by flinkmm2 init.
# Edit the lines marked TODO, then run flinkmm2 cutover --dry-run. docs/configuration.md lists every field.

flink:
  rest: "http://127.0.0.1:33759"
  job: "850b76ef41f971094717b1dca98e2b0b"
  name: "orders"
source:
  bootstrap: ["127.0.0.1:17361"]
target:
  bootstrap: ["127.0.0.1:17362"]
connect:
  urls: ["http://127.0.0.1:39735"]
  flushTimeout: 30s # at least the workers' offset.flush.timeout.ms
connector:
  name: "orders" # offsets are stored under this name: never change it
  file: connector.json
positions:
  from: savepoint # the one that cutover takes when it stops the job
topics: ["orders"]
state:
  dir: state # holds the journal, the plan and the proof

window: 100ms
attest:
  by: li
  isolation: {value: read_uncommitted}
  rollbackWindow: {value: 876000h}
  autoRestartOff: {value: true}
  maxDuplicates: {value: 10000}
