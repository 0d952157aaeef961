# Each alert of the rule files fires in at least one test and does not fire in another. Run: promtool test rules alerts.test.yaml
rule_files: [recording.rules.yaml, alerts.rules.yaml, watcher.rules.yaml]
evaluation_interval: 1m
tests:
  - name: 'MirrorConnectorFailed: the connector says failed'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_connector_status{job="mm2",namespace="mm2",connector="orders",status="failed"}', values: '1x10'}
    alert_rule_test:
      - eval_time: 5m
        alertname: MirrorConnectorFailed
        exp_alerts:
          - exp_labels: {connector: 'orders', job: 'mm2', namespace: 'mm2', severity: 'critical'}
            exp_annotations:
              summary: 'Connector orders has failed'
              description: 'The connector itself has failed. Its tasks do not receive new partitions or config changes.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorconnectorfailed'
  - name: 'MirrorConnectorFailed: it runs'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_connector_status{job="mm2",namespace="mm2",connector="orders",status="running"}', values: '1x10'}
    alert_rule_test:
      - eval_time: 5m
        alertname: MirrorConnectorFailed
        exp_alerts: []
  - name: 'MirrorTaskFailed: one task failed'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_worker_connector_failed_task_count{job="mm2",namespace="mm2",connector="orders"}', values: '1x10'}
    alert_rule_test:
      - eval_time: 5m
        alertname: MirrorTaskFailed
        exp_alerts:
          - exp_labels: {connector: 'orders', job: 'mm2', namespace: 'mm2', severity: 'critical'}
            exp_annotations:
              summary: 'Tasks of orders have failed'
              description: 'Failed tasks: 1. Connect does not restart a failed task automatically. Its partitions are not copied until you restart it.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrortaskfailed'
  - name: 'MirrorTaskFailed: none failed'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_worker_connector_failed_task_count{job="mm2",namespace="mm2",connector="orders"}', values: '0x10'}
    alert_rule_test:
      - eval_time: 5m
        alertname: MirrorTaskFailed
        exp_alerts: []
  - name: 'MirrorNoTasks: a connector that runs and has no task'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_connector_status{job="mm2",namespace="mm2",connector="orders",status="running"}', values: '1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorNoTasks
        exp_alerts:
          - exp_labels: {connector: 'orders', job: 'mm2', namespace: 'mm2', severity: 'critical'}
            exp_annotations:
              summary: 'Connector orders has no tasks'
              description: 'The connector is RUNNING, but no worker runs a task for it. Either no topic matches, or the tasks are not assigned yet.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrornotasks'
  - name: 'MirrorNoTasks: tasks came within the rebalance delay'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_connector_status{job="mm2",namespace="mm2",connector="orders",status="running"}', values: '1x30'}
      - {series: 'kafka_connect_connector_task_status{job="mm2",namespace="mm2",connector="orders",task="0",status="running"}', values: '_x6 1x23'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorNoTasks
        exp_alerts: []
  - name: 'MirrorTasksUnassigned: no worker took the task over'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_worker_connector_unassigned_task_count{job="mm2",namespace="mm2",connector="orders"}', values: '1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorTasksUnassigned
        exp_alerts:
          - exp_labels: {connector: 'orders', job: 'mm2', namespace: 'mm2', severity: 'warning'}
            exp_annotations:
              summary: 'Tasks of orders are not assigned to a worker'
              description: 'Unassigned tasks: 1. They have waited longer than scheduled.rebalance.max.delay.ms (five minutes).'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrortasksunassigned'
  - name: 'MirrorTasksUnassigned: taken over after the rebalance delay'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_worker_connector_unassigned_task_count{job="mm2",namespace="mm2",connector="orders"}', values: '1x6 0x23'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorTasksUnassigned
        exp_alerts: []
  - name: 'MirrorRunningWithoutProgress: records wait, and none is written; each partition is counted once'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_connector_task_status{job="mm2",namespace="mm2",connector="orders",task="0",status="running"}', values: '1x40'}
      - {series: 'kafka_consumer_fetch_manager_records_lag{job="mm2",namespace="mm2",connector="orders",task="0",topic="a_b",partition="0"}', values: '70x40'}
      - {series: 'kafka_consumer_fetch_manager_records_lag{job="mm2",namespace="mm2",connector="orders",task="0",topic="a.b",partition="0"}', values: '70x40'}
      - {series: 'kafka_connect_source_task_source_record_write_total{job="mm2",namespace="mm2",connector="orders",task="0"}', values: '500x40'}
    alert_rule_test:
      - eval_time: 30m
        alertname: MirrorRunningWithoutProgress
        exp_alerts:
          - exp_labels: {connector: 'orders', job: 'mm2', namespace: 'mm2', severity: 'critical'}
            exp_annotations:
              summary: 'Connector orders is running but copies nothing'
              description: 'The tasks are RUNNING and the lag is 70 records, but no record was written to the target for five minutes.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorrunningwithoutprogress'
  - name: 'MirrorRunningWithoutProgress: nothing waits: an idle topic'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_connector_task_status{job="mm2",namespace="mm2",connector="orders",task="0",status="running"}', values: '1x40'}
      - {series: 'kafka_consumer_fetch_manager_records_lag{job="mm2",namespace="mm2",connector="orders",task="0",topic="a_b",partition="0"}', values: '0x40'}
      - {series: 'kafka_connect_source_task_source_record_write_total{job="mm2",namespace="mm2",connector="orders",task="0"}', values: '500x40'}
    alert_rule_test:
      - eval_time: 30m
        alertname: MirrorRunningWithoutProgress
        exp_alerts: []
  - name: 'MirrorRunningWithoutProgress: stopped in the midst of copying'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_connector_task_status{job="mm2",namespace="mm2",connector="orders",task="0",status="running"}', values: '1x40'}
      - {series: 'kafka_consumer_fetch_manager_records_lag{job="mm2",namespace="mm2",connector="orders",task="0",topic="a_b",partition="0"}', values: '70x40'}
      - {series: 'kafka_connect_source_task_source_record_write_total{job="mm2",namespace="mm2",connector="orders",task="0"}', values: '0+60x9 540x30'}
    alert_rule_test:
      - eval_time: 30m
        alertname: MirrorRunningWithoutProgress
        exp_alerts:
          - exp_labels: {connector: 'orders', job: 'mm2', namespace: 'mm2', severity: 'critical'}
            exp_annotations:
              summary: 'Connector orders is running but copies nothing'
              description: 'The tasks are RUNNING and the lag is 70 records, but no record was written to the target for five minutes.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorrunningwithoutprogress'
  - name: 'MirrorRunningWithoutProgress: slow, and moving'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_connector_task_status{job="mm2",namespace="mm2",connector="orders",task="0",status="running"}', values: '1x40'}
      - {series: 'kafka_consumer_fetch_manager_records_lag{job="mm2",namespace="mm2",connector="orders",task="0",topic="a_b",partition="0"}', values: '70x40'}
      - {series: 'kafka_connect_source_task_source_record_write_total{job="mm2",namespace="mm2",connector="orders",task="0"}', values: '500+1x40'}
    alert_rule_test:
      - eval_time: 30m
        alertname: MirrorRunningWithoutProgress
        exp_alerts: []
  - name: 'MirrorReadsNothing: RUNNING, and no fetch was ever answered'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_connector_task_status{job="mm2",namespace="mm2",connector="orders",task="0",status="running"}', values: '1x40'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorReadsNothing
        exp_alerts:
          - exp_labels: {connector: 'orders', job: 'mm2', namespace: 'mm2', severity: 'critical', task: '0'}
            exp_annotations:
              summary: 'Task 0 of orders has never fetched from the source'
              description: 'The task is RUNNING, but its consumer reports no lag metric. No fetch has succeeded.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorreadsnothing'
  - name: 'MirrorReadsNothing: a lag of 0 is an answer'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_connector_task_status{job="mm2",namespace="mm2",connector="orders",task="0",status="running"}', values: '1x40'}
      - {series: 'kafka_consumer_fetch_manager_records_lag{job="mm2",namespace="mm2",connector="orders",task="0",topic="a_b",partition="0"}', values: '0x40'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorReadsNothing
        exp_alerts: []
  - name: 'MirrorLagNotFalling: no fewer than half an hour ago'
    interval: 1m
    input_series:
      - {series: 'kafka_consumer_fetch_manager_records_lag{job="mm2",namespace="mm2",connector="orders",task="0",topic="a_b",partition="0"}', values: '20000x80'}
    alert_rule_test:
      - eval_time: 70m
        alertname: MirrorLagNotFalling
        exp_alerts:
          - exp_labels: {connector: 'orders', job: 'mm2', namespace: 'mm2', severity: 'warning'}
            exp_annotations:
              summary: 'The lag of orders is not decreasing'
              description: 'The lag is 20000 records and has not decreased for 30 minutes.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorlagnotfalling'
  - name: 'MirrorLagNotFalling: a large backlog that falls'
    interval: 1m
    input_series:
      - {series: 'kafka_consumer_fetch_manager_records_lag{job="mm2",namespace="mm2",connector="orders",task="0",topic="a_b",partition="0"}', values: '900000-1000x80'}
    alert_rule_test:
      - eval_time: 70m
        alertname: MirrorLagNotFalling
        exp_alerts: []
  - name: 'MirrorOffsetsNotCommitted: most commits fail'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_connector_task_offset_commit_failure_percentage{job="mm2",namespace="mm2",connector="orders",task="0"}', values: '0.75x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorOffsetsNotCommitted
        exp_alerts:
          - exp_labels: {connector: 'orders', job: 'mm2', namespace: 'mm2', severity: 'critical', task: '0'}
            exp_annotations:
              summary: 'Task 0 of orders does not commit its offsets'
              description: '75% of the offset commits fail. Records copied since the last commit will be duplicated after the next restart.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirroroffsetsnotcommitted'
  - name: 'MirrorOffsetsNotCommitted: a commit failed now and then'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_connector_task_offset_commit_failure_percentage{job="mm2",namespace="mm2",connector="orders",task="0"}', values: '0.1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorOffsetsNotCommitted
        exp_alerts: []
  - name: 'MirrorRecordsSkipped: a record was dropped'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_task_error_records_skipped_total{job="mm2",namespace="mm2",connector="orders",task="0"}', values: '0x10 2x10'}
    alert_rule_test:
      - eval_time: 15m
        alertname: MirrorRecordsSkipped
        exp_alerts:
          - exp_labels: {connector: 'orders', job: 'mm2', namespace: 'mm2', severity: 'critical'}
            exp_annotations:
              summary: 'Connector orders has dropped records'
              description: '2 records were skipped in the last ten minutes. They are missing from the target.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorrecordsskipped'
  - name: 'MirrorRecordsSkipped: nothing new was dropped'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_task_error_records_skipped_total{job="mm2",namespace="mm2",connector="orders",task="0"}', values: '2x20'}
    alert_rule_test:
      - eval_time: 15m
        alertname: MirrorRecordsSkipped
        exp_alerts: []
  - name: 'MirrorRecordErrors: errors in records'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_task_error_record_errors_total{job="mm2",namespace="mm2",connector="orders",task="0"}', values: '0x10 4x10'}
    alert_rule_test:
      - eval_time: 15m
        alertname: MirrorRecordErrors
        exp_alerts:
          - exp_labels: {connector: 'orders', job: 'mm2', namespace: 'mm2', severity: 'warning'}
            exp_annotations:
              summary: 'Connector orders has record errors'
              description: '4 conversion, transform or produce errors occurred in the last ten minutes.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorrecorderrors'
  - name: 'MirrorRecordErrors: none anew'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_task_error_record_errors_total{job="mm2",namespace="mm2",connector="orders",task="0"}', values: '4x20'}
    alert_rule_test:
      - eval_time: 15m
        alertname: MirrorRecordErrors
        exp_alerts: []
  - name: 'MirrorRecordErrors: failures in records'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_task_error_record_failures_total{job="mm2",namespace="mm2",connector="orders",task="0"}', values: '0x10 4x10'}
    alert_rule_test:
      - eval_time: 15m
        alertname: MirrorRecordErrors
        exp_alerts:
          - exp_labels: {connector: 'orders', job: 'mm2', namespace: 'mm2', severity: 'warning'}
            exp_annotations:
              summary: 'Connector orders has record errors'
              description: '4 conversion, transform or produce errors occurred in the last ten minutes.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorrecorderrors'
  - name: 'MirrorRecordErrors: none anew, of either kind'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_task_error_record_failures_total{job="mm2",namespace="mm2",connector="orders",task="0"}', values: '4x20'}
      - {series: 'kafka_connect_task_error_record_errors_total{job="mm2",namespace="mm2",connector="orders",task="0"}', values: '4x20'}
    alert_rule_test:
      - eval_time: 15m
        alertname: MirrorRecordErrors
        exp_alerts: []
  - name: 'MirrorProducerErrors: the target refused a record'
    interval: 1m
    input_series:
      - {series: 'kafka_producer_record_error_total{job="mm2",namespace="mm2",connector="orders",task="0"}', values: '0x10 1x10'}
    alert_rule_test:
      - eval_time: 15m
        alertname: MirrorProducerErrors
        exp_alerts:
          - exp_labels: {connector: 'orders', job: 'mm2', namespace: 'mm2', severity: 'critical'}
            exp_annotations:
              summary: 'The producer of orders could not deliver records'
              description: 'Records that the target rejected or that timed out in the last ten minutes: 1.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorproducererrors'
  - name: 'MirrorProducerErrors: it took all'
    interval: 1m
    input_series:
      - {series: 'kafka_producer_record_error_total{job="mm2",namespace="mm2",connector="orders",task="0"}', values: '0x20'}
    alert_rule_test:
      - eval_time: 15m
        alertname: MirrorProducerErrors
        exp_alerts: []
  - name: 'MirrorAuthenticationFails: the source refuses the login'
    interval: 1m
    input_series:
      - {series: 'kafka_consumer_failed_authentication_total{job="mm2",namespace="mm2",connector="orders",task="0"}', values: '0+5x20'}
    alert_rule_test:
      - eval_time: 15m
        alertname: MirrorAuthenticationFails
        exp_alerts:
          - exp_labels: {connector: 'orders', job: 'mm2', namespace: 'mm2', severity: 'critical'}
            exp_annotations:
              summary: 'Connector orders cannot authenticate'
              description: '50 authentication attempts failed in the last ten minutes, on the source (consumer) or the target (producer).'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorauthenticationfails'
  - name: 'MirrorAuthenticationFails: it takes it'
    interval: 1m
    input_series:
      - {series: 'kafka_consumer_failed_authentication_total{job="mm2",namespace="mm2",connector="orders",task="0"}', values: '0x20'}
    alert_rule_test:
      - eval_time: 15m
        alertname: MirrorAuthenticationFails
        exp_alerts: []
  - name: 'MirrorAuthenticationFails: the target refuses the login'
    interval: 1m
    input_series:
      - {series: 'kafka_producer_failed_authentication_total{job="mm2",namespace="mm2",connector="orders",task="0"}', values: '0+5x20'}
    alert_rule_test:
      - eval_time: 15m
        alertname: MirrorAuthenticationFails
        exp_alerts:
          - exp_labels: {connector: 'orders', job: 'mm2', namespace: 'mm2', severity: 'critical'}
            exp_annotations:
              summary: 'Connector orders cannot authenticate'
              description: '50 authentication attempts failed in the last ten minutes, on the source (consumer) or the target (producer).'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorauthenticationfails'
  - name: 'MirrorAuthenticationFails: both take it again'
    interval: 1m
    input_series:
      - {series: 'kafka_producer_failed_authentication_total{job="mm2",namespace="mm2",connector="orders",task="0"}', values: '5x20'}
      - {series: 'kafka_consumer_failed_authentication_total{job="mm2",namespace="mm2",connector="orders",task="0"}', values: '5x20'}
    alert_rule_test:
      - eval_time: 15m
        alertname: MirrorAuthenticationFails
        exp_alerts: []
  - name: 'MirrorProducerRetries: retries go on'
    interval: 1m
    input_series:
      - {series: 'kafka_producer_record_retry_total{job="mm2",namespace="mm2",connector="orders",task="0"}', values: '0+120x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorProducerRetries
        exp_alerts:
          - exp_labels: {connector: 'orders', job: 'mm2', namespace: 'mm2', severity: 'warning'}
            exp_annotations:
              summary: 'The producer of orders retries often'
              description: 'The producer has made 2 retries per second for ten minutes. The target brokers are slow, or partition leaders are changing.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorproducerretries'
  - name: 'MirrorProducerRetries: one leader changed'
    interval: 1m
    input_series:
      - {series: 'kafka_producer_record_retry_total{job="mm2",namespace="mm2",connector="orders",task="0"}', values: '0x5 300x25'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorProducerRetries
        exp_alerts: []
  - name: 'ConnectRebalancesOften: a rebalance every other minute'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_worker_rebalance_completed_rebalances_total{job="mm2",namespace="mm2",instance="10.0.0.1:18088"}', values: '0+0.5x60'}
    alert_rule_test:
      - eval_time: 40m
        alertname: ConnectRebalancesOften
        exp_alerts:
          - exp_labels: {job: 'mm2', namespace: 'mm2', severity: 'warning'}
            exp_annotations:
              summary: 'Workers of mm2 rebalance often'
              description: 'The workers rebalanced 15 times in the last 30 minutes.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#connectrebalancesoften'
  - name: 'ConnectRebalancesOften: three workers were replaced'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_worker_rebalance_completed_rebalances_total{job="mm2",namespace="mm2",instance="10.0.0.1:18088"}', values: '0x10 6x50'}
    alert_rule_test:
      - eval_time: 35m
        alertname: ConnectRebalancesOften
        exp_alerts: []
  - name: 'ConnectRebalancing: it does not end'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_worker_rebalance_rebalancing{job="mm2",namespace="mm2",instance="10.0.0.1:18088"}', values: '1x20'}
    alert_rule_test:
      - eval_time: 10m
        alertname: ConnectRebalancing
        exp_alerts:
          - exp_labels: {job: 'mm2', namespace: 'mm2', severity: 'critical'}
            exp_annotations:
              summary: 'Workers of mm2 have been rebalancing for five minutes'
              description: 'A rebalance has not finished. Requests fail with status 409, and tasks may be stopped.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#connectrebalancing'
  - name: 'ConnectRebalancing: it ended after three minutes'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_worker_rebalance_rebalancing{job="mm2",namespace="mm2",instance="10.0.0.1:18088"}', values: '1x3 0x20'}
    alert_rule_test:
      - eval_time: 10m
        alertname: ConnectRebalancing
        exp_alerts: []
  - name: 'ConnectRebalanceSlow: the longest took 90 s'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_worker_rebalance_rebalance_max_time_ms{job="mm2",namespace="mm2",instance="10.0.0.1:18088"}', values: '90000x5'}
    alert_rule_test:
      - eval_time: 2m
        alertname: ConnectRebalanceSlow
        exp_alerts:
          - exp_labels: {job: 'mm2', namespace: 'mm2', severity: 'warning'}
            exp_annotations:
              summary: 'A rebalance of mm2 took longer than a minute'
              description: 'The longest rebalance took 90000 ms.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#connectrebalanceslow'
  - name: 'ConnectRebalanceSlow: it took half a second'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_worker_rebalance_rebalance_max_time_ms{job="mm2",namespace="mm2",instance="10.0.0.1:18088"}', values: '500x5'}
    alert_rule_test:
      - eval_time: 2m
        alertname: ConnectRebalanceSlow
        exp_alerts: []
  - name: 'ConnectLeadersDiffer: two leaders'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_worker_rebalance_leader{job="mm2",namespace="mm2",instance="10.0.0.1:18088",leader="http://10.0.0.1:8088/"}', values: '1x20'}
      - {series: 'kafka_connect_worker_rebalance_leader{job="mm2",namespace="mm2",instance="10.0.0.2:18088",leader="http://10.0.0.2:8088/"}', values: '1x20'}
    alert_rule_test:
      - eval_time: 10m
        alertname: ConnectLeadersDiffer
        exp_alerts:
          - exp_labels: {job: 'mm2', namespace: 'mm2', severity: 'critical'}
            exp_annotations:
              summary: 'Workers of mm2 report 2 different leaders'
              description: 'All workers of one group must have the same leader. These workers are in different groups, or cannot communicate.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#connectleadersdiffer'
  - name: 'ConnectLeadersDiffer: three workers, one leader'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_worker_rebalance_leader{job="mm2",namespace="mm2",instance="10.0.0.1:18088",leader="http://10.0.0.1:8088/"}', values: '1x20'}
      - {series: 'kafka_connect_worker_rebalance_leader{job="mm2",namespace="mm2",instance="10.0.0.2:18088",leader="http://10.0.0.1:8088/"}', values: '1x20'}
      - {series: 'kafka_connect_worker_rebalance_leader{job="mm2",namespace="mm2",instance="10.0.0.3:18088",leader="http://10.0.0.1:8088/"}', values: '1x20'}
    alert_rule_test:
      - eval_time: 10m
        alertname: ConnectLeadersDiffer
        exp_alerts: []
  - name: 'ConnectNoLeader: one worker knows none'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_worker_task_count{job="mm2",namespace="mm2",instance="10.0.0.1:18088"}', values: '1x20'}
      - {series: 'kafka_connect_worker_task_count{job="mm2",namespace="mm2",instance="10.0.0.2:18088"}', values: '0x20'}
      - {series: 'kafka_connect_worker_rebalance_leader{job="mm2",namespace="mm2",instance="10.0.0.1:18088",leader="http://10.0.0.1:8088/"}', values: '1x20'}
    alert_rule_test:
      - eval_time: 10m
        alertname: ConnectNoLeader
        exp_alerts:
          - exp_labels: {instance: '10.0.0.2:18088', job: 'mm2', namespace: 'mm2', severity: 'critical'}
            exp_annotations:
              summary: 'Worker 10.0.0.2:18088 has no leader'
              description: 'The worker has not joined a group. It runs no tasks and cannot forward requests.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#connectnoleader'
  - name: 'ConnectNoLeader: all know one'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_worker_task_count{job="mm2",namespace="mm2",instance="10.0.0.1:18088"}', values: '1x20'}
      - {series: 'kafka_connect_worker_task_count{job="mm2",namespace="mm2",instance="10.0.0.2:18088"}', values: '0x20'}
      - {series: 'kafka_connect_worker_rebalance_leader{job="mm2",namespace="mm2",instance="10.0.0.1:18088",leader="http://10.0.0.1:8088/"}', values: '1x20'}
      - {series: 'kafka_connect_worker_rebalance_leader{job="mm2",namespace="mm2",instance="10.0.0.2:18088",leader="http://10.0.0.1:8088/"}', values: '1x20'}
    alert_rule_test:
      - eval_time: 10m
        alertname: ConnectNoLeader
        exp_alerts: []
  - name: 'MirrorNoWorkers: nothing is served'
    interval: 1m
    input_series: []
    alert_rule_test:
      - eval_time: 10m
        alertname: MirrorNoWorkers
        exp_alerts:
          - exp_labels: {severity: 'critical'}
            exp_annotations:
              summary: 'No worker serves metrics'
              description: 'Either no worker is running, or Prometheus scrapes none of them. The other alerts on worker metrics cannot fire.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrornoworkers'
  - name: 'MirrorNoWorkers: a worker without tasks is one'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_worker_task_count{job="mm2",namespace="mm2",instance="10.0.0.1:18088"}', values: '0x20'}
    alert_rule_test:
      - eval_time: 10m
        alertname: MirrorNoWorkers
        exp_alerts: []
  - name: 'MirrorWorkerRestarts: the container was started again'
    interval: 1m
    input_series:
      - {series: 'kube_pod_container_status_restarts_total{namespace="mm2",pod="flink-mm2-connect-7d4-x2",container="worker"}', values: '0x10 1x20'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorWorkerRestarts
        exp_alerts:
          - exp_labels: {container: 'worker', namespace: 'mm2', pod: 'flink-mm2-connect-7d4-x2', severity: 'warning'}
            exp_annotations:
              summary: 'Worker flink-mm2-connect-7d4-x2 restarted'
              description: 'Restarts in the last 30 minutes: 1. The tasks of the worker may wait for the whole rebalance delay.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorworkerrestarts'
  - name: 'MirrorWorkerRestarts: that was long ago'
    interval: 1m
    input_series:
      - {series: 'kube_pod_container_status_restarts_total{namespace="mm2",pod="flink-mm2-connect-7d4-x2",container="worker"}', values: '1x60'}
    alert_rule_test:
      - eval_time: 50m
        alertname: MirrorWorkerRestarts
        exp_alerts: []
  - name: 'MirrorWorkerTerminatesSlowly: ten minutes beyond the grace period'
    interval: 1m
    input_series:
      - {series: 'kube_pod_deletion_timestamp{namespace="mm2",pod="flink-mm2-connect-7d4-x2",container="worker"}', values: '150x20'}
    alert_rule_test:
      - eval_time: 12m30s
        alertname: MirrorWorkerTerminatesSlowly
        exp_alerts:
          - exp_labels: {container: 'worker', namespace: 'mm2', pod: 'flink-mm2-connect-7d4-x2', severity: 'warning'}
            exp_annotations:
              summary: 'Worker flink-mm2-connect-7d4-x2 is still terminating after its grace period'
              description: 'The grace period ended 9m 30s ago.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorworkerterminatesslowly'
  - name: 'MirrorWorkerTerminatesSlowly: within the grace period'
    interval: 1m
    input_series:
      - {series: 'kube_pod_deletion_timestamp{namespace="mm2",pod="flink-mm2-connect-7d4-x2",container="worker"}', values: '150x20'}
    alert_rule_test:
      - eval_time: 2m
        alertname: MirrorWorkerTerminatesSlowly
        exp_alerts: []
  - name: 'MirrorWorkerKilled: SIGKILL'
    interval: 1m
    input_series:
      - {series: 'kube_pod_container_status_restarts_total{namespace="mm2",pod="flink-mm2-connect-7d4-x2",container="worker"}', values: '0x10 1x20'}
      - {series: 'kube_pod_container_status_last_terminated_exitcode{namespace="mm2",pod="flink-mm2-connect-7d4-x2",container="worker"}', values: '143x10 137x20'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorWorkerKilled
        exp_alerts:
          - exp_labels: {namespace: 'mm2', pod: 'flink-mm2-connect-7d4-x2', severity: 'critical'}
            exp_annotations:
              summary: 'Worker flink-mm2-connect-7d4-x2 was killed'
              description: 'The worker exited with status 137 (SIGKILL) and did not commit its last offsets.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorworkerkilled'
  - name: 'MirrorWorkerKilled: ended by SIGTERM'
    interval: 1m
    input_series:
      - {series: 'kube_pod_container_status_restarts_total{namespace="mm2",pod="flink-mm2-connect-7d4-x2",container="worker"}', values: '0x10 1x20'}
      - {series: 'kube_pod_container_status_last_terminated_exitcode{namespace="mm2",pod="flink-mm2-connect-7d4-x2",container="worker"}', values: '143x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorWorkerKilled
        exp_alerts: []
  - name: 'MirrorWorkerHeap: 95 of 100'
    interval: 1m
    input_series:
      - {series: 'jvm_memory_used_bytes{job="mm2",namespace="mm2",instance="10.0.0.1:18088",area="heap"}', values: '95x40'}
      - {series: 'jvm_memory_max_bytes{job="mm2",namespace="mm2",instance="10.0.0.1:18088",area="heap"}', values: '100x40'}
      - {series: 'kafka_connect_worker_task_count{job="mm2",namespace="mm2",instance="10.0.0.1:18088"}', values: '1x40'}
    alert_rule_test:
      - eval_time: 30m
        alertname: MirrorWorkerHeap
        exp_alerts:
          - exp_labels: {area: 'heap', instance: '10.0.0.1:18088', job: 'mm2', namespace: 'mm2', severity: 'warning'}
            exp_annotations:
              summary: 'The heap of 10.0.0.1:18088 is almost full'
              description: 'Heap usage is 95%, and has been high for 15 minutes.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorworkerheap'
  - name: 'MirrorWorkerHeap: a heap without a bound says -1'
    interval: 1m
    input_series:
      - {series: 'jvm_memory_used_bytes{job="mm2",namespace="mm2",instance="10.0.0.1:18088",area="heap"}', values: '95x40'}
      - {series: 'jvm_memory_max_bytes{job="mm2",namespace="mm2",instance="10.0.0.1:18088",area="heap"}', values: '-1x40'}
      - {series: 'kafka_connect_worker_task_count{job="mm2",namespace="mm2",instance="10.0.0.1:18088"}', values: '1x40'}
    alert_rule_test:
      - eval_time: 30m
        alertname: MirrorWorkerHeap
        exp_alerts: []
  - name: 'MirrorWorkerGarbageCollection: a fifth of the time'
    interval: 1m
    input_series:
      - {series: 'jvm_gc_collection_seconds_sum{job="mm2",namespace="mm2",instance="10.0.0.1:18088",gc="G1 Young Generation"}', values: '0+12x40'}
      - {series: 'kafka_connect_worker_task_count{job="mm2",namespace="mm2",instance="10.0.0.1:18088"}', values: '1x40'}
    alert_rule_test:
      - eval_time: 30m
        alertname: MirrorWorkerGarbageCollection
        exp_alerts:
          - exp_labels: {instance: '10.0.0.1:18088', job: 'mm2', namespace: 'mm2', severity: 'warning'}
            exp_annotations:
              summary: '10.0.0.1:18088 spends too much time on garbage collection'
              description: 'Garbage collection takes 20% of the time.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorworkergarbagecollection'
  - name: 'MirrorWorkerGarbageCollection: a hundredth'
    interval: 1m
    input_series:
      - {series: 'jvm_gc_collection_seconds_sum{job="mm2",namespace="mm2",instance="10.0.0.1:18088",gc="G1 Young Generation"}', values: '0+0.6x40'}
      - {series: 'kafka_connect_worker_task_count{job="mm2",namespace="mm2",instance="10.0.0.1:18088"}', values: '1x40'}
    alert_rule_test:
      - eval_time: 30m
        alertname: MirrorWorkerGarbageCollection
        exp_alerts: []
  - name: 'MirrorWorkerHeap: another program''s heap'
    interval: 1m
    input_series:
      - {series: 'jvm_memory_used_bytes{job="mm2",namespace="mm2",instance="10.0.0.1:18088",area="heap"}', values: '95x40'}
      - {series: 'jvm_memory_max_bytes{job="mm2",namespace="mm2",instance="10.0.0.1:18088",area="heap"}', values: '100x40'}
    alert_rule_test:
      - eval_time: 30m
        alertname: MirrorWorkerHeap
        exp_alerts: []
  - name: 'MirrorProofFailed: two records were missing, and the watch has ended'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_proof_records{job="mm2",namespace="mm2",state="missing"}', values: '0x5 2x2 _x10'}
    alert_rule_test:
      - eval_time: 14m
        alertname: MirrorProofFailed
        exp_alerts:
          - exp_labels: {job: 'mm2', namespace: 'mm2', severity: 'critical'}
            exp_annotations:
              summary: 'The proof of the migration failed'
              description: 'Records are missing, altered, out of order or from before the cutover offset, or a topic was recreated.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorprooffailed'
  - name: 'MirrorProofFailed: repeated and pending ones fail no proof'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_proof_records{job="mm2",namespace="mm2",state="missing"}', values: '0x10'}
      - {series: 'flinkmm2_proof_records{job="mm2",namespace="mm2",state="repeated"}', values: '7x10'}
      - {series: 'flinkmm2_proof_records{job="mm2",namespace="mm2",state="pending"}', values: '7x10'}
    alert_rule_test:
      - eval_time: 8m
        alertname: MirrorProofFailed
        exp_alerts: []
  - name: 'MirrorTooManyRepeated: one more than somebody attested, and the watch has ended'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_proof_records{job="mm2",namespace="mm2",state="repeated"}', values: '0x5 8x2 _x10'}
      - {series: 'flinkmm2_max_duplicates{job="mm2",namespace="mm2"}', values: '_x6 7x1 _x10'}
    alert_rule_test:
      - eval_time: 14m
        alertname: MirrorTooManyRepeated
        exp_alerts:
          - exp_labels: {job: 'mm2', namespace: 'mm2', severity: 'critical'}
            exp_annotations:
              summary: 'The target has more duplicates than allowed'
              description: 'The target has 8 duplicates, which is more than maxDuplicates allows.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrortoomanyrepeated'
  - name: 'MirrorTooManyRepeated: as many as are bearable, and a program that does not tell how many are'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_proof_records{job="mm2",namespace="mm2",state="repeated"}', values: '7x10'}
      - {series: 'flinkmm2_max_duplicates{job="mm2",namespace="mm2"}', values: '7x10'}
      - {series: 'flinkmm2_proof_records{job="older",namespace="mm2",state="repeated"}', values: '7x10'}
    alert_rule_test:
      - eval_time: 8m
        alertname: MirrorTooManyRepeated
        exp_alerts: []
  - name: 'MirrorOldJobRunning: in one round'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_disrupted{job="mm2",namespace="mm2",cause="job-running"}', values: '0x5 1 0x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorOldJobRunning
        exp_alerts:
          - exp_labels: {job: 'mm2', namespace: 'mm2', severity: 'critical'}
            exp_annotations:
              summary: 'The old Flink job runs again'
              description: 'The job and the connector both write to the target, so every record is duplicated.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirroroldjobrunning'
  - name: 'MirrorOldJobRunning: another cause'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_disrupted{job="mm2",namespace="mm2",cause="job-running"}', values: '0x30'}
      - {series: 'flinkmm2_disrupted{job="mm2",namespace="mm2",cause="connector-stopped"}', values: '1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorOldJobRunning
        exp_alerts: []
  - name: 'MirrorOtherWriter: in one round'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_disrupted{job="mm2",namespace="mm2",cause="other-writer"}', values: '0x5 1 0x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorOtherWriter
        exp_alerts:
          - exp_labels: {job: 'mm2', namespace: 'mm2', severity: 'critical'}
            exp_annotations:
              summary: 'Another producer writes to the target'
              description: 'The target received records that are not copies in the last 30 minutes. The old Flink job may run at another address.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorotherwriter'
  - name: 'MirrorOtherWriter: another cause'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_disrupted{job="mm2",namespace="mm2",cause="other-writer"}', values: '0x30'}
      - {series: 'flinkmm2_disrupted{job="mm2",namespace="mm2",cause="connector-stopped"}', values: '1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorOtherWriter
        exp_alerts: []
  - name: 'MirrorOtherWriterRecords: the producer has stopped before watch began'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_other_writer_records{job="mm2",namespace="mm2"}', values: '45288x60'}
    alert_rule_test:
      - eval_time: 50m
        alertname: MirrorOtherWriterRecords
        exp_alerts:
          - exp_labels: {job: 'mm2', namespace: 'mm2', severity: 'warning'}
            exp_annotations:
              summary: 'The target has records of another producer'
              description: 'Another producer has written 45288 records to the target since the start.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorotherwriterrecords'
  - name: 'MirrorOtherWriterRecords: the plan waives the producer'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_other_writer_records{job="mm2",namespace="mm2"}', values: '0x30'}
      - {series: 'flinkmm2_proof_records{job="mm2",namespace="mm2",state="foreign"}', values: '5x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorOtherWriterRecords
        exp_alerts: []
  - name: 'MirrorConnectorDeleted: in every round'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_disrupted{job="mm2",namespace="mm2",cause="connector-deleted"}', values: '0x5 1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorConnectorDeleted
        exp_alerts:
          - exp_labels: {job: 'mm2', namespace: 'mm2', severity: 'critical'}
            exp_annotations:
              summary: 'The connector of the migration was deleted'
              description: 'Nothing is copied, and the journal records no rollback.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorconnectordeleted'
  - name: 'MirrorConnectorDeleted: another cause, and one round of its own'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_disrupted{job="mm2",namespace="mm2",cause="connector-deleted"}', values: '0x19 1 0x10'}
      - {series: 'flinkmm2_disrupted{job="mm2",namespace="mm2",cause="connector-stopped"}', values: '1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorConnectorDeleted
        exp_alerts: []
  - name: 'MirrorConnectorStopped: in every round'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_disrupted{job="mm2",namespace="mm2",cause="connector-stopped"}', values: '0x5 1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorConnectorStopped
        exp_alerts:
          - exp_labels: {job: 'mm2', namespace: 'mm2', severity: 'critical'}
            exp_annotations:
              summary: 'The connector of the migration is stopped or paused'
              description: 'Nothing is copied, and the journal records neither a rollback nor a later wave.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorconnectorstopped'
  - name: 'MirrorConnectorStopped: another cause, and one round of its own'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_disrupted{job="mm2",namespace="mm2",cause="connector-stopped"}', values: '0x19 1 0x10'}
      - {series: 'flinkmm2_disrupted{job="mm2",namespace="mm2",cause="job-running"}', values: '1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorConnectorStopped
        exp_alerts: []
  - name: 'MirrorBoundaryNotReached: records wait, and none is there'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_lag_records{job="mm2",namespace="mm2",topic="orders",partition="0"}', values: '9x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorBoundaryNotReached
        exp_alerts:
          - exp_labels: {job: 'mm2', namespace: 'mm2', severity: 'critical'}
            exp_annotations:
              summary: 'Some partitions have lag, but no record was copied'
              description: '1 partitions have source records at or after the cutover offset, and none of these records is on the target.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorboundarynotreached'
  - name: 'MirrorBoundaryNotReached: the first is there'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_lag_records{job="mm2",namespace="mm2",topic="orders",partition="0"}', values: '9x30'}
      - {series: 'flinkmm2_first_copied_offset{job="mm2",namespace="mm2",topic="orders",partition="0"}', values: '50x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorBoundaryNotReached
        exp_alerts: []
  - name: 'MirrorStoredOffsetStands: records wait, and it stands'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_lag_records{job="mm2",namespace="mm2",topic="orders",partition="0"}', values: '9x40'}
      - {series: 'flinkmm2_stored_offset_age_seconds{job="mm2",namespace="mm2",topic="orders",partition="0"}', values: '0+60x40'}
    alert_rule_test:
      - eval_time: 30m
        alertname: MirrorStoredOffsetStands
        exp_alerts:
          - exp_labels: {job: 'mm2', namespace: 'mm2', partition: '0', severity: 'critical', topic: 'orders'}
            exp_annotations:
              summary: 'The stored offset of orders-0 does not advance'
              description: 'The offset has not changed for 30m 0s, although the partition has lag.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorstoredoffsetstands'
  - name: 'MirrorStoredOffsetStands: an idle partition'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_lag_records{job="mm2",namespace="mm2",topic="orders",partition="0"}', values: '0x40'}
      - {series: 'flinkmm2_stored_offset_age_seconds{job="mm2",namespace="mm2",topic="orders",partition="0"}', values: '0+60x40'}
    alert_rule_test:
      - eval_time: 30m
        alertname: MirrorStoredOffsetStands
        exp_alerts: []
  - name: 'MirrorProofStands: the last round was at the beginning'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_proof_timestamp_seconds{job="mm2",namespace="mm2"}', values: '60x60'}
    alert_rule_test:
      - eval_time: 50m
        alertname: MirrorProofStands
        exp_alerts:
          - exp_labels: {job: 'mm2', namespace: 'mm2', severity: 'warning'}
            exp_annotations:
              summary: 'No round of the proof has finished for 30 minutes'
              description: 'The last round finished 49m 0s ago. The other proof metrics are out of date.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorproofstands'
  - name: 'MirrorProofStands: a round each minute'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_proof_timestamp_seconds{job="mm2",namespace="mm2"}', values: '0+60x60'}
    alert_rule_test:
      - eval_time: 50m
        alertname: MirrorProofStands
        exp_alerts: []
  - name: 'ConnectRequestsFail: no worker forwards'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_connect_request_errors_total{job="mm2",namespace="mm2",meaning="forwarding"}', values: '0+1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: ConnectRequestsFail
        exp_alerts:
          - exp_labels: {job: 'mm2', meaning: 'forwarding', namespace: 'mm2', severity: 'warning'}
            exp_annotations:
              summary: 'Requests to Kafka Connect fail: forwarding'
              description: '15 requests from flinkmm2 watch failed in the last 15 minutes.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#connectrequestsfail'
  - name: 'ConnectRequestsFail: a connector that is not there is no failure of workers'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_connect_request_errors_total{job="mm2",namespace="mm2",meaning="not-found"}', values: '0+1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: ConnectRequestsFail
        exp_alerts: []
  - name: 'ConnectRebalanceAnswers: 409 again and again'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_connect_request_errors_total{job="mm2",namespace="mm2",meaning="rebalance"}', values: '0+1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: ConnectRebalanceAnswers
        exp_alerts:
          - exp_labels: {job: 'mm2', namespace: 'mm2', severity: 'warning'}
            exp_annotations:
              summary: 'Kafka Connect responds with status 409'
              description: '15 requests failed in the last 15 minutes because of a rebalance, or because a worker had not read the latest config.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#connectrebalanceanswers'
  - name: 'ConnectRebalanceAnswers: a few, while a worker was replaced'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_connect_request_errors_total{job="mm2",namespace="mm2",meaning="rebalance"}', values: '0x10 4x20'}
    alert_rule_test:
      - eval_time: 20m
        alertname: ConnectRebalanceAnswers
        exp_alerts: []
  - name: 'MirrorLagsInSeconds: a lag of 15 minutes'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_lag_seconds{job="mm2",namespace="mm2",migration="orders"}', values: '900x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorLagsInSeconds
        exp_alerts:
          - exp_labels: {job: 'mm2', migration: 'orders', namespace: 'mm2', severity: 'warning'}
            exp_annotations:
              summary: 'Migration orders lags'
              description: 'The oldest record that is not yet copied is 15m 0s old.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorlagsinseconds'
  - name: 'MirrorLagsInSeconds: the pause of a cutover is caught up'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_lag_seconds{job="mm2",namespace="mm2",migration="orders"}', values: '_x16 900 700 300 2x10'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorLagsInSeconds
        exp_alerts: []
  - name: 'MirrorFlowDelayed: one topic lags'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_delay_seconds{job="mm2",namespace="mm2",flow="east-west",topic="orders"}', values: '900x30'}
      - {series: 'flinkmm2_delay_seconds{job="mm2",namespace="mm2",flow="east-west",topic="audit"}', values: '0x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorFlowDelayed
        exp_alerts:
          - exp_labels: {flow: 'east-west', job: 'mm2', namespace: 'mm2', severity: 'warning'}
            exp_annotations:
              summary: 'Replication flow east-west lags'
              description: 'The oldest record that is not yet copied is 15m 0s old.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorflowdelayed'
  - name: 'MirrorFlowDelayed: a few seconds'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_delay_seconds{job="mm2",namespace="mm2",flow="east-west",topic="orders"}', values: '3x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorFlowDelayed
        exp_alerts: []
  - name: 'MirrorNothingCommitted: lag, and no offset moves'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_stored_offset_age_seconds{job="mm2",namespace="mm2",migration="orders",topic="orders",partition="0"}', values: '1200x30'}
      - {series: 'flinkmm2_lag_seconds{job="mm2",namespace="mm2",migration="orders"}', values: '900x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorNothingCommitted
        exp_alerts:
          - exp_labels: {job: 'mm2', migration: 'orders', namespace: 'mm2', severity: 'critical'}
            exp_annotations:
              summary: 'No stored offset of orders advances'
              description: 'No offset has changed for 20m 0s, although records wait to be copied.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrornothingcommitted'
  - name: 'MirrorNothingCommitted: an idle source'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_stored_offset_age_seconds{job="mm2",namespace="mm2",migration="orders",topic="orders",partition="0"}', values: '1200x30'}
      - {series: 'flinkmm2_lag_seconds{job="mm2",namespace="mm2",migration="orders"}', values: '0x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorNothingCommitted
        exp_alerts: []
  - name: 'MirrorNothingCopies: a rollback was left unfinished'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_copying{job="mm2",namespace="mm2",migration="orders",by="nothing"}', values: '1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorNothingCopies
        exp_alerts:
          - exp_labels: {job: 'mm2', migration: 'orders', namespace: 'mm2', severity: 'critical'}
            exp_annotations:
              summary: 'Nothing copies the records of orders'
              description: 'Neither Flink nor MirrorMaker 2 has been copying for 15 minutes. A cutover, a wave or a rollback may be unfinished.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrornothingcopies'
  - name: 'MirrorNothingCopies: a short pause, and a stop that has its own alert'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_copying{job="mm2",namespace="mm2",migration="orders",by="nothing"}', values: '_x16 1x5'}
      - {series: 'flinkmm2_copying{job="mm2",namespace="mm2",migration="audit",by="nothing"}', values: '1x30'}
      - {series: 'flinkmm2_disrupted{job="mm2",namespace="mm2",migration="audit",cause="connector-stopped"}', values: '1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorNothingCopies
        exp_alerts: []
  - name: 'MirrorConfigDrift: two keys were changed'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_drifted_keys{job="mm2",namespace="mm2",migration="orders"}', values: '2x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorConfigDrift
        exp_alerts:
          - exp_labels: {job: 'mm2', migration: 'orders', namespace: 'mm2', severity: 'warning'}
            exp_annotations:
              summary: 'The config of orders was changed without approval'
              description: 'Keys that differ from the approved config: 2.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorconfigdrift'
  - name: 'MirrorConfigDrift: an update is in progress'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_drifted_keys{job="mm2",namespace="mm2",migration="orders"}', values: '0x15 2x4 0x10'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorConfigDrift
        exp_alerts: []
  - name: 'MirrorMigrationTasksFailed: one task failed'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_tasks{job="mm2",namespace="mm2",migration="orders",state="FAILED"}', values: '1x30'}
      - {series: 'flinkmm2_connector_state{job="mm2",namespace="mm2",migration="orders",state="RUNNING"}', values: '1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorMigrationTasksFailed
        exp_alerts:
          - exp_labels: {job: 'mm2', migration: 'orders', namespace: 'mm2', severity: 'critical'}
            exp_annotations:
              summary: 'The connector of orders or its tasks have failed'
              description: 'They were not restarted, or have failed again after a restart, so partitions are not copied.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrormigrationtasksfailed'
  - name: 'MirrorMigrationTasksFailed: the tasks run'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_tasks{job="mm2",namespace="mm2",migration="orders",state="RUNNING"}', values: '2x30'}
      - {series: 'flinkmm2_connector_state{job="mm2",namespace="mm2",migration="orders",state="RUNNING"}', values: '1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorMigrationTasksFailed
        exp_alerts: []
  - name: 'MirrorMigrationFailed: a proof has failed'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_stage{job="mm2",namespace="mm2",migration="orders",stage="failed"}', values: '1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorMigrationFailed
        exp_alerts:
          - exp_labels: {job: 'mm2', migration: 'orders', namespace: 'mm2', severity: 'warning'}
            exp_annotations:
              summary: 'Migration orders needs attention'
              description: 'The status command names the cause and the next step.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrormigrationfailed'
  - name: 'MirrorMigrationFailed: it is proven'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_stage{job="mm2",namespace="mm2",migration="orders",stage="proven"}', values: '1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorMigrationFailed
        exp_alerts: []
  - name: 'MirrorMigrationUnreadable: a broken file'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_unreadable{job="mm2",namespace="mm2",migration="orders"}', values: '1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorMigrationUnreadable
        exp_alerts:
          - exp_labels: {job: 'mm2', migration: 'orders', namespace: 'mm2', severity: 'warning'}
            exp_annotations:
              summary: 'Migration orders cannot be watched'
              description: 'A file of the migration is missing or cannot be read, or a server does not answer. Its other alerts may not fire.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrormigrationunreadable'
  - name: 'MirrorMigrationUnreadable: one round failed'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_unreadable{job="mm2",namespace="mm2",migration="orders"}', values: '0x18 1 0x10'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorMigrationUnreadable
        exp_alerts: []
  - name: 'MirrorWatcherStopped: the process is gone'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_round_timestamp_seconds{job="mm2",namespace="mm2"}', values: '0 60 stale'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorWatcherStopped
        exp_alerts:
          - exp_labels: {job: 'mm2', namespace: 'mm2', severity: 'critical'}
            exp_annotations:
              summary: 'The process that watches the migrations makes no rounds'
              description: 'The last round was 19m 0s ago. The alerts on migrations cannot fire.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorwatcherstopped'
  - name: 'MirrorWatcherStopped: a round each minute'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_round_timestamp_seconds{job="mm2",namespace="mm2"}', values: '0+60x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorWatcherStopped
        exp_alerts: []
  - name: 'MirrorNoWatcher: the process never made a round'
    interval: 1m
    input_series:
      - {series: 'up{job="mm2",namespace="mm2"}', values: '0x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorNoWatcher
        exp_alerts:
          - exp_labels: {severity: 'critical'}
            exp_annotations:
              summary: 'No process watches the migrations'
              description: 'The process has never finished a round, is not scraped, or stopped a day ago. The alerts on migrations cannot fire.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrornowatcher'
  - name: 'MirrorNoWatcher: MirrorWatcherStopped reports a process that ended recently'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_round_timestamp_seconds{job="mm2",namespace="mm2"}', values: '0 60 stale'}
    alert_rule_test:
      - eval_time: 30m
        alertname: MirrorNoWatcher
        exp_alerts: []
  - name: 'MirrorTooManyRepeated: each migration has its own limit'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_proof_records{job="mm2",namespace="mm2",migration="orders",state="repeated"}', values: '5x30'}
      - {series: 'flinkmm2_max_duplicates{job="mm2",namespace="mm2",migration="orders"}', values: '0x30'}
      - {series: 'flinkmm2_proof_records{job="mm2",namespace="mm2",migration="audit",state="repeated"}', values: '5x30'}
      - {series: 'flinkmm2_max_duplicates{job="mm2",namespace="mm2",migration="audit"}', values: '100x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorTooManyRepeated
        exp_alerts:
          - exp_labels: {job: 'mm2', migration: 'orders', namespace: 'mm2', severity: 'critical'}
            exp_annotations:
              summary: 'The target has more duplicates than allowed'
              description: 'The target has 5 duplicates, which is more than maxDuplicates allows.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrortoomanyrepeated'
  - name: 'MirrorProofStands: a failed proof is not continued'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_proof_timestamp_seconds{job="mm2",namespace="mm2",migration="orders"}', values: '0x60'}
      - {series: 'flinkmm2_stage{job="mm2",namespace="mm2",migration="orders",stage="failed"}', values: '1x60'}
    alert_rule_test:
      - eval_time: 50m
        alertname: MirrorProofStands
        exp_alerts: []
  - name: 'MirrorProofStands: the rollback window has ended'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_proof_timestamp_seconds{job="mm2",namespace="mm2",migration="orders"}', values: '0+60x5 stale'}
      - {series: 'flinkmm2_stage{job="mm2",namespace="mm2",migration="orders",stage="proven"}', values: '1x60'}
    alert_rule_test:
      - eval_time: 50m
        alertname: MirrorProofStands
        exp_alerts: []
  - name: 'MirrorProofFailed: records are in flight'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_proof_records{job="mm2",namespace="mm2",migration="orders",state="pending"}', values: '40x30'}
      - {series: 'flinkmm2_proof_records{job="mm2",namespace="mm2",migration="orders",state="missing"}', values: '0x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorProofFailed
        exp_alerts: []
  - name: 'ConnectRebalancesOften: an update of twenty connectors'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_worker_rebalance_completed_rebalances_total{job="mm2",namespace="mm2"}', values: '0x30 20 40x20'}
    alert_rule_test:
      - eval_time: 35m
        alertname: ConnectRebalancesOften
        exp_alerts: []
  - name: 'ConnectRebalancesOften: one cutover after another'
    interval: 1m
    input_series:
      - {series: 'kafka_connect_worker_rebalance_completed_rebalances_total{job="mm2",namespace="mm2"}', values: '0+1x60'}
      - {series: 'kafka_connect_connector_status{job="mm2",namespace="mm2",connector="c1",status="running"}', values: '_x10 1x60'}
      - {series: 'kafka_connect_connector_status{job="mm2",namespace="mm2",connector="c2",status="running"}', values: '_x20 1x60'}
      - {series: 'kafka_connect_connector_status{job="mm2",namespace="mm2",connector="c3",status="running"}', values: '_x30 1x60'}
      - {series: 'kafka_connect_connector_status{job="mm2",namespace="mm2",connector="c4",status="running"}', values: '_x40 1x60'}
    alert_rule_test:
      - eval_time: 45m
        alertname: ConnectRebalancesOften
        exp_alerts: []
  - name: 'MirrorRecordsUnprovable: the proof began too late'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_proof_records{job="mm2",namespace="mm2",migration="orders",state="unprovable"}', values: '7x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorRecordsUnprovable
        exp_alerts:
          - exp_labels: {job: 'mm2', migration: 'orders', namespace: 'mm2', severity: 'warning'}
            exp_annotations:
              summary: 'Records expired before they were compared'
              description: 'Records that the proof cannot cover: 7.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorrecordsunprovable'
  - name: 'MirrorRecordsUnprovable: every record was compared'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_proof_records{job="mm2",namespace="mm2",migration="orders",state="unprovable"}', values: '0x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorRecordsUnprovable
        exp_alerts: []
  - name: 'MirrorProofFailed: a topic was recreated, and no records are compared'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_stage{job="mm2",namespace="mm2",migration="orders",stage="failed"}', values: '1x30'}
      - {series: 'flinkmm2_failure{job="mm2",namespace="mm2",migration="orders",reason="proof"}', values: '1x30'}
      - {series: 'flinkmm2_unreadable{job="mm2",namespace="mm2",migration="orders"}', values: '0x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorProofFailed
        exp_alerts:
          - exp_labels: {job: 'mm2', migration: 'orders', namespace: 'mm2', severity: 'critical'}
            exp_annotations:
              summary: 'The proof of the migration failed'
              description: 'Records are missing, altered, out of order or from before the cutover offset, or a topic was recreated.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorprooffailed'
      - eval_time: 20m
        alertname: MirrorMigrationFailed
        exp_alerts: []
  - name: 'MirrorProofFailed: the copy was repaired'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_failure{job="mm2",namespace="mm2",migration="orders",reason="proof"}', values: '1x15 stale'}
      - {series: 'flinkmm2_proof_records{job="mm2",namespace="mm2",migration="orders",state="missing"}', values: '2x15 0x15'}
      - {series: 'flinkmm2_unreadable{job="mm2",namespace="mm2",migration="orders"}', values: '0x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorProofFailed
        exp_alerts: []
  - name: 'MirrorRecordsExpiring: retention threatens a stopped connector'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_stage{job="mm2",namespace="mm2",migration="orders",stage="failed"}', values: '1x30'}
      - {series: 'flinkmm2_failure{job="mm2",namespace="mm2",migration="orders",reason="retention"}', values: '1x30'}
      - {series: 'flinkmm2_copying{job="mm2",namespace="mm2",migration="orders",by="nothing"}', values: '1x30'}
      - {series: 'flinkmm2_connector_state{job="mm2",namespace="mm2",migration="orders",state="STOPPED"}', values: '1x30'}
      - {series: 'flinkmm2_lag_seconds{job="mm2",namespace="mm2",migration="orders"}', values: '900x30'}
      - {series: 'flinkmm2_stored_offset_age_seconds{job="mm2",namespace="mm2",migration="orders",topic="orders",partition="0"}', values: '1200x30'}
      - {series: 'flinkmm2_lag_records{job="mm2",namespace="mm2",migration="orders",topic="orders",partition="0"}', values: '5x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorRecordsExpiring
        exp_alerts:
          - exp_labels: {job: 'mm2', migration: 'orders', namespace: 'mm2', severity: 'critical'}
            exp_annotations:
              summary: 'Retention threatens the unread records of orders'
              description: 'The records that wait to be copied have used up half of the retention on the source.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorrecordsexpiring'
      - eval_time: 20m
        alertname: MirrorMigrationFailed
        exp_alerts: []
      - eval_time: 20m
        alertname: MirrorNothingCopies
        exp_alerts: []
      - eval_time: 20m
        alertname: MirrorLagsInSeconds
        exp_alerts: []
      - eval_time: 20m
        alertname: MirrorNothingCommitted
        exp_alerts: []
      - eval_time: 20m
        alertname: MirrorStoredOffsetStands
        exp_alerts: []
      - eval_time: 20m
        alertname: MirrorBoundaryNotReached
        exp_alerts: []
  - name: 'MirrorRecordsExpiring: a connector that is stopped on purpose raises no alert'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_stage{job="mm2",namespace="mm2",migration="orders",stage="suspended"}', values: '1x30'}
      - {series: 'flinkmm2_copying{job="mm2",namespace="mm2",migration="orders",by="nothing"}', values: '1x30'}
      - {series: 'flinkmm2_connector_state{job="mm2",namespace="mm2",migration="orders",state="STOPPED"}', values: '1x30'}
      - {series: 'flinkmm2_lag_seconds{job="mm2",namespace="mm2",migration="orders"}', values: '900x30'}
      - {series: 'flinkmm2_stored_offset_age_seconds{job="mm2",namespace="mm2",migration="orders",topic="orders",partition="0"}', values: '1200x30'}
      - {series: 'flinkmm2_lag_records{job="mm2",namespace="mm2",migration="orders",topic="orders",partition="0"}', values: '5x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorRecordsExpiring
        exp_alerts: []
      - eval_time: 20m
        alertname: MirrorMigrationFailed
        exp_alerts: []
      - eval_time: 20m
        alertname: MirrorNothingCopies
        exp_alerts: []
      - eval_time: 20m
        alertname: MirrorLagsInSeconds
        exp_alerts: []
      - eval_time: 20m
        alertname: MirrorNothingCommitted
        exp_alerts: []
      - eval_time: 20m
        alertname: MirrorStoredOffsetStands
        exp_alerts: []
      - eval_time: 20m
        alertname: MirrorBoundaryNotReached
        exp_alerts: []
  - name: 'MirrorNothingCopies: the copy was ended on purpose'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_stage{job="mm2",namespace="mm2",migration="orders",stage="ended"}', values: '1x30'}
      - {series: 'flinkmm2_copying{job="mm2",namespace="mm2",migration="orders",by="nothing"}', values: '1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorNothingCopies
        exp_alerts: []
  - name: 'MirrorMigrationUnreadable: a connector has no files'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_stage{job="mm2",namespace="mm2",migration="orders",stage="failed"}', values: '1x30'}
      - {series: 'flinkmm2_failure{job="mm2",namespace="mm2",migration="orders",reason="no-files"}', values: '1x30'}
      - {series: 'flinkmm2_unreadable{job="mm2",namespace="mm2",migration="orders"}', values: '0x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorMigrationUnreadable
        exp_alerts:
          - exp_labels: {job: 'mm2', migration: 'orders', namespace: 'mm2', severity: 'warning'}
            exp_annotations:
              summary: 'Migration orders cannot be watched'
              description: 'A file of the migration is missing or cannot be read, or a server does not answer. Its other alerts may not fire.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrormigrationunreadable'
      - eval_time: 20m
        alertname: MirrorMigrationFailed
        exp_alerts: []
  - name: 'MirrorCopyStalled: the tasks of a lost worker do not run'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_stage{job="mm2",namespace="mm2",migration="orders",stage="failed"}', values: '1x30'}
      - {series: 'flinkmm2_failure{job="mm2",namespace="mm2",migration="orders",reason="stalled"}', values: '1x30'}
      - {series: 'flinkmm2_copying{job="mm2",namespace="mm2",migration="orders",by="nothing"}', values: '1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorCopyStalled
        exp_alerts:
          - exp_labels: {job: 'mm2', migration: 'orders', namespace: 'mm2', severity: 'critical'}
            exp_annotations:
              summary: 'Partitions of orders are not copied'
              description: 'Some tasks do not run, as after the loss of a worker, or the target lacks a partition.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorcopystalled'
      - eval_time: 20m
        alertname: MirrorMigrationFailed
        exp_alerts: []
      - eval_time: 20m
        alertname: MirrorNothingCopies
        exp_alerts: []
  - name: 'MirrorCopyStalled: the tasks are moved after the rebalance delay'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_failure{job="mm2",namespace="mm2",migration="orders",reason="stalled"}', values: '_x14 1x6'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorCopyStalled
        exp_alerts: []
  - name: 'MirrorRecordsWaiting: the problem lasts'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_stage{job="mm2",namespace="mm2",migration="orders",stage="failed"}', values: '1x30'}
      - {series: 'flinkmm2_failure{job="mm2",namespace="mm2",migration="orders",reason="no-progress"}', values: '1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorRecordsWaiting
        exp_alerts:
          - exp_labels: {job: 'mm2', migration: 'orders', namespace: 'mm2', severity: 'critical'}
            exp_annotations:
              summary: 'Records of orders wait, although its tasks run'
              description: 'The tasks are RUNNING and copy nothing, or a transaction on the source holds the records back.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorrecordswaiting'
      - eval_time: 20m
        alertname: MirrorMigrationFailed
        exp_alerts: []
  - name: 'MirrorRecordsWaiting: the problem has just begun'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_failure{job="mm2",namespace="mm2",migration="orders",reason="no-progress"}', values: '_x19 1 1'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorRecordsWaiting
        exp_alerts: []
  - name: 'MirrorFallsBehind: the problem lasts'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_stage{job="mm2",namespace="mm2",migration="orders",stage="failed"}', values: '1x30'}
      - {series: 'flinkmm2_failure{job="mm2",namespace="mm2",migration="orders",reason="falls-behind"}', values: '1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorFallsBehind
        exp_alerts:
          - exp_labels: {job: 'mm2', migration: 'orders', namespace: 'mm2', severity: 'warning'}
            exp_annotations:
              summary: 'The connector of orders falls behind'
              description: 'The source receives records faster than they are copied. Records are lost once the lag reaches the retention.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorfallsbehind'
      - eval_time: 20m
        alertname: MirrorMigrationFailed
        exp_alerts: []
  - name: 'MirrorFallsBehind: the problem has just begun'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_failure{job="mm2",namespace="mm2",migration="orders",reason="falls-behind"}', values: '_x14 1x6'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorFallsBehind
        exp_alerts: []
  - name: 'MirrorComparisonBehind: the problem lasts'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_stage{job="mm2",namespace="mm2",migration="orders",stage="failed"}', values: '1x30'}
      - {series: 'flinkmm2_failure{job="mm2",namespace="mm2",migration="orders",reason="comparison-behind"}', values: '1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorComparisonBehind
        exp_alerts:
          - exp_labels: {job: 'mm2', migration: 'orders', namespace: 'mm2', severity: 'warning'}
            exp_annotations:
              summary: 'The comparison of orders falls behind'
              description: 'Records are copied faster than they are compared. A record that expires first is never verified.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorcomparisonbehind'
      - eval_time: 20m
        alertname: MirrorMigrationFailed
        exp_alerts: []
  - name: 'MirrorComparisonBehind: the problem has just begun'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_failure{job="mm2",namespace="mm2",migration="orders",reason="comparison-behind"}', values: '_x19 1x1'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorComparisonBehind
        exp_alerts: []
  - name: 'MirrorMigrationTasksFailed: a task runs for a moment after each restart'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_failure{job="mm2",namespace="mm2",migration="orders",reason="connector"}', values: '_x12 1 stale 1 stale _ 1 stale _ _'}
      - {series: 'flinkmm2_restarts{job="mm2",namespace="mm2",migration="orders"}', values: '0x12 1 1 2 2 2 3x5'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorMigrationTasksFailed
        exp_alerts:
          - exp_labels: {job: 'mm2', migration: 'orders', namespace: 'mm2', severity: 'critical'}
            exp_annotations:
              summary: 'The connector of orders or its tasks have failed'
              description: 'They were not restarted, or have failed again after a restart, so partitions are not copied.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrormigrationtasksfailed'
  - name: 'MirrorMigrationTasksFailed: one restart has fixed the failure'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_failure{job="mm2",namespace="mm2",migration="orders",reason="connector"}', values: '_x15 1 1 stale'}
      - {series: 'flinkmm2_tasks{job="mm2",namespace="mm2",migration="orders",state="FAILED"}', values: '_x15 1 1 stale'}
      - {series: 'flinkmm2_restarts{job="mm2",namespace="mm2",migration="orders"}', values: '0x15 1x10'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorMigrationTasksFailed
        exp_alerts: []
  - name: 'MirrorUpdatePending: a change is refused'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_update_pending{job="mm2",namespace="mm2",migration="orders"}', values: '1x30'}
      - {series: 'flinkmm2_update_failed{job="mm2",namespace="mm2",migration="orders"}', values: '1x30'}
      - {series: 'flinkmm2_drifted_keys{job="mm2",namespace="mm2",migration="orders"}', values: '0x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorUpdatePending
        exp_alerts:
          - exp_labels: {job: 'mm2', migration: 'orders', namespace: 'mm2', severity: 'warning'}
            exp_annotations:
              summary: 'A change of orders is not applied'
              description: 'The change was refused or has failed, or it has waited for an hour.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorupdatepending'
  - name: 'MirrorUpdatePending: a change has waited for more than an hour'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_update_pending{job="mm2",namespace="mm2",migration="orders"}', values: '1x80'}
      - {series: 'flinkmm2_update_failed{job="mm2",namespace="mm2",migration="orders"}', values: '0x80'}
    alert_rule_test:
      - eval_time: 75m
        alertname: MirrorUpdatePending
        exp_alerts:
          - exp_labels: {job: 'mm2', migration: 'orders', namespace: 'mm2', severity: 'warning'}
            exp_annotations:
              summary: 'A change of orders is not applied'
              description: 'The change was refused or has failed, or it has waited for an hour.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorupdatepending'
  - name: 'MirrorUpdatePending: a change waits for its turn'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_update_pending{job="mm2",namespace="mm2",migration="orders"}', values: '1x30'}
      - {series: 'flinkmm2_update_failed{job="mm2",namespace="mm2",migration="orders"}', values: '0x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorUpdatePending
        exp_alerts: []
  - name: 'MirrorUpdatePending: a change by hand has its own alert'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_update_pending{job="mm2",namespace="mm2",migration="orders"}', values: '1x30'}
      - {series: 'flinkmm2_update_failed{job="mm2",namespace="mm2",migration="orders"}', values: '1x30'}
      - {series: 'flinkmm2_drifted_keys{job="mm2",namespace="mm2",migration="orders"}', values: '1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorUpdatePending
        exp_alerts: []
  - name: 'MirrorMigrationFailed: a source topic was deleted'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_stage{job="mm2",namespace="mm2",migration="orders",stage="failed"}', values: '1x30'}
      - {series: 'flinkmm2_failure{job="mm2",namespace="mm2",migration="orders",reason="topic-deleted"}', values: '1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorMigrationFailed
        exp_alerts:
          - exp_labels: {job: 'mm2', migration: 'orders', namespace: 'mm2', severity: 'warning'}
            exp_annotations:
              summary: 'Migration orders needs attention'
              description: 'The status command names the cause and the next step.'
              runbook_url: 'https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrormigrationfailed'
  - name: 'MirrorMigrationFailed: another producer has its own alert'
    interval: 1m
    input_series:
      - {series: 'flinkmm2_stage{job="mm2",namespace="mm2",migration="orders",stage="astray"}', values: '1x30'}
      - {series: 'flinkmm2_disrupted{job="mm2",namespace="mm2",migration="orders",cause="other-writer"}', values: '1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorMigrationFailed
        exp_alerts: []
