# Generated from examples/monitoring by go test ./examples/monitoring -run TestTheChart -update. DO NOT EDIT.
- interval: 30s
  name: flinkmm2-recordings-workers
  rules:
  - expr: sum by (namespace, job, connector) (clamp_min(kafka_consumer_fetch_manager_records_lag{namespace="__NAMESPACE__",job="__NAME__-connect",topic!~".*[.].*"},
      0))
    record: connector:kafka_consumer_fetch_manager_records_lag:sum
  - expr: sum by (namespace, job, connector) (rate(kafka_connect_source_task_source_record_write_total{namespace="__NAMESPACE__",job="__NAME__-connect"}[5m]))
    record: connector:kafka_connect_source_task_source_record_write:rate5m
  - expr: sum by (namespace, job, connector) (rate(kafka_connect_source_task_source_record_poll_total{namespace="__NAMESPACE__",job="__NAME__-connect"}[5m]))
    record: connector:kafka_connect_source_task_source_record_poll:rate5m
  - expr: sum by (namespace, job, topic) (rate(kafka_connect_mirror_mirrorsourceconnector_byte_count_total{namespace="__NAMESPACE__",job="__NAME__-connect"}[5m]))
    record: topic:kafka_connect_mirror_mirrorsourceconnector_byte_count:rate5m
  - expr: count by (namespace, job, connector) (kafka_connect_connector_task_status{namespace="__NAMESPACE__",job="__NAME__-connect",status="running"})
    record: connector:kafka_connect_connector_task_status_running:count
