# Expressions that the alerts and the dashboard share. Requires Prometheus 2.42 or newer.
groups:
  - name: flinkmm2-recordings
    interval: 30s
    rules:
      # The consumer lag of the tasks. Kafka 3.9 replaces dots in a topic name with underscores. Kafka 4.3 reports both forms,
      # so the form with dots is excluded. The lag is clamped because it can be negative: a read_committed consumer measures
      # it against the last stable offset.
      - record: connector:kafka_consumer_fetch_manager_records_lag:sum
        expr: sum by (namespace, job, connector) (clamp_min(kafka_consumer_fetch_manager_records_lag{topic!~".*[.].*"}, 0))
      - record: connector:kafka_connect_source_task_source_record_write:rate5m
        expr: sum by (namespace, job, connector) (rate(kafka_connect_source_task_source_record_write_total[5m]))
      - record: connector:kafka_connect_source_task_source_record_poll:rate5m
        expr: sum by (namespace, job, connector) (rate(kafka_connect_source_task_source_record_poll_total[5m]))
      - record: topic:kafka_connect_mirror_mirrorsourceconnector_byte_count:rate5m
        expr: sum by (namespace, job, topic) (rate(kafka_connect_mirror_mirrorsourceconnector_byte_count_total[5m]))
      - record: connector:kafka_connect_connector_task_status_running:count
        expr: count by (namespace, job, connector) (kafka_connect_connector_task_status{status="running"})
      # The lag in seconds, from flinkmm2 watch on a directory and from flinkmm2 delay.
      - record: migration:flinkmm2_lag_seconds:max
        expr: max by (namespace, job, migration) (flinkmm2_lag_seconds)
      - record: flow:flinkmm2_delay_seconds:max
        expr: max by (namespace, job, flow) (flinkmm2_delay_seconds)
