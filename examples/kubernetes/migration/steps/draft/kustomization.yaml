# Takes a trial savepoint, runs every check, and prints a draft of the plan with its digest. Flink keeps running.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../../job]
nameSuffix: -draft
labels:
  - pairs: {flink-mm2/step: draft}
patches:
  - target: {kind: Job}
    patch: |-
      - {op: replace, path: /spec/template/spec/containers/0/args, value: [-f, /work/migration.yaml, cutover, --dry-run]}
