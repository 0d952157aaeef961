{{- if not .Values.state.existingClaim }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ include "flinkmm2.claim" . }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "flinkmm2.labels" (print .Values.name "-migration") | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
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
  name: {{ .Values.name }}-files
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "flinkmm2.labels" (print .Values.name "-files") | nindent 4 }}
spec:
  serviceName: {{ .Values.name }}-files
  selector:
    matchLabels: {app.kubernetes.io/name: {{ .Values.name }}-files}
  template:
    metadata:
      labels:
        {{- include "flinkmm2.labels" (print .Values.name "-files") | nindent 8 }}
        flink-mm2/volume: {{ .Values.name }}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 1 # sleep ignores SIGTERM when it is the first process
      {{- include "flinkmm2.pod" (list . .Values.jobs) | nindent 6 }}
      {{- include "flinkmm2.nearVolume" . | nindent 6 }}
      containers:
        - name: files
          image: {{ required "images.worker: files needs an image with sleep and tar, such as busybox" .Values.images.worker | quote }}
          command: [sleep, "2147483647"]
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 128Mi}
          {{- include "flinkmm2.containerSecurity" . | nindent 10 }}
          volumeMounts:
            - {name: state, mountPath: /state, readOnly: true}
      volumes:
        - name: state
          persistentVolumeClaim: {claimName: {{ include "flinkmm2.claim" . | quote }}}
{{- end }}
