# Packs the volume's files into one archive, and prints its digest.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../../job]
nameSuffix: -evidence
labels:
  - pairs: {flink-mm2/step: evidence}
patches:
  - target: {kind: Job}
    patch: |-
      - {op: replace, path: /spec/template/spec/containers/0/args, value: [-f, /work/migration.yaml, evidence]}
