# Stops the Flink job with a savepoint, writes the offsets to Connect, reads them back, and prints the plan with its digest.
# It never starts the connector. A retry continues from the journal.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../../job]
nameSuffix: -cutover
labels:
  - pairs: {flink-mm2/step: cutover}
patches:
  - target: {kind: Job}
    patch: |-
      - {op: replace, path: /spec/template/spec/containers/0/args, value: [-f, /work/migration.yaml, cutover, --no-start]}
