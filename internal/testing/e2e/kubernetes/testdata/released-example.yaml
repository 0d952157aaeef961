# Copy this file, and fill it in. values.yaml explains every value.
images:
  worker: registry.example.com/mm2:4.3.1 # docker/mm2
  runbook: registry.example.com/runbook:1.0.0 # docker/runbook
flink:
  rest: http://flink-jobmanager.flink:8081
  job: copy-orders
source:
  bootstrap: kafka-source.example.com:9092
target:
  bootstrap: kafka-target.example.com:9092
attest:
  by: li
  autoRestartOff: {value: true} # no operator or scheduler will restart the job
  isolation: {value: read_uncommitted} # the job's isolation.level; this is Flink's default
  maxDuplicates: {value: 10000} # how many duplicates consumers tolerate after a worker crash