- name: flinkmm2-alerts-workers
  rules:
  - alert: MirrorConnectorFailed
    annotations:
      description: The connector itself has failed. Its tasks do not receive new partitions
        or config changes.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorconnectorfailed
      summary: Connector {{ $labels.connector }} has failed
    expr: max by (namespace, job, connector) (kafka_connect_connector_status{namespace="__NAMESPACE__",job="__NAME__-connect",status="failed"})
      > 0
    for: 3m
    labels:
      severity: critical
  - alert: MirrorTaskFailed
    annotations:
      description: 'Failed tasks: {{ $value }}. Connect does not restart a failed
        task automatically. Its partitions are not copied until you restart it.'
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrortaskfailed
      summary: Tasks of {{ $labels.connector }} have failed
    expr: max by (namespace, job, connector) (kafka_connect_worker_connector_failed_task_count{namespace="__NAMESPACE__",job="__NAME__-connect"})
      > 0
    for: 3m
    labels:
      severity: critical
  - alert: MirrorNoTasks
    annotations:
      description: The connector is RUNNING, but no worker runs a task for it. Either
        no topic matches, or the tasks are not assigned yet.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrornotasks
      summary: Connector {{ $labels.connector }} has no tasks
    expr: max by (namespace, job, connector) (kafka_connect_connector_status{namespace="__NAMESPACE__",job="__NAME__-connect",status="running"})
      unless on (namespace, job, connector) count by (namespace, job, connector) (kafka_connect_connector_task_status{namespace="__NAMESPACE__",job="__NAME__-connect"})
    for: 10m
    labels:
      severity: critical
  - alert: MirrorTasksUnassigned
    annotations:
      description: 'Unassigned tasks: {{ $value }}. They have waited longer than scheduled.rebalance.max.delay.ms
        (five minutes).'
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrortasksunassigned
      summary: Tasks of {{ $labels.connector }} are not assigned to a worker
    expr: max by (namespace, job, connector) (kafka_connect_worker_connector_unassigned_task_count{namespace="__NAMESPACE__",job="__NAME__-connect"})
      > 0
    for: 10m
    labels:
      severity: warning
  - alert: MirrorRunningWithoutProgress
    annotations:
      description: The tasks are RUNNING and the lag is {{ $value }} records, but
        no record was written to the target for five minutes.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorrunningwithoutprogress
      summary: Connector {{ $labels.connector }} is running but copies nothing
    expr: (connector:kafka_consumer_fetch_manager_records_lag:sum{namespace="__NAMESPACE__",job="__NAME__-connect"}
      > 0) and on (namespace, job, connector) (connector:kafka_connect_source_task_source_record_write:rate5m{namespace="__NAMESPACE__",job="__NAME__-connect"}
      == 0) and on (namespace, job, connector) connector:kafka_connect_connector_task_status_running:count{namespace="__NAMESPACE__",job="__NAME__-connect"}
      > 0
    for: 10m
    labels:
      severity: critical
  - alert: MirrorReadsNothing
    annotations:
      description: The task is RUNNING, but its consumer reports no lag metric. No
        fetch has succeeded.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorreadsnothing
      summary: Task {{ $labels.task }} of {{ $labels.connector }} has never fetched
        from the source
    expr: max by (namespace, job, connector, task) (kafka_connect_connector_task_status{namespace="__NAMESPACE__",job="__NAME__-connect",status="running"})
      unless on (namespace, job, connector, task) count by (namespace, job, connector,
      task) (kafka_consumer_fetch_manager_records_lag{namespace="__NAMESPACE__",job="__NAME__-connect"})
    for: 10m
    labels:
      severity: critical
  - alert: MirrorLagNotFalling
    annotations:
      description: The lag is {{ $value }} records and has not decreased for 30 minutes.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorlagnotfalling
      summary: The lag of {{ $labels.connector }} is not decreasing
    expr: connector:kafka_consumer_fetch_manager_records_lag:sum{namespace="__NAMESPACE__",job="__NAME__-connect"}
      > 10000 and on (namespace, job, connector) deriv(connector:kafka_consumer_fetch_manager_records_lag:sum{namespace="__NAMESPACE__",job="__NAME__-connect"}[30m])
      >= 0
    for: 15m
    labels:
      severity: warning
  - alert: MirrorOffsetsNotCommitted
    annotations:
      description: '{{ $value | humanizePercentage }} of the offset commits fail.
        Records copied since the last commit will be duplicated after the next restart.'
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirroroffsetsnotcommitted
      summary: Task {{ $labels.task }} of {{ $labels.connector }} does not commit
        its offsets
    expr: max by (namespace, job, connector, task) (kafka_connect_connector_task_offset_commit_failure_percentage{namespace="__NAMESPACE__",job="__NAME__-connect"})
      > 0.5
    for: 10m
    labels:
      severity: critical
  - alert: MirrorRecordsSkipped
    annotations:
      description: '{{ $value }} records were skipped in the last ten minutes. They
        are missing from the target.'
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorrecordsskipped
      summary: Connector {{ $labels.connector }} has dropped records
    expr: sum by (namespace, job, connector) (increase(kafka_connect_task_error_records_skipped_total{namespace="__NAMESPACE__",job="__NAME__-connect"}[10m]))
      > 0
    labels:
      severity: critical
  - alert: MirrorRecordErrors
    annotations:
      description: '{{ $value }} conversion, transform or produce errors occurred
        in the last ten minutes.'
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorrecorderrors
      summary: Connector {{ $labels.connector }} has record errors
    expr: sum by (namespace, job, connector) (increase(kafka_connect_task_error_record_errors_total{namespace="__NAMESPACE__",job="__NAME__-connect"}[10m]))
      > 0 or sum by (namespace, job, connector) (increase(kafka_connect_task_error_record_failures_total{namespace="__NAMESPACE__",job="__NAME__-connect"}[10m]))
      > 0
    labels:
      severity: warning
  - alert: MirrorProducerErrors
    annotations:
      description: 'Records that the target rejected or that timed out in the last
        ten minutes: {{ $value }}.'
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorproducererrors
      summary: The producer of {{ $labels.connector }} could not deliver records
    expr: sum by (namespace, job, connector) (increase(kafka_producer_record_error_total{namespace="__NAMESPACE__",job="__NAME__-connect"}[10m]))
      > 0
    labels:
      severity: critical
  - alert: MirrorAuthenticationFails
    annotations:
      description: '{{ $value }} authentication attempts failed in the last ten minutes,
        on the source (consumer) or the target (producer).'
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorauthenticationfails
      summary: Connector {{ $labels.connector }} cannot authenticate
    expr: sum by (namespace, job, connector) (increase(kafka_consumer_failed_authentication_total{namespace="__NAMESPACE__",job="__NAME__-connect"}[10m]))
      > 0 or sum by (namespace, job, connector) (increase(kafka_producer_failed_authentication_total{namespace="__NAMESPACE__",job="__NAME__-connect"}[10m]))
      > 0
    labels:
      severity: critical
  - alert: MirrorProducerRetries
    annotations:
      description: The producer has made {{ $value | humanize }} retries per second
        for ten minutes. The target brokers are slow, or partition leaders are changing.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorproducerretries
      summary: The producer of {{ $labels.connector }} retries often
    expr: sum by (namespace, job, connector) (rate(kafka_producer_record_retry_total{namespace="__NAMESPACE__",job="__NAME__-connect"}[5m]))
      > 1
    for: 10m
    labels:
      severity: warning
  - alert: ConnectRebalancesOften
    annotations:
      description: The workers rebalanced {{ $value | humanize }} times in the last
        30 minutes.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#connectrebalancesoften
      summary: Workers of {{ $labels.job }} rebalance often
    expr: max by (namespace, job) (increase(kafka_connect_worker_rebalance_completed_rebalances_total{namespace="__NAMESPACE__",job="__NAME__-connect"}[30m]))
      > 6 and max by (namespace, job) (increase(kafka_connect_worker_rebalance_completed_rebalances_total{namespace="__NAMESPACE__",job="__NAME__-connect"}[10m]))
      > 0 and max by (namespace, job) (increase(kafka_connect_worker_rebalance_completed_rebalances_total{namespace="__NAMESPACE__",job="__NAME__-connect"}[10m]
      offset 20m)) > 0 unless changes((count by (namespace, job) (count by (namespace,
      job, connector) (kafka_connect_connector_status{namespace="__NAMESPACE__",job="__NAME__-connect",status="running"})))[30m:1m])
      > 1
    labels:
      severity: warning
  - alert: ConnectRebalancing
    annotations:
      description: A rebalance has not finished. Requests fail with status 409, and
        tasks may be stopped.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#connectrebalancing
      summary: Workers of {{ $labels.job }} have been rebalancing for five minutes
    expr: max by (namespace, job) (kafka_connect_worker_rebalance_rebalancing{namespace="__NAMESPACE__",job="__NAME__-connect"})
      > 0
    for: 5m
    labels:
      severity: critical
  - alert: ConnectRebalanceSlow
    annotations:
      description: The longest rebalance took {{ $value }} ms.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#connectrebalanceslow
      summary: A rebalance of {{ $labels.job }} took longer than a minute
    expr: max by (namespace, job) (kafka_connect_worker_rebalance_rebalance_max_time_ms{namespace="__NAMESPACE__",job="__NAME__-connect"})
      > 60000
    labels:
      severity: warning
  - alert: ConnectLeadersDiffer
    annotations:
      description: All workers of one group must have the same leader. These workers
        are in different groups, or cannot communicate.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#connectleadersdiffer
      summary: Workers of {{ $labels.job }} report {{ $value }} different leaders
    expr: count by (namespace, job) (count by (namespace, job, leader) (kafka_connect_worker_rebalance_leader{namespace="__NAMESPACE__",job="__NAME__-connect"}))
      > 1
    for: 5m
    labels:
      severity: critical
  - alert: ConnectNoLeader
    annotations:
      description: The worker has not joined a group. It runs no tasks and cannot
        forward requests.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#connectnoleader
      summary: Worker {{ $labels.instance }} has no leader
    expr: count by (namespace, job, instance) (kafka_connect_worker_task_count{namespace="__NAMESPACE__",job="__NAME__-connect"})
      unless on (namespace, job, instance) count by (namespace, job, instance) (kafka_connect_worker_rebalance_leader{namespace="__NAMESPACE__",job="__NAME__-connect"})
    for: 5m
    labels:
      severity: critical
  - alert: MirrorNoWorkers
    annotations:
      description: Either no worker is running, or Prometheus scrapes none of them.
        The other alerts on worker metrics cannot fire.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrornoworkers
      summary: No worker serves metrics
    expr: absent(kafka_connect_worker_task_count{namespace="__NAMESPACE__",job="__NAME__-connect"})
    for: 2m
    labels:
      severity: critical
  - alert: MirrorWorkerRestarts
    annotations:
      description: 'Restarts in the last 30 minutes: {{ $value | humanize }}. The
        tasks of the worker may wait for the whole rebalance delay.'
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorworkerrestarts
      summary: Worker {{ $labels.pod }} restarted
    expr: increase(kube_pod_container_status_restarts_total{namespace="__NAMESPACE__",pod=~"__NAME__-connect-[^aeiou]+"}[30m])
      > 0
    labels:
      severity: warning
  - alert: MirrorWorkerTerminatesSlowly
    annotations:
      description: The grace period ended {{ $value | humanizeDuration }} ago.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorworkerterminatesslowly
      summary: Worker {{ $labels.pod }} is still terminating after its grace period
    expr: time() - kube_pod_deletion_timestamp{namespace="__NAMESPACE__",pod=~"__NAME__-connect-[^aeiou]+"}
      > 0
    for: 1m
    labels:
      severity: warning
  - alert: MirrorWorkerKilled
    annotations:
      description: The worker exited with status 137 (SIGKILL) and did not commit
        its last offsets.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorworkerkilled
      summary: Worker {{ $labels.pod }} was killed
    expr: max by (namespace, pod) (kube_pod_container_status_last_terminated_exitcode{namespace="__NAMESPACE__",pod=~"__NAME__-connect-[^aeiou]+"})
      == 137 and on (namespace, pod) max by (namespace, pod) (increase(kube_pod_container_status_restarts_total{namespace="__NAMESPACE__",pod=~"__NAME__-connect-[^aeiou]+"}[30m]))
      > 0
    labels:
      severity: critical
  - alert: MirrorWorkerHeap
    annotations:
      description: Heap usage is {{ $value | humanizePercentage }}, and has been high
        for 15 minutes.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorworkerheap
      summary: The heap of {{ $labels.instance }} is almost full
    expr: (jvm_memory_used_bytes{namespace="__NAMESPACE__",job="__NAME__-connect",area="heap"}
      / (jvm_memory_max_bytes{namespace="__NAMESPACE__",job="__NAME__-connect",area="heap"}
      > 0)) > 0.9 and on (namespace, job, instance) kafka_connect_worker_task_count{namespace="__NAMESPACE__",job="__NAME__-connect"}
    for: 15m
    labels:
      severity: warning
  - alert: MirrorWorkerGarbageCollection
    annotations:
      description: Garbage collection takes {{ $value | humanizePercentage }} of the
        time.
      runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorworkergarbagecollection
      summary: '{{ $labels.instance }} spends too much time on garbage collection'
    expr: sum by (namespace, job, instance) (rate(jvm_gc_collection_seconds_sum{namespace="__NAMESPACE__",job="__NAME__-connect"}[5m]))
      > 0.1 and on (namespace, job, instance) kafka_connect_worker_task_count{namespace="__NAMESPACE__",job="__NAME__-connect"}
    for: 10m
    labels:
      severity: warning
