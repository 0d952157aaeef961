# The steps of a migration as Jobs, all suspended: applied, they run nothing; each is released by a person, one after the other.
# What makes the connector run, or stops it, is not among them: start, rollback.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - account.yaml
  - state.yaml
  - network.yaml
  - steps/topics
  - steps/export
  - steps/create
  - steps/preflight
  - steps/plan
  - steps/apply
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
