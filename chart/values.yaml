# Every value, with its default. Start from values-example.yaml.

# The beginning of every object's name. The alerts of examples/monitoring expect the default.
# Each migration on the same target needs its own name, also in another namespace, because the workers' group and internal
# topics are named after it.
name: flink-mm2
chart: ./chart # how the commands in the Jobs' logs name this chart

images:
  worker: "" # built from docker/mm2
  runbook: "" # built from docker/runbook
  pullSecrets: []

# --- What runs ---

# The digest of a draft or a plan, and the approver's name. A Job then stops Flink, starts the connector and proves the copy.
approve: ""
by: ""
within: 30m # how long that proof waits for all records
# Any flinkmm2 command with its flags, such as "rollback". If step and approve are both empty, the dry run runs.
step: ""
attempt: 1 # raise it to run the same step again; it does not apply to approve
follow: false # keeps proving until the rollback window has passed, with metrics on port 9464
files: false # a pod for kubectl cp, which reads the volume and has no credentials

# --- The migration ---

source:
  bootstrap: ""
  # security.protocol, sasl.* and ssl.* for the Jobs, the workers and the connector. With SASL, the login comes from authSecret.
  security: {}
target:
  bootstrap: ""
  security: {}
# A Secret with the JAAS config of each cluster that uses SASL: sasl-jaas-config for the target, and source-sasl-jaas-config.
# For example: org.apache.kafka.common.security.scram.ScramLoginModule required username="mm2" password="...";
# Write any other secret as ${env:MM2_NAME}, and set that variable from a Secret in jobs.env and workers.env.
authSecret: mm2-connect-auth
# A Secret whose ca.crt holds the CAs of the brokers and of workers.tls. It is mounted as /etc/mm2/tls/ca.crt.
caSecret: ""

# These values are the fields of migration.yaml (docs/configuration.md). The dry run discovers the topics, their target names
# and the connector's name.
flink: {} # rest and job, or a resource such as flink/flinkdeployment/copy-orders
attest: {} # as in values-example.yaml
accept: []
acceptance: {}
topics: []
rename: {}
positions: {}
boundary: {}
window: ""
connect: {} # with existing workers, set urls
# The dry run generates the connector's config, and connector.config overrides single keys. Once there is a plan, changes
# have no effect until you roll back. To use your own config instead, pass --set-file connector.file=connector.json.
# The dry run then discovers nothing, so also set connector.name and topics. With Strimzi, set a resource such as
# kafka/kafkaconnector/copy-orders.
connector: {}
# How the config is generated, as with the flags of init: topicPattern, tasks, sourceAlias, savepoint, naming, sourceSecurity
# and targetSecurity. Set the last two if existing workers need TLS or SASL. Write secrets as references to their config providers.
generate: {}

# The volume with the journal, the plan and the proofs. It outlives the release. Keep it until the rollback window has passed.
# Its file system must support locks. A ConfigMap is too small for these files, and an object store cannot append to a journal.
state:
  dir: /state/migration # the volume is mounted at /state; use another directory for each migration
  existingClaim: ""
  size: 1Gi
  storageClass: ""
  # With ReadWriteOnce, all Jobs run on one node. ReadWriteMany (NFS 4, CephFS) spreads the shards of a proof.
  accessMode: ReadWriteOnce

# A volume with Flink's savepoints, mounted where Flink sees it. For an object store, set jobs.envFrom instead.
savepoints:
  claim: ""
  mountPath: /savepoints
  # Lets a rollback write a new savepoint to this volume. First create a directory for it that user 10001 can write.
  # Kubernetes may then change the group of all files on the volume to 10001.
  writable: false

jobs:
  # A Secret with source.properties and target.properties, to give the Jobs other users than the workers.
  clientsSecret: ""
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 2Gi}
  serviceAccountAnnotations: {}
  env: []
  envFrom: []
  extraVolumes: []
  extraVolumeMounts: []
  nodeSelector: {}
  tolerations: []

# --- The workers ---

workers:
  enabled: true # false uses the workers of connect.urls
  # Never scale to 0 or use an autoscaler, because each change moves tasks. Do not change the workers during the cutover.
  replicas: 3
  # The group.id, and the beginning of the internal topics' names. By default, NAME-connect. Never change it: another name is
  # another cluster, which has neither the connector nor its offsets.
  groupId: ""
  properties: {} # override those of docker/mm2/connect-mm2.properties
  # How long a rolling update waits after each worker. The default is 0 for helm install, and otherwise ten seconds more than
  # scheduled.rebalance.max.delay.ms: 310 s, or 16 minutes for three workers, and twice that with tls. Argo CD always renders an
  # install, so set it there.
  minReadySeconds: ""
  antiAffinity: preferred # required puts each worker on its own node
  resources:
    requests: {cpu: 250m, memory: 1Gi}
    limits: {memory: 1Gi} # the heap is 60 % of this limit
  # HTTPS for the REST API. The workers then run as a StatefulSet. The Secret has keystore.p12 and truststore.p12, as
  # cert-manager writes them, for the names NAME-connect.NAMESPACE.svc and *.NAME-connect-workers.NAMESPACE.svc. passwordSecret
  # has their password. Restart the workers after the certificate is renewed.
  tls: {secret: "", passwordSecret: ""}
  env: []
  envFrom: []
  extraVolumes: []
  extraVolumeMounts: []
  nodeSelector: {}
  tolerations: []

# The workers' metrics on port 18088, and monitors for them and for follow. This needs the Prometheus Operator, and a worker
# image that was built with JMX_EXPORTER_URL.
metrics:
  enabled: false
  labels: {} # of the monitors

# Connect has no authentication, so any client that reaches port 8088 can change every connector. The policies admit only the
# workers and the Jobs there. They do not apply to kubectl port-forward, so restrict that with RBAC.
networkPolicy:
  enabled: false
  brokers: [] # egress rules of the workers and the Jobs
  jobs: [] # more egress rules of the Jobs: the API server, Flink, the savepoints' storage and any existing workers
  dns:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}
      podSelector: {matchLabels: {k8s-app: kube-dns}}
  prometheus:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}
      podSelector: {matchLabels: {app.kubernetes.io/name: prometheus}}
  # With connector.resource, admits the Jobs to Strimzi's workers, whether or not enabled is set. Turn it off if Strimzi
  # generates no policies, because it would then shut out the operator.
  strimzi: true
