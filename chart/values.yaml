# Every value, with its default. Start from values-example.yaml.

# The beginning of every object's name, and of the workers' group and internal topics. "" is the release's name.
# Each release on the same target needs its own, also in another namespace. Another name starts other workers, which have
# neither the connectors nor their offsets, so helm upgrade refuses it while a connector runs.
name: flink-mm2
commonLabels: {}
# Only for an earlier images.runbook: how its hints name this chart and your values files.
chart: ./chart
valuesFiles: [values.yaml]

images:
  worker: "" # make images builds both
  runbook: "" # by default, ghcr.io/flinkmm2/runbook in the chart's version; apply, rollback and generate.config need that version
  pullSecrets: []

# --- The migrations ---

# One entry for each copy. Its key names its connector, and its directory below /state/migrations, so never rename it.
# An entry takes source and the values of the next two sections. Removing it never ends its copy. Only with apply is that copy then reported.
# Do not remove an entry while nothing copies its topics: other cutovers wait until you finish its cutover or its rollback.
#
#   migrations:
#     orders: # replaces a Flink job
#       flink: {job: copy-orders}
#     audit: # a new copy, which needs apply
#       connector: {start: earliest}
#       topics: [audit]
#
# Entries that name the same Flink job share one stop. Give each its target in rename. The Job of each drafts them all,
# and an approval in one of them covers them all.
migrations: {}

# true makes the watching process apply each change of the values to the running connectors, and restart failed tasks.
# The reviewed commit is then the approval. It needs the state topic, and no volume.
# With false, a Job prints each change, and applies it once its digest is in approve.
apply: false
# The watching process, a Deployment with metrics on port 9464. "" runs it with apply, or once migrations has had an entry.
follow: ""
followEvery: "" # by default, 1m
followBytesPerSecond: 0 # its average read rate from both clusters together, which must exceed their write rates; 0 is no limit
files: false # a pod for kubectl cp, which reads the volume and has no credentials

# Give the source's security before you install the workers, because they need its login, and a change restarts them.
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
# After you change a Secret, set this to any new text, such as the date. That replaces the workers one by one, and the watching process.
restart: ""

connect: {} # as in migration.yaml; with existing workers, set urls

# --- What runs for a migration ---
# Set these values in its entry. At the top level, they are for the migration that flink.job or flink.resource names there.

# The digest of a draft, a plan or an update, and the approver's name. A Job then carries it out, once.
approve: ""
by: ""
approveAttempt: 1 # raise it to use an approval again whose Job has failed
within: 30m # how long the proof of a cutover waits for all records; entries inherit it
# {by: NAME} stops the connector, and writes a savepoint from which you start Flink. That person states that the job is not
# running. The key savepoint names its new directory. By default, that is next to the final savepoint, or in the nearest
# directory above it that can be written. This Job mounts savepoints.claim for writing.
rollback: {}
# Any flinkmm2 command with its flags, such as "accept". If step and approve are both empty, the dry run runs.
# Without a job at the top level, a step there reads all migrations: status, report or watch.
step: ""
attempt: 1 # raise it to run the same step, the rollback or the dry run again

# --- How a migration is described ---
# These values are the fields of migration.yaml (docs/configuration.md). The dry run discovers the topics and their target names.
# An entry inherits what is not about one job: flink without its job, the five usual attestations, boundary, window, drain,
# connector.config, and generate without config, topicPattern and savepoint.

flink: {} # rest and job, or a resource such as flink/flinkdeployment/copy-orders
attest: {} # as in values-example.yaml
accept: []
acceptance: {}
topics: []
rename: {}
sharedTargets: [] # the target topics that have other producers by design
positions: {}
boundary: {}
window: ""
drain: "" # such as 5m, to keep each key in order (docs/consumers.md)
# The dry run generates the connector's config, and connector.config overrides single keys. To use your own config instead, put
# its text into connector.file. The dry run then discovers nothing, so also set topics, and at the top level connector.name.
# connector.state is running, stopped or absent. connector.start begins a new copy: earliest, latest or a time.
# connector.verify: false turns the comparison of its records off.
# With Strimzi, set a resource such as kafka/kafkaconnector/copy-orders.
connector: {}
# How the config is generated, as with the flags of init: topicPattern, tasks, sourceAlias, savepoint, naming, sourceSecurity
# and targetSecurity. Set the last two if existing workers need TLS or SASL. Write secrets as references to their config providers.
# generate.config is the result, as the draft and the status print it. With it, nothing is generated again, and the config does not
# depend on the state topic. The brokers, their security, topics, generate.tasks and connector.config override it.
generate: {}

# --- The Jobs and the watching process ---

# The volume with the journals, the plans and the proofs. It outlives the release. A rollback needs it, and without apply,
# so do the running connectors.
# Its file system must support locks. A ConfigMap is too small for these files, and an object store cannot append to a journal.
state:
  dir: /state/migration # of the top level's migration; the volume is mounted at /state
  topic: "" # the state topic on the target; by default, mm2-flinkmm2.internal
  existingClaim: ""
  size: 1Gi
  storageClass: ""
  # With ReadWriteOnce, all Jobs run on one node. ReadWriteMany (NFS 4, CephFS) spreads the shards of a proof.
  accessMode: ReadWriteOnce

