{{/*
The Jobs that the values ask for, as JSON. The approval's Job does not depend on step or attempt, so no later step replaces it.
*/}}
{{- define "flinkmm2.jobs" -}}
{{- $v := .Values }}
{{- include "flinkmm2.refuseSecrets" $v }}
{{- $jobs := list }}
{{- if $v.follow }}
  {{- $jobs = append $jobs (dict "step" "follow" "command" "watch --follow --resume --metrics-addr :9464" "attempt" 1) }}
{{- end }}
{{- if $v.approve }}
  {{- $command := printf "cutover --approve %s --by \"%s\" --within %s" $v.approve ($v.by | replace "\\" "\\\\" | replace "\"" "\\\"") $v.within }}
  {{- $jobs = append $jobs (dict "step" "approve" "command" $command "attempt" 1) }}
{{- end }}
{{- if $v.step }}
  {{- $jobs = append $jobs (dict "step" (regexFind "^[a-z]{1,10}" $v.step) "command" $v.step "attempt" $v.attempt) }}
{{- else if not $v.approve }}
  {{- $jobs = append $jobs (dict "step" "draft" "command" "cutover --dry-run" "attempt" $v.attempt) }}
{{- end }}
{{- range $job := $jobs }}
  {{- /* A Job is immutable, so any change must give it another name. */}}
  {{- $hash := include "flinkmm2.jobSpec" (list $ $job) | sha256sum | trunc 8 }}
  {{- $_ := set $job "name" (printf "%s-migration-%s-%s" $v.name $job.step $hash) }}
{{- end }}
{{- toJson $jobs }}
{{- end }}

{{/* The files in a Job's /work, as JSON. */}}
{{- define "flinkmm2.files" -}}
{{- $v := .Values }}
{{- $files := dict }}
{{- $m := dict }}
{{- range list "flink" "attest" "accept" "acceptance" "topics" "rename" "boundary" "window" }}
  {{- if get $v . }}{{ $_ := set $m . (get $v .) }}{{ end }}
{{- end }}
{{- $generate := deepCopy $v.generate }}
{{- range $side, $settings := include "flinkmm2.security" . | fromJson }}
  {{- $cluster := dict "bootstrap" (include "flinkmm2.bootstrap" (get $v $side)) }}
  {{- if $v.jobs.clientsSecret }}
    {{- $_ := set $cluster "properties" (printf "/clients/%s.properties" $side) }}
  {{- else if $settings }}
    {{- $_ := set $files (print $side ".properties") (include "flinkmm2.properties" $settings) }}
    {{- $_ := set $cluster "properties" (printf "/work/%s.properties" $side) }}
  {{- end }}
  {{- $_ := set $m $side $cluster }}
  {{- if and $settings $v.workers.enabled }}
    {{- $_ := merge $generate (dict (print $side "Security") $settings) }}
  {{- end }}
{{- end }}
{{- $connect := deepCopy $v.connect }}
{{- if $v.workers.enabled }}
  {{- $group := include "flinkmm2.groupId" . }}
  {{- $_ := set $m "workers" (dict "group" $group "count" $v.workers.replicas) }}
  {{- $_ := set $connect "urls" (list (printf "http%s://%s-connect.%s.svc:8088" (empty $v.workers.tls.secret | ternary "" "s") $v.name .Release.Namespace)) }}
  {{- $_ := set $connect "topics" (dict "config" (print $group "-configs") "offset" (print $group "-offsets") "status" (print $group "-status")) }}
  {{- $_ := merge $connect (dict "flushTimeout" (printf "%dms" (get (include "flinkmm2.workerSettings" . | fromJson) "offset.flush.timeout.ms" | int))) }}
  {{- if and $v.workers.tls.secret $v.caSecret }}{{ $_ := merge $connect (dict "caFile" "/etc/mm2/tls/ca.crt") }}{{ end }}
{{- end }}
{{- $connector := deepCopy $v.connector }}
{{- with $connector.file }}
  {{- $_ := set $files "connector.json" . }}
  {{- $_ := set $connector "file" "/work/connector.json" }}
{{- end }}
{{- $_ := set $m "connect" $connect }}
{{- $_ := set $m "connector" $connector }}
{{- $_ := set $m "generate" $generate }}
{{- $_ := set $m "positions" (merge (deepCopy $v.positions) (dict "from" "savepoint")) }}
{{- $_ := set $m "state" (dict "dir" $v.state.dir) }}
{{- $_ := set $m "lock" (dict "lease" (printf "%s/%s-migration-lock" .Release.Namespace $v.name)) }}
{{- toJson (set $files "migration.yaml" (toPrettyJson $m)) }}
{{- end }}

