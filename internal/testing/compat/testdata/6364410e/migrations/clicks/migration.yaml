# A migration from a Flink job to MirrorMaker 2, written by flinkmm2 init.
# Run flinkmm2 cutover --dry-run. docs/configuration.md lists every field.

shared: ../shared.yaml # has the other attestations
flink:
  rest: "http://127.0.0.1:44323"
  job: "a717757434c1c9d00fa2a8b180b52d28"
  name: "clicks"
source:
  bootstrap: ["127.0.0.1:17361"]
target:
  bootstrap: ["127.0.0.1:17362"]
connect:
  urls: ["http://127.0.0.1:37709"]
  flushTimeout: 300ms # at least the workers' offset.flush.timeout.ms
connector:
  name: "clicks" # offsets are stored under this name: never change it
  file: connector.json
positions:
  from: savepoint # the one that cutover takes when it stops the job
topics: ["clicks"]
state:
  dir: state # holds the journal, the plan and the proof

attest: # facts that flinkmm2 cannot check, so you confirm them
  rollbackWindow: {value: 1s}
  isolation: {value: read_uncommitted}
