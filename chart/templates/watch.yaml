{{- $name := include "flinkmm2.name" . }}
{{- $watches := include "flinkmm2.watches" . }}
{{- if or $watches .Values.migrations }}
{{- $files := include "flinkmm2.files" (list . (include "flinkmm2.migrations" . | fromJson)) | fromJson }}
# The files of all migrations, for the watching process and for a step at the top level.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-migrations
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "flinkmm2.labels" (list $ (print $name "-migration")) | nindent 4 }}
data:
  {{- toYaml $files | nindent 2 }}
{{- if $watches }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-watch
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "flinkmm2.labels" (list $ (print $name "-migration")) | nindent 4 }}
spec:
  replicas: 1
  strategy: {type: Recreate} # two processes would write the same proofs
  selector:
    matchLabels: {app.kubernetes.io/name: {{ $name }}-migration, flink-mm2/step: follow}
  template:
    {{- $command := "watch --follow --resume --metrics-addr :9464" }}
    {{- with .Values.followEvery }}{{ $command = print $command " --every " . }}{{ end }}
    {{- include "flinkmm2.programPod" (list . (dict "step" "follow" "command" $command "attempt" 1 "files" $files)) | nindent 4 }}
{{- end }}
{{- end }}
