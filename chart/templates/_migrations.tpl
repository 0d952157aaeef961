{{/* Not empty if the top level of the values describes a migration, and not only what the entries of migrations inherit. */}}
{{- define "flinkmm2.hasTopLevelJob" -}}
{{- $v := .Values }}
{{- $isUnnamed := and (kindIs "invalid" $v.flink) (or $v.approve $v.step (not $v.migrations)) }}
{{- /* Helm replaces a removed flink with its default, so only the other values show that the migration is still there. */}}
{{- $hasLostFlink := and (not $v.flink) (not $v.migrations) (or $v.approve $v.rollback $v.connector.name) }}
{{- if or ($v.flink).job ($v.flink).resource $isUnnamed $hasLostFlink }}true{{ end }}
{{- end }}

{{/* Not empty if the release has a migration, or may still have the connector of a removed entry. */}}
{{- define "flinkmm2.migrates" -}}
{{- if or .Values.migrations (include "flinkmm2.hasTopLevelJob" .) (include "flinkmm2.watches" .) }}true{{ end }}
{{- end }}

{{/* Not empty if the release has the watching process. It outlives the last entry, but lookup finds nothing with helm template and Argo CD. */}}
{{- define "flinkmm2.watches" -}}
{{- $v := .Values }}
{{- if kindIs "bool" $v.follow }}
  {{- if and $v.apply (not $v.follow) }}{{ fail "apply: the watching process applies the changes: remove follow: false" }}{{ end }}
  {{- if $v.follow }}true{{ end }}
{{- else if or $v.migrations $v.apply }}true
{{- else if and .Release.IsUpgrade (not (include "flinkmm2.hasTopLevelJob" .)) }}
  {{- if lookup "apps/v1" "Deployment" .Release.Namespace (print (include "flinkmm2.name" .) "-watch") }}true{{ end }}
{{- end }}
{{- end }}

{{/* Not empty unless a migration only describes a connector, which needs apply. The arguments are all values, and the migration's own. */}}
{{- define "flinkmm2.replacesJob" -}}
{{- $own := last . }}
{{- if or (not (first .).apply) $own.flink $own.positions ($own.generate).savepoint }}true{{ end }}
{{- end }}

{{/* Rewrites the values of the top level or of an entry in their usual form, so that they can be merged. */}}
{{- define "flinkmm2.normalize" -}}
{{- range $key, $value := omit (.attest | default dict) "by" }}
  {{- if not (has (kindOf $value) (list "map" "invalid")) }}{{ $_ := set $.attest $key (dict "value" $value) }}{{ end }}
{{- end }}
{{- if kindIs "slice" (.flink).rest }}{{ $_ := set .flink "rest" (join "," .flink.rest) }}{{ end }}
{{- if .within }}{{ $_ := set . "within" (nospace .within) }}{{ end }}
{{- end }}

