{{/* The beginning of every object's name. */}}
{{- define "flinkmm2.name" -}}
{{- $name := .Values.name | default .Release.Name }}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,22}[a-z0-9])?$" $name) }}
  {{- fail (printf "name: the release's name %s cannot begin the names of its objects: set name to at most 24 lowercase letters, digits and hyphens" $name) }}
{{- end }}
{{- $name }}
{{- end }}

{{/* The labels of an object. The arguments are the root, and the object's app.kubernetes.io/name. */}}
{{- define "flinkmm2.labels" -}}
{{- $root := first . }}
{{- $labels := dict "app.kubernetes.io/name" (last .) "app.kubernetes.io/part-of" "flink-mm2" "app.kubernetes.io/instance" $root.Release.Name
  "app.kubernetes.io/managed-by" $root.Release.Service "app.kubernetes.io/version" ($root.Chart.AppVersion | replace "+" "_")
  "helm.sh/chart" (printf "%s-%s" $root.Chart.Name $root.Chart.Version | replace "+" "_") }}
{{- merge $labels ($root.Values.commonLabels | default dict) | toYaml }}
{{- end }}

{{/*
The labels of a pod. The arguments are the root, the values jobs or workers, and the pod's own labels.
They have no version, so that a new chart alone replaces no pod.
*/}}
{{- define "flinkmm2.podLabels" -}}
{{- $labels := merge (dict "app.kubernetes.io/part-of" "flink-mm2") (last .) }}
{{- merge $labels ((index . 1).podLabels | default dict) ((first .).Values.commonLabels | default dict) | toYaml }}
{{- end }}

{{- define "flinkmm2.groupId" -}}
{{ .Values.workers.groupId | default (print (include "flinkmm2.name" .) "-connect") }}
{{- end }}

{{- define "flinkmm2.bootstrap" -}}
{{ kindIs "string" .bootstrap | ternary (list .bootstrap) .bootstrap | join "," }}
{{- end }}

{{/* A map as Java properties. */}}
{{- define "flinkmm2.properties" -}}
{{- range $key, $value := . }}
{{- $key }}={{ kindIs "string" $value | ternary $value (toJson $value) | replace "\\" "\\\\" | replace "\n" "\\n" }}
{{ end }}
{{- end }}

