{{- include "flinkmm2.refuseOtherWorkers" . }}
{{- if .Values.workers.enabled }}
{{- $w := .Values.workers }}
{{- $name := print (include "flinkmm2.name" $) "-connect" }}
{{- $tls := $w.tls.secret }}
{{- $group := include "flinkmm2.groupId" . }}
{{- $settings := include "flinkmm2.workerSettings" . | fromJson }}
{{- include "flinkmm2.refuseMixedWorkers" (list . $name $settings) }}
{{- $env := dict "CONNECT_BOOTSTRAP_SERVERS" (include "flinkmm2.bootstrap" .Values.target) "CONNECT_GROUP_ID" $group
  "CONNECT_CONFIG_STORAGE_TOPIC" (print $group "-configs") "CONNECT_OFFSET_STORAGE_TOPIC" (print $group "-offsets")
  "CONNECT_STATUS_STORAGE_TOPIC" (print $group "-status") "CONNECT_REST_PORT" "8088"
  "CONNECT_PROPERTIES" "/etc/mm2/config/connect-mm2.properties" }}
{{- if .Values.metrics.enabled }}{{ $_ := set $env "JMX_EXPORTER_PORT" "18088" }}{{ end }}
{{- /* The tasks of a worker that leaves wait for the rebalance delay. */}}
{{- $ready := add (div (get $settings "scheduled.rebalance.max.delay.ms" | int) 1000) 10 }}
{{- if not (kindIs "string" $w.minReadySeconds) }}{{ $ready = int $w.minReadySeconds }}{{ end }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "flinkmm2.labels" (list $ $name) | nindent 4 }}
  {{- with $w.serviceAccountAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "flinkmm2.labels" (list $ $name) | nindent 4 }}
data:
  {{- toYaml $env | nindent 2 }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-properties
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "flinkmm2.labels" (list $ $name) | nindent 4 }}
data:
  connect-mm2.properties: |
    {{- include "flinkmm2.properties" $settings | trim | nindent 4 }}
---
# The Jobs reach any worker here. A worker never advertises this address, because a forwarded request could miss its worker again.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "flinkmm2.labels" (list $ $name) | nindent 4 }}
spec:
  selector: {app.kubernetes.io/name: {{ $name }}}
  ports:
    - {name: rest, port: 8088, targetPort: rest}
    {{- if .Values.metrics.enabled }}
    - {name: metrics, port: 18088, targetPort: metrics}
    {{- end }}
{{- if $tls }}
---
# Gives each worker a name that the certificate covers, also before the worker is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-workers
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "flinkmm2.labels" (list $ (print $name "-workers")) | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: {{ $name }}}
  ports:
    - {name: rest, port: 8088, targetPort: rest}
{{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "flinkmm2.labels" (list $ $name) | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: {{ $name }}}
---
apiVersion: apps/v1
kind: {{ if $tls }}StatefulSet{{ else }}Deployment{{ end }}
metadata:
  name: {{ $name }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "flinkmm2.labels" (list $ $name) | nindent 4 }}
