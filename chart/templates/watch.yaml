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
  strategy: {type: Recreate} # two processes would write the same proofs
  selector:
    matchLabels: {app.kubernetes.io/name: {{ $name }}-migration, flink-mm2/step: follow}
  template:
    {{- $command := printf "watch --follow --%s --metrics-addr :9464" (empty .Values.apply | ternary "resume" "apply") }}
    {{- with .Values.followEvery }}{{ $command = print $command " --every " . }}{{ end }}
    {{- with .Values.followBytesPerSecond }}{{ $command = print $command " --bytes-per-second " (int64 .) }}{{ end }}
    {{- /* A change replaces the pod, because the kubelet would need a minute to show it in the files. */}}
    {{- $files := include "flinkmm2.files" (list . (include "flinkmm2.migrations" . | fromJson)) }}
    {{- include "flinkmm2.programPod" (list . (dict "step" "follow" "command" $command "attempt" 1 "trigger" $files)) | nindent 4 }}
{{- end }}
