{
  "attest": {
    "autoRestartOff": {
      "value": true
    },
    "by": "platform-team",
    "isolation": {
      "value": "read_uncommitted"
    },
    "maxDuplicates": {
      "value": 0
    }
  },
  "connect": {
    "flushTimeout": "300ms",
    "urls": [
      "http://127.0.0.1:41027"
    ]
  },
  "connector": {
    "config": {
      "connector.class": "org.apache.kafka.connect.mirror.MirrorSourceConnector",
      "emit.offset-syncs.enabled": "false",
      "errors.tolerance": "none",
      "header.converter": "org.apache.kafka.connect.converters.ByteArrayConverter",
      "heartbeats.replication.enabled": "false",
      "key.converter": "org.apache.kafka.connect.converters.ByteArrayConverter",
      "refresh.topics.enabled": "true",
      "refresh.topics.interval.seconds": "60",
      "replication.factor": "1",
      "replication.policy.class": "org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
      "source.cluster.alias": "source",
      "source.cluster.bootstrap.servers": "127.0.0.1:45555",
      "source.consumer.auto.offset.reset": "earliest",
      "source.consumer.isolation.level": "read_uncommitted",
      "sync.topic.acls.enabled": "false",
      "sync.topic.configs.enabled": "false",
      "target.cluster.alias": "target",
      "target.cluster.bootstrap.servers": "127.0.0.1:33859",
      "tasks.max": "1",
      "topics": "orders",
      "value.converter": "org.apache.kafka.connect.converters.ByteArrayConverter"
    },
    "name": "copy-orders"
  },
  "flink": {
    "job": "08e2dede69312406c55615a6bc519bc6",
    "name": "copy-orders",
    "rest": "http://127.0.0.1:40583"
  },
  "positions": {
    "from": "savepoint"
  },
  "rename": null,
  "source": {
    "bootstrap": "127.0.0.1:45555"
  },
  "state": {
    "dir": "/state/migration"
  },
  "target": {
    "bootstrap": "127.0.0.1:33859"
  },
  "topics": [
    "orders"
  ],
  "window": "20ms"
}
