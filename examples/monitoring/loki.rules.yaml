# Rules for Loki's ruler. They detect failures that appear only in a worker's log; see alerts.md. The label app is the pod
# label that promtail and the Loki charts set. The chart's workers have NAME-connect there.
groups:
  - name: flinkmm2-logs
    rules:
      - alert: MirrorPollFailures
        expr: 'sum by (namespace, app) (count_over_time({app=~".+-connect"} |= "Failure during poll" [10m])) > 3'
        labels: {severity: critical}
        annotations:
          summary: 'Tasks cannot read the source, but still report RUNNING'
          description: '{{ $value }} polls failed in the last ten minutes. MirrorMaker 2 only logs these errors.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrorpollfailures
      - alert: ConnectForwardingFails
        expr: 'sum by (namespace, app) (count_over_time({app=~".+-connect"} |= "IO error forwarding REST request" [10m])) > 0'
        labels: {severity: warning}
        annotations:
          summary: 'Workers cannot forward requests to their leader'
          description: '{{ $value }} requests could not be forwarded in ten minutes.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#connectforwardingfails
