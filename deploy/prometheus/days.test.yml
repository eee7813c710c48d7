# Tests the alerts that are about days; see minutes.test.yml.
rule_files: [weir.rules.yml]
group_eval_order: [weir-slo, weir-alerts]
evaluation_interval: 6h

tests:
  - name: two clusters, of which one has no backup since its nodes restarted
    interval: 6h
    input_series:
      - {series: 'up{job="weir",instance="a1"}', values: '1x60'}
      - {series: 'up{job="weir",instance="b1"}', values: '1x60'}
      - {series: 'up{job="weir",instance="c1"}', values: '1x60'}
      - {series: 'weir_cluster_info{job="weir",instance="a1",cluster_id="one"}', values: '1x60'}
      - {series: 'weir_cluster_info{job="weir",instance="b1",cluster_id="two"}', values: '1x60'}
      - {series: 'weir_cluster_info{job="weir",instance="c1",cluster_id="never"}', values: '1x60'}
      - {series: 'backup_ended_seconds{job="weir",instance="a1"}', values: '21600x3 0x56'}
      - {series: 'backup_ended_seconds{job="weir",instance="b1"}', values: '0+21600x60'}
      - {series: 'backup_ended_seconds{job="weir",instance="c1"}', values: '0x60'}
    alert_rule_test:
      - {alertname: WeirBackupLate, eval_time: 54h}
      - alertname: WeirBackupLate
        eval_time: 72h
        exp_alerts: &late
          - exp_labels: {severity: ticket, cluster_id: one}
            exp_annotations: {summary: 'The last backup of the cluster ended more than two days ago.'}
      - {alertname: WeirBackupLate, eval_time: 15d, exp_alerts: *late}

  - name: a backup schedule that fails for a day
    interval: 6h
    input_series:
      - {series: 'up{job="weir",instance="a1"}', values: '1x12'}
      - {series: 'weir_cluster_info{job="weir",instance="a1",cluster_id="one"}', values: '1x12'}
      - {series: 'backup_schedule_failing{job="weir",instance="a1"}', values: '0x3 1x3 0x4'}
    alert_rule_test:
      - {alertname: WeirBackupFailing, eval_time: 18h}
      - alertname: WeirBackupFailing
        eval_time: 36h
        exp_alerts:
          - exp_labels: {severity: ticket, cluster_id: one}
            exp_annotations: {summary: 'Scheduled backups are missing, too old, damaged, forked or not in one location; run weir backup health.'}
      - {alertname: WeirBackupFailing, eval_time: 54h}

  - name: certificates that are renewed, and those that are not
    interval: 6h
    input_series: # 90 days, 6 days, and 30 days that are renewed after 20
      - {series: 'weir_certificate_not_before_seconds{instance="a1",use="http"}', values: '0x320'}
      - {series: 'weir_certificate_not_after_seconds{instance="a1",use="http"}', values: '7776000x320'}
      - {series: 'weir_certificate_not_before_seconds{instance="a2",use="http"}', values: '0x30'}
      - {series: 'weir_certificate_not_after_seconds{instance="a2",use="http"}', values: '518400x30'}
      - {series: 'weir_certificate_not_before_seconds{instance="a1",use="cluster"}', values: '0x79 1728000x90'}
      - {series: 'weir_certificate_not_after_seconds{instance="a1",use="cluster"}', values: '2592000x79 4320000x90'}
    alert_rule_test:
      - {alertname: WeirCertificateExpiring, eval_time: 4d}
      - alertname: WeirCertificateExpiring
        eval_time: 126h
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a2, use: http}
            exp_annotations: {summary: 'The certificate of a2 for http was not renewed and expires in 18h 0m 0s.'}
      - alertname: WeirCertificateExpiring
        eval_time: 77d
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a1, use: http}
            exp_annotations: {summary: 'The certificate of a1 for http was not renewed and expires in 13d 0h 0m 0s.'}
