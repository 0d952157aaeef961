{{- if .Values.metrics.enabled }}
{{- $name := .Values.name }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}-migration
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "flinkmm2.labels" (print $name "-migration") | nindent 4 }}
    {{- with .Values.metrics.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: {app.kubernetes.io/name: {{ $name }}-migration, flink-mm2/step: follow}
  podMetricsEndpoints:
    - {port: metrics, path: /metrics, interval: 30s, scrapeTimeout: 20s}
{{- if .Values.workers.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}-connect
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "flinkmm2.labels" (print $name "-connect") | nindent 4 }}
    {{- with .Values.metrics.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  # The alerts of examples/monitoring are grouped by job, so each Connect cluster needs its own job.
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: {app.kubernetes.io/name: {{ $name }}-connect}
  endpoints:
    - {port: metrics, path: /metrics, interval: 30s, scrapeTimeout: 20s}
{{- end }}
{{- end }}
