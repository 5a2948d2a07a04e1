# Like alerts.yml, for alerts that take hours. The longer interval saves promtool most steps.
rule_files: [../../../deploy/prometheus-rules.yml]
evaluation_interval: 5m

tests:
  - name: a disk has little room, one will be full tomorrow, and one is well
    interval: 5m
    input_series:
      - {series: 'livetea_store_free_bytes{job="tea", instance="a", part="history"}', values: '900000000x80'}
      - {series: 'livetea_store_free_bytes{job="tea", instance="b", part="history"}', values: '20000000000-70000000x80'}
      - {series: 'livetea_store_free_bytes{job="tea", instance="c", part="history"}', values: '20000000000-10000000x80'}
    alert_rule_test:
      - alertname: LiveTeaDiskFilling
        eval_time: 6h
        exp_alerts:
          - exp_labels: {severity: warning, job: tea, instance: a, part: history}
            exp_annotations: {summary: 'The disk of a has less than 1 GiB free, or will be full within a day'}
          - exp_labels: {severity: warning, job: tea, instance: b, part: history}
            exp_annotations: {summary: 'The disk of b has less than 1 GiB free, or will be full within a day'}

  - name: one cluster misses its nightly backup, and another has a new one that only one node knows
    interval: 5m
    input_series:
      - {series: 'livetea_last_backup_timestamp_seconds{job="tea", instance="a"}', values: '0x11 3600x330'}
      - {series: 'livetea_last_backup_timestamp_seconds{job="office", instance="b"}', values: '0x11 3600x287 90000x42'}
      - {series: 'livetea_last_backup_timestamp_seconds{job="office", instance="c"}', values: '0x342'}
    alert_rule_test:
      - {alertname: LiveTeaBackupOld, eval_time: 26h55m, exp_alerts: []}
      - alertname: LiveTeaBackupOld
        eval_time: 27h5m
        exp_alerts:
          - exp_labels: {severity: warning, job: tea}
            exp_annotations: {summary: tea has had no good backup for over a day}
