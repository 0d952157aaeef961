# Proves that every task went on from Connect's offset after that restart.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../../job]
nameSuffix: -restarted
labels:
  - pairs: {flink-mm2/step: restarted}
patches:
  - target: {kind: Job}
    patch: |-
      - {op: replace, path: /spec/template/spec/containers/0/args, value: [-f, /work/migration.yaml, watch, --after-restart]}
