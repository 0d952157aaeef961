flink: {rest: "http://127.0.0.1:40583", job: "copy-orders"}
source: {bootstrap: "127.0.0.1:45555"}
target: {bootstrap: "127.0.0.1:33859"}
connect:
  urls: ["http://127.0.0.1:41027"]
  flushTimeout: 300ms
connector: {}
positions: {from: savepoint}
window: 20ms
state: {dir: /state/migration}
attest: {by: platform-team, isolation: {value: read_uncommitted}, autoRestartOff: {value: true}, maxDuplicates: {value: 0}}