# A volume with Flink's savepoints, mounted where Flink sees it. For an object store, set jobs.envFrom instead.
savepoints:
  claim: ""
  mountPath: /savepoints
  # Mounts this volume for writing in every Job, and not only in that of the value rollback. Whenever it is mounted so,
  # Kubernetes may change the group of all its files to the Jobs' group.
  writable: false

jobs:
  # A Secret with source.properties and target.properties, to give the Jobs other users than the workers.
  # An entry with its own source does not use it for that cluster, so set that login's variable in env.
  clientsSecret: ""
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 2Gi}
  # The requests of a rollback and of a repeated approval. With zero, their pods also fit on a full node.
  # If the namespace has a LimitRange, set the smallest requests that it allows. Otherwise Kubernetes can refuse those pods.
  urgentRequests: {cpu: "0", memory: "0"}
  serviceAccountAnnotations: {}
  env: []
  envFrom: []
  extraVolumes: []
  extraVolumeMounts: []
  podLabels: {}
  podAnnotations: {}
  # Each replaces the default, which meets the restricted Pod Security level with user and group 10001. If the cluster has the
  # API security.openshift.io/v1, the default leaves those ids to OpenShift. Give helm template that API with --api-versions.
  podSecurityContext: {}
  securityContext: {}
  priorityClassName: ""
  affinity: {} # merged over the chart's own
  nodeSelector: {}
  tolerations: []

# --- The workers ---

workers:
  enabled: true # false uses the workers of connect.urls
  # Never scale to 0 or use an autoscaler, because each change moves tasks. Do not change the workers during the cutover.
  replicas: 3
  # The group.id, and the beginning of the internal topics' names. By default, NAME-connect. As with name, stop every connector before you change it.
  groupId: ""
  # enabled makes every connector copy exactly once. Running workers must all have preparing first, also before you disable it: see docs/consumers.md.
  exactlyOnce: disabled
  # These override those of docker/mm2/connect-mm2.properties. With fewer than three brokers and no migration, lower the
  # three *.storage.replication.factor, because the workers then create their internal topics.
  properties: {}
  # How long a rolling update waits after each worker. The default is ten seconds more than scheduled.rebalance.max.delay.ms:
  # 310 s, and twice that with tls. helm --wait and Flux wait for it, so values-example.yaml has a shorter delay.
  minReadySeconds: ""
  antiAffinity: preferred # required puts each worker on its own node
  resources:
    requests: {cpu: 250m, memory: 1Gi}
    limits: {memory: 1Gi} # the heap is 60 % of this limit; a draft warns if the connectors need more
  # HTTPS for the REST API. The workers then run as a StatefulSet. The Secret has keystore.p12 and truststore.p12, as
  # cert-manager writes them, for the names NAME-connect.NAMESPACE.svc and *.NAME-connect-workers.NAMESPACE.svc. passwordSecret
  # has their password. Change restart after the certificate is renewed.
  tls: {secret: "", passwordSecret: ""}
  env: []
  envFrom: []
  extraVolumes: []
  extraVolumeMounts: []
  serviceAccountAnnotations: {}
  # As for jobs.
  podLabels: {}
  podAnnotations: {}
  podSecurityContext: {}
  securityContext: {}
  priorityClassName: ""
  affinity: {}
  nodeSelector: {}
  tolerations: []
  topologySpreadConstraints: [] # by default, the workers prefer different zones

# The workers' metrics on port 18088, monitors for them and for the watching process, and the alerts and the dashboard of
# examples/monitoring. This needs the Prometheus Operator, and the metrics agent that make images adds to the worker image.
metrics:
  enabled: false
  labels: {} # of the monitors and the rules
  rules: true # a PrometheusRule, if the cluster has that API; turn it off if you load those rules yourself
  dashboard: true # a ConfigMap, which the sidecar of Grafana finds by these labels
  dashboardLabels: {grafana_dashboard: "1"}

# Connect has no authentication, so any client that reaches port 8088 can change every connector. The policies admit only the
# workers, the Jobs and the watching process there. They do not apply to kubectl port-forward, so restrict that with RBAC.
networkPolicy:
  enabled: false
  clients: [] # more peers that may use the REST API
  egress: true # false restricts only the incoming traffic, and needs none of the next three values
  brokers: [] # egress rules of the workers and the Jobs
  jobs: [] # more egress rules of the Jobs: the API server, Flink, the savepoints' storage and any existing workers
  dns:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}
      podSelector: {matchLabels: {k8s-app: kube-dns}}
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: openshift-dns}}
  prometheus:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}
      podSelector: {matchLabels: {app.kubernetes.io/name: prometheus}}
  # With connector.resource, admits the Jobs to Strimzi's workers, whether or not enabled is set. Turn it off if Strimzi
  # generates no policies, because it would then shut out the operator.
  strimzi: true
