# Runs the proof in four parallel shards, if one pod is too slow. A retried shard resumes from its checkpoint.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../../job]
nameSuffix: -prove
labels:
  - pairs: {flink-mm2/step: prove}
patches:
  - target: {kind: Job}
    patch: |-
      - {op: replace, path: /spec/template/spec/containers/0/args, value: [-f, /work/migration.yaml, watch, --shard, auto/4, --resume, --within, 30m]}
      - {op: replace, path: /spec/completions, value: 4}
      - {op: replace, path: /spec/parallelism, value: 4}
      - {op: add, path: /spec/completionMode, value: Indexed}
      - {op: replace, path: /spec/backoffLimit, value: 4}
