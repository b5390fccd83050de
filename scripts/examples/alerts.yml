# Prometheus alert rules for the output of 'zooctl health' and 'zooctl status', which node_exporter reads from
# files named zooctl-*.prom. Replace prod, /locks/report and /leaders/billing with your own names.
groups:
  - name: zooctl
    rules:
      - alert: ZooKeeperDown
        expr: zooctl_ensemble_health == 2
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Ensemble {{ $labels.ensemble }} cannot serve clients."

      # One rule covers all bad verdicts, so that it also fires if the verdict keeps changing.
      - alert: ZooKeeperNotHealthy
        expr: zooctl_ensemble_health != 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Ensemble {{ $labels.ensemble }} is degraded or down, or cannot be checked."

      # This also covers a queue or pool that has stalled, if its check uses 'status --older'.
      - alert: ZooctlJobNotHealthy
        expr: zooctl_status != 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A job at {{ $labels.path }} is stuck, failed or overdue, or cannot be checked."

      # Dead items do not affect zooctl_status. The alert lasts until you retry or remove them.
      - alert: ZooctlDeadItems
        expr: zooctl_recipe_dead > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The queue or pool {{ $labels.path }} has {{ $value }} dead items."

      # An election without candidates may have no series at all.
      - alert: ZooctlNoLeader
        expr: absent(zooctl_recipe_holders{path="/leaders/billing"} > 0)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The election /leaders/billing has no known leader."

      # node_exporter keeps serving the last verdict if a check stops running.
      - alert: ZooctlCheckStale
        expr: time() - node_textfile_mtime_seconds{file=~"(.*/)?zooctl-.*"} > 300
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.file }} has not been updated for five minutes."

      # List each ensemble and path, because one working check would hide the absence of another.
      - alert: ZooctlCheckMissing
        expr: absent(zooctl_ensemble_health{ensemble="prod"}) or absent(zooctl_status{path="/locks/report.done"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "There is no verdict for {{ $labels.ensemble }}{{ $labels.path }}."