spec:
  replicas: {{ int $w.replicas }}
  minReadySeconds: {{ $ready }}
  {{- if $tls }}
  serviceName: {{ $name }}-workers
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  {{- else }}
  # One worker is replaced at a time. An additional pod would make tasks move twice.
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 1, maxSurge: 0}
  progressDeadlineSeconds: {{ mul (int $w.replicas) (add 150 180 $ready) }} # for each worker to stop, start and become available
  {{- end }}
  selector:
    matchLabels: {app.kubernetes.io/name: {{ $name }}}
  template:
    metadata:
      labels:
        {{- /* Workers with a name of their own may come from a chart without this label. Adding it would replace them, perhaps during a cutover. */}}
        {{- $labels := dict "app.kubernetes.io/name" $name }}
        {{- if not .Values.name }}{{ $_ := set $labels "app.kubernetes.io/instance" .Release.Name }}{{ end }}
        {{- include "flinkmm2.podLabels" (list . $w $labels) | nindent 8 }}
      annotations:
        flink-mm2/settings: {{ list $env $settings | toJson | sha256sum | quote }} # a change replaces the workers
        {{- with .Values.restart }}
        flink-mm2/restart: {{ quote . }}
        {{- end }}
        {{- with $w.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 150 # see "Stopping" in docker/mm2/README.md
      {{- $selector := dict "matchLabels" (dict "app.kubernetes.io/name" $name) }}
      {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $selector }}
      {{- $apart := dict "preferredDuringSchedulingIgnoredDuringExecution" (list (dict "weight" 100 "podAffinityTerm" $term)) }}
      {{- if eq $w.antiAffinity "required" }}{{ $apart = dict "requiredDuringSchedulingIgnoredDuringExecution" (list $term) }}{{ end }}
      {{- include "flinkmm2.pod" (list . $w (dict "podAntiAffinity" $apart | toJson)) | nindent 6 }}
      {{- $zones := dict "topologyKey" "topology.kubernetes.io/zone" "maxSkew" 1 "whenUnsatisfiable" "ScheduleAnyway" "labelSelector" $selector }}
      topologySpreadConstraints: {{ $w.topologySpreadConstraints | default (list $zones) | toJson }}
      containers:
        - name: worker
          image: {{ quote .Values.images.worker }}
          envFrom:
            - configMapRef: {name: {{ $name }}}
            {{- with $w.envFrom }}{{ toYaml . | nindent 12 }}{{ end }}
          env:
            {{- if $tls }}
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_IP, value: "$(POD_NAME).{{ $name }}-workers.{{ .Release.Namespace }}.svc"}
            - name: CONNECT_TLS_PASSWORD
              valueFrom:
                secretKeyRef: {name: {{ required "workers.tls.passwordSecret: missing: a Secret with the key password" $w.tls.passwordSecret | quote }}, key: password}
            {{- else }}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            {{- end }}
            {{- include "flinkmm2.loginEnv" . | indent 12 }}
            {{- with $w.env }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - {name: rest, containerPort: 8088}
            {{- if .Values.metrics.enabled }}
            - {name: metrics, containerPort: 18088}
            {{- end }}
          {{- $get := dict "path" "/" "port" "rest" }}
          {{- if $tls }}
            {{- /* Kafka 4 responds with 400 (Invalid SNI) unless its certificate covers the Host header. */}}
            {{- $_ := merge $get (dict "scheme" "HTTPS" "httpHeaders" (list (dict "name" "Host" "value" (printf "%s.%s.svc" $name .Release.Namespace)))) }}
          {{- end }}
          # The probes ignore connectors, because a restart for one failed connector would interrupt all others.
          startupProbe: {httpGet: {{ toJson $get }}, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 90}
          readinessProbe: {httpGet: {{ toJson $get }}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 3}
          livenessProbe: {httpGet: {{ toJson $get }}, periodSeconds: 20, timeoutSeconds: 10, failureThreshold: 6}
          resources: {{ toJson $w.resources }}
          {{- include "flinkmm2.containerSecurity" $w | nindent 10 }}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            - {name: properties, mountPath: /etc/mm2/config, readOnly: true}
            {{- if .Values.caSecret }}
            - {name: ca, mountPath: /etc/mm2/tls, readOnly: true}
            {{- end }}
            {{- if $tls }}
            - {name: listener, mountPath: /etc/mm2/listener, readOnly: true}
            {{- end }}
            {{- with $w.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        # Native libraries are loaded from /tmp, so it is not an in-memory volume, which may be mounted noexec.
        - name: tmp
          emptyDir: {sizeLimit: 256Mi}
        - name: properties
          configMap: {name: {{ $name }}-properties}
        {{- with .Values.caSecret }}
        - name: ca
          secret: {secretName: {{ quote . }}, items: [{key: ca.crt, path: ca.crt}]}
        {{- end }}
        {{- with $tls }}
        - name: listener
          secret:
            secretName: {{ quote . }}
            defaultMode: 0440
            items: [{key: keystore.p12, path: keystore.p12}, {key: truststore.p12, path: truststore.p12}]
        {{- end }}
        {{- with $w.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
{{- end }}
