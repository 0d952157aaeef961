{{- $n := .Values.networkPolicy }}
{{- $workers := dict "podSelector" (dict "matchLabels" (dict "app.kubernetes.io/name" (print .Values.name "-connect"))) }}
{{- $jobs := dict "podSelector" (dict "matchLabels" (dict "app.kubernetes.io/name" (print .Values.name "-migration"))) }}
{{- $strimzi := dict }}
{{- $strimziNamespace := "" }}
{{- with .Values.connector.resource }}
  {{- $strimziNamespace = splitList "/" . | first }}
  {{- $strimzi = dict "matchLabels" (dict "strimzi.io/name" (include "flinkmm2.strimzi" $ | fromYaml).pods) }}
{{- end }}
{{- if $n.enabled }}
{{- if not (and $n.brokers $n.jobs) }}
  {{- fail "networkPolicy.brokers and networkPolicy.jobs: give the egress rules, as values-production.yaml does" }}
{{- end }}
{{- if .Values.workers.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Values.name }}-connect
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "flinkmm2.labels" (print .Values.name "-connect") | nindent 4 }}
spec:
  podSelector: {{ toJson $workers.podSelector }}
  policyTypes: [Ingress, Egress]
  ingress:
    - from: {{ list $workers $jobs | toJson }}
      ports: [{protocol: TCP, port: 8088}]
    {{- if .Values.metrics.enabled }}
    - from: {{ toJson $n.prometheus }}
      ports: [{protocol: TCP, port: 18088}]
    {{- end }}
  egress:
    - to: {{ toJson $n.dns }}
      ports: [{protocol: UDP, port: 53}, {protocol: TCP, port: 53}]
    - to: [{{ toJson $workers }}]
      ports: [{protocol: TCP, port: 8088}]
    {{- toYaml $n.brokers | nindent 4 }}
{{- end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Values.name }}-migration
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "flinkmm2.labels" (print .Values.name "-migration") | nindent 4 }}
spec:
  podSelector: {{ toJson $jobs.podSelector }}
  policyTypes: [Ingress, Egress]
  ingress:
    - from: {{ toJson $n.prometheus }}
      ports: [{protocol: TCP, port: 9464}]
  egress:
    - to: {{ toJson $n.dns }}
      ports: [{protocol: UDP, port: 53}, {protocol: TCP, port: 53}]
    {{- if .Values.workers.enabled }}
    - to: [{{ toJson $workers }}]
      ports: [{protocol: TCP, port: 8088}]
    {{- end }}
    {{- if $strimzi }}
    - to:
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: {{ quote $strimziNamespace }}}}
          podSelector: {{ toJson $strimzi }}
      ports: [{protocol: TCP, port: 8083}]
    {{- end }}
    {{- concat $n.brokers $n.jobs | toYaml | nindent 4 }}
{{- end }}
{{- if and $strimzi $n.strimzi }}
---
# Strimzi's own policy admits only its workers and its operator to the REST API.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Values.name }}-migration-{{ .Release.Namespace }}-connector
  namespace: {{ quote $strimziNamespace }}
  labels:
    {{- include "flinkmm2.labels" (print .Values.name "-migration") | nindent 4 }}
spec:
  podSelector: {{ toJson $strimzi }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: {{ quote .Release.Namespace }}}}
          podSelector: {{ toJson $jobs.podSelector }}
      ports: [{protocol: TCP, port: 8083}]
{{- end }}
