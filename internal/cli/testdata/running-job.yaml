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
flink:
  rest: $FLINK
  job: copy-orders
positions: {from: savepoint}
state:
  dir: state
attest:
  by: li
  isolation: {value: read_uncommitted}
  autoRestartOff: {value: true}
  maxDuplicates: {value: 0}
