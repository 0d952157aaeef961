{{/*
Fails if an upgrade would leave running connectors behind, because the workers get another group or are removed.
With helm template and Argo CD, lookup finds nothing. The watching process then names the cause in the status.
*/}}
{{- define "flinkmm2.refuseOtherWorkers" -}}
{{- $group := .Values.workers.enabled | ternary (include "flinkmm2.groupId" .) "" }}
{{- $installed := dict }}
{{- if .Release.IsUpgrade }}
  {{- range (lookup "v1" "ConfigMap" .Release.Namespace "").items }}
    {{- $ofRelease := eq (dig "annotations" "meta.helm.sh/release-name" "" .metadata) $.Release.Name }}
    {{- /* A parent chart may have this chart under several aliases. */}}
    {{- $ofChart := dig "labels" "helm.sh/chart" "" .metadata | regexMatch (printf `^%s-v?\d+\.` $.Chart.Name) }}
    {{- if and $ofRelease $ofChart }}{{ $_ := set $installed .metadata.name (.data | default dict) }}{{ end }}
  {{- end }}
{{- end }}
{{- range $object, $data := $installed }}
  {{- $oldGroup := get $data "CONNECT_GROUP_ID" }}
  {{- $oldName := trimSuffix "-connect" $object }}
  {{- if and $oldGroup (ne $oldGroup $group) }}
    {{- with include "flinkmm2.runningIn" (list $ (get $installed (print $oldName "-status") | default dict)) }}
      {{- $back := printf "name: %s" (eq $oldName $.Release.Name | ternary `""` $oldName) }}
      {{- if or $.Values.workers.groupId (ne $oldGroup $object) }}{{ $back = printf "%s, workers: {groupId: %s}" $back $oldGroup }}{{ end }}
      {{- if not $group }}{{ $back = "workers: {enabled: true}" }}{{ end }}
      {{- fail (print "nothing was changed, because these values would remove the workers of group " $oldGroup ", which would stop the copies of " . ". "
        "To keep those workers, set {" $back "} at the top level of the values. "
        "To move to other workers, first set connector.state to stopped in each entry, and wait for the stage suspended") }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{/*
Fails if workers with exactly-once support could run together with workers that are not prepared for it. The arguments
are the root, the workers' name and their settings. With helm template and Argo CD, lookup finds nothing.
*/}}
{{- define "flinkmm2.refuseMixedWorkers" -}}
{{- $namespace := (first .).Release.Namespace }}
{{- $name := index . 1 }}
{{- $wanted := get (last .) "exactly.once.source.support" | toString | lower }}
{{- $properties := lookup "v1" "ConfigMap" $namespace (print $name "-properties") | dig "data" "connect-mm2.properties" "" }}
{{- $installed := regexFind `(?m)^exactly\.once\.source\.support=\w+` $properties | splitList "=" | last | lower }}
{{- if and $installed (ne $installed $wanted) (ne $wanted "preparing") }}
  {{- $workers := lookup "apps/v1" "Deployment" $namespace $name | default (lookup "apps/v1" "StatefulSet" $namespace $name) }}
  {{- $wait := printf "kubectl rollout status -n %s %s/%s" $namespace (dig "kind" "Deployment" $workers | lower) $name }}
  {{- if ne $installed "preparing" }}
    {{- fail (printf "nothing was changed, because the workers cannot go from %s to %s exactly-once support in one step. First set workers.exactlyOnce to preparing, and wait with: %s" $installed $wanted $wait) }}
  {{- end }}
  {{- $isObserved := eq (dig "status" "observedGeneration" 0 $workers | int) (dig "metadata" "generation" 0 $workers | int) }}
  {{- $isReplaced := eq (dig "status" "updatedReplicas" 0 $workers | int) (dig "status" "replicas" 0 $workers | int) }}
  {{- if not (and $isObserved $isReplaced) }}
    {{- fail (print "nothing was changed, because some workers do not have workers.exactlyOnce: preparing yet. Try again after: " $wait ". If that rollout cannot finish, undo it with helm rollback") }}
  {{- end }}
{{- end }}
{{- end }}

{{/* The entries whose connectors may be running. The arguments are the root, and the data of a status. */}}
{{- define "flinkmm2.runningIn" -}}
{{- $all := include "flinkmm2.migrations" (first .) | fromJson }}
{{- $running := list }}
{{- range $key, $text := last . }}
  {{- $copies := regexMatch "(?m)^copying: (mirrormaker2|both)$" $text }}
  {{- /* Broken workers cannot stop a connector, so the values decide. */}}
  {{- $shouldCopy := and (regexMatch "(?m)^stage: (failed|unknown|unreadable)$" $text) (eq (dig $key "connector" "state" "running" $all | lower) "running") }}
  {{- /* After a mistake that nothing has refused, this upgrade corrects it. */}}
  {{- $isElsewhere := contains "these workers do not have connector" $text }}
  {{- if and (not (contains "." $key)) (not $isElsewhere) (or $copies $shouldCopy) }}{{ $running = append $running $key }}{{ end }}
{{- end }}
{{- join ", " $running }}
{{- end }}