{{/* The spec of a Job. The arguments are the root, and an element of flinkmm2.jobs. */}}
{{- define "flinkmm2.jobSpec" -}}
{{- $root := first . }}
{{- $job := last . }}
{{- $v := $root.Values }}
{{- $follow := eq $job.step "follow" }}
{{- $files := include "flinkmm2.files" $root | fromJson }}
{{- $shards := regexFind "--shard[ =]+auto/[0-9]+" $job.command | regexFind "[0-9]+" }}
{{- /* A shard that fails, or has no new records, must not end the others. Older versions cannot prevent that. */}}
{{- $apart := and $shards (semverCompare ">=1.29-0" $root.Capabilities.KubeVersion.Version) }}
{{- with $shards -}}
completionMode: Indexed
completions: {{ . }}
parallelism: {{ . }}
{{ end -}}
backoffLimit{{ if $apart }}PerIndex{{ end }}: {{ $follow | ternary 1000 6 }}
# A killed pod is replaced, and the next one continues. After the program's own verdict, a person decides.
podFailurePolicy:
  rules:
    - action: Ignore
      onPodConditions: [{type: DisruptionTarget, status: "True"}]
    - action: {{ if $apart }}FailIndex{{ else }}FailJob{{ end }}
      onExitCodes: {containerName: runbook, operator: In, values: [{{ if not $follow }}1, {{ end }}2, 3, 4, 5, 6, 7, 8]}
      onPodConditions: [] # required by the schema of Kubernetes 1.25
template:
  metadata:
    labels:
      {{- include "flinkmm2.labels" (print $v.name "-migration") | nindent 6 }}
      flink-mm2/step: {{ quote $job.step }}
      flink-mm2/volume: {{ $v.name }}
    # The Job holds its own files, so an upgrade cannot change them under a pod that is replaced.
    annotations:
      {{- range $name, $text := $files }}
      flink-mm2/{{ $name }}: {{ toJson $text }}
      {{- end }}
      {{- if $follow }}
      prometheus.io/scrape: "true"
      prometheus.io/port: "9464"
      {{- end }}
  spec:
    restartPolicy: Never
    serviceAccountName: {{ $v.name }}-migration
    automountServiceAccountToken: true
    terminationGracePeriodSeconds: 600 # a pod that is deleted first completes a cutover or a rollback
    {{- include "flinkmm2.pod" (list $root $v.jobs) | nindent 4 }}
    {{- include "flinkmm2.nearVolume" $root | nindent 4 }}
    containers:
      - name: runbook
        image: {{ quote $v.images.runbook }}
        args:
          - --file=/work/migration.yaml
          - job
          - {{ printf "--upgrade=helm upgrade %s %s -n %s" $root.Release.Name $v.chart $root.Release.Namespace | quote }}
          - --claims=/state/.claims # of the whole volume, so that another state.dir repeats no command
          - --attempt={{ int $job.attempt }}
          - {{ $job.command | replace "$" "$$" | quote }}
        env:
          - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
          - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
          - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
          - {name: JOB_NAME, valueFrom: {fieldRef: {fieldPath: "metadata.labels['job-name']"}}}
          - {name: JOB_UID, valueFrom: {fieldRef: {fieldPath: "metadata.labels['controller-uid']"}}}
          {{- if not $v.jobs.clientsSecret }}{{ include "flinkmm2.loginEnv" $root | indent 10 }}{{ end }}
          {{- with $v.jobs.env }}{{ toYaml . | nindent 10 }}{{ end }}
        {{- with $v.jobs.envFrom }}
        envFrom: {{ toJson . }}
        {{- end }}
        {{- if $follow }}
        ports:
          - {name: metrics, containerPort: 9464}
        {{- end }}
        resources: {{ toJson $v.jobs.resources }}
        {{- include "flinkmm2.containerSecurity" $root | nindent 8 }}
        volumeMounts:
          - {name: work, mountPath: /work, readOnly: true}
          - {name: state, mountPath: /state}
          {{- if $v.jobs.clientsSecret }}
          - {name: clients, mountPath: /clients, readOnly: true}
          {{- end }}
          {{- if $v.caSecret }}
          - {name: ca, mountPath: /etc/mm2/tls, readOnly: true}
          {{- end }}
          {{- if $v.savepoints.claim }}
          - {name: savepoints, mountPath: {{ quote $v.savepoints.mountPath }}, readOnly: {{ not $v.savepoints.writable }}}
          {{- end }}
          {{- with $v.jobs.extraVolumeMounts }}{{ toYaml . | nindent 10 }}{{ end }}
    volumes:
      - name: work
        downwardAPI:
          items:
            {{- range $name, $_ := $files }}
            - {path: {{ $name }}, fieldRef: {fieldPath: "metadata.annotations['flink-mm2/{{ $name }}']"}}
            {{- end }}
      - name: state
        persistentVolumeClaim: {claimName: {{ include "flinkmm2.claim" $root | quote }}}
      {{- with $v.jobs.clientsSecret }}
      - name: clients
        secret: {secretName: {{ quote . }}, defaultMode: 0440}
      {{- end }}
      {{- with $v.caSecret }}
      - name: ca
        secret: {secretName: {{ quote . }}, items: [{key: ca.crt, path: ca.crt}]}
      {{- end }}
      {{- with $v.savepoints.claim }}
      - name: savepoints
        persistentVolumeClaim: {claimName: {{ quote . }}, readOnly: {{ not $v.savepoints.writable }}}
      {{- end }}
      {{- with $v.jobs.extraVolumes }}{{ toYaml . | nindent 6 }}{{ end }}
{{- end }}
