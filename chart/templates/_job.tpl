{{/*
The Jobs that the values ask for, as JSON. A Job is immutable, so its name has a hash of its spec. That spec names only the files of
one Flink job, so a change to another migration replaces no Job. The approval's Job depends on neither step nor attempt.

A Job runs again when its "trigger" changes. Without apply, that is the text of its files, because the Job must show each change.
With apply, only a Job that reads has one, and it leaves out the inherited values.
*/}}
{{- define "flinkmm2.jobs" -}}
{{- $applies := .Values.apply }}
{{- $all := include "flinkmm2.migrations" . | fromJson }}
{{- $siblings := dict }}
{{- range $name, $m := $all }}
  {{- $_ := set $siblings $m.flinkJob (set (get $siblings $m.flinkJob | default dict) $name $m) }}
{{- end }}
{{- $wanted := list }}
{{- range $name, $m := $all }}
  {{- $files := include "flinkmm2.files" (list $ (get $siblings $m.flinkJob)) | fromJson }}
  {{- $acts := dict "migration" $name "suffix" $m.suffix "attempt" ($m.attempt | default 1) "files" (keys $files | sortAlpha) }}
  {{- $reads := deepCopy $acts }}
  {{- if $applies }}
    {{- $own := dict }}
    {{- range $sibling, $values := get $siblings $m.flinkJob }}{{ $_ := set $own $sibling $values.own }}{{ end }}
    {{- $_ := set $reads "trigger" $own }}
  {{- else }}
    {{- $_ := set $reads "trigger" $files }}
    {{- $_ := set $acts "trigger" $files }}
  {{- end }}
  {{- $step := regexFind "^[a-z]{1,10}" ($m.step | default "") }}
  {{- /* The dry run's log has a digest, so it stays beside a step that decides nothing. */}}
  {{- $onlyReads := has $step (list "" "accept" "acls" "assess" "audit" "compare" "evidence" "explain" "inspect" "lint" "preflight" "proof" "report" "show" "status" "verify" "version" "watch") }}
  {{- /* An approval that has failed must not fail the upgrade that brings its rollback or its repair. */}}
  {{- $replacesApproval := or (eq $step "rollback") (and $applies (eq $step "update")) }}
  {{- if $m.rollback }}
    {{- $command := printf "rollback --rewrite-savepoint %s --flink-stopped stopped-with-savepoint --reason \"stated in the chart's values\" --by %s"
      (include "flinkmm2.word" ($m.rollback.savepoint | default "auto")) (include "flinkmm2.word" $m.rollback.by) }}
    {{- $wanted = append $wanted (merge (dict "step" "rollback" "command" $command "approval" $m.approve "writesSavepoint" true) $acts) }}
  {{- else if and $m.approve (not $replacesApproval) }}
    {{- $command := printf "cutover --approve %s --by %s" $m.approve (include "flinkmm2.word" $m.by) }}
    {{- if not $applies }}{{ $command = print $command " --within " $m.within }}{{ end }}
    {{- $wanted = append $wanted (merge (dict "step" "approve" "command" $command "attempt" ($m.approveAttempt | default 1)) $acts) }}
  {{- else if and $onlyReads (not $m.approve) $m.replacesJob }}
    {{- $wanted = append $wanted (merge (dict "step" "draft" "command" "cutover --dry-run") $reads) }}
  {{- end }}
  {{- if $step }}
    {{- $job := or $onlyReads (contains "--dry-run" $m.step) | ternary $reads $acts }}
    {{- $wanted = append $wanted (merge (dict "step" $step "command" $m.step "approval" (eq $step "rollback" | ternary $m.approve "")) $job) }}
  {{- end }}
{{- end }}
{{- if and .Values.step (not $all.migration) }}
  {{- $job := dict "suffix" "-all" "step" (regexFind "^[a-z]{1,10}" .Values.step) "command" .Values.step "attempt" .Values.attempt }}
  {{- if not $applies }}{{ $_ := set $job "trigger" (include "flinkmm2.files" (list $ $all)) }}{{ end }}
  {{- $wanted = append $wanted $job }}
{{- end }}
{{- $jobs := list }}
{{- range $job := $wanted }}
  {{- $spec := include "flinkmm2.jobSpec" (list $ $job) }}
  {{- $begin := print (include "flinkmm2.name" $) ($job.suffix | default "-migration") | trunc 40 | trimSuffix "-" }}
  {{- $jobs = append $jobs (merge (dict "name" (printf "%s-%s-%s" $begin $job.step (sha256sum $spec | trunc 8)) "spec" $spec) (pick $job "migration" "step" "command")) }}
{{- end }}
{{- toJson $jobs }}
{{- end }}

