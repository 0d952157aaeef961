{{- if include "flinkmm2.migrates" . }}
{{- $name := include "flinkmm2.name" . }}
{{- $account := print $name "-migration" }}
{{- $leases := list }}
{{- $roles := list }}
{{- range $m := include "flinkmm2.migrations" . | fromJson }}
  {{- $leases = append $leases (print $account "-lock" $m.suffix) }}
  {{- range $section, $group := dict "flink" "flink.apache.org" "connector" "kafka.strimzi.io" }}
    {{- with (get $m $section | default dict).resource }}
      {{- $ref := splitList "/" . }}
      {{- $kind := index $ref 1 }}
      {{- $rules := list (dict "apiGroups" (list $group) "resources" (list (print $kind "s")) "resourceNames" (list (last $ref)) "verbs" (list "get" "patch")) }}
      {{- if eq $kind "kafkaconnector" }}
        {{- $cluster := (include "flinkmm2.strimzi" $ | fromYaml).name }}
        {{- $rules = append $rules (dict "apiGroups" (list $group) "resources" (list "kafkaconnects") "resourceNames" (list $cluster) "verbs" (list "get")) }}
      {{- end }}
      {{- $roles = append $roles (dict "name" (printf "%s-%s-%s%s" $account $.Release.Namespace $section $m.suffix) "namespace" (first $ref) "rules" $rules) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- $own := list
  (dict "apiGroups" (list "") "resources" (list "configmaps") "resourceNames" (list (print $name "-migrations")) "verbs" (list "get"))
  (dict "apiGroups" (list "") "resources" (list "configmaps") "resourceNames" (list (print $name "-status")) "verbs" (list "get" "patch")) }}
{{- /* RBAC cannot restrict create to a name, and an empty list of names allows all. */}}
{{- if $leases }}
  {{- $own = concat $own (list
    (dict "apiGroups" (list "coordination.k8s.io") "resources" (list "leases") "verbs" (list "create"))
    (dict "apiGroups" (list "coordination.k8s.io") "resources" (list "leases") "resourceNames" $leases "verbs" (list "get" "update"))) }}
{{- end }}
{{- $roles = prepend $roles (dict "name" $account "namespace" .Release.Namespace "rules" $own) }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $account }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "flinkmm2.labels" (list $ $account) | nindent 4 }}
  {{- with .Values.jobs.serviceAccountAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
automountServiceAccountToken: false # the pods enable the token themselves
{{- range $roles }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ .name }}
  namespace: {{ quote .namespace }}
  labels:
    {{- include "flinkmm2.labels" (list $ $account) | nindent 4 }}
rules:
  {{- toYaml .rules | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ .name }}
  namespace: {{ quote .namespace }}
  labels:
    {{- include "flinkmm2.labels" (list $ $account) | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ .name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $account }}, namespace: {{ quote $.Release.Namespace }}}
{{- end }}
{{- end }}
