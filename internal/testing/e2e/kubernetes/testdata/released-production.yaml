# SASL_SSL to the brokers, HTTPS between the workers, metrics and NetworkPolicies. Replace the example addresses.
images: # use the digests that your registry reported, so that all workers run the same image
  worker: registry.example.com/mm2@sha256:0000000000000000000000000000000000000000000000000000000000000000
  runbook: registry.example.com/runbook@sha256:1111111111111111111111111111111111111111111111111111111111111111
flink:
  rest: http://flink-jobmanager.example.com:8081
  job: copy-orders
  savepointDir: s3://flink-savepoints.example/copy-orders
source:
  bootstrap: kafka-source-1.example.com:9093,kafka-source-2.example.com:9093
  security: {security.protocol: SASL_SSL, sasl.mechanism: SCRAM-SHA-512}
target:
  bootstrap: kafka-target-1.example.com:9093,kafka-target-2.example.com:9093
  security: {security.protocol: SASL_SSL, sasl.mechanism: SCRAM-SHA-512}
authSecret: mm2-connect-auth
caSecret: mm2-connect-tls
attest:
  by: li
  autoRestartOff: {value: true}
  isolation: {value: read_uncommitted}
  maxDuplicates: {value: 10000}
  rollbackWindow: {value: 72h}
connect:
  calm: 30s

workers:
  antiAffinity: required
  resources:
    requests: {cpu: "1", memory: 2Gi}
    limits: {memory: 2Gi}
  tls: {secret: mm2-connect-tls, passwordSecret: mm2-connect-tls-password}
jobs:
  envFrom:
    - secretRef: {name: flink-mm2-migration-store} # AWS_REGION, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY
metrics:
  enabled: true
networkPolicy:
  enabled: true
  brokers:
    - to: [{ipBlock: {cidr: 192.0.2.0/24}}]
      ports: [{protocol: TCP, port: 9093}]
  jobs:
    - to: [{ipBlock: {cidr: 198.51.100.1/32}}] # the API server: kubectl get endpointslice -n default kubernetes
      ports: [{protocol: TCP, port: 6443}]
    - to: [{ipBlock: {cidr: 198.51.100.64/26}}] # the savepoints' storage
      ports: [{protocol: TCP, port: 443}]
    - to: [{ipBlock: {cidr: 203.0.113.0/26}}] # Flink's REST API
      ports: [{protocol: TCP, port: 8081}]
