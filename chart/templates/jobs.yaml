{{- range $job := include "flinkmm2.jobs" . | fromJsonArray }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $job.name }}
  namespace: {{ quote $.Release.Namespace }}
  labels:
    {{- include "flinkmm2.labels" (print $.Values.name "-migration") | nindent 4 }}
    flink-mm2/step: {{ quote $job.step }}
  {{- if and (regexMatch "^(cutover|rollback)" $job.command) (not (contains "--dry-run" $job.command)) }}
  # An upgrade or a sync must not delete this Job, because copying may be paused until it ends.
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false
    argocd.argoproj.io/compare-options: IgnoreExtraneous
  {{- end }}
spec:
  {{- include "flinkmm2.jobSpec" (list $ $job) | nindent 2 }}
{{- end }}
