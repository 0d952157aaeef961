{{- if include "flinkmm2.watches" . }}
{{- $name := include "flinkmm2.name" . }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-watch
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "flinkmm2.labels" (list $ (print $name "-migration")) | nindent 4 }}
spec:
  replicas: 1
  {{- if .Values.apply }}
  # Recreate would wait for ever for a pod on a dead node. The lease in the state topic keeps two processes apart.
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 1, maxSurge: 0}
  {{- else }}
  strategy: {type: Recreate} # two processes would write the same proofs
  {{- end }}
  selector:
    matchLabels: {app.kubernetes.io/name: {{ $name }}-migration, flink-mm2/step: follow}
  template:
    {{- $command := printf "watch --follow --%s --metrics-addr :9464" (empty .Values.apply | ternary "resume" "apply") }}
    {{- with .Values.followEvery }}{{ $command = print $command " --every " (nospace .) }}{{ end }}
    {{- with .Values.followBytesPerSecond }}{{ $command = print $command " --bytes-per-second " (int64 .) }}{{ end }}
    {{- /* A new pod restarts the alerts' timers, so only what the process reads once replaces it. With apply, that is its state topic. */}}
    {{- $readOnce := list .Values.target .Values.state.topic }}
    {{- if not .Values.apply }}{{ $readOnce = include "flinkmm2.files" (list . (include "flinkmm2.migrations" . | fromJson)) }}{{ end }}
    {{- include "flinkmm2.programPod" (list . (dict "step" "follow" "command" $command "attempt" 1 "trigger" $readOnce)) | nindent 4 }}
{{- end }}
