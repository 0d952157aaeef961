{{/*
The Jobs that the values ask for, as JSON. A Job is immutable, so its name has a hash of its spec. That spec has only the files of
one Flink job, so a change to another migration replaces no Job. The approval's Job depends on neither step nor attempt.
*/}}
{{- define "flinkmm2.jobs" -}}
{{- $all := include "flinkmm2.migrations" . | fromJson }}
{{- $siblings := dict }}
{{- range $name, $m := $all }}
  {{- $_ := set $siblings $m.flinkJob (set (get $siblings $m.flinkJob | default dict) $name $m) }}
{{- end }}
{{- $wanted := list }}
{{- range $name, $m := $all }}
  {{- $job := dict "migration" $name "suffix" $m.suffix "attempt" ($m.attempt | default 1) "files" (include "flinkmm2.files" (list $ (get $siblings $m.flinkJob)) | fromJson) }}
  {{- $step := regexFind "^[a-z]{1,10}" ($m.step | default "") }}
  {{- /* The dry run's log has a digest, so it stays beside a step that decides nothing. */}}
  {{- $onlyReads := has $step (list "" "accept" "acls" "assess" "audit" "compare" "evidence" "explain" "inspect" "lint" "preflight" "proof" "report" "show" "status" "verify" "version" "watch") }}
  {{- if and $m.approve (ne $step "rollback") }}
    {{- $command := printf "cutover --approve %s --by \"%s\" --within %s" $m.approve ($m.by | replace "\\" "\\\\" | replace "\"" "\\\"") $m.within }}
    {{- $wanted = append $wanted (merge (dict "step" "approve" "command" $command "attempt" ($m.approveAttempt | default 1)) $job) }}
  {{- else if and $onlyReads (not $m.approve) }}
    {{- $wanted = append $wanted (merge (dict "step" "draft" "command" "cutover --dry-run") $job) }}
  {{- end }}
  {{- if $step }}
    {{- $wanted = append $wanted (merge (dict "step" $step "command" $m.step "approval" (eq $step "rollback" | ternary $m.approve "")) $job) }}
  {{- end }}
{{- end }}
{{- if and .Values.step (not $all.migration) }}
  {{- $wanted = append $wanted (dict "suffix" "-all" "step" (regexFind "^[a-z]{1,10}" .Values.step) "command" .Values.step "attempt" .Values.attempt
    "files" (include "flinkmm2.files" (list $ $all) | fromJson)) }}
{{- end }}
{{- $jobs := list }}
{{- range $job := $wanted }}
  {{- $spec := include "flinkmm2.jobSpec" (list $ $job) }}
  {{- $begin := print (include "flinkmm2.name" $) ($job.suffix | default "-migration") | trunc 40 | trimSuffix "-" }}
  {{- $jobs = append $jobs (merge (dict "name" (printf "%s-%s-%s" $begin $job.step (sha256sum $spec | trunc 8)) "spec" $spec) (pick $job "migration" "step" "command")) }}
{{- end }}
{{- toJson $jobs }}
{{- end }}

{{/* The spec of a Job. The arguments are those of flinkmm2.programPod. */}}
{{- define "flinkmm2.jobSpec" -}}
{{- $shards := regexFind "--shard[ =]+auto/[0-9]+" (last .).command | regexFind "[0-9]+" }}
{{- /* A shard that fails, or has no new records, must not end the others. Older versions cannot prevent that. */}}
{{- $apart := and $shards (semverCompare ">=1.29-0" (first .).Capabilities.KubeVersion.Version) }}
{{- with $shards -}}
completionMode: Indexed
completions: {{ . }}
parallelism: {{ . }}
{{ end -}}
backoffLimit{{ if $apart }}PerIndex{{ end }}: 6
# A killed pod is replaced, and the next one continues. After the program's own verdict, a person decides.
podFailurePolicy:
  rules:
    - action: Ignore
      onPodConditions: [{type: DisruptionTarget, status: "True"}]
    - action: {{ if $apart }}FailIndex{{ else }}FailJob{{ end }}
      onExitCodes: {containerName: runbook, operator: In, values: [1, 2, 3, 4, 5, 6, 7, 8]}
      onPodConditions: [] # required by the schema of Kubernetes 1.25
template:
  {{- include "flinkmm2.programPod" . | nindent 2 }}
{{- end }}

