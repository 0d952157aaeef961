# The migration file of the Kustomize manifests, which earlier releases had.
source:
  bootstrap: [kafka-source-1.example.com:9092, kafka-source-2.example.com:9092]
  properties: /clients/source.properties # from the Secret flink-mm2-migration-clients
target:
  bootstrap: [kafka-target-1.example.com:9092, kafka-target-2.example.com:9092, kafka-target-3.example.com:9092]
  properties: /clients/target.properties
connect:
  urls: ['http://flink-mm2-connect:8088']
  flushTimeout: 30s
  calm: 30s
  topics: {config: flink-mm2-connect-configs, offset: flink-mm2-connect-offsets, status: flink-mm2-connect-status}
flink:
  rest: http://flink-jobmanager.example.com:8081
  job: copy-orders # the job's name or id
  savepointDir: s3://flink-savepoints.example/copy-orders
connector:
  name: flink-to-mm2-source
  file: connector.json
positions:
  from: savepoint
  group: copy-orders
topics: [orders, payments]
state:
  dir: /state/flink-to-mm2-source # use a separate directory for each migration
lock:
  lease: flink-mm2-dev/flink-mm2-migration-lock
