{{- if include "flinkmm2.migrates" . }}
{{- $name := include "flinkmm2.name" . }}
{{- $all := include "flinkmm2.migrations" . | fromJson }}
{{- $jobs := dict "wanted" list "migrations" dict "apply" (not (empty .Values.apply)) }}
{{- range include "flinkmm2.jobs" . | fromJsonArray }}{{ $_ := set $jobs "wanted" (append $jobs.wanted .name) }}{{ end }}
{{- $approved := dict }}
{{- range $all }}{{ if .approve }}{{ $_ := set $approved .flinkJob true }}{{ end }}{{ end }}
{{- range $migration, $m := $all }}
  {{- $_ := set $jobs.migrations $migration (dict "attempt" ($m.attempt | default 1) "rollback" (not (empty $m.rollback)) "within" $m.within
    "approved" (hasKey $approved $m.flinkJob)) }}
{{- end }}
{{- $workers := .Values.workers }}
{{- $limits := ($workers.resources | default dict).limits | default dict }}
{{- if and $workers.enabled $limits.memory (not (contains "KAFKA_HEAP_OPTS" (toJson $workers.env))) }}
  {{- $_ := set $jobs "workers" (dict "replicas" (int $workers.replicas) "memory" (toString $limits.memory)) }}
{{- end }}
{{- $files := merge (include "flinkmm2.files" (list . $all) | fromJson) (include "flinkmm2.serverFiles" . | fromJson) }}
# The files of all migrations, and the values that must not be part of a Job's spec.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-migrations
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "flinkmm2.labels" (list $ (print $name "-migration")) | nindent 4 }}
data:
  {{- set $files "jobs" (toJson $jobs) | toYaml | nindent 2 }}
---
# The Jobs and the watching process write its data. The chart sets none, so no upgrade replaces it.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-status
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "flinkmm2.labels" (list $ (print $name "-migration")) | nindent 4 }}
{{- end }}
