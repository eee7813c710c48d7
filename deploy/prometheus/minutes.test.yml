# Tests the rules: promtool test rules deploy/prometheus/*.test.yml
# One Prometheus watches two clusters in one job. Times are seconds since 1970, which is when a test begins.
rule_files: [weir.rules.yml]
evaluation_interval: 1m

tests:
  - name: notifications fall behind, and a short backlog of another cluster does not alert
    interval: 1m
    input_series:
      - {series: 'up{job="weir",instance="a1"}', values: '1x30'}
      - {series: 'up{job="weir",instance="b1"}', values: '1x30'}
      - {series: 'weir_cluster_info{job="weir",instance="a1",cluster_id="one"}', values: '1x30'}
      - {series: 'weir_cluster_info{job="weir",instance="b1",cluster_id="two"}', values: '1x30'}
      - {series: 'weir_task_lag_entries{job="weir",instance="a1",task="notify"}', values: '0x4 20000x25'}
      - {series: 'weir_task_lag_entries{job="weir",instance="b1",task="notify"}', values: '0x14 50000x3 0x10'}
      - {series: 'weir_task_lag_entries{job="weir",instance="b1",task="webhooks"}', values: '90000x30'}
    alert_rule_test:
      - {alertname: WeirNotificationsLate, eval_time: 12m}
      - alertname: WeirNotificationsLate
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: ticket, cluster_id: one}
            exp_annotations: {summary: 'Notifications are 20000 audit entries behind; run weir cluster tasks.'}

  - name: two clusters, of which one loses its leader, gets one by a restart, and loses all nodes
    interval: 1m
    input_series:
      - {series: 'up{job="weir",instance="a1"}', values: '1x29 0x40'}
      - {series: 'up{job="weir",instance="a2"}', values: '1x29 0x40'}
      - {series: 'up{job="weir",instance="b1"}', values: '1x70'}
      - {series: 'weir_cluster_info{job="weir",instance="a1",cluster_id="one"}', values: '1x29 stale'}
      - {series: 'weir_cluster_info{job="weir",instance="a2",cluster_id="one"}', values: '1x29 stale'}
      - {series: 'weir_cluster_info{job="weir",instance="b1",cluster_id="two"}', values: '1x70'}
      - {series: 'raft_role{job="weir",instance="a1",role="leader"}', values: '1x9 stale'}
      - {series: 'raft_role{job="weir",instance="a2",role="leader"}', values: '_x19 1x9 stale'}
      - {series: 'raft_role{job="weir",instance="b1",role="leader"}', values: '1x70'}
    alert_rule_test:
      - {alertname: WeirWithoutLeader, eval_time: 9m}
      - alertname: WeirWithoutLeader
        eval_time: 15m
        exp_alerts: &leaderless
          - exp_labels: {severity: page, cluster_id: one}
            exp_annotations: {summary: 'The cluster has no leader, so all writes fail.'}
      - {alertname: WeirWithoutLeader, eval_time: 25m}
      - {alertname: WeirWithoutLeader, eval_time: 65m, exp_alerts: *leaderless}

  - name: one node cannot repair its chunks, while a new one is still fetching
    interval: 1m
    input_series:
      - {series: 'file_chunks_missing{job="weir",instance="a1"}', values: '0x4 1x40'}
      - {series: 'file_chunks_damaged{job="weir",instance="a1"}', values: '0x4 2x40'}
      - {series: 'file_chunks_fetched_total{job="weir",instance="a1"}', values: '7x45'}
      - {series: 'file_chunks_missing{job="weir",instance="a2"}', values: '9000-100x45'}
      - {series: 'file_chunks_damaged{job="weir",instance="a2"}', values: '0x45'}
      - {series: 'file_chunks_fetched_total{job="weir",instance="a2"}', values: '0+100x45'}
    alert_rule_test:
      - {alertname: WeirChunksLacking, eval_time: 30m}
      - alertname: WeirChunksLacking
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: ticket, job: weir, instance: a1}
            exp_annotations: {summary: 'a1 cannot get 3 chunks of files; run weir storage status.'}

  - name: one cluster that was never seen
    interval: 1m
    input_series:
      - {series: 'up{job="weir",instance="a1"}', values: '0x10'}
    alert_rule_test:
      - alertname: WeirWithoutLeader
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations: {summary: 'The cluster has no leader, so all writes fail.'}

  - name: one cluster fails half of few requests, and is slow; the other answers many; both restart
    interval: 1m
    input_series:
      - {series: 'up{job="weir",instance="a1"}', values: '1x500'}
      - {series: 'up{job="weir",instance="b1"}', values: '1x500'}
      - {series: 'weir_cluster_info{job="weir",instance="a1",cluster_id="one"}', values: '1x500'}
      - {series: 'weir_cluster_info{job="weir",instance="b1",cluster_id="two"}', values: '1x500'}
      - {series: 'http_server_requests_total{job="weir",instance="a1",class="public",code="200"}', values: '0+10x100 0+10x400'}
      - {series: 'http_server_requests_total{job="weir",instance="a1",class="public",code="500"}', values: '0+10x100 0+10x400'}
      - {series: 'http_server_requests_total{job="weir",instance="b1",class="public",code="200"}', values: '0+99999x100 0+99999x400'}
      - {series: 'http_server_request_duration_seconds_bucket{job="weir",instance="a1",class="public",le="0.5"}', values: '0+1x500'}
      - {series: 'http_server_request_duration_seconds_bucket{job="weir",instance="a1",class="public",le="10"}', values: '0+20x500'}
      - {series: 'http_server_request_duration_seconds_bucket{job="weir",instance="a1",class="public",le="+Inf"}', values: '0+20x500'}
      - {series: 'http_server_request_duration_seconds_bucket{job="weir",instance="b1",class="public",le="0.5"}', values: '0+99999x500'}
      - {series: 'http_server_request_duration_seconds_bucket{job="weir",instance="b1",class="public",le="10"}', values: '0+99999x500'}
      - {series: 'http_server_request_duration_seconds_bucket{job="weir",instance="b1",class="public",le="+Inf"}', values: '0+99999x500'}
      - {series: 'http_server_request_duration_seconds_bucket{job="weir",instance="a1",class="admin",le="1"}', values: '0+1x500'}
      - {series: 'http_server_request_duration_seconds_bucket{job="weir",instance="a1",class="admin",le="10"}', values: '0+20x500'}
      - {series: 'http_server_request_duration_seconds_bucket{job="weir",instance="a1",class="admin",le="+Inf"}', values: '0+20x500'}
    alert_rule_test:
      - alertname: WeirErrorBudgetFast
        eval_time: 110m
        exp_alerts:
          - exp_labels: {severity: page, cluster_id: one, class: public}
            exp_annotations: {summary: 'Requests of class public use up the error budget 14.4 times too fast.'}
      - alertname: WeirErrorBudgetSlow
        eval_time: 400m
        exp_alerts:
          - exp_labels: {severity: ticket, cluster_id: one, class: public}
            exp_annotations: {summary: 'Requests of class public use up the error budget 6 times too fast.'}
      - alertname: WeirSlowPublic
        eval_time: 110m
        exp_alerts:
          - exp_labels: {severity: ticket, cluster_id: one}
            exp_annotations: {summary: 'The 99th percentile latency of class public exceeds 500ms.'}
      - alertname: WeirSlowAdmin
        eval_time: 110m
        exp_alerts:
          - exp_labels: {severity: ticket, cluster_id: one}
            exp_annotations: {summary: 'The 99th percentile latency of class admin exceeds 1s.'}

  - name: two clusters, of which one has trouble on a node
    interval: 1m
    input_series:
      - {series: 'up{job="weir",instance="a1"}', values: '1x40'}
      - {series: 'up{job="weir",instance="b1"}', values: '1x40'}
      - {series: 'weir_cluster_info{job="weir",instance="a1",cluster_id="one"}', values: '1x40'}
      - {series: 'weir_cluster_info{job="weir",instance="b1",cluster_id="two"}', values: '1x40'}
      - {series: 'weir_nodes_silent{job="weir",instance="a1"}', values: '1x40'}
      - {series: 'weir_nodes_silent{job="weir",instance="b1"}', values: '0x40'}
      - {series: 'impersonations_actor_hour_max{job="weir",instance="a1"}', values: '11x40'}
      - {series: 'impersonations_actor_hour_max{job="weir",instance="b1"}', values: '10x40'}
      - {series: 'weir_degraded{job="weir",instance="a1",reason="disk-full"}', values: '1x40'}
      - {series: 'weir_degraded{job="weir",instance="b1",reason="disk-full"}', values: '0x40'}
      - {series: 'raft_commit_index{job="weir",instance="a1"}', values: '9000x40'}
      - {series: 'raft_applied_index{job="weir",instance="a1"}', values: '1x40'}
      - {series: 'raft_commit_index{job="weir",instance="b1"}', values: '9000x40'}
      - {series: 'raft_applied_index{job="weir",instance="b1"}', values: '9000x40'}
      - {series: 'audit_verify_ok{job="weir",instance="a1"}', values: '0x40'}
      - {series: 'audit_verify_ok{job="weir",instance="b1"}', values: '1x40'}
      - {series: 'circuit_breaker_state{job="weir",instance="a1",target="mail"}', values: '2x40'}
      - {series: 'circuit_breaker_state{job="weir",instance="b1",target="mail"}', values: '1x40'}
    alert_rule_test:
      - alertname: WeirNodeSilent
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: ticket, cluster_id: one}
            exp_annotations: {summary: 'A node is unreachable; run weir cluster status to find it.'}
      - alertname: WeirImpersonations
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: ticket, cluster_id: one}
            exp_annotations: {summary: 'One principal started 11 impersonations within an hour; see GET /v1/admin/impersonations.'}
      - alertname: WeirDegraded
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: ticket, job: weir, instance: a1, reason: disk-full}
            exp_annotations: {summary: 'a1 is degraded: disk-full.'}
      - alertname: WeirBehind
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: ticket, job: weir, instance: a1}
            exp_annotations: {summary: 'a1 is behind in applying log entries.'}
      - alertname: WeirTrailBroken
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: page, job: weir, instance: a1}
            exp_annotations: {summary: 'The audit trail of a1 does not match its signed checkpoint.'}
      - alertname: WeirCircuitOpen
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: ticket, job: weir, instance: a1, target: mail}
            exp_annotations: {summary: 'Calls to mail fail, so its circuit breaker is open.'}

  - name: the mail server of one cluster is away until messages expire, and another defers only some
    interval: 1m
    input_series:
      - {series: 'up{job="weir",instance="a1"}', values: '1x80'}
      - {series: 'up{job="weir",instance="b1"}', values: '1x80'}
      - {series: 'weir_cluster_info{job="weir",instance="a1",cluster_id="one"}', values: '1x80'}
      - {series: 'weir_cluster_info{job="weir",instance="b1",cluster_id="two"}', values: '1x80'}
      - {series: 'weir_mail_messages_total{job="weir",instance="a1",outcome="sent"}', values: '7x80'}
      - {series: 'weir_mail_messages_total{job="weir",instance="a1",outcome="failed"}', values: '0+1x80'}
      - {series: 'weir_mail_messages_total{job="weir",instance="a1",outcome="expired"}', values: '0x59 1x20'}
      - {series: 'weir_mail_messages_total{job="weir",instance="b1",outcome="sent"}', values: '0+1x80'}
      - {series: 'weir_mail_messages_total{job="weir",instance="b1",outcome="failed"}', values: '0+1x80'}
      - {series: 'weir_mail_messages_total{job="weir",instance="b1",outcome="expired"}', values: '3x80'}
    alert_rule_test:
      - {alertname: WeirMailNotSent, eval_time: 25m}
      - alertname: WeirMailNotSent
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: ticket, cluster_id: one}
            exp_annotations: {summary: 'The mail server accepts no e-mails; run weir mail list --status waiting.'}
      - {alertname: WeirMailExpired, eval_time: 55m}
      - alertname: WeirMailExpired
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: ticket, cluster_id: one}
            exp_annotations: {summary: 'E-mails have expired before a mail server accepted them; run weir mail list --status dead.'}

  - name: connectors fail while the leader changes, and a partner floods a node
    interval: 1m
    input_series:
      - {series: 'up{job="weir",instance="a1"}', values: '1x30'}
      - {series: 'up{job="weir",instance="a2"}', values: '1x30'}
      - {series: 'weir_cluster_info{job="weir",instance="a1",cluster_id="one"}', values: '1x30'}
      - {series: 'weir_cluster_info{job="weir",instance="a2",cluster_id="one"}', values: '1x30'}
      - {series: 'weir_connector_status{job="weir",instance="a1",connector="con_1",status="silent"}', values: '1x2 stale'}
      - {series: 'weir_connector_status{job="weir",instance="a2",connector="con_1",status="hidden"}', values: '_x3 1x20'}
      - {series: 'weir_connector_status{job="weir",instance="a2",connector="con_2",status="suspended"}', values: '1x30'}
      - {series: 'weir_connector_lag_seconds{job="weir",instance="a2",connector="con_1"}', values: '0+60x30'}
      - {series: 'weir_connector_lag_seconds{job="weir",instance="a2",connector="con_2"}', values: '4x30'}
      - {series: 'weir_connector_stopped{job="weir",instance="a2",connector="con_1"}', values: '0x9 1x20'}
      - {series: 'weir_federation_requests_total{job="weir",instance="a1",name="data",code="rate-limited"}', values: '0+600x30'}
      - {series: 'weir_federation_requests_total{job="weir",instance="a2",name="data",code="rate-limited"}', values: '0+60x30'}
      - {series: 'weir_federation_requests_total{job="weir",instance="a2",name="data",code="ok"}', values: '0+9000x30'}
    alert_rule_test:
      - {alertname: WeirConnectorSilent, eval_time: 4m}
      - alertname: WeirConnectorSilent
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: ticket, cluster_id: one, connector: con_1}
            exp_annotations: {summary: 'The partner of con_1 does not answer; run weir connector doctor.'}
      - {alertname: WeirConnectorBehind, eval_time: 14m}
      - alertname: WeirConnectorBehind
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: ticket, cluster_id: one, connector: con_1}
            exp_annotations: {summary: 'Changes wait for the partner of con_1; run weir connector status.'}
      - {alertname: WeirConnectorStopped, eval_time: 9m}
      - alertname: WeirConnectorStopped
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: ticket, cluster_id: one, connector: con_1}
            exp_annotations: {summary: 'con_1 stopped after an error; run weir connector status.'}
      - alertname: WeirFederationFlood
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: ticket, job: weir, instance: a1}
            exp_annotations: {summary: 'A partner keeps exceeding its limits at a1.'}

  - name: a queue has no workers, and jobs die in another
    interval: 1m
    input_series:
      - {series: 'up{job="weir",instance="a1"}', values: '1x90'}
      - {series: 'weir_cluster_info{job="weir",instance="a1",cluster_id="one"}', values: '1x90'}
      - {series: 'jobs_oldest_age_seconds{job="weir",instance="a1",queue="reports"}', values: '0+60x90'}
      - {series: 'jobs_oldest_age_seconds{job="weir",instance="a1",queue="mail"}', values: '3x90'}
      - {series: 'jobs_depth{job="weir",instance="a1",queue="reports",status="dead"}', values: '0x90'}
      - {series: 'jobs_depth{job="weir",instance="a1",queue="mail",status="dead"}', values: '0x9 2x80'}
    alert_rule_test:
      - {alertname: WeirJobsWaiting, eval_time: 19m}
      - alertname: WeirJobsWaiting
        eval_time: 22m
        exp_alerts:
          - exp_labels: {severity: ticket, cluster_id: one, queue: reports}
            exp_annotations: {summary: 'A job in reports has waited for more than 15 minutes; check the workers of the queue.'}
      - {alertname: WeirJobsDead, eval_time: 9m}
      - alertname: WeirJobsDead
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: ticket, cluster_id: one, queue: mail}
            exp_annotations: {summary: 'Jobs in mail died within the last hour; run weir queue dead.'}
      - {alertname: WeirJobsDead, eval_time: 75m}

  - name: a node loses its wrapper, a rotation is lost, and a revoked reference is still used
    interval: 1m
    input_series:
      - {series: 'up{job="weir",instance="a1"}', values: '1x60'}
      - {series: 'up{job="weir",instance="a2"}', values: '1x60'}
      - {series: 'weir_cluster_info{job="weir",instance="a1",cluster_id="one"}', values: '1x60'}
      - {series: 'weir_cluster_info{job="weir",instance="a2",cluster_id="one"}', values: '1x60'}
      - {series: 'keyring_wrapper_up{job="weir",instance="a1",wrapper="transit"}', values: '1x4 0x3 1x51'}
      - {series: 'keyring_wrapper_up{job="weir",instance="a2",wrapper="transit"}', values: '1x9 0x29 1x20'}
      - {series: 'secret_resolves_total{job="weir",instance="a1",outcome="ok"}', values: '0+6000x60'}
      - {series: 'secret_resolves_total{job="weir",instance="a1",outcome="unavailable"}', values: '0x2 1x57'}
      - {series: 'secret_resolves_total{job="weir",instance="a2",outcome="unavailable"}', values: '0x9 1+1x29 30x20'}
      - {series: 'secret_resolves_total{job="weir",instance="a1",outcome="expired"}', values: '0+1x60'}
      - {series: 'secret_resolves_total{job="weir",instance="a2",outcome="denied"}', values: '0x19 60+60x40'}
      - {series: 'secret_rotations{job="weir",instance="a1",state="running"}', values: '3x60'}
      - {series: 'secret_rotations{job="weir",instance="a1",state="unknown"}', values: '0x19 1x19 0x20'}
    alert_rule_test:
      - {alertname: WeirKeyringWrapperDown, eval_time: 19m}
      - alertname: WeirKeyringWrapperDown
        eval_time: 21m
        exp_alerts:
          - exp_labels: {severity: ticket, job: weir, instance: a2, wrapper: transit}
            exp_annotations: {summary: 'The wrapper transit does not answer a2, which may not start again without it; run weir keyring status.'}
      - {alertname: WeirSecretsUnavailable, eval_time: 9m}
      - alertname: WeirSecretsUnavailable
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: page, job: weir, instance: a2, outcome: unavailable}
            exp_annotations: {summary: 'a2 cannot decrypt secrets; run weir keyring status.'}
      - {alertname: WeirSecretsUnavailable, eval_time: 46m}
      - {alertname: WeirSecretsRefused, eval_time: 34m}
      - alertname: WeirSecretsRefused
        eval_time: 37m
        exp_alerts:
          - exp_labels: {severity: ticket, cluster_id: one}
            exp_annotations: {summary: 'Callers keep using references that are unknown, revoked or expired; run weir audit entries --action secret_ref_resolve.'}
      - {alertname: WeirSecretRotationUnknown, eval_time: 24m}
      - alertname: WeirSecretRotationUnknown
        eval_time: 26m
        exp_alerts:
          - exp_labels: {severity: ticket, cluster_id: one}
            exp_annotations: {summary: 'The outcome of a rotation is unknown; find the secret with weir secret list, and run weir secret start-rotation.'}
      - {alertname: WeirSecretRotationUnknown, eval_time: 41m}

  - name: the keyring is rotated
    interval: 1m
    input_series:
      - {series: 'up{job="weir",instance="a1"}', values: '1x140'}
      - {series: 'weir_cluster_info{job="weir",instance="a1",cluster_id="one"}', values: '1x140'}
      - {series: 'keyring_epoch{job="weir",instance="a1"}', values: '1x69 2x70'}
    alert_rule_test:
      - {alertname: WeirKeyringChanged, eval_time: 69m}
      - alertname: WeirKeyringChanged
        eval_time: 72m
        exp_alerts:
          - exp_labels: {severity: ticket, cluster_id: one}
            exp_annotations: {summary: 'The keyring has the new epoch 2; store a new copy of it, since old copies do not open new backups.'}
      - {alertname: WeirKeyringChanged, eval_time: 135m}
