# Continues a migration that began with the Kustomize manifests of earlier releases. Give this file after your own values,
# which must have the brokers, flink, attest and accept of your migration.yaml at their top level. The workers' group and internal
# topics, the Lease and the Secret mm2-connect-auth keep their names.
#
# Wait until no Job other than follow runs. Copying pauses until the new workers have started. The first command checks the values.
# Never delete the volume. With metrics, also delete the old servicemonitor.
#
#   helm template mm2 ./chart -f values.yaml -f values-continue.yaml >/dev/null
#   kubectl delete -n NAMESPACE job,deploy,sts,svc,pdb,sa,role,rolebinding,netpol -l app.kubernetes.io/part-of=flink-mm2
#   helm install mm2 ./chart -n NAMESPACE -f values.yaml -f values-continue.yaml --set-file connector.file=connector.json
name: flink-mm2
valuesFiles: [values.yaml, values-continue.yaml]
step: status
state:
  existingClaim: flink-mm2-migration-state
  dir: /state/flink-to-mm2-source
# Copy these from your migration.yaml too.
connector:
  name: flink-to-mm2-source
topics: [orders, payments]
positions:
  group: copy-orders

source:
  security: {security.protocol: SASL_PLAINTEXT, sasl.mechanism: PLAIN}
target:
  security: {security.protocol: SASL_PLAINTEXT, sasl.mechanism: PLAIN}
jobs:
  clientsSecret: flink-mm2-migration-clients
  envFrom:
    - secretRef: {name: flink-mm2-migration-store, optional: true}
networkPolicy:
  enabled: true # these policies replace the earlier ones
  egress: true
  brokers: [] # required: the egress rules of the NetworkPolicy flink-mm2-kafka
  jobs: [] # required: those of flink-mm2-migration-outside

# After the production overlay, change both protocols to SASL_SSL, and add these values:
#   caSecret: mm2-connect-tls
#   workers.tls: {secret: mm2-connect-tls, passwordSecret: mm2-connect-tls-password}
#   jobs.extraVolumeMounts: [{name: ca, mountPath: /tls, readOnly: true}]
# Also carry over metrics, as values-production.yaml shows.
