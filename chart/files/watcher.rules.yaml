# Generated from examples/monitoring by go test ./examples/monitoring -run TestTheChart -update. DO NOT EDIT.
- interval: 30s
  name: flinkmm2-recordings-watcher
  rules:
  - expr: max by (namespace, job, migration) (flinkmm2_lag_seconds{namespace="__NAMESPACE__",job="__NAME__-migration"})
    record: migration:flinkmm2_lag_seconds:max
- name: flinkmm2-alerts-watcher
  rules:
  - alert: MirrorProofFailed
    annotations:
      description: Records are missing, altered, out of order or from before the cutover
        offset, or a topic was recreated.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorprooffailed
      summary: The proof of the migration failed
    expr: max by (namespace, job, migration) (flinkmm2_failure{namespace="__NAMESPACE__",job="__NAME__-migration",reason="proof"}
      or flinkmm2_proof_records{namespace="__NAMESPACE__",job="__NAME__-migration",state=~"missing|altered|out-of-order|early"}
      or (max_over_time(flinkmm2_proof_records{namespace="__NAMESPACE__",job="__NAME__-migration",state=~"missing|altered|out-of-order|early"}[30m])
      unless on (namespace, job, migration) max_over_time(flinkmm2_unreadable{namespace="__NAMESPACE__",job="__NAME__-migration"}[30m])))
      > 0
    labels:
      severity: critical
  - alert: MirrorTooManyRepeated
    annotations:
      description: The target has {{ $value }} duplicates, which is more than maxDuplicates
        allows.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrortoomanyrepeated
      summary: The target has more duplicates than allowed
    expr: sum by (namespace, job, migration) (max_over_time(flinkmm2_proof_records{namespace="__NAMESPACE__",job="__NAME__-migration",state="repeated"}[30m]))
      > sum by (namespace, job, migration) (max_over_time(flinkmm2_max_duplicates{namespace="__NAMESPACE__",job="__NAME__-migration"}[30m]))
    labels:
      severity: critical
  - alert: MirrorOldJobRunning
    annotations:
      description: The job and the connector both write to the target, so every record
        is duplicated.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirroroldjobrunning
      summary: The old Flink job runs again
    expr: max by (namespace, job, migration) (max_over_time(flinkmm2_disrupted{namespace="__NAMESPACE__",job="__NAME__-migration",cause="job-running"}[30m]))
      > 0
    labels:
      severity: critical
  - alert: MirrorOtherWriter
    annotations:
      description: The target received records that are not copies in the last 30
        minutes. The old Flink job may run at another address.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorotherwriter
      summary: Another producer writes to the target
    expr: max by (namespace, job, migration) (max_over_time(flinkmm2_disrupted{namespace="__NAMESPACE__",job="__NAME__-migration",cause="other-writer"}[30m]))
      > 0
    labels:
      severity: critical
  - alert: MirrorOtherWriterRecords
    annotations:
      description: Another producer has written {{ $value }} records to the target
        since the start.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorotherwriterrecords
      summary: The target has records of another producer
    expr: max by (namespace, job, migration) (flinkmm2_other_writer_records{namespace="__NAMESPACE__",job="__NAME__-migration"})
      > 0
    labels:
      severity: warning
  - alert: MirrorConnectorDeleted
    annotations:
      description: Nothing is copied, and the journal records no rollback.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorconnectordeleted
      summary: The connector of the migration was deleted
    expr: max by (namespace, job, migration) (flinkmm2_disrupted{namespace="__NAMESPACE__",job="__NAME__-migration",cause="connector-deleted"})
      > 0
    for: 2m
    labels:
      severity: critical
  - alert: MirrorConnectorStopped
    annotations:
      description: Nothing is copied, and the journal records neither a rollback nor
        a later wave.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorconnectorstopped
      summary: The connector of the migration is stopped or paused
    expr: max by (namespace, job, migration) (flinkmm2_disrupted{namespace="__NAMESPACE__",job="__NAME__-migration",cause="connector-stopped"})
      > 0
    for: 2m
    labels:
      severity: critical
  - alert: MirrorBoundaryNotReached
    annotations:
      description: '{{ $value }} partitions have source records at or after the cutover
        offset, and none of these records is on the target.'
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorboundarynotreached
      summary: Some partitions have lag, but no record was copied
    expr: count by (namespace, job, migration) (flinkmm2_lag_records{namespace="__NAMESPACE__",job="__NAME__-migration"}
      > 0 unless on (namespace, job, migration, topic, partition) flinkmm2_first_copied_offset{namespace="__NAMESPACE__",job="__NAME__-migration"})
      > 0 unless on (namespace, job, migration) flinkmm2_connector_state{namespace="__NAMESPACE__",job="__NAME__-migration",state=~"STOPPED|PAUSED"}
    for: 15m
    labels:
      severity: critical
  - alert: MirrorStoredOffsetStands
    annotations:
      description: The offset has not changed for {{ $value | humanizeDuration }},
        although the partition has lag.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorstoredoffsetstands
      summary: The stored offset of {{ $labels.topic }}-{{ $labels.partition }} does
        not advance
    expr: flinkmm2_stored_offset_age_seconds{namespace="__NAMESPACE__",job="__NAME__-migration"}
      > 900 and on (namespace, job, migration, topic, partition) flinkmm2_lag_records{namespace="__NAMESPACE__",job="__NAME__-migration"}
      > 0 unless on (namespace, job, migration) flinkmm2_connector_state{namespace="__NAMESPACE__",job="__NAME__-migration",state=~"STOPPED|PAUSED"}
    for: 5m
    labels:
      severity: critical
  - alert: MirrorProofStands
    annotations:
      description: The last round finished {{ $value | humanizeDuration }} ago. The
        other proof metrics are out of date.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorproofstands
      summary: No round of the proof has finished for 30 minutes
    expr: time() - flinkmm2_proof_timestamp_seconds{namespace="__NAMESPACE__",job="__NAME__-migration"}
      > 1800 unless on (namespace, job, migration) flinkmm2_stage{namespace="__NAMESPACE__",job="__NAME__-migration",stage="failed"}
    for: 5m
    labels:
      severity: warning
  - alert: ConnectRequestsFail
    annotations:
      description: '{{ $value | humanize }} requests from flinkmm2 watch failed in
        the last 15 minutes.'
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#connectrequestsfail
      summary: 'Requests to Kafka Connect fail: {{ $labels.meaning }}'
    expr: sum by (namespace, job, migration, meaning) (increase(flinkmm2_connect_request_errors_total{namespace="__NAMESPACE__",job="__NAME__-migration",meaning=~"forwarding|not-ready|unreachable|timed-out|no-answer|unexpected|unauthorized|forbidden"}[15m]))
      > 3
    labels:
      severity: warning
  - alert: ConnectRebalanceAnswers
    annotations:
      description: '{{ $value | humanize }} requests failed in the last 15 minutes
        because of a rebalance, or because a worker had not read the latest config.'
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#connectrebalanceanswers
      summary: Kafka Connect responds with status 409
    expr: sum by (namespace, job, migration) (increase(flinkmm2_connect_request_errors_total{namespace="__NAMESPACE__",job="__NAME__-migration",meaning=~"rebalance|stale-config"}[15m]))
      > 10
    labels:
      severity: warning
  - alert: MirrorLagsInSeconds
    annotations:
      description: The oldest record that is not yet copied is {{ $value | humanizeDuration
        }} old.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorlagsinseconds
      summary: Migration {{ $labels.migration }} lags
    expr: migration:flinkmm2_lag_seconds:max{namespace="__NAMESPACE__",job="__NAME__-migration"}
      > 600 unless on (namespace, job, migration) flinkmm2_connector_state{namespace="__NAMESPACE__",job="__NAME__-migration",state=~"STOPPED|PAUSED"}
    for: 5m
    labels:
      severity: warning
  - alert: MirrorNothingCommitted
    annotations:
      description: No offset has changed for {{ $value | humanizeDuration }}, although
        records wait to be copied.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrornothingcommitted
      summary: No stored offset of {{ $labels.migration }} advances
    expr: min by (namespace, job, migration) (flinkmm2_stored_offset_age_seconds{namespace="__NAMESPACE__",job="__NAME__-migration"})
      > 900 and migration:flinkmm2_lag_seconds:max{namespace="__NAMESPACE__",job="__NAME__-migration"}
      > 300 unless on (namespace, job, migration) flinkmm2_connector_state{namespace="__NAMESPACE__",job="__NAME__-migration",state=~"STOPPED|PAUSED"}
    for: 5m
    labels:
      severity: critical
  - alert: MirrorNothingCopies
    annotations:
      description: Neither Flink nor MirrorMaker 2 has been copying for 15 minutes.
        A cutover, a wave or a rollback may be unfinished.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrornothingcopies
      summary: Nothing copies the records of {{ $labels.migration }}
    expr: max by (namespace, job, migration) (flinkmm2_copying{namespace="__NAMESPACE__",job="__NAME__-migration",by="nothing"}
      or flinkmm2_stage{namespace="__NAMESPACE__",job="__NAME__-migration",stage="rolling-back"})
      > 0 unless on (namespace, job, migration) (flinkmm2_disrupted{namespace="__NAMESPACE__",job="__NAME__-migration",cause=~"connector-.+"}
      > 0 or flinkmm2_failure{namespace="__NAMESPACE__",job="__NAME__-migration"}
      or flinkmm2_stage{namespace="__NAMESPACE__",job="__NAME__-migration",stage=~"suspended|ended"})
    for: 15m
    labels:
      severity: critical
  - alert: MirrorConfigDrift
    annotations:
      description: 'Keys that differ from the approved config: {{ $value }}.'
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorconfigdrift
      summary: The config of {{ $labels.migration }} was changed without approval
    expr: max by (namespace, job, migration) (flinkmm2_drifted_keys{namespace="__NAMESPACE__",job="__NAME__-migration"})
      > 0
    for: 10m
    labels:
      severity: warning
  - alert: MirrorMigrationTasksFailed
    annotations:
      description: They were not restarted, or have failed again after a restart,
        so partitions are not copied.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrormigrationtasksfailed
      summary: The connector of {{ $labels.migration }} or its tasks have failed
    expr: max by (namespace, job, migration) (flinkmm2_tasks{namespace="__NAMESPACE__",job="__NAME__-migration",state="FAILED"}
      or flinkmm2_connector_state{namespace="__NAMESPACE__",job="__NAME__-migration",state="FAILED"}
      or (flinkmm2_restarts{namespace="__NAMESPACE__",job="__NAME__-migration"} >
      1 and on (namespace, job, migration) max_over_time(flinkmm2_failure{namespace="__NAMESPACE__",job="__NAME__-migration",reason="connector"}[5m])))
      > 0
    for: 3m
    labels:
      severity: critical
  - alert: MirrorCopyStalled
    annotations:
      description: Some tasks do not run, as after the loss of a worker, or the target
        lacks a partition.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorcopystalled
      summary: Partitions of {{ $labels.migration }} are not copied
    expr: max by (namespace, job, migration) (flinkmm2_failure{namespace="__NAMESPACE__",job="__NAME__-migration",reason="stalled"})
      > 0
    for: 10m
    labels:
      severity: critical
  - alert: MirrorRecordsWaiting
    annotations:
      description: The tasks are RUNNING and copy nothing, or a transaction on the
        source holds the records back.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorrecordswaiting
      summary: Records of {{ $labels.migration }} wait, although its tasks run
    expr: max by (namespace, job, migration) (flinkmm2_failure{namespace="__NAMESPACE__",job="__NAME__-migration",reason=~"no-progress|open-transaction"})
      > 0
    for: 90s
    labels:
      severity: critical
  - alert: MirrorFallsBehind
    annotations:
      description: The source receives records faster than they are copied. Records
        are lost once the lag reaches the retention.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorfallsbehind
      summary: The connector of {{ $labels.migration }} falls behind
    expr: max by (namespace, job, migration) (flinkmm2_failure{namespace="__NAMESPACE__",job="__NAME__-migration",reason="falls-behind"})
      > 0
    for: 10m
    labels:
      severity: warning
  - alert: MirrorComparisonBehind
    annotations:
      description: Records are copied faster than they are compared. A record that
        expires first is never verified.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorcomparisonbehind
      summary: The comparison of {{ $labels.migration }} falls behind
    expr: max by (namespace, job, migration) (flinkmm2_failure{namespace="__NAMESPACE__",job="__NAME__-migration",reason="comparison-behind"})
      > 0
    for: 2m
    labels:
      severity: warning
  - alert: MirrorRecordsExpiring
    annotations:
      description: The records that wait to be copied have used up half of the retention
        on the source.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorrecordsexpiring
      summary: Retention threatens the unread records of {{ $labels.migration }}
    expr: max by (namespace, job, migration) (flinkmm2_failure{namespace="__NAMESPACE__",job="__NAME__-migration",reason="retention"})
      > 0
    for: 2m
    labels:
      severity: critical
  - alert: MirrorUpdatePending
    annotations:
      description: The change was refused or has failed, or it has waited for an hour.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorupdatepending
      summary: A change of {{ $labels.migration }} is not applied
    expr: max by (namespace, job, migration) (flinkmm2_update_pending{namespace="__NAMESPACE__",job="__NAME__-migration"}
      > 0 and (flinkmm2_update_failed{namespace="__NAMESPACE__",job="__NAME__-migration"}
      > 0 or (min_over_time(flinkmm2_update_pending{namespace="__NAMESPACE__",job="__NAME__-migration"}[1h])
      > 0 and flinkmm2_update_pending{namespace="__NAMESPACE__",job="__NAME__-migration"}
      offset 1h)) unless flinkmm2_drifted_keys{namespace="__NAMESPACE__",job="__NAME__-migration"}
      > 0)
    for: 10m
    labels:
      severity: warning
  - alert: MirrorMigrationFailed
    annotations:
      description: The status command names the cause and the next step.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrormigrationfailed
      summary: Migration {{ $labels.migration }} needs attention
    expr: max by (namespace, job, migration) (flinkmm2_stage{namespace="__NAMESPACE__",job="__NAME__-migration",stage=~"failed|overtaken|astray"}
      or flinkmm2_failure{namespace="__NAMESPACE__",job="__NAME__-migration",reason="uncovered-topic"})
      > 0 unless on (namespace, job, migration) (flinkmm2_failure{namespace="__NAMESPACE__",job="__NAME__-migration",reason=~"proof|connector|stalled|no-progress|open-transaction|falls-behind|comparison-behind|retention|no-files"}
      or flinkmm2_disrupted{namespace="__NAMESPACE__",job="__NAME__-migration"} >
      0)
    for: 10m
    labels:
      severity: warning
  - alert: MirrorMigrationUnreadable
    annotations:
      description: A file of the migration is missing or cannot be read, or a server
        does not answer. Its other alerts may not fire.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrormigrationunreadable
      summary: Migration {{ $labels.migration }} cannot be watched
    expr: max by (namespace, job, migration) (flinkmm2_unreadable{namespace="__NAMESPACE__",job="__NAME__-migration"}
      > 0 or flinkmm2_failure{namespace="__NAMESPACE__",job="__NAME__-migration",reason="no-files"})
    for: 5m
    labels:
      severity: warning
  - alert: MirrorWatcherStopped
    annotations:
      description: The last round was {{ $value | humanizeDuration }} ago. The alerts
        on migrations cannot fire.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorwatcherstopped
      summary: The process that watches the migrations makes no rounds
    expr: time() - max by (namespace, job) (max_over_time(flinkmm2_round_timestamp_seconds{namespace="__NAMESPACE__",job="__NAME__-migration"}[1d]))
      > 900
    labels:
      severity: critical
  - alert: MirrorRecordsUnprovable
    annotations:
      description: 'Records that the proof cannot cover: {{ $value }}.'
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorrecordsunprovable
      summary: Records expired before they were compared
    expr: sum by (namespace, job, migration) (flinkmm2_proof_records{namespace="__NAMESPACE__",job="__NAME__-migration",state="unprovable"})
      > 0
    for: 10m
    labels:
      severity: warning
- name: flinkmm2-required-watcher
  rules:
  - alert: MirrorNoWatcher
    annotations:
      description: The process has never finished a round, is not scraped, or stopped
        a day ago. The alerts on migrations cannot fire.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrornowatcher
      summary: No process watches the migrations
    expr: absent_over_time(flinkmm2_round_timestamp_seconds{namespace="__NAMESPACE__",job="__NAME__-migration"}[23h])
    for: 15m
    labels:
      severity: critical
