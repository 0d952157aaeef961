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
spec:
  {{- include "flinkmm2.jobSpec" (list $ $job) | nindent 2 }}
{{- end }}
