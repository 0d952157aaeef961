{{- $account := print .Values.name "-migration" }}
{{- /* RBAC cannot restrict create to a name. */}}
{{- $roles := list (dict "name" $account "namespace" .Release.Namespace "rules" (list
  (dict "apiGroups" (list "coordination.k8s.io") "resources" (list "leases") "verbs" (list "create"))
  (dict "apiGroups" (list "coordination.k8s.io") "resources" (list "leases") "resourceNames" (list (print $account "-lock")) "verbs" (list "get" "update")))) }}
{{- range $section, $group := dict "flink" "flink.apache.org" "connector" "kafka.strimzi.io" }}
  {{- with (get $.Values $section | default dict).resource }}
    {{- $ref := splitList "/" . }}
    {{- $kind := index $ref 1 }}
    {{- $rules := list (dict "apiGroups" (list $group) "resources" (list (print $kind "s")) "resourceNames" (list (last $ref)) "verbs" (list "get" "patch")) }}
    {{- if eq $kind "kafkaconnector" }}
      {{- $cluster := (include "flinkmm2.strimzi" $ | fromYaml).name }}
      {{- $rules = append $rules (dict "apiGroups" (list $group) "resources" (list "kafkaconnects") "resourceNames" (list $cluster) "verbs" (list "get")) }}
    {{- end }}
    {{- $roles = append $roles (dict "name" (printf "%s-%s-%s" $account $.Release.Namespace $section) "namespace" (first $ref) "rules" $rules) }}
  {{- end }}
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $account }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "flinkmm2.labels" $account | nindent 4 }}
  {{- with .Values.jobs.serviceAccountAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
automountServiceAccountToken: false # the Jobs enable the token themselves
{{- range $roles }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ .name }}
  namespace: {{ quote .namespace }}
  labels:
    {{- include "flinkmm2.labels" $account | nindent 4 }}
rules:
  {{- toYaml .rules | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ .name }}
  namespace: {{ quote .namespace }}
  labels:
    {{- include "flinkmm2.labels" $account | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ .name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $account }}, namespace: {{ quote $.Release.Namespace }}}
{{- end }}