{{/*
The values of each migration by its name, with what it inherits, as JSON. That of the top level has the name "migration".
Each also has "suffix" for the names of its objects, "prefix" for those of its files, "flinkJob", which siblings share,
"own" with the values that describe only this migration, and "replacesJob", which is false for a new copy or an adopted connector.
*/}}
{{- define "flinkmm2.migrations" -}}
{{- $v := .Values }}
{{- include "flinkmm2.normalize" $v }}
{{- include "flinkmm2.refuseSecrets" (list "" $v) }}
{{- $all := dict }}
{{- if include "flinkmm2.hasTopLevelJob" . }}
  {{- $own := pick $v "flink" "attest" "accept" "acceptance" "topics" "rename" "sharedTargets" "positions" "boundary" "window" "drain" "connector" "generate" "source" }}
  {{- $_ := set $all "migration" (merge (dict "suffix" "" "prefix" "" "own" $own "replacesJob" (include "flinkmm2.replacesJob" (list $v $own))) (omit $v "migrations")) }}
{{- else }}
  {{- $orKeep := and (kindIs "map" $v.flink) (not $v.flink) | ternary ". If you have removed flink from a migration at the top level, write flink: null there instead" "" }}
  {{- range $key, $value := dict "approve" $v.approve "accept" $v.accept "acceptance" $v.acceptance "topics" $v.topics "rename" $v.rename "sharedTargets" $v.sharedTargets "positions" $v.positions
    "flink.name" ($v.flink).name "connector.name" $v.connector.name "connector.file" $v.connector.file "connector.resource" $v.connector.resource
    "connector.state" $v.connector.state "connector.start" $v.connector.start "connector.verify" (hasKey $v.connector "verify") "rollback" $v.rollback
    "generate.topicPattern" $v.generate.topicPattern "generate.savepoint" $v.generate.savepoint "generate.config" $v.generate.config
    "step" (and (not $v.migrations) $v.step) }}
    {{- if $value }}{{ fail (printf "%s concerns one migration: move it to migrations.NAME.%s%s" $key $key $orKeep) }}{{ end }}
  {{- end }}
{{- end }}
{{- $inherited := pick $v "source" "target" "connect" "attest" "window" "drain" "boundary" "within" }}
{{- $_ := set $inherited "generate" (omit $v.generate "topicPattern" "savepoint" "config") }}
{{- $_ := set $inherited "attest" (pick $v.attest "by" "autoRestartOff" "isolation" "maxDuplicates" "rollbackWindow") }}
{{- range $name, $own := $v.migrations }}
  {{- $path := printf "migrations.%s." $name }}
  {{- include "flinkmm2.normalize" $own }}
  {{- include "flinkmm2.refuseSecrets" (list $path $own) }}
  {{- $m := deepCopy $inherited }}
  {{- $replacesJob := include "flinkmm2.replacesJob" (list $v $own) }}
  {{- if not $replacesJob }}{{ $_ := set $m "attest" (pick $v.attest "by") }}{{ end }}
  {{- /* Without a Flink job, as after its cluster is gone, the migration must not inherit an address. */}}
  {{- if $own.flink }}{{ $_ := set $m "flink" (omit ($v.flink | default dict) "job" "name" "resource" (empty $own.flink.resource | ternary "" "rest")) }}{{ end }}
  {{- $_ := set $m "connector" (($own.connector).file | empty | ternary (pick $v.connector "config") dict | deepCopy) }}
  {{- if not ($own.connector).resource }}{{ $_ := set $m.connector "name" $name }}{{ end }}
  {{- $m = mergeOverwrite $m (deepCopy $own) (dict "suffix" (print "-" $name) "prefix" (print $name ".") "state" (dict "dir" (printf "/state/migrations/%s/state" $name))) }}
  {{- $isByREST := and $m.flink (not ($m.flink).resource) }}
  {{- if and ($own.connector).start (or $own.flink (not $v.apply)) }}
    {{- fail (printf "%sconnector.start: a new copy needs apply: true at the top level, and has no flink" $path) }}
  {{- end }}
  {{- $needed := dict "source.bootstrap" $m.source.bootstrap }}
  {{- if $replacesJob }}{{ range list "by" "isolation" "maxDuplicates" }}{{ $_ := set $needed (print "attest." .) (get $m.attest .) }}{{ end }}{{ end }}
  {{- if $isByREST }}{{ $_ := merge $needed (dict "attest.autoRestartOff" (get $m.attest "autoRestartOff") "flink.rest" (get $m.flink "rest")) }}{{ end }}
  {{- range $key, $value := $needed }}
    {{- if not $value }}{{ fail (printf "%s%s: missing: set it there, or at the top level for all migrations" $path $key) }}{{ end }}
  {{- end }}
  {{- if and $isByREST (not ($m.flink).job) }}{{ fail (printf "%sflink.job: missing: the name or the id of the Flink job" $path) }}{{ end }}
  {{- if and $m.connector.resource $v.workers.enabled }}{{ fail (printf "%sconnector.resource: Strimzi has its own workers: set workers.enabled to false, and set connect.urls" $path) }}{{ end }}
  {{- $login := (include "flinkmm2.logins" $ | fromYaml).source.variable }}
  {{- $needsLogin := include "flinkmm2.security" (dict "Values" (merge (pick $v "caSecret") $m)) | contains $login }}
  {{- if and $needsLogin (include "flinkmm2.security" $ | contains $login | not) }}
    {{- fail (printf "%ssource.security: only the top level takes its login from authSecret: add sasl.jaas.config: ${env:MM2_NAME}, and set that variable in jobs.env and workers.env" $path) }}
  {{- end }}
  {{- $_ := set $m "replacesJob" $replacesJob }}
  {{- $_ := set $m "own" (omit $own "approve" "by" "approveAttempt" "within" "step" "attempt" "rollback") }}
  {{- $_ := set $all $name $m }}
{{- end }}
{{- range $name, $m := $all }}
  {{- if and $m.rollback (regexMatch "^(rollback|cutover)" ($m.step | default "")) }}
    {{- fail (printf "migration %s has both rollback and the step %s: remove one of them" $name (regexFind "^[a-z]+" $m.step)) }}
  {{- end }}
  {{- $_ := set $m "flinkJob" (($m.flink).resource | default (empty $m.flink | ternary $name (print ($m.flink).rest " " ($m.flink).job))) }}
{{- end }}
{{- toJson $all }}
{{- end }}

