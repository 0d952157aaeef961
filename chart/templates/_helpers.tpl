{{/* The labels of an object. The argument is its app.kubernetes.io/name. */}}
{{- define "flinkmm2.labels" -}}
app.kubernetes.io/name: {{ . }}
app.kubernetes.io/part-of: flink-mm2
{{- end }}

{{- define "flinkmm2.groupId" -}}
{{ .Values.workers.groupId | default (print .Values.name "-connect") }}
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

{{/* Fails if a setting has a plaintext secret, which would reach annotations and ConfigMaps. The argument is the values. */}}
{{- define "flinkmm2.refuseSecrets" -}}
{{- $secret := `(?i)(password|passphrase|secret|token|keystore\.key|user\.info|(api|access|private)[._-]?key)["']?[ \t]*[=:][ \t]*\\*["']?[^"'\\\s]|://[^/\s:@]+:[^/\s'@]+@` }}
{{- range $name, $settings := dict "source.security" .source.security "target.security" .target.security "workers.properties" .workers.properties
  "generate.sourceSecurity" .generate.sourceSecurity "generate.targetSecurity" .generate.targetSecurity "connector.config" .connector.config "connector.file" .connector.file }}
  {{- $text := kindIs "string" $settings | ternary $settings (toJson $settings) }}
  {{- if regexReplaceAll `\$\{[^}:]+:[^}]*\}` $text "''" | regexMatch $secret }}
    {{- fail (printf "%s contains a plaintext secret: replace it with ${env:MM2_NAME}, and set that variable from a Secret in jobs.env and workers.env" $name) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* The variable and the key of authSecret that hold each cluster's JAAS config. */}}
{{- define "flinkmm2.logins" -}}
source: {variable: MM2_SOURCE_SASL_JAAS_CONFIG, key: source-sasl-jaas-config}
target: {variable: CONNECT_SASL_JAAS_CONFIG, key: sasl-jaas-config}
{{- end }}

{{/* The security settings of source and target, with the login and the CA, as JSON. */}}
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

{{/* The settings that every pod shares. The arguments are the root, and jobs or workers. */}}
{{- define "flinkmm2.pod" -}}
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- with (first .).Values.images.pullSecrets }}
imagePullSecrets:
{{- range . }}
  - name: {{ quote . }}
{{- end }}
{{- end }}
{{- with (last .).nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with (last .).tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- end }}

{{- define "flinkmm2.containerSecurity" -}}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- define "flinkmm2.claim" -}}
{{ .Values.state.existingClaim | default (print .Values.name "-migration-state") }}
{{- end }}

{{/* A ReadWriteOnce volume attaches to one node at a time. On another node, a rollback would wait until follow ends. */}}
{{- define "flinkmm2.nearVolume" -}}
{{- if eq .Values.state.accessMode "ReadWriteOnce" -}}
affinity:
  podAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      - topologyKey: kubernetes.io/hostname
        labelSelector:
          matchLabels: {flink-mm2/volume: {{ .Values.name }}}
{{- end }}
{{- end }}
