{{- $name := include "flinkmm2.name" . }}
{{- $n := .Values.networkPolicy }}
{{- $workers := dict "podSelector" (dict "matchLabels" (dict "app.kubernetes.io/name" (print $name "-connect"))) }}
{{- $jobs := dict "podSelector" (dict "matchLabels" (dict "app.kubernetes.io/name" (print $name "-migration"))) }}
{{- $dnsPorts := list }}
{{- /* A policy sees the port of the pod, which is 5353 on OpenShift. */}}
{{- range list 53 5353 }}{{ $dnsPorts = concat $dnsPorts (list (dict "protocol" "UDP" "port" .) (dict "protocol" "TCP" "port" .)) }}{{ end }}
{{- $strimzi := dict }}
{{- $strimziNamespace := "" }}
{{- range include "flinkmm2.migrations" . | fromJson }}
  {{- with .connector.resource }}
    {{- $strimziNamespace = splitList "/" . | first }}
    {{- $strimzi = dict "matchLabels" (dict "strimzi.io/name" (include "flinkmm2.strimzi" $ | fromYaml).pods) }}
  {{- end }}
{{- end }}
{{- if $n.enabled }}
{{- $egress := dig "egress" true $n }}
{{- if and $egress (not (and $n.brokers $n.jobs)) }}
  {{- fail "networkPolicy.brokers and networkPolicy.jobs: give the egress rules, as values-production.yaml does, or set networkPolicy.egress to false" }}
{{- end }}
{{- if .Values.workers.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-connect
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "flinkmm2.labels" (list $ (print $name "-connect")) | nindent 4 }}
spec:
  podSelector: {{ toJson $workers.podSelector }}
  policyTypes: [Ingress{{ if $egress }}, Egress{{ end }}]
  ingress:
    - from: {{ concat (list $workers $jobs) ($n.clients | default list) | toJson }}
      ports: [{protocol: TCP, port: 8088}]
    {{- if .Values.metrics.enabled }}
    - from: {{ toJson $n.prometheus }}
      ports: [{protocol: TCP, port: 18088}]
    {{- end }}
  {{- if $egress }}
  egress:
    - to: {{ toJson $n.dns }}
      ports: {{ toJson $dnsPorts }}
    - to: [{{ toJson $workers }}]
      ports: [{protocol: TCP, port: 8088}]
    {{- toYaml $n.brokers | nindent 4 }}
  {{- end }}
{{- end }}
{{- if include "flinkmm2.migrates" . }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-migration
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "flinkmm2.labels" (list $ (print $name "-migration")) | nindent 4 }}
spec:
  podSelector: {{ toJson $jobs.podSelector }}
  policyTypes: [Ingress{{ if $egress }}, Egress{{ end }}]
  ingress:
    - from: {{ toJson $n.prometheus }}
      ports: [{protocol: TCP, port: 9464}]
  {{- if $egress }}
  egress:
    - to: {{ toJson $n.dns }}
      ports: {{ toJson $dnsPorts }}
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
{{- end }}
{{- end }}
{{- if and $strimzi $n.strimzi }}
---
# Strimzi's own policy admits only its workers and its operator to the REST API.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-migration-{{ .Release.Namespace }}-connector
  namespace: {{ quote $strimziNamespace }}
  labels:
    {{- include "flinkmm2.labels" (list $ (print $name "-migration")) | nindent 4 }}
spec:
  podSelector: {{ toJson $strimzi }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: {{ quote .Release.Namespace }}}}
          podSelector: {{ toJson $jobs.podSelector }}
      ports: [{protocol: TCP, port: 8083}]
{{- end }}
