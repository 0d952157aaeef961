{{- $name := include "flinkmm2.name" . }}
{{- /* A claim without a pod may stay Pending, which fails an upgrade that waits. */}}
{{- $isUsed := or (not .Values.apply) .Values.files (include "flinkmm2.jobs" . | fromJsonArray) }}
{{- if and (include "flinkmm2.migrates" .) $isUsed (not .Values.state.existingClaim) }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ include "flinkmm2.claim" . }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "flinkmm2.labels" (list $ (print $name "-migration")) | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/compare-options: IgnoreExtraneous # the claim outlives the last Job
spec:
  accessModes: [{{ .Values.state.accessMode }}]
  {{- with .Values.state.storageClass }}
  storageClassName: {{ quote . }}
  {{- end }}
  resources:
    requests: {storage: {{ quote .Values.state.size }}}
{{- end }}
{{- if .Values.files }}
---
# kubectl cp needs tar and a running pod, and the Jobs have neither.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}-files
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "flinkmm2.labels" (list $ (print $name "-files")) | nindent 4 }}
spec:
  serviceName: {{ $name }}-files
  selector:
    matchLabels: {app.kubernetes.io/name: {{ $name }}-files}
  template:
    metadata:
      labels:
        {{- $labels := dict "app.kubernetes.io/name" (print $name "-files") "app.kubernetes.io/instance" .Release.Name "flink-mm2/volume" $name }}
        {{- include "flinkmm2.podLabels" (list . .Values.jobs $labels) | nindent 8 }}
      {{- with .Values.jobs.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 1 # sleep ignores SIGTERM when it is the first process
      {{- include "flinkmm2.pod" (list . .Values.jobs (include "flinkmm2.nearVolume" .)) | nindent 6 }}
      containers:
        - name: files
          image: {{ required "images.worker: files needs an image with sleep and tar, such as busybox" .Values.images.worker | quote }}
          command: [sleep, "2147483647"]
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 128Mi}
          {{- include "flinkmm2.containerSecurity" .Values.jobs | nindent 10 }}
          volumeMounts:
            - {name: state, mountPath: /state, readOnly: true}
      volumes:
        - name: state
          persistentVolumeClaim: {claimName: {{ include "flinkmm2.claim" . | quote }}}
{{- end }}
