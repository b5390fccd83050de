rule_files: [../alerts.yml]
tests:
  - name: a short failure raises no alert
    interval: 1m
    input_series:
      - {series: 'zooctl_ensemble_health{ensemble="prod"}', values: 0x12 1 1 2}
      - {series: 'zooctl_status{path="/locks/report.done"}', values: 0x14 3}
      - {series: 'zooctl_recipe_holders{path="/leaders/billing"}', values: 1x14 0}
      - {series: 'zooctl_recipe_dead{path="/jobs"}', values: 2x7 0x7}
      - {series: 'node_textfile_mtime_seconds{file="/metrics/zooctl-prod.prom"}', values: 0+60x15}
      - {series: 'node_textfile_mtime_seconds{file="/metrics/apt.prom"}', values: 0x15}
    promql_expr_test:
      - expr: &firing count by (alertname, ensemble, path) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: []

  - name: each lasting failure raises an alert
    interval: 1m
    input_series:
      - {series: 'zooctl_ensemble_health{ensemble="prod"}', values: 2x15}
      - {series: 'zooctl_ensemble_health{ensemble="changing"}', values: 1x7 3x7}
      - {series: 'zooctl_status{path="/locks/report.done"}', values: 1x15}
      - {series: 'zooctl_recipe_dead{path="/jobs"}', values: 28x15}
      - {series: 'zooctl_recipe_holders{path="/leaders/billing"}', values: 0x15}
      - {series: 'node_textfile_mtime_seconds{file="/metrics/zooctl-prod.prom"}', values: 0x15}
    promql_expr_test:
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="ZooKeeperDown", ensemble="prod"}', value: 1}
          - {labels: '{alertname="ZooKeeperNotHealthy", ensemble="prod"}', value: 1}
          - {labels: '{alertname="ZooKeeperNotHealthy", ensemble="changing"}', value: 1}
          - {labels: '{alertname="ZooctlJobNotHealthy", path="/locks/report.done"}', value: 1}
          - {labels: '{alertname="ZooctlDeadItems", path="/jobs"}', value: 1}
          - {labels: '{alertname="ZooctlNoLeader"}', value: 1}
          - {labels: '{alertname="ZooctlCheckStale"}', value: 1}

  - name: a healthy ensemble does not hide missing checks
    interval: 1m
    input_series:
      - {series: 'zooctl_ensemble_health{ensemble="staging"}', values: 0x15}
    promql_expr_test:
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="ZooctlCheckMissing", ensemble="prod"}', value: 1}
          - {labels: '{alertname="ZooctlCheckMissing", path="/locks/report.done"}', value: 1}
          - {labels: '{alertname="ZooctlNoLeader"}', value: 1}
