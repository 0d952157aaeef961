# Alerts on MirrorMaker 2 workers and the records that they copy. Each alert links to its section of alerts.md, which names
# the thresholds that depend on your traffic. The pod name pattern matches the Helm chart; change it if your names differ.
groups:
  - name: flinkmm2-alerts
    rules:
      - alert: MirrorConnectorFailed
        expr: 'max by (namespace, job, connector) (kafka_connect_connector_status{status="failed"}) > 0'
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: 'Connector {{ $labels.connector }} has failed'
          description: 'The connector itself has failed. Its tasks do not receive new partitions or config changes.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorconnectorfailed
      - alert: MirrorTaskFailed
        expr: 'max by (namespace, job, connector) (kafka_connect_worker_connector_failed_task_count) > 0'
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: 'Tasks of {{ $labels.connector }} have failed'
          description: 'Failed tasks: {{ $value }}. Connect does not restart a failed task automatically. Its partitions are not copied until you restart it.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrortaskfailed
      - alert: MirrorNoTasks
        expr: 'max by (namespace, job, connector) (kafka_connect_connector_status{status="running"}) unless on (namespace, job, connector) count by (namespace, job, connector) (kafka_connect_connector_task_status)'
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: 'Connector {{ $labels.connector }} has no tasks'
          description: 'The connector is RUNNING, but no worker runs a task for it. Either no topic matches, or the tasks are not assigned yet.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrornotasks
      - alert: MirrorTasksUnassigned
        expr: 'max by (namespace, job, connector) (kafka_connect_worker_connector_unassigned_task_count) > 0'
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Tasks of {{ $labels.connector }} are not assigned to a worker'
          description: 'Unassigned tasks: {{ $value }}. They have waited longer than scheduled.rebalance.max.delay.ms (five minutes).'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrortasksunassigned
      - alert: MirrorRunningWithoutProgress
        expr: '(connector:kafka_consumer_fetch_manager_records_lag:sum > 0) and on (namespace, job, connector) (connector:kafka_connect_source_task_source_record_write:rate5m == 0) and on (namespace, job, connector) connector:kafka_connect_connector_task_status_running:count > 0'
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: 'Connector {{ $labels.connector }} is running but copies nothing'
          description: 'The tasks are RUNNING and the lag is {{ $value }} records, but no record was written to the target for five minutes.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorrunningwithoutprogress
      - alert: MirrorReadsNothing
        expr: 'max by (namespace, job, connector, task) (kafka_connect_connector_task_status{status="running"}) unless on (namespace, job, connector, task) count by (namespace, job, connector, task) (kafka_consumer_fetch_manager_records_lag)'
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: 'Task {{ $labels.task }} of {{ $labels.connector }} has never fetched from the source'
          description: 'The task is RUNNING, but its consumer reports no lag metric. No fetch has succeeded.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorreadsnothing
      - alert: MirrorLagNotFalling
        expr: 'connector:kafka_consumer_fetch_manager_records_lag:sum > 10000 and on (namespace, job, connector) deriv(connector:kafka_consumer_fetch_manager_records_lag:sum[30m]) >= 0'
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The lag of {{ $labels.connector }} is not decreasing'
          description: 'The lag is {{ $value }} records and has not decreased for 30 minutes.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorlagnotfalling
      - alert: MirrorOffsetsNotCommitted
        expr: 'max by (namespace, job, connector, task) (kafka_connect_connector_task_offset_commit_failure_percentage) > 0.5'
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: 'Task {{ $labels.task }} of {{ $labels.connector }} does not commit its offsets'
          description: '{{ $value | humanizePercentage }} of the offset commits fail. Records copied since the last commit will be duplicated after the next restart.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirroroffsetsnotcommitted
      - alert: MirrorRecordsSkipped
        expr: 'sum by (namespace, job, connector) (increase(kafka_connect_task_error_records_skipped_total[10m])) > 0'
        labels: {severity: critical}
        annotations:
          summary: 'Connector {{ $labels.connector }} has dropped records'
          description: '{{ $value }} records were skipped in the last ten minutes. They are missing from the target.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorrecordsskipped
      - alert: MirrorRecordErrors
        expr: 'sum by (namespace, job, connector) (increase(kafka_connect_task_error_record_errors_total[10m])) > 0 or sum by (namespace, job, connector) (increase(kafka_connect_task_error_record_failures_total[10m])) > 0'
        labels: {severity: warning}
        annotations:
          summary: 'Connector {{ $labels.connector }} has record errors'
          description: '{{ $value }} conversion, transform or produce errors occurred in the last ten minutes.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorrecorderrors
      - alert: MirrorProducerErrors
        expr: 'sum by (namespace, job, connector) (increase(kafka_producer_record_error_total[10m])) > 0'
        labels: {severity: critical}
        annotations:
          summary: 'The producer of {{ $labels.connector }} could not deliver records'
          description: 'Records that the target rejected or that timed out in the last ten minutes: {{ $value }}.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorproducererrors
      - alert: MirrorAuthenticationFails
        expr: 'sum by (namespace, job, connector) (increase(kafka_consumer_failed_authentication_total[10m])) > 0 or sum by (namespace, job, connector) (increase(kafka_producer_failed_authentication_total[10m])) > 0'
        labels: {severity: critical}
        annotations:
          summary: 'Connector {{ $labels.connector }} cannot authenticate'
          description: '{{ $value }} authentication attempts failed in the last ten minutes, on the source (consumer) or the target (producer).'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorauthenticationfails
      - alert: MirrorProducerRetries
        expr: 'sum by (namespace, job, connector) (rate(kafka_producer_record_retry_total[5m])) > 1'
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The producer of {{ $labels.connector }} retries often'
          description: 'The producer has made {{ $value | humanize }} retries per second for ten minutes. The target brokers are slow, or partition leaders are changing.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorproducerretries
      # Cutovers, updates and rollbacks cause rebalances too: in a burst, or while the number of running connectors keeps changing.
      - alert: ConnectRebalancesOften
        expr: 'max by (namespace, job) (increase(kafka_connect_worker_rebalance_completed_rebalances_total[30m])) > 6 and max by (namespace, job) (increase(kafka_connect_worker_rebalance_completed_rebalances_total[10m])) > 0 and max by (namespace, job) (increase(kafka_connect_worker_rebalance_completed_rebalances_total[10m] offset 20m)) > 0 unless changes((count by (namespace, job) (count by (namespace, job, connector) (kafka_connect_connector_status{status="running"})))[30m:1m]) > 1'
        labels: {severity: warning}
        annotations:
          summary: 'Workers of {{ $labels.job }} rebalance often'
          description: 'The workers rebalanced {{ $value | humanize }} times in the last 30 minutes.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#connectrebalancesoften
      - alert: ConnectRebalancing
        expr: 'max by (namespace, job) (kafka_connect_worker_rebalance_rebalancing) > 0'
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'Workers of {{ $labels.job }} have been rebalancing for five minutes'
          description: 'A rebalance has not finished. Requests fail with status 409, and tasks may be stopped.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#connectrebalancing
      - alert: ConnectRebalanceSlow
        expr: 'max by (namespace, job) (kafka_connect_worker_rebalance_rebalance_max_time_ms) > 60000'
        labels: {severity: warning}
        annotations:
          summary: 'A rebalance of {{ $labels.job }} took longer than a minute'
          description: 'The longest rebalance took {{ $value }} ms.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#connectrebalanceslow
      - alert: ConnectLeadersDiffer
        expr: 'count by (namespace, job) (count by (namespace, job, leader) (kafka_connect_worker_rebalance_leader)) > 1'
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'Workers of {{ $labels.job }} report {{ $value }} different leaders'
          description: 'All workers of one group must have the same leader. These workers are in different groups, or cannot communicate.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#connectleadersdiffer
      - alert: ConnectNoLeader
        expr: 'count by (namespace, job, instance) (kafka_connect_worker_task_count) unless on (namespace, job, instance) count by (namespace, job, instance) (kafka_connect_worker_rebalance_leader)'
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'Worker {{ $labels.instance }} has no leader'
          description: 'The worker has not joined a group. It runs no tasks and cannot forward requests.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#connectnoleader
      - alert: MirrorNoWorkers
        expr: 'absent(kafka_connect_worker_task_count)'
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'No worker serves metrics'
          description: 'Either no worker is running, or Prometheus scrapes none of them. The other alerts on worker metrics cannot fire.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrornoworkers
      - alert: MirrorWorkerRestarts
        expr: 'increase(kube_pod_container_status_restarts_total{pod=~"flink-mm2-connect-.+"}[30m]) > 0'
        labels: {severity: warning}
        annotations:
          summary: 'Worker {{ $labels.pod }} restarted'
          description: 'Restarts in the last 30 minutes: {{ $value | humanize }}. The tasks of the worker may wait for the whole rebalance delay.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorworkerrestarts
      - alert: MirrorWorkerTerminatesSlowly
        expr: 'time() - kube_pod_deletion_timestamp{pod=~"flink-mm2-connect-.+"} > 0'
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'Worker {{ $labels.pod }} is still terminating after its grace period'
          description: 'The grace period ended {{ $value | humanizeDuration }} ago.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorworkerterminatesslowly
      - alert: MirrorWorkerKilled
        expr: 'max by (namespace, pod) (kube_pod_container_status_last_terminated_exitcode{pod=~"flink-mm2-connect-.+"}) == 137 and on (namespace, pod) max by (namespace, pod) (increase(kube_pod_container_status_restarts_total{pod=~"flink-mm2-connect-.+"}[30m])) > 0'
        labels: {severity: critical}
        annotations:
          summary: 'Worker {{ $labels.pod }} was killed'
          description: 'The worker exited with status 137 (SIGKILL) and did not commit its last offsets.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorworkerkilled
      - alert: MirrorWorkerHeap
        expr: '(jvm_memory_used_bytes{area="heap"} / (jvm_memory_max_bytes{area="heap"} > 0)) > 0.9 and on (namespace, job, instance) kafka_connect_worker_task_count'
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The heap of {{ $labels.instance }} is almost full'
          description: 'Heap usage is {{ $value | humanizePercentage }}, and has been high for 15 minutes.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorworkerheap
      - alert: MirrorWorkerGarbageCollection
        expr: 'sum by (namespace, job, instance) (rate(jvm_gc_collection_seconds_sum[5m])) > 0.1 and on (namespace, job, instance) kafka_connect_worker_task_count'
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} spends too much time on garbage collection'
          description: 'Garbage collection takes {{ $value | humanizePercentage }} of the time.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorworkergarbagecollection
      # The watch of one migration exits at a failure, so its result counts for 30 minutes. The watch of a directory, which
      # serves flinkmm2_unreadable, keeps running and reports a repair.
      - alert: MirrorProofFailed
        expr: 'max by (namespace, job, migration) (flinkmm2_failure{reason="proof"} or flinkmm2_proof_records{state=~"missing|altered|out-of-order|early"} or (max_over_time(flinkmm2_proof_records{state=~"missing|altered|out-of-order|early"}[30m]) unless on (namespace, job, migration) max_over_time(flinkmm2_unreadable[30m]))) > 0'
        labels: {severity: critical}
        annotations:
          summary: 'The proof of the migration failed'
          description: 'Records are missing, altered, out of order or from before the cutover offset, or a topic was recreated.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorprooffailed
      - alert: MirrorTooManyRepeated
        expr: 'sum by (namespace, job, migration) (max_over_time(flinkmm2_proof_records{state="repeated"}[30m])) > sum by (namespace, job, migration) (max_over_time(flinkmm2_max_duplicates[30m]))'
        labels: {severity: critical}
        annotations:
          summary: 'The target has more duplicates than allowed'
          description: 'The target has {{ $value }} duplicates, which is more than maxDuplicates allows.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrortoomanyrepeated
      - alert: MirrorOldJobRunning
        expr: 'max by (namespace, job, migration) (max_over_time(flinkmm2_disrupted{cause="job-running"}[30m])) > 0'
        labels: {severity: critical}
        annotations:
          summary: 'The old Flink job runs again'
          description: 'The job and the connector both write to the target, so every record is duplicated.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirroroldjobrunning
      - alert: MirrorOtherWriter
        expr: 'max by (namespace, job, migration) (max_over_time(flinkmm2_disrupted{cause="other-writer"}[30m])) > 0'
        labels: {severity: critical}
        annotations:
          summary: 'Another producer writes to the target'
          description: 'The target received records that are not copies in the last 30 minutes. The old Flink job may run at another address.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorotherwriter
      - alert: MirrorOtherWriterRecords
        expr: 'max by (namespace, job, migration) (flinkmm2_other_writer_records) > 0'
        labels: {severity: warning}
        annotations:
          summary: 'The target has records of another producer'
          description: 'Another producer has written {{ $value }} records to the target since the start.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorotherwriterrecords
      - alert: MirrorConnectorDeleted
        expr: 'max by (namespace, job, migration) (flinkmm2_disrupted{cause="connector-deleted"}) > 0'
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'The connector of the migration was deleted'
          description: 'Nothing is copied, and the journal records no rollback.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorconnectordeleted
      - alert: MirrorConnectorStopped
        expr: 'max by (namespace, job, migration) (flinkmm2_disrupted{cause="connector-stopped"}) > 0'
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'The connector of the migration is stopped or paused'
          description: 'Nothing is copied, and the journal records neither a rollback nor a later wave.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorconnectorstopped
      - alert: MirrorBoundaryNotReached
        expr: 'count by (namespace, job, migration) (flinkmm2_lag_records > 0 unless on (namespace, job, migration, topic, partition) flinkmm2_first_copied_offset) > 0 unless on (namespace, job, migration) flinkmm2_connector_state{state=~"STOPPED|PAUSED"}'
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: 'Some partitions have lag, but no record was copied'
          description: '{{ $value }} partitions have source records at or after the cutover offset, and none of these records is on the target.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorboundarynotreached
      - alert: MirrorStoredOffsetStands
        expr: 'flinkmm2_stored_offset_age_seconds > 900 and on (namespace, job, migration, topic, partition) flinkmm2_lag_records > 0 unless on (namespace, job, migration) flinkmm2_connector_state{state=~"STOPPED|PAUSED"}'
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'The stored offset of {{ $labels.topic }}-{{ $labels.partition }} does not advance'
          description: 'The offset has not changed for {{ $value | humanizeDuration }}, although the partition has lag.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorstoredoffsetstands
      - alert: MirrorProofStands
        expr: 'time() - flinkmm2_proof_timestamp_seconds > 1800 unless on (namespace, job, migration) flinkmm2_stage{stage="failed"}'
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'No round of the proof has finished for 30 minutes'
          description: 'The last round finished {{ $value | humanizeDuration }} ago. The other proof metrics are out of date.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorproofstands
      - alert: ConnectRequestsFail
        expr: 'sum by (namespace, job, migration, meaning) (increase(flinkmm2_connect_request_errors_total{meaning=~"forwarding|not-ready|unreachable|timed-out|no-answer|unexpected|unauthorized|forbidden"}[15m])) > 3'
        labels: {severity: warning}
        annotations:
          summary: 'Requests to Kafka Connect fail: {{ $labels.meaning }}'
          description: '{{ $value | humanize }} requests from flinkmm2 watch failed in the last 15 minutes.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#connectrequestsfail
      - alert: ConnectRebalanceAnswers
        expr: 'sum by (namespace, job, migration) (increase(flinkmm2_connect_request_errors_total{meaning=~"rebalance|stale-config"}[15m])) > 10'
        labels: {severity: warning}
        annotations:
          summary: 'Kafka Connect responds with status 409'
          description: '{{ $value | humanize }} requests failed in the last 15 minutes because of a rebalance, or because a worker had not read the latest config.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#connectrebalanceanswers
      - alert: MirrorLagsInSeconds
        expr: 'migration:flinkmm2_lag_seconds:max > 600 unless on (namespace, job, migration) flinkmm2_connector_state{state=~"STOPPED|PAUSED"}'
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Migration {{ $labels.migration }} lags'
          description: 'The oldest record that is not yet copied is {{ $value | humanizeDuration }} old.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorlagsinseconds
      - alert: MirrorFlowDelayed
        expr: 'flow:flinkmm2_delay_seconds:max > 600'
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Replication flow {{ $labels.flow }} lags'
          description: 'The oldest record that is not yet copied is {{ $value | humanizeDuration }} old.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorflowdelayed
      - alert: MirrorNothingCommitted
        expr: 'min by (namespace, job, migration) (flinkmm2_stored_offset_age_seconds) > 900 and migration:flinkmm2_lag_seconds:max > 300 unless on (namespace, job, migration) flinkmm2_connector_state{state=~"STOPPED|PAUSED"}'
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'No stored offset of {{ $labels.migration }} advances'
          description: 'No offset has changed for {{ $value | humanizeDuration }}, although records wait to be copied.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrornothingcommitted
      - alert: MirrorNothingCopies
        expr: 'max by (namespace, job, migration) (flinkmm2_copying{by="nothing"} or flinkmm2_stage{stage="rolling-back"}) > 0 unless on (namespace, job, migration) (flinkmm2_disrupted{cause=~"connector-.+"} > 0 or flinkmm2_failure or flinkmm2_stage{stage=~"suspended|ended"})'
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: 'Nothing copies the records of {{ $labels.migration }}'
          description: 'Neither Flink nor MirrorMaker 2 has been copying for 15 minutes. A cutover, a wave or a rollback may be unfinished.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrornothingcopies
      - alert: MirrorConfigDrift
        expr: 'max by (namespace, job, migration) (flinkmm2_drifted_keys) > 0'
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The config of {{ $labels.migration }} was changed without approval'
          description: 'Keys that differ from the approved config: {{ $value }}.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorconfigdrift
      - alert: MirrorMigrationTasksFailed
        expr: 'max by (namespace, job, migration) (flinkmm2_tasks{state="FAILED"} or flinkmm2_connector_state{state="FAILED"} or (flinkmm2_restarts > 1 and on (namespace, job, migration) max_over_time(flinkmm2_failure{reason="connector"}[5m]))) > 0'
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: 'The connector of {{ $labels.migration }} or its tasks have failed'
          description: 'They were not restarted, or have failed again after a restart, so partitions are not copied.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrormigrationtasksfailed
      - alert: MirrorCopyStalled
        expr: 'max by (namespace, job, migration) (flinkmm2_failure{reason="stalled"}) > 0'
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: 'Partitions of {{ $labels.migration }} are not copied'
          description: 'Some tasks do not run, as after the loss of a worker, or the target lacks a partition.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorcopystalled
      - alert: MirrorRecordsWaiting
        expr: 'max by (namespace, job, migration) (flinkmm2_failure{reason=~"no-progress|open-transaction"}) > 0'
        for: 90s
        labels: {severity: critical}
        annotations:
          summary: 'Records of {{ $labels.migration }} wait, although its tasks run'
          description: 'The tasks are RUNNING and copy nothing, or a transaction on the source holds the records back.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorrecordswaiting
      - alert: MirrorFallsBehind
        expr: 'max by (namespace, job, migration) (flinkmm2_failure{reason="falls-behind"}) > 0'
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The connector of {{ $labels.migration }} falls behind'
          description: 'The source receives records faster than they are copied. Records are lost once the lag reaches the retention.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorfallsbehind
      - alert: MirrorComparisonBehind
        expr: 'max by (namespace, job, migration) (flinkmm2_failure{reason="comparison-behind"}) > 0'
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'The comparison of {{ $labels.migration }} falls behind'
          description: 'Records are copied faster than they are compared. A record that expires first is never verified.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorcomparisonbehind
      - alert: MirrorRecordsExpiring
        expr: 'max by (namespace, job, migration) (flinkmm2_failure{reason="retention"}) > 0'
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'Retention threatens the unread records of {{ $labels.migration }}'
          description: 'The records that wait to be copied have used up half of the retention on the source.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorrecordsexpiring
      - alert: MirrorUpdatePending
        expr: 'max by (namespace, job, migration) (flinkmm2_update_pending > 0 and (flinkmm2_update_failed > 0 or (min_over_time(flinkmm2_update_pending[1h]) > 0 and flinkmm2_update_pending offset 1h)) unless flinkmm2_drifted_keys > 0)'
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'A change of {{ $labels.migration }} is not applied'
          description: 'The change was refused or has failed, or it has waited for an hour.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorupdatepending
      - alert: MirrorMigrationFailed
        expr: 'max by (namespace, job, migration) (flinkmm2_stage{stage=~"failed|overtaken|astray"} or flinkmm2_failure{reason="uncovered-topic"}) > 0 unless on (namespace, job, migration) (flinkmm2_failure{reason=~"proof|connector|stalled|no-progress|open-transaction|falls-behind|comparison-behind|retention|no-files"} or flinkmm2_disrupted > 0)'
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Migration {{ $labels.migration }} needs attention'
          description: 'The status command names the cause and the next step.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrormigrationfailed
      - alert: MirrorMigrationUnreadable
        expr: 'max by (namespace, job, migration) (flinkmm2_unreadable > 0 or flinkmm2_failure{reason="no-files"})'
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Migration {{ $labels.migration }} cannot be watched'
          description: 'A file of the migration is missing or cannot be read, or a server does not answer. Its other alerts may not fire.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrormigrationunreadable
      - alert: MirrorWatcherStopped
        expr: 'time() - max by (namespace, job) (max_over_time(flinkmm2_round_timestamp_seconds[1d])) > 900'
        labels: {severity: critical}
        annotations:
          summary: 'The process that watches the migrations makes no rounds'
          description: 'The last round was {{ $value | humanizeDuration }} ago. The alerts on migrations cannot fire.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorwatcherstopped
      - alert: MirrorRecordsUnprovable
        expr: 'sum by (namespace, job, migration) (flinkmm2_proof_records{state="unprovable"}) > 0'
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Records expired before they were compared'
          description: 'Records that the proof cannot cover: {{ $value }}.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorrecordsunprovable
