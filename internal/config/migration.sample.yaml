# A migration from a Flink job that copies topics to MirrorMaker 2.
# Use: flinkmm2 -f migration.yaml cutover --dry-run
# flinkmm2 init --flink URL --job NAME writes a much shorter file for a running job.
#
# docs/configuration.md lists every field. An unknown field is an error. Relative paths are
# relative to this file.

source: # the cluster that the job reads
  bootstrap: ["kafka-source-1:9092", "kafka-source-2:9092"]
  # For TLS or SASL, name the file that Kafka's own tools take with --command-config. The
  # file may refer to environment variables, such as ${env:KAFKA_PASSWORD}. Its content
  # never appears in a plan, journal or report.
  # properties: source.properties

target: # the cluster that the job writes
  bootstrap: ["kafka-target-1:9092", "kafka-target-2:9092"]
  # properties: target.properties

connect:
  urls: ["http://connect-1:8083"] # workers of one Connect cluster, tried in order
  # Credentials for the REST API. The flink and positions sections take the same fields.
  # caFile: connect-ca.pem # trust only these CAs, instead of the system's
  # certFile: client.pem # a client certificate, and its key
  # keyFile: client-key.pem
  # user: li # basic authentication; or in the URL, https://li:${env:CONNECT_PASSWORD}@connect-1:8083
  # passwordFile: connect-password
  # tokenFile: connect-token # a bearer token, instead of user and password
  # At least the workers' offset.flush.timeout.ms, which the REST API does not show. A
  # stopped task can still commit an offset for this long, so rollback waits for it.
  flushTimeout: 30s
  # How long the workers must run without a rebalance before plan and before apply. Without
  # this field, a rebalance can go unnoticed.
  calm: 30s
  # The workers' config.storage.topic, offset.storage.topic and status.storage.topic. No API
  # shows them. Without this field, the check worker/internal-topics is skipped.
  topics: {config: connect-configs, offset: connect-offsets, status: connect-status}
  # The principal (TYPE:NAME) of the workers and the connector, whose ACLs are checked. Set
  # sourcePrincipal if it differs on the source. The default is the user of a PLAIN or SCRAM
  # login in the connector's config. With other logins, the ACLs are not checked.
  # principal: User:mm2
  # sourcePrincipal: User:mm2-reader

# Flink's REST API. cutover uses it to stop the job with a savepoint. The checks use it to see
# that the job ended with that savepoint and is not running again; a history server is enough
# for them. The server must know the job, unless you waive flink/job-unknown. Without this
# section, you stop the job yourself, and the plan has a warning.
# flink:
#   # Include the path of a reverse proxy, if there is one. Credentials are set as in connect.
#   rest: http://jobmanager:8081
#   job: 1b4098816b420504c2d0a5b6a5f4c3d2 # the job's id or name
#   # A JobManager forgets a job an hour after it ends. If job is an id, also give the name,
#   # so that start can still check that the job is not running.
#   name: copy orders
#   # Where Flink writes the savepoints, which this program must be able to read. By default,
#   # the cluster's savepoint directory.
#   savepointDir: s3://bucket/savepoints
#   # How cutover stops the job: rest (the default), or manual, which waits until you stop it.
#   stop: rest
#   # Instead of stop: a program that stops the job with a savepoint, for YARN or an operator.
#   # stopCommand: [./stop-job.sh]

# How long to observe both clusters before a plan. If a target topic grows in that time,
# something else writes to it, and target/other-writers blocks the plan. calm and groupWindow
# run at the same time, so the wait is the longest of the three. 0s skips the observation.
window: 5s