{{/* A text as one word of a command. */}}
{{- define "flinkmm2.word" -}}
"{{ . | replace "\\" "\\\\" | replace "\"" "\\\"" }}"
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
The template of a pod that runs the program. The arguments are the root, and a dict with step, command, attempt and trigger.
With its keys migration and files, the command is for that migration. Otherwise it is for all.
*/}}
{{- define "flinkmm2.programPod" -}}
{{- $root := first . }}
{{- $job := last . }}
{{- $v := $root.Values }}
{{- $name := include "flinkmm2.name" $root }}
{{- $follow := eq $job.step "follow" }}
{{- $hasVolume := not (and $follow $v.apply) }}
{{- $labels := dict "app.kubernetes.io/name" (print $name "-migration") "app.kubernetes.io/instance" $root.Release.Name "flink-mm2/step" $job.step }}
{{- if $hasVolume }}{{ $_ := set $labels "flink-mm2/volume" $name }}{{ end }}
{{- with $job.migration }}{{ $_ := set $labels "flink-mm2/migration" . }}{{ end }}
{{- $settings := $v.jobs }}
{{- /* These end a pause, so they must start beside the Jobs that wait for that, also if those have filled the volume's node, or it is cordoned. */}}
{{- if or (eq $job.step "rollback") (and (eq $job.step "approve") (gt (int $job.attempt) 1)) }}
  {{- $settings = deepCopy $v.jobs }}
  {{- /* With --reuse-values, a release of an earlier chart lacks these defaults. */}}
  {{- $requests := merge (dict) ($settings.urgentRequests | default dict) (dict "cpu" "0" "memory" "0") }}
  {{- $_ := set $settings "resources" (set ($settings.resources | default dict) "requests" $requests) }}
  {{- $cordon := dict "key" "node.kubernetes.io/unschedulable" "operator" "Exists" "effect" "NoSchedule" }}
  {{- $_ := set $settings "tolerations" (append ($settings.tolerations | default list) $cordon) }}
{{- end }}
{{- /* By default, a pod stays on a dead node for five minutes. */}}
{{- if not $hasVolume }}
  {{- $settings = deepCopy $v.jobs }}
  {{- range list "node.kubernetes.io/not-ready" "node.kubernetes.io/unreachable" }}
    {{- $brief := dict "key" . "operator" "Exists" "effect" "NoExecute" "tolerationSeconds" 30 }}
    {{- if not (contains . (toJson $v.jobs.tolerations)) }}{{ $_ := set $settings "tolerations" (prepend ($settings.tolerations | default list) $brief) }}{{ end }}
  {{- end }}
{{- end }}
{{- $writesSavepoint := or $v.savepoints.writable $job.writesSavepoint }}
{{- $annotations := dict }}
{{- with $job.trigger }}{{ $_ := set $annotations "flink-mm2/files" (toJson . | sha256sum) }}{{ end }}
{{- if $follow }}{{ $_ := merge $annotations (dict "prometheus.io/scrape" "true" "prometheus.io/port" "9464") }}{{ end }}
{{- if and $follow $v.restart }}{{ $_ := set $annotations "flink-mm2/restart" (toString $v.restart) }}{{ end }}
{{- /* Only an earlier image uses this command, in its hints. */}}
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
  {{- include "flinkmm2.pod" (list $root $settings ($hasVolume | ternary (include "flinkmm2.nearVolume" $root) "{}")) | nindent 2 }}
  containers:
    - name: runbook
      image: {{ $v.images.runbook | default (print "ghcr.io/flinkmm2/runbook:" $root.Chart.AppVersion) | quote }}
      args:
        - --file=/work/{{ $job.migration | default "migration" }}.yaml
        - job
        {{- if not $v.apply }}
        - {{ print "--upgrade=" $upgrade | quote }}
        {{- end }}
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
        - {name: JOB_DIRECTORY, value: {{ $hasVolume | ternary "/state" "/tmp" }}/migrations}
        - {name: JOB_RELEASE, value: {{ quote $name }}}
        {{- if $v.apply }}
        - {name: JOB_APPLY, value: "true"}
        {{- end }}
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
      {{- if $v.apply }}
      # It fails if the rounds have stopped, whatever they report. An earlier image ignores the query.
      livenessProbe: {httpGet: {path: "/metrics?live", port: metrics}, periodSeconds: 20, timeoutSeconds: 10, failureThreshold: 6}
      {{- end }}
      {{- end }}
      resources: {{ toJson $settings.resources }}
      {{- include "flinkmm2.containerSecurity" $v.jobs | nindent 6 }}
      volumeMounts:
        - {name: work, mountPath: /work, readOnly: true}
        {{- if $hasVolume }}
        - {name: state, mountPath: /state}
        {{- end }}
        {{- if $v.jobs.clientsSecret }}
        - {name: clients, mountPath: /clients, readOnly: true}
        {{- end }}
        {{- if $v.caSecret }}
        - {name: ca, mountPath: /etc/mm2/tls, readOnly: true}
        {{- end }}
        {{- if $savepoints }}
        - {name: savepoints, mountPath: {{ quote $v.savepoints.mountPath }}, readOnly: {{ not $writesSavepoint }}}
        {{- end }}
        {{- if not $hasTmp }}
        - {name: temporary-files, mountPath: /tmp}
        {{- end }}
        {{- with $v.jobs.extraVolumeMounts }}{{ toYaml . | nindent 8 }}{{ end }}
  volumes:
    - name: work
      configMap:
        name: {{ $name }}-migrations
        {{- with $job.files }}
        optional: true # the pod of an entry that was removed must still start, in order to end
        items:
          {{- range . }}
          - {key: {{ . }}, path: {{ . }}}
          {{- end }}
        {{- end }}
    {{- if $hasVolume }}
    - name: state
      persistentVolumeClaim: {claimName: {{ include "flinkmm2.claim" $root | quote }}}
    {{- end }}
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
      persistentVolumeClaim: {claimName: {{ quote . }}, readOnly: {{ not $writesSavepoint }}}
    {{- end }}
    {{- if not $hasTmp }}
    - {name: temporary-files, emptyDir: {}}
    {{- end }}
    {{- with $v.jobs.extraVolumes }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}
