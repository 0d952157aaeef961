# Starts the connector, proves that no record was lost, and writes the report. An operator applies this Job separately, with
# the digest of the reviewed plan or draft. Never let a GitOps tool apply it. See README.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../job]
nameSuffix: -start
labels:
  - pairs: {app.kubernetes.io/part-of: flink-mm2}
  - pairs: {flink-mm2/step: start}
patches:
  - target: {kind: Job}
    patch: |-
      - {op: replace, path: /spec/template/spec/containers/0/args, value: [-f, /work/migration.yaml, cutover, --approve, THE_DIGEST_OF_THE_PLAN, --by, THE_PERSON_WHO_STARTS, --within, 30m]}
      - {op: replace, path: /spec/suspend, value: false}
      - {op: replace, path: /spec/backoffLimit, value: 0} # never retried automatically
      - {op: remove, path: /spec/podFailurePolicy}