connector:
  name: flink-to-mm2 # offsets are stored under this name: never change it
  # What update makes of the connector: running (the default), stopped, or absent, which deletes
  # the connector and keeps its offsets.
  # state: running
  # Only for a new copy that replaces no job: earliest, latest, or a time such as
  # 2026-03-01T08:00:00Z. Such a file has no flink and no positions section, and needs no attest.
  # start: earliest
  # The connector's config, here or in a separate file (file: connector.json). Keep secrets
  # in a config provider of the worker: ${file:/etc/kafka/secrets:password}
  config:
    connector.class: org.apache.kafka.connect.mirror.MirrorSourceConnector
    tasks.max: "4"
    source.cluster.alias: source # part of the stored offsets: never change it
    target.cluster.alias: target
    source.cluster.bootstrap.servers: kafka-source-1:9092,kafka-source-2:9092
    target.cluster.bootstrap.servers: kafka-target-1:9092,kafka-target-2:9092
    topics: orders,payments\.eu # Java regular expressions: escape dots
    replication.policy.class: org.apache.kafka.connect.mirror.IdentityReplicationPolicy
    replication.factor: "3"
    emit.offset-syncs.enabled: "false" # needs Kafka 3.9 or later
    refresh.topics.enabled: "true"
    refresh.topics.interval.seconds: "60"
    sync.topic.configs.enabled: "false"
    sync.topic.acls.enabled: "false"
    source.consumer.auto.offset.reset: earliest
    source.consumer.isolation.level: read_uncommitted # the same as the job's
    key.converter: org.apache.kafka.connect.converters.ByteArrayConverter
    value.converter: org.apache.kafka.connect.converters.ByteArrayConverter
    header.converter: org.apache.kafka.connect.converters.ByteArrayConverter

positions: # where to read the job's next offsets, C
  # Use group only if there is no savepoint. It requires groupWindow and attest.checkpointing,
  # and the target must hold the records before each C.
  # To replace a replicator other than Flink, see docs/other-replicators.md.
  from: savepoint # or group
  # A directory, or an hdfs:, webhdfs:, s3:, gs:, oss:, cosn: or obs: location.
  # Credentials and endpoints come from the environment: HADOOP_CONF_DIR, AWS_*,
  # GOOGLE_APPLICATION_CREDENTIALS, OSS_* and so on.
  # With flink.rest, leave it out: the savepoint that stops the job is used.
  savepoint: savepoints/savepoint-1b4098-816b420504c2
  # To migrate only one of the job's Kafka sources, give its operator id, uid or name.
  # operator: orders-source
  # If a DynamicKafkaSource reads several clusters, choose one. flinkmm2 inspect lists them.
  # cluster: east
  # The job's consumer group, if it has one. It is compared with the savepoint: a group
  # that is behind is normal, and one that is ahead blocks the plan.
  # group: copy-orders
  # Read the group twice, this far apart. If an offset moves, the job is still running, and
  # the plan is blocked. Choose a time longer than the job's checkpoint interval.
  # groupWindow: 90s
  # New locations of files that the state names by absolute path. Checkpoints have such
  # paths. Savepoints have none since Flink 1.11.
  # pathMap:
  #   s3://bucket/flink/shared: ./shared # a directory or another store

# preflight and plan search the target for the records before and after each C. These fields
# limit that search. If it reaches a limit, boundary/unproven blocks the plan.
# boundary:
#   samples: 5 # records before each C
#   records: 100000 # for each topic, on both clusters together; by default 2,000 a partition, and at least this
#   bytes: 268435456 # likewise; by default 4 MiB a partition, and at least this
#   within: 5m # for all topics together; by default 200 ms a partition, and at least this

topics: [orders, payments.eu] # by default, the topics in the savepoint

# Topics that have another name on the target: see docs/special-jobs.md#migrate-a-job-that-renames-topics.
# rename: {orders: orders_dr}

# Target topics that have other producers by design: see docs/consumers.md#share-a-target-topic.
# sharedTargets: [orders]

# The plans of earlier waves of the same connector, in order: see docs/special-jobs.md#migrate-in-waves.
earlier: []
#  - state/plan-0123456789ab.json

state:
  dir: state # holds the journal, the plan and the proof: keep it until the rollback window ends
  # The compacted topic on the target that holds the state of running connectors.
  # topic: mm2-flinkmm2.internal

# Steps that change something always lock state.dir/lock. Operators or Jobs that use different
# directories can share one of these locks too. Safety does not depend on locks.
# lock:
#   kafka: true # a transactional id on the target: flinkmm2-lock-CONNECTOR
#   lease: kafka/mm2-migration # NAMESPACE/NAME of a Kubernetes Lease