{{/* Fails if a setting has a plaintext secret, which would reach annotations and ConfigMaps. The arguments are the values' path, and the values. */}}
{{- define "flinkmm2.refuseSecrets" -}}
{{- $path := first . }}
{{- $v := last . }}
{{- $secret := `(?i)(password|passphrase|secret|token|keystore\.key|user\.info|(api|access|private)[._-]?key)["']?[ \t]*[=:][ \t]*\\*["']?[^"'\\\s]|://[^/\s:@]+:[^/\s'@]+@` }}
{{- /* The default of a shell-style variable may be a password, and nothing here expands the variable. */}}
{{- $default := `\$\{(\w+:)?[\w.-]+:[-=+][^}]|\$\{[A-Z_][A-Z0-9_]*[-=][^:}]+\}` }}
{{- $inDefault := "%s%s contains a plaintext secret or another default in a shell-style variable: write the value itself, or ${env:MM2_NAME} for a secret" }}
{{- range $name := list "connect" "flink" }}
  {{- if get $v $name | toJson | regexMatch $default }}
    {{- fail (printf $inDefault $path $name) }}
  {{- end }}
{{- end }}
{{- range $name, $settings := dict "source.security" ($v.source).security "target.security" ($v.target).security "workers.properties" ($v.workers).properties
  "generate.sourceSecurity" ($v.generate).sourceSecurity "generate.targetSecurity" ($v.generate).targetSecurity
  "generate.config" ($v.generate).config "connector.config" ($v.connector).config "connector.file" ($v.connector).file }}
  {{- $text := kindIs "string" $settings | ternary $settings (toJson $settings) }}
  {{- if regexMatch $default $text }}
    {{- fail (printf $inDefault $path $name) }}
  {{- end }}
  {{- if regexReplaceAll `\$\{[^}:]+:[^}]*\}` $text "''" | regexMatch $secret }}
    {{- fail (printf "%s%s contains a plaintext secret: replace it with ${env:MM2_NAME}, and set that variable from a Secret in jobs.env and workers.env" $path $name) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* The variable and the key of authSecret that hold each cluster's JAAS config. */}}
{{- define "flinkmm2.logins" -}}
source: {variable: MM2_SOURCE_SASL_JAAS_CONFIG, key: source-sasl-jaas-config}
target: {variable: CONNECT_SASL_JAAS_CONFIG, key: sasl-jaas-config}
{{- end }}

{{/* The security settings of source and target, with the login and the CA, as JSON. The argument has the values in .Values. */}}
{{- define "flinkmm2.security" -}}
{{- $all := dict }}
{{- range $side, $login := include "flinkmm2.logins" . | fromYaml }}
  {{- $settings := deepCopy (get $.Values $side).security }}
  {{- $protocol := get $settings "security.protocol" }}
  {{- if and (hasPrefix "SASL_" $protocol) (not (hasKey $settings "sasl.jaas.config")) }}
    {{- $_ := set $settings "sasl.jaas.config" (printf "${env:%s}" $login.variable) }}
  {{- end }}
  {{- if and (hasSuffix "SSL" $protocol) $.Values.caSecret (not (hasKey $settings "ssl.truststore.location")) }}
    {{- $_ := merge $settings (dict "ssl.truststore.type" "PEM" "ssl.truststore.location" "/etc/mm2/tls/ca.crt") }}
  {{- end }}
  {{- $_ := set $all $side $settings }}
{{- end }}
{{- toJson $all }}
{{- end }}

{{/* The variables from authSecret that the security settings refer to. */}}
{{- define "flinkmm2.loginEnv" -}}
{{- range $login := include "flinkmm2.logins" . | fromYaml }}
{{- if contains $login.variable (include "flinkmm2.security" $) }}
- name: {{ $login.variable }}
  valueFrom:
    secretKeyRef: {name: {{ quote $.Values.authSecret }}, key: {{ $login.key }}}
{{- end }}
{{- end }}
{{- end }}

{{/* The workers' properties, as JSON. */}}
{{- define "flinkmm2.workerSettings" -}}
{{- $settings := dict }}
{{- range .Files.Lines "files/worker.properties" }}
  {{- if contains "=" . }}
    {{- $pair := splitn "=" 2 (trim .) }}
    {{- $_ := set $settings $pair._0 $pair._1 }}
  {{- end }}
{{- end }}
{{- range $key, $value := (include "flinkmm2.security" . | fromJson).target }}
  {{- range list "" "producer." "consumer." "admin." }}
    {{- $_ := set $settings (print . $key) $value }}
  {{- end }}
{{- end }}
{{- if .Values.workers.tls.secret }}
  {{- $_ := set $settings "listeners" "https://0.0.0.0:${env:CONNECT_REST_PORT}" }}
  {{- $_ := set $settings "rest.advertised.listener" "HTTPS" }}
  {{- $_ := set $settings "listeners.https.ssl.endpoint.identification.algorithm" "HTTPS" }}
  {{- $_ := set $settings "listeners.https.ssl.key.password" "${env:CONNECT_TLS_PASSWORD}" }}
  {{- range list "keystore" "truststore" }}
    {{- $_ := set $settings (printf "listeners.https.ssl.%s.type" .) "PKCS12" }}
    {{- $_ := set $settings (printf "listeners.https.ssl.%s.location" .) (printf "/etc/mm2/listener/%s.p12" .) }}
    {{- $_ := set $settings (printf "listeners.https.ssl.%s.password" .) "${env:CONNECT_TLS_PASSWORD}" }}
  {{- end }}
{{- end }}
{{- range $key, $value := .Values.workers.properties }}
  {{- $_ := set $settings $key $value }}
{{- end }}
{{- if has .Values.workers.exactlyOnce (list "preparing" "enabled") }}
  {{- $_ := set $settings "exactly.once.source.support" .Values.workers.exactlyOnce }}
{{- end }}
{{- toJson $settings }}
{{- end }}

{{/* The name of the Strimzi resource that runs the workers, and the value of its pods' label strimzi.io/name. */}}
{{- define "flinkmm2.strimzi" -}}
{{- $service := (urlParse (first .Values.connect.urls)).hostname | splitList "." | first }}
{{- if not (regexMatch "-(connect|mirrormaker2)-api$" $service) }}
  {{- fail "connect.urls: with connector.resource, give Strimzi's Service first, such as http://NAME-connect-api.NAMESPACE:8083" }}
{{- end -}}
name: {{ regexReplaceAll "-(connect|mirrormaker2)-api$" $service "" | quote }}
pods: {{ trimSuffix "-api" $service | quote }}
{{- end }}

{{/* The settings that every pod shares. The arguments are the root, the values jobs or workers, and the pod's own affinity as JSON. */}}
{{- define "flinkmm2.pod" -}}
{{- $root := first . }}
{{- $values := index . 1 }}
{{- $security := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- /* OpenShift assigns these ids, and refuses a pod that chooses its own. */}}
{{- if not ($root.Capabilities.APIVersions.Has "security.openshift.io/v1") }}
  {{- $_ := merge $security (dict "runAsUser" 10001 "runAsGroup" 10001 "fsGroup" 10001) }}
{{- end -}}
enableServiceLinks: false
securityContext: {{ $values.podSecurityContext | default $security | toJson }}
{{- with $root.Values.images.pullSecrets }}
imagePullSecrets:
{{- range . }}
  - name: {{ quote . }}
{{- end }}
{{- end }}
{{- with mergeOverwrite (last . | fromJson) ($values.affinity | default dict) }}
affinity: {{ toJson . }}
{{- end }}
{{- range $key := list "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $values $key }}
{{ $key }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- end }}

{{/* The argument is the values jobs or workers. */}}
{{- define "flinkmm2.containerSecurity" -}}
{{- $default := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) -}}
securityContext: {{ .securityContext | default $default | toJson }}
{{- end }}

{{- define "flinkmm2.claim" -}}
{{ .Values.state.existingClaim | default (print (include "flinkmm2.name" .) "-migration-state") }}
{{- end }}

{{/* The affinity of a pod with the volume, as JSON. A ReadWriteOnce volume attaches to one node at a time. */}}
{{- define "flinkmm2.nearVolume" -}}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (dict "flink-mm2/volume" (include "flinkmm2.name" .))) }}
{{- eq .Values.state.accessMode "ReadWriteOnce" | ternary (dict "podAffinity" (dict "requiredDuringSchedulingIgnoredDuringExecution" (list $term))) dict | toJson }}
{{- end }}
