# Copy this file, and fill it in. values.yaml explains every value.
name: "" # the objects are named after the release
apply: true # each commit reaches the running connectors
images: # make images prints these
  worker: registry.example.com/mm2:4.3.1
  runbook: registry.example.com/runbook:dev
source:
  bootstrap: kafka-source.example.com:9092
target:
  bootstrap: kafka-target.example.com:9092
networkPolicy: {enabled: true, egress: false} # only this release's pods reach the workers' REST API
workers:
  resources: # enough for about twenty connectors, of which five are busy; a draft warns if they need more
    requests: {cpu: "1", memory: 2Gi}
    limits: {memory: 2Gi}
  # How long the tasks of a replaced worker wait. With the default of five minutes, an install would outlast Flux's timeout.
  properties: {scheduled.rebalance.max.delay.ms: 30000}

# Every migration inherits these.
flink:
  rest: http://flink-jobmanager.flink:8081
attest:
  by: li
  autoRestartOff: {value: true} # no operator or scheduler will restart the job
  isolation: {value: read_uncommitted} # the job's isolation.level; this is Flink's default
  maxDuplicates: {value: 10000} # how many duplicates consumers tolerate after a worker crash

migrations:
  orders:
    flink: {job: copy-orders}