{{/* The files in /work for some migrations, as JSON. The arguments are the root, and a part of flinkmm2.migrations. */}}
{{- define "flinkmm2.files" -}}
{{- $root := first . }}
{{- $v := $root.Values }}
{{- $name := include "flinkmm2.name" $root }}
{{- $connect := deepCopy $v.connect }}
{{- $group := include "flinkmm2.groupId" $root }}
{{- if $v.workers.enabled }}
  {{- $_ := set $connect "urls" (list (printf "http%s://%s-connect.%s.svc:8088" (empty $v.workers.tls.secret | ternary "" "s") $name $root.Release.Namespace)) }}
  {{- $_ := set $connect "topics" (dict "config" (print $group "-configs") "offset" (print $group "-offsets") "status" (print $group "-status")) }}
  {{- $_ := merge $connect (dict "flushTimeout" (printf "%dms" (get (include "flinkmm2.workerSettings" $root | fromJson) "offset.flush.timeout.ms" | int))) }}
  {{- if and $v.workers.tls.secret $v.caSecret }}{{ $_ := merge $connect (dict "caFile" "/etc/mm2/tls/ca.crt") }}{{ end }}
{{- end }}
{{- $files := dict }}
{{- range $migration, $m := last . }}
  {{- $file := dict "connect" $connect }}
  {{- range list "flink" "attest" "accept" "acceptance" "topics" "rename" "sharedTargets" "boundary" "window" "drain" }}
    {{- if get $m . }}{{ $_ := set $file . (get $m .) }}{{ end }}
  {{- end }}
  {{- $generate := deepCopy $m.generate }}
  {{- range $side, $settings := include "flinkmm2.security" (dict "Values" (merge (pick $v "caSecret") $m)) | fromJson }}
    {{- $cluster := dict "bootstrap" (include "flinkmm2.bootstrap" (get $m $side)) }}
    {{- $isOwn := ne (get $m $side | toJson) (get $v $side | toJson) }}
    {{- if and $v.jobs.clientsSecret (not $isOwn) }}
      {{- $_ := set $cluster "properties" (printf "/clients/%s.properties" $side) }}
    {{- else if $settings }}
      {{- $properties := print ($isOwn | ternary $m.prefix "") $side ".properties" }}
      {{- $_ := set $files $properties (include "flinkmm2.properties" $settings) }}
      {{- $_ := set $cluster "properties" (print "/work/" $properties) }}
    {{- end }}
    {{- $_ := set $file $side $cluster }}
    {{- if and $settings $v.workers.enabled }}
      {{- $_ := merge $generate (dict (print $side "Security") $settings) }}
    {{- end }}
  {{- end }}
  {{- if $v.workers.enabled }}{{ $_ := set $file "workers" (dict "group" $group "count" $v.workers.replicas) }}{{ end }}
  {{- $connector := deepCopy $m.connector }}
  {{- with $connector.file }}
    {{- $_ := set $files (print $m.prefix "connector.json") . }}
    {{- $_ := set $connector "file" (print "/work/" $m.prefix "connector.json") }}
  {{- end }}
  {{- $_ := set $file "connector" $connector }}
  {{- $_ := set $file "generate" $generate }}
  {{- if $m.replacesJob }}{{ $_ := set $file "positions" (merge (dict) ($m.positions | default dict) (dict "from" "savepoint")) }}{{ end }}
  {{- $_ := set $file "state" (dict "dir" $m.state.dir) }}
  {{- with $v.state.topic }}{{ $_ := set $file.state "topic" . }}{{ end }}
  {{- $_ := set $file "lock" (dict "lease" (printf "%s/%s-migration-lock%s" $root.Release.Namespace $name $m.suffix)) }}
  {{- $_ := set $files (print $migration ".yaml") (toPrettyJson $file) }}
{{- end }}
{{- toJson $files }}
{{- end }}

{{/* The files that name the target and the workers even if the release has no entry, as JSON. */}}
{{- define "flinkmm2.serverFiles" -}}
{{- $m := merge (dict "suffix" "" "prefix" "" "generate" dict "connector" dict) (pick .Values "source" "target" "state") }}
{{- $files := include "flinkmm2.files" (list . (dict "servers" $m)) | fromJson }}
{{- $servers := pick (get $files "servers.yaml" | fromJson) "target" "connect" "workers" "state" }}
{{- set (pick $files "target.properties") "servers.json" (toPrettyJson $servers) | toJson }}
{{- end }}