# Attestations are facts that no API shows, stated by a named person. All except checkpointing
# are required. Each blocks the plan until you fill in value, by and reason, for example
# {value: true, by: li, reason: "read CopyJob.java, commit 4f1c2aa"}.
attest:
  # The short form: give your name here, and keep only the values of isolation, autoRestartOff
  # and maxDuplicates. Without flink.rest, also keep flinkStopped. Delete the other lines: they
  # are then observed, or put on a checklist that the approval confirms.
  # by: li

  # The job neither filters nor changes records. Check in its code that it copies key, value,
  # headers and timestamp, and does nothing else.
  copyOnly: {value: true, by: "", reason: ""}
  # stopped-with-savepoint, canceled or failed. See the output of flink stop, and the job's
  # state in Flink's web interface: FINISHED, CANCELED or FAILED.
  flinkStopped: {value: "", by: "", reason: ""}
  # Nothing restarts the job automatically. Check what deploys it: a Kubernetes
  # operator or deployment, YARN's attempts, a supervisor, a schedule.
  autoRestartOff: {value: true, by: "", reason: ""}
  # at-least-once, exactly-once or none. Look for setDeliveryGuarantee in the job,
  # or 'sink.delivery-guarantee' in its SQL; KafkaSink's default is none.
  sinkGuarantee: {value: "", by: "", reason: ""}
  # read_uncommitted or read_committed. Look for isolation.level in the properties
  # of the job's source. The default is read_uncommitted.
  isolation: {value: "", by: "", reason: ""}
  # checkpointing: {value: 1m, by: "", reason: ""} # an interval, or off: for planning from a group
  # How long a rollback must remain possible.
  rollbackWindow: {value: 72h, by: "", reason: ""}
  # How many duplicates consumers tolerate, in all partitions together. It is required and
  # has no default. Delivery is at least once: a worker crash repeats the records of up to
  # one offset.flush.interval.ms. More can be acknowledged later with watch --acknowledge-duplicates.
  # maxDuplicates: {value: RECORDS, by: "", reason: ""}
  # Points to settle before the cutover. Each blocks the plan until it is filled in.
  confirm:
    # The versions of Flink and flink-connector-kafka, and whether checkpoints commit offsets.
    flinkVersions: {value: "", by: "", reason: ""}
    # How you know that the sink has flushed, or has committed its last transaction.
    sinkEvidence: {value: "", by: "", reason: ""}
    # The ids of the clusters that the job used (kafka-cluster.sh cluster-id --bootstrap-server
    # SERVERS), and the topics. The ids are compared with what the brokers report.
    clustersAndTopics: {value: "", by: "", reason: ""}
    # same (IdentityReplicationPolicy), prefixed or renamed. It is compared with the connector's config.
    targetNames: {value: same, by: "", reason: ""}
    # Kafka artifact, image by digest, resources, number of workers, and the replication
    # factor of the three internal topics.
    image: {value: "", by: "", reason: ""}
    # Namespace, secrets, network policies, logs and metrics; or where else the workers run.
    kubernetes: {value: "", by: "", reason: ""}
    # The longest acceptable pause, and the retention of the source.
    limits: {value: "", by: "", reason: ""}

# Waivers let a plan proceed despite a finding. Copy the check and the scope from the finding.
# flinkmm2 explain CHECK says whether a check can be waived. Waivers of rollback/ checks apply
# only to rollback, and those of restore/ checks only to restore.
accept: []
#  - check: source/offset-expired
#    scope: orders-1:200
#    reason: older than the audit needs
#    by: ana

# For flinkmm2 accept, after the cutover: attest the criteria that cannot be observed. They are
# first-record (for partitions without a record since C), one-writer, image, restart,
# no-synchronisation and as-before. An attestation never overrides an observation, such as a
# missing record.
# acceptance:
#   restart: {value: "all workers replaced one by one", by: li, reason: "lag went back to 0, dashboard of 14:05"}
