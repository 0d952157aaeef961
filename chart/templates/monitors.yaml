{{- if .Values.metrics.enabled }}
{{- $name := include "flinkmm2.name" . }}
{{- $namespace := .Release.Namespace }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- include "flinkmm2.monitoringMetadata" (list . (print $name "-migration") .Values.metrics.labels) | nindent 2 }}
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
  {{- include "flinkmm2.monitoringMetadata" (list . (print $name "-connect") .Values.metrics.labels) | nindent 2 }}
spec:
  # The rules and the dashboard find the series of a release by its namespace and its two jobs.
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: {app.kubernetes.io/name: {{ $name }}-connect}
  endpoints:
    - {port: metrics, path: /metrics, interval: 30s, scrapeTimeout: 20s}
{{- end }}

{{- /* These values are absent after helm upgrade --reuse-values from an older chart, and can be null. */}}
{{- $rules := ne (dig "rules" true .Values.metrics | toString) "false" }}
{{- $dashboard := ne (dig "dashboard" true .Values.metrics | toString) "false" }}
{{- $dashboardLabels := dig "dashboardLabels" dict .Values.metrics | default (dict "grafana_dashboard" "1") }}
{{- $parts := list }}
{{- if .Values.workers.enabled }}{{ $parts = append $parts "workers" }}{{ end }}
{{- if include "flinkmm2.watches" . }}{{ $parts = append $parts "watcher" }}{{ end }}
{{- /* Some collectors install only the monitors' resources. helm template knows no resources, and renders the rules. */}}
{{- $apis := .Capabilities.APIVersions }}
{{- $onlyMonitors := and ($apis.Has "monitoring.coreos.com/v1/PodMonitor") (not ($apis.Has "monitoring.coreos.com/v1/PrometheusRule")) }}
{{- if and $parts $rules (not $onlyMonitors) }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "flinkmm2.monitoringMetadata" (list . (print $name "-rules") .Values.metrics.labels) | nindent 2 }}
spec:
  groups:
    {{- range $parts }}
    {{- $.Files.Get (printf "files/%s.rules.yaml" .) | replace "__NAMESPACE__" $namespace | replace "__NAME__" $name | trim | nindent 4 }}
    {{- end }}
{{- end }}

{{- if and $parts $dashboard }}
{{- /* Grafana's sidecar writes the files of all namespaces to one directory. A uid has at most 40 characters. */}}
{{- $id := printf "%s.%s" $namespace $name }}
{{- $uid := print "flinkmm2-" (sha256sum $id | trunc 16) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "flinkmm2.monitoringMetadata" (list . (print $name "-dashboard") $dashboardLabels) | nindent 2 }}
data:
  flinkmm2.{{ $id }}.json: |
    {{- .Files.Get "files/dashboard.json" | replace "__NAMESPACE__" $namespace | replace "__NAME__" $name | replace "__UID__" $uid | trim | nindent 4 }}
{{- end }}
{{- end }}

{{- /* The metadata of an object. The arguments are the root, the name, and labels, which override the standard ones. */}}
{{- define "flinkmm2.monitoringMetadata" -}}
{{- $root := first . }}
{{- $name := index . 1 }}
{{- $labels := include "flinkmm2.labels" (list $root $name) | fromYaml }}
{{- range $key, $value := last . }}
  {{- if not (kindIs "invalid" $value) }}{{ $_ := set $labels $key (toString $value) }}{{ end }}
{{- end -}}
name: {{ $name }}
namespace: {{ quote $root.Release.Namespace }}
labels:
  {{- toYaml $labels | nindent 2 }}
{{- end }}
