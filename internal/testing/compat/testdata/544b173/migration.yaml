source:
  bootstrap: ["$SOURCE"]
target:
  bootstrap: ["$TARGET"]
connect:
  urls: ["$CONNECT"]
  flushTimeout: 300ms
window: 20ms
connector:
  name: flink-to-mm2
  config:
    connector.class: org.apache.kafka.connect.mirror.MirrorSourceConnector
    tasks.max: "2"
    source.cluster.alias: source
    target.cluster.alias: target
    source.cluster.bootstrap.servers: "$SOURCE"
    target.cluster.bootstrap.servers: "$TARGET"
    topics: orders
    replication.policy.class: org.apache.kafka.connect.mirror.IdentityReplicationPolicy
    emit.offset-syncs.enabled: "false"
    sync.topic.configs.enabled: "false"
    sync.topic.acls.enabled: "false"
    source.consumer.auto.offset.reset: earliest
    source.consumer.isolation.level: read_uncommitted
    key.converter: org.apache.kafka.connect.converters.ByteArrayConverter
    value.converter: org.apache.kafka.connect.converters.ByteArrayConverter
    header.converter: org.apache.kafka.connect.converters.ByteArrayConverter
positions:
  from: savepoint
  savepoint: $SAVEPOINT
state:
  dir: state
attest:
  copyOnly: {value: true, by: li, reason: read its source}
  flinkStopped: {value: stopped-with-savepoint, by: li, reason: flink stop said so}
  autoRestartOff: {value: true, by: li, reason: scaled to 0}
  sinkGuarantee: {value: exactly-once, by: li, reason: read its source}
  isolation: {value: read_uncommitted, by: li, reason: the default}
  rollbackWindow: {value: 72h, by: li, reason: agreed}
  maxDuplicates: {value: 0, by: li, reason: agreed}
  confirm:
    flinkVersions: {value: "Flink 1.20.5, connector 3.4.0", by: li, reason: read its pom.xml}
    sinkEvidence: {value: the log of flink stop, by: li, reason: read it}
    clustersAndTopics: {value: "the-source to the-target: orders", by: li, reason: looked them up}
    targetNames: {value: same, by: li, reason: read its source}
    image: {value: "mm2 of Kafka 4.3.0, 3 workers, internal topics thrice", by: wang, reason: deployed it}
    kubernetes: {value: namespace mm2, by: wang, reason: deployed it}
    limits: {value: "a pause of 10m, retention of 7d", by: li, reason: agreed}
