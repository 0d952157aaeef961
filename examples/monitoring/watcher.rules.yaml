# Load this file only where a process must always watch a directory of migrations. Otherwise its alert never ends.
groups:
  - name: flinkmm2-required
    rules:
      # MirrorWatcherStopped needs a round within the last day. This alert begins before that one ends.
      - alert: MirrorNoWatcher
        expr: 'absent_over_time(flinkmm2_round_timestamp_seconds[23h])'
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: 'No process watches the migrations'
          description: 'The process has never finished a round, is not scraped, or stopped a day ago. The alerts on migrations cannot fire.'
          runbook_url: https://github.com/flinkmm2/flinkmm2/blob/main/examples/monitoring/alerts.md#mirrornowatcher
