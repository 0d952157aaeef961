# The migration steps as suspended Jobs. Applying them runs nothing; an operator releases them one at a time. The steps that
# resume or stop the connector (start and rollback) are applied separately.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - account.yaml
  - state.yaml
  - network.yaml
  - steps/topics
  - steps/draft
  - steps/cutover
  - steps/prove
  - steps/merge
  - steps/mark
  - steps/restarted
  - steps/accept
  - steps/report
  - steps/evidence
  - steps/follow
labels:
  - pairs: {app.kubernetes.io/part-of: flink-mm2}
