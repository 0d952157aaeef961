{{- range $job := include "flinkmm2.jobs" . | fromJsonArray }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $job.name }}
  namespace: {{ quote $.Release.Namespace }}
  labels:
    {{- include "flinkmm2.labels" (list $ (print (include "flinkmm2.name" $) "-migration")) | nindent 4 }}
    flink-mm2/step: {{ quote $job.step }}
    {{- with $job.migration }}
    flink-mm2/migration: {{ quote . }}
    {{- end }}
  # Without pruning, an old Job would keep Argo CD's application OutOfSync, and a failed one would keep it Degraded.
  annotations:
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/ignore-healthcheck: "true"
spec:
  {{- $job.spec | nindent 2 }}
{{- end }}