{{/*
The template of a pod that runs the program. The arguments are the root, and a dict with step, command, attempt and files.
Without its key migration, the command is for all migrations, and the files come from the ConfigMap of watch.yaml.
*/}}
{{- define "flinkmm2.programPod" -}}
{{- $root := first . }}
{{- $job := last . }}
{{- $v := $root.Values }}
{{- $name := include "flinkmm2.name" $root }}
{{- $follow := eq $job.step "follow" }}
{{- $labels := dict "app.kubernetes.io/name" (print $name "-migration") "app.kubernetes.io/instance" $root.Release.Name "flink-mm2/step" $job.step "flink-mm2/volume" $name }}
{{- $annotations := dict }}
{{- if $job.migration }}
  {{- $_ := set $labels "flink-mm2/migration" $job.migration }}
  {{- /* The Job holds its own files, so an upgrade cannot change them under a pod that is replaced. */}}
  {{- range $file, $text := $job.files }}{{ $_ := set $annotations (print "flink-mm2/" $file) $text }}{{ end }}
{{- else }}
  {{- $_ := set $annotations "flink-mm2/files" (toJson $job.files | sha256sum) }}
{{- end }}
{{- if $follow }}{{ $_ := merge $annotations (dict "prometheus.io/scrape" "true" "prometheus.io/port" "9464") }}{{ end }}
{{- $upgrade := printf "helm upgrade %s %s -n %s" $root.Release.Name $v.chart $root.Release.Namespace }}
{{- range kindIs "slice" $v.valuesFiles | ternary $v.valuesFiles (list "values.yaml") }}{{ $upgrade = print $upgrade " -f " . }}{{ end }}
{{- $savepoints := and (not $follow) $v.savepoints.claim }}
{{- $hasTmp := false }}
{{- range $v.jobs.extraVolumeMounts }}{{ $hasTmp = or $hasTmp (eq (clean .mountPath) "/tmp") }}{{ end -}}
metadata:
  labels:
    {{- include "flinkmm2.podLabels" (list $root $v.jobs $labels) | nindent 4 }}
  annotations:
    {{- range $key, $text := merge $annotations ($v.jobs.podAnnotations | default dict) }}
    {{ toJson $key }}: {{ toJson $text }}
    {{- end }}
spec:
  {{- if not $follow }}
  restartPolicy: Never
  terminationGracePeriodSeconds: 600 # a pod that is deleted first completes a cutover or a rollback
  {{- end }}
  serviceAccountName: {{ $name }}-migration
  automountServiceAccountToken: true
  {{- include "flinkmm2.pod" (list $root $v.jobs (include "flinkmm2.nearVolume" $root)) | nindent 2 }}
  containers:
    - name: runbook
      image: {{ $v.images.runbook | default (print "ghcr.io/flinkmm2/runbook:" $root.Chart.AppVersion) | quote }}
      args:
        - --file=/work/{{ $job.migration | default "migration" }}.yaml
        - job
        - {{ print "--upgrade=" $upgrade | quote }}
        {{- if eq ($job.migration | default "") "migration" }}
        - --claims=/state/.claims # of the whole volume, so that another state.dir repeats no command
        {{- end }}
        - --attempt={{ int $job.attempt }}
        - {{ $job.command | replace "$" "$$" | quote }}
      env:
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
        {{- if not $follow }}
        - {name: JOB_NAME, valueFrom: {fieldRef: {fieldPath: "metadata.labels['job-name']"}}}
        - {name: JOB_UID, valueFrom: {fieldRef: {fieldPath: "metadata.labels['controller-uid']"}}}
        {{- end }}
        - {name: JOB_DIRECTORY, value: /state/migrations}
        {{- if not $job.migration }}
        - {name: JOB_WHOLE_DIRECTORY, value: "true"}
        {{- end }}
        {{- with $job.approval }}
        - {name: JOB_APPROVAL, value: {{ quote . }}}
        {{- end }}
        {{- if not $v.jobs.clientsSecret }}{{ include "flinkmm2.loginEnv" $root | indent 8 }}{{ end }}
        {{- with $v.jobs.env }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- with $v.jobs.envFrom }}
      envFrom: {{ toJson . }}
      {{- end }}
      {{- if $follow }}
      ports:
        - {name: metrics, containerPort: 9464}
      readinessProbe: {tcpSocket: {port: metrics}, periodSeconds: 5}
      {{- end }}
      resources: {{ toJson $v.jobs.resources }}
      {{- include "flinkmm2.containerSecurity" $v.jobs | nindent 6 }}
      volumeMounts:
        - {name: work, mountPath: /work, readOnly: true}
        - {name: state, mountPath: /state}
        {{- if $v.jobs.clientsSecret }}
        - {name: clients, mountPath: /clients, readOnly: true}
        {{- end }}
        {{- if $v.caSecret }}
        - {name: ca, mountPath: /etc/mm2/tls, readOnly: true}
        {{- end }}
        {{- if $savepoints }}
        - {name: savepoints, mountPath: {{ quote $v.savepoints.mountPath }}, readOnly: {{ not $v.savepoints.writable }}}
        {{- end }}
        {{- if not $hasTmp }}
        - {name: temporary-files, mountPath: /tmp}
        {{- end }}
        {{- with $v.jobs.extraVolumeMounts }}{{ toYaml . | nindent 8 }}{{ end }}
  volumes:
    - name: work
      {{- if $job.migration }}
      downwardAPI:
        items:
          {{- range $file, $_ := $job.files }}
          - {path: {{ $file }}, fieldRef: {fieldPath: "metadata.annotations['flink-mm2/{{ $file }}']"}}
          {{- end }}
      {{- else }}
      configMap: {name: {{ $name }}-migrations}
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
    {{- with $savepoints }}
    - name: savepoints
      persistentVolumeClaim: {claimName: {{ quote . }}, readOnly: {{ not $v.savepoints.writable }}}
    {{- end }}
    {{- if not $hasTmp }}
    - {name: temporary-files, emptyDir: {}}
    {{- end }}
    {{- with $v.jobs.extraVolumes }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}
