# A copy of topics by MirrorMaker 2, written by flinkmm2 init.
# Run flinkmm2 update --dry-run. docs/configuration.md lists every field.

source:
  bootstrap: ["127.0.0.1:17361"]
target:
  bootstrap: ["127.0.0.1:17362"]
connect:
  urls: ["http://127.0.0.1:39735"]
connector:
  name: "payments" # offsets are stored under this name: never change it
  file: connector.json
  start: "earliest" # where the copy begins when the connector is first started
topics: ["payments"]
