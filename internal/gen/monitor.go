package main

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/weir-store/weir/transport/middleware"
)

// board is a dashboard.
type board struct {
	name, title string
	panels      []panel
}

// panel is a graph. The legend is a template with labels of its series.
type panel struct {
	title, unit string
	queries     []query
}

type query struct{ expr, legend string }

func one(title, unit, legend, expr string) panel { return panel{title, unit, []query{{expr, legend}}} }

// boards are the dashboards in deploy. An acceptance test checks that their metrics exist.
var boards = []board{
	{"overview", "Weir: overview", []panel{
		one("Leader", "none", "{{instance}}", `raft_role{role="leader"}`),
		one("Unreachable nodes", "none", "by {{instance}}", `weir_nodes_silent`),
		one("Degraded nodes", "none", "{{instance}} {{reason}}", `weir_degraded == 1`),
		one("Requests", "reqps", "{{class}}", `sum by (class) (rate(http_server_requests_total{class!="ops"}[5m]))`),
		one("Success rate", "percentunit", "{{class}}", `1 - weir:http_errors:ratio5m`),
		one("Error budget burn, 1 h", "none", "{{class}}", `weir:http_burn:1h`),
		one("Free disk", "bytes", "{{instance}}", `weir_disk_free_bytes`),
		one("Time since the last backup", "s", "{{cluster_id}}", `time() - weir:backup_ended_seconds:max`),
		one("Audit trail", "none", "{{instance}}", `audit_sequence`),
	}},
	{"http", "Weir: HTTP", []panel{
		one("Success rate", "percentunit", "{{class}}", `1 - weir:http_errors:ratio5m`),
		one("p99", "s", "{{class}}", `histogram_quantile(0.99, sum by (class, le) (rate(http_server_request_duration_seconds_bucket{class!="ops"}[5m])))`),
		one("Top failing routes", "reqps", "{{method}} {{route}} {{code}}", `topk(10, sum by (method, route, code) (rate(http_server_requests_total{code=~"5.."}[5m])))`),
		one("Requests in progress", "none", "{{instance}}", `sum by (instance) (http_server_inflight_requests)`),
		one("Bytes answered", "Bps", "{{instance}}", `sum by (instance) (rate(http_server_response_size_bytes_sum[5m]))`),
	}},
	{"clients", "Weir: outbound calls", []panel{
		one("Waiting messages", "none", "{{kind}}", `max by (kind) (weir_outbox_waiting)`),
		one("Dead messages", "none", "{{kind}}", `max by (kind) (weir_outbox_dead)`),
		one("E-mails", "ops", "{{outcome}}", `max by (outcome) (rate(weir_mail_messages_total[5m]))`),
		one("Calls", "reqps", "{{host}} {{code}}", `sum by (host, code) (rate(http_client_requests_total[5m]))`),
		one("p99", "s", "{{host}}", `histogram_quantile(0.99, sum by (host, le) (rate(http_client_request_duration_seconds_bucket[5m])))`),
		one("Circuits: 0 closed, 1 half open, 2 open", "none", "{{instance}} {{target}}", `circuit_breaker_state`),
	}},
	{"notifications", "Weir: notifications", []panel{
		one("Created notifications", "ops", "{{job}}", `sum by (job) (rate(weir_notifications_created_total[5m]))`),
		one("Folded events", "ops", "{{job}}", `sum by (job) (rate(weir_notifications_folded_total[5m]))`),
		one("Unprocessed audit entries", "none", "{{instance}}", `weir_task_lag_entries{task="notify"}`),
		one("Waiting messages", "none", "{{kind}}", `max by (kind) (weir_outbox_waiting)`),
	}},
	{"federation", "Weir: connectors", []panel{
		one("Status", "none", "{{connector}} {{status}}", `weir_connector_status`),
		one("Lease left", "s", "{{connector}}", `weir_connector_lease_left_seconds`),
		one("Age of the oldest waiting change", "s", "{{connector}}", `weir_connector_lag_seconds`),
		one("Backlog", "none", "{{connector}}", `weir_connector_backlog`),
		one("Time since the last answer", "s", "{{connector}}", `weir_connector_answer_age_seconds`),
		one("Items", "ops", "{{connector}} {{direction}} {{outcome}}", `sum by (connector, direction, outcome) (rate(weir_connector_items_total[5m]))`),
		one("Requests of partners", "reqps", "{{name}} {{code}}", `sum by (name, code) (rate(weir_federation_requests_total[5m]))`),
		one("Refused connections", "ops", "{{reason}}", `sum by (reason) (rate(weir_federation_refused_connections_total[5m]))`),
	}},
	{"jobs", "Weir: jobs", []panel{
		one("Queued jobs", "none", "{{queue}}", `max by (queue) (jobs_depth{status="queued"})`),
		one("Wait of the oldest job", "s", "{{queue}}", `max by (queue) (jobs_oldest_age_seconds)`),
		one("Running jobs", "none", "{{queue}}", `max by (queue) (jobs_depth{status="running"})`),
		one("Dead jobs", "none", "{{queue}}", `max by (queue) (jobs_depth{status="dead"})`),
		one("Enqueued", "ops", "", `max(rate(jobs_enqueued_total[5m]))`),
		one("Outcomes", "ops", "{{name}} {{status}}", `max by (name, status) (rate(jobs_processed_total[5m]))`),
		one("Failures", "ops", "{{name}} {{error}}", `max by (name, error) (rate(jobs_failures_total[5m]))`),
		one("Duration, p99", "s", "{{name}}", `histogram_quantile(0.99, max by (name, le) (rate(jobs_duration_seconds_bucket[5m])))`),
	}},
	{"secrets", "Weir: secrets", []panel{
		one("Resolves", "reqps", "{{outcome}}", `sum by (outcome) (rate(secret_resolves_total[5m]))`),
		one("Resolve, p99", "s", "{{instance}}", `histogram_quantile(0.99, sum by (instance, le) (rate(http_server_request_duration_seconds_bucket{route="/v1/secrets/resolve"}[5m])))`),
		one("Rotations", "none", "{{state}}", `max by (state) (secret_rotations)`),
		one("Epoch of the keyring", "none", "{{instance}}", `keyring_epoch`),
		one("Wrappers that answer", "none", "{{instance}} {{wrapper}}", `keyring_wrapper_up`),
	}},
	{"store", "Weir: store and Raft", []panel{
		one("Log entries to apply", "none", "{{instance}}", `raft_commit_index - raft_applied_index`),
		one("Leader changes in 1 h", "none", "{{instance}}", `increase(raft_leader_changes_total[1h])`),
		one("Commands, p99", "s", "{{instance}}", `histogram_quantile(0.99, sum by (instance, le) (rate(raft_propose_duration_seconds_bucket[5m])))`),
		one("Apply, p99", "s", "{{command}}", `histogram_quantile(0.99, sum by (command, le) (rate(raft_apply_duration_seconds_bucket[5m])))`),
		one("Apply in 5 min, by the rank of the tenant", "s", "{{tenant}}", `max by (tenant) (weir_apply_recent_seconds)`),
		one("Sync of the log, p99", "s", "{{instance}}", `histogram_quantile(0.99, sum by (instance, le) (rate(weir_log_sync_seconds_bucket[5m])))`),
		one("Commands with unknown outcome", "ops", "{{instance}}", `rate(raft_outcome_unknown_total[5m])`),
		one("Open states", "none", "{{instance}}", `db_pool_in_use`),
		one("Tables", "bytes", "{{instance}}", `badger_size_bytes`),
		one("Lacking chunks of files", "none", "{{instance}}", `file_chunks_missing + file_chunks_damaged`),
		one("Cache hit ratio", "percentunit", "{{instance}} {{cache}}", `rate(cache_hits_total[5m]) / (rate(cache_hits_total[5m]) + rate(cache_misses_total[5m]))`),
		one("Clock offset from the majority", "s", "{{instance}}", `weir_clock_offset_seconds`),
	}},
	{"runtime", "Weir: Go runtime", []panel{
		one("CPU", "none", "{{instance}}", `rate(process_cpu_seconds_total[5m])`),
		one("Resident memory", "bytes", "{{instance}}", `process_resident_memory_bytes`),
		one("Heap in use", "bytes", "{{instance}}", `go_memstats_heap_inuse_bytes`),
		one("Goroutines", "none", "{{instance}}", `go_goroutines`),
		one("Longest garbage collection pause", "s", "{{instance}}", `go_gc_duration_seconds{quantile="1"}`),
		one("Open files", "none", "{{instance}}", `process_open_fds`),
	}},
	{"security", "Weir: security", []panel{
		one("Failed authentications", "reqps", "{{instance}}", `rate(auth_attempts_total{result="refused"}[5m])`),
		one("Denied", "reqps", "{{instance}}", `rate(authz_decisions_total{effect="deny"}[5m])`),
		one("Rate limited", "reqps", "{{instance}}", `rate(ratelimit_rejected_total[5m])`),
		one("Reused idempotency keys", "reqps", "{{instance}}", `rate(idempotency_conflicts_total[5m])`),
		one("Active impersonations", "none", "", `max(impersonations_active)`),
		one("Audit trail valid", "none", "{{instance}}", `audit_verify_ok`),
		one("Missing cosignatures of witnesses", "none", "{{instance}}", `increase(weir_witness_failures_total[1h])`),
	}},
}

// dashboard returns a dashboard for Grafana.
func dashboard(b board) string {
	type object = map[string]any
	source := object{"type": "prometheus", "uid": "${datasource}"}
	var panels []object
	for i, p := range b.panels {
		var targets []object
		for n, q := range p.queries {
			targets = append(targets, object{"refId": string(rune('A' + n)), "datasource": source, "expr": q.expr, "legendFormat": q.legend})
		}
		panels = append(panels, object{
			"id": i + 1, "type": "timeseries", "title": p.title, "datasource": source, "targets": targets,
			"gridPos":     object{"x": i % 2 * 12, "y": i / 2 * 8, "w": 12, "h": 8},
			"fieldConfig": object{"defaults": object{"unit": p.unit}, "overrides": []object{}},
		})
	}
	var out strings.Builder
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false) // expressions contain < and >
	encoder.SetIndent("", "  ")
	err := encoder.Encode(object{
		"uid": "weir-" + b.name, "title": b.title, "tags": []string{"weir"}, "schemaVersion": 39, "editable": true,
		"time": object{"from": "now-6h", "to": "now"}, "refresh": "30s", "panels": panels,
		"templating": object{"list": []object{{"name": "datasource", "type": "datasource", "query": "prometheus"}}},
	})
	if err != nil {
		panic(err) // maps and strings can always be encoded
	}
	return out.String()
}

// burns are the time windows of the burn rate alerts. An alert fires if both windows use up
// the error budget of 30 days that many times too fast.
var burns = []struct{ name, long, short, times, severity string }{
	{"Fast", "1h", "5m", "14.4", "page"},
	{"Slow", "6h", "30m", "6", "ticket"},
}

// ofCluster adds the label cluster_id to an expression, so that one Prometheus can monitor
// several clusters.
func ofCluster(expr string) string {
	return expr + ` * on (job, instance) group_left (cluster_id) weir:node`
}

// ofConnector returns a metric of the leader by cluster and connector, so that an alert survives a change of the leader.
func ofConnector(expr string) string {
	return `max by (cluster_id, connector) (` + ofCluster(expr) + `)`
}

// mailOutcomes returns the number of outcomes in the last 30 minutes. All nodes report the same counter.
func mailOutcomes(outcome string) string {
	return `max by (cluster_id) (` + ofCluster(`increase(weir_mail_messages_total{outcome="`+outcome+`"}[30m])`) + `)`
}

// records are expressions that several rules use. Both keep their last value: nodes that are
// down have no metrics, and new nodes do not know the backups made by others.
var records = []struct{ name, expr string }{
	{"weir:node", `max by (job, instance, cluster_id) (weir_cluster_info) or on (job, instance) (last_over_time(weir:node[1d]) and on (job, instance) up)`},
	{"weir:backup_ended_seconds:max", `max by (cluster_id) (` + ofCluster(`(backup_ended_seconds > 0)`) + ` or last_over_time(weir:backup_ended_seconds:max[1d]))`},
}

// alerts are all alerts except the burn rate alerts.
var alerts = []struct{ name, expr, lasting, severity, says string }{
	{"WeirDegraded", `weir_degraded == 1`, "5m", "ticket", "{{ $labels.instance }} is degraded: {{ $labels.reason }}."},
	{"WeirNodeSilent", `max by (cluster_id) (` + ofCluster(`weir_nodes_silent`) + `) > 0`, "5m", "ticket", "A node is unreachable; run weir cluster status to find it."},
	{"WeirWithoutLeader", `count by (cluster_id) (weir:node) unless on (cluster_id) (` + ofCluster(`raft_role{role="leader"}`) + `) or absent(weir:node)`, "1m", "page", "The cluster has no leader, so all writes fail."},
	{"WeirBackupLate", `time() - (weir:backup_ended_seconds:max and on (cluster_id) weir:node) > 172800`, "5m", "ticket", "The last backup of the cluster ended more than two days ago."},
	{"WeirBackupFailing", `max by (cluster_id) (` + ofCluster(`backup_schedule_failing`) + `) == 1`, "1h", "ticket", "Scheduled backups are missing, too old, damaged, forked or not in one location; run weir backup health."},
	{"WeirCertificateExpiring", `weir_certificate_not_after_seconds - time() < clamp_max((weir_certificate_not_after_seconds - weir_certificate_not_before_seconds) / 5, 1209600)`, "1h", "ticket", "The certificate of {{ $labels.instance }} for {{ $labels.use }} was not renewed and expires in {{ $value | humanizeDuration }}."},
	{"WeirChunksLacking", `file_chunks_missing + file_chunks_damaged > 0 unless increase(file_chunks_fetched_total[5m]) > 0`, "30m", "ticket", "{{ $labels.instance }} cannot get {{ $value }} chunks of files; run weir storage status."},
	{"WeirBehind", `raft_commit_index - raft_applied_index > 8192`, "5m", "ticket", "{{ $labels.instance }} is behind in applying log entries."},
	{"WeirTrailBroken", `audit_verify_ok == 0`, "0m", "page", "The audit trail of {{ $labels.instance }} does not match its signed checkpoint."},
	{"WeirImpersonations", `max by (cluster_id) (` + ofCluster(`impersonations_actor_hour_max`) + `) > 10`, "0m", "ticket", "One principal started {{ $value }} impersonations within an hour; see GET /v1/admin/impersonations."},
	{"WeirCircuitOpen", `circuit_breaker_state == 2`, "15m", "ticket", "Calls to {{ $labels.target }} fail, so its circuit breaker is open."},
	{"WeirNotificationsLate", `max by (cluster_id) (` + ofCluster(`weir_task_lag_entries{task="notify"}`) + `) > 10000`, "10m", "ticket", "Notifications are {{ $value }} audit entries behind; run weir cluster tasks."},
	{"WeirMailNotSent", mailOutcomes("failed") + ` > 0 and ` + mailOutcomes("sent") + ` == 0`, "30m", "ticket", "The mail server accepts no e-mails; run weir mail list --status waiting."},
	{"WeirMailExpired", mailOutcomes("expired") + ` > 0`, "1m", "ticket", "E-mails have expired before a mail server accepted them; run weir mail list --status dead."},
	{"WeirConnectorSilent", ofConnector(`weir_connector_status{status=~"silent|hidden"}`), "5m", "ticket", "The partner of {{ $labels.connector }} does not answer; run weir connector doctor."},
	{"WeirConnectorBehind", ofConnector(`weir_connector_lag_seconds`) + ` > 300`, "10m", "ticket", "Changes wait for the partner of {{ $labels.connector }}; run weir connector status."},
	{"WeirConnectorStopped", ofConnector(`weir_connector_stopped`) + ` == 1`, "5m", "ticket", "{{ $labels.connector }} stopped after an error; run weir connector status."},
	{"WeirJobsWaiting", `max by (cluster_id, queue) (` + ofCluster(`jobs_oldest_age_seconds`) + `) > 900`, "5m", "ticket", "A job in {{ $labels.queue }} has waited for more than 15 minutes; check the workers of the queue."},
	{"WeirJobsDead", `max by (cluster_id, queue) (` + ofCluster(`(jobs_depth{status="dead"} > (jobs_depth{status="dead"} offset 1h or 0 * jobs_depth{status="dead"}))`) + `)`, "0m", "ticket", "Jobs in {{ $labels.queue }} died within the last hour; run weir queue dead."},
	{"WeirSecretsUnavailable", `increase(secret_resolves_total{outcome="unavailable"}[5m]) > 0`, "5m", "page", "{{ $labels.instance }} cannot decrypt secrets; run weir keyring status."},
	{"WeirSecretsRefused", `sum by (cluster_id) (` + ofCluster(`rate(secret_resolves_total{outcome=~"denied|expired"}[5m])`) + `) > 0.1`, "15m", "ticket", "Callers keep using references that are unknown, revoked or expired; run weir audit entries --action secret_ref_resolve."},
	{"WeirSecretRotationUnknown", `max by (cluster_id) (` + ofCluster(`secret_rotations{state="unknown"}`) + `) > 0`, "5m", "ticket", "The outcome of a rotation is unknown; find the secret with weir secret list, and run weir secret start-rotation."},
	{"WeirKeyringWrapperDown", `keyring_wrapper_up == 0`, "10m", "ticket", "The wrapper {{ $labels.wrapper }} does not answer {{ $labels.instance }}, which may not start again without it; run weir keyring status."},
	{"WeirKeyringChanged", `max by (cluster_id) (` + ofCluster(`(keyring_epoch > keyring_epoch offset 1h)`) + `)`, "0m", "ticket", "The keyring has the new epoch {{ $value }}; store a new copy of it, since old copies do not open new backups."},
	{"WeirFederationFlood", `sum by (job, instance) (rate(weir_federation_requests_total{code="rate-limited"}[5m])) > 5`, "15m", "ticket", "A partner keeps exceeding its limits at {{ $labels.instance }}."},
}

// rules returns the recording rules and alerts for Prometheus.
func rules() string {
	var b strings.Builder
	b.WriteString("# Generated by internal/gen; make docs writes it again.\ngroups:\n  - name: weir-slo\n    rules:\n")
	record := func(name, expr string) { fmt.Fprintf(&b, "      - record: %s\n        expr: '%s'\n", name, expr) }
	for _, r := range records {
		record(r.name, r.expr)
	}
	for _, window := range []string{"5m", "30m", "1h", "6h"} {
		rate := "weir:http_requests:rate" + window
		record(rate, `sum by (cluster_id, class, code) (`+ofCluster(`rate(http_server_requests_total{class!="ops"}[`+window+`])`)+`)`)
		all := `sum by (cluster_id, class) (` + rate + `)`
		record("weir:http_errors:ratio"+window, `(sum by (cluster_id, class) (`+rate+`{code=~"5.."}) or 0 * `+all+`) / `+all)
	}
	for _, window := range []string{"5m", "30m", "1h", "6h"} {
		var parts []string
		for _, o := range middleware.Objectives() {
			parts = append(parts, fmt.Sprintf(`weir:http_errors:ratio%s{class=%q} / %.3g`, window, o.Class, 1-o.Target))
		}
		record("weir:http_burn:"+window, strings.Join(parts, " or "))
	}
	alert := func(name, expr, lasting, severity, says string) {
		fmt.Fprintf(&b, "      - alert: %s\n        expr: '%s'\n        for: %s\n        labels:\n          severity: %s\n        annotations:\n          summary: '%s'\n",
			name, expr, lasting, severity, says)
	}
	b.WriteString("  - name: weir-alerts\n    rules:\n")
	for _, p := range burns {
		alert("WeirErrorBudget"+p.name, fmt.Sprintf("weir:http_burn:%s > %s and weir:http_burn:%s > %s", p.long, p.times, p.short, p.times), "2m", p.severity,
			"Requests of class {{ $labels.class }} use up the error budget "+p.times+" times too fast.")
	}
	for _, o := range middleware.Objectives() {
		alert("WeirSlow"+strings.ToUpper(o.Class[:1])+o.Class[1:], fmt.Sprintf(
			`histogram_quantile(0.99, sum by (cluster_id, le) (%s)) > %g`, ofCluster(fmt.Sprintf(`rate(http_server_request_duration_seconds_bucket{class=%q}[5m])`, o.Class)), o.Latency.Seconds()),
			"10m", "ticket", fmt.Sprintf("The 99th percentile latency of class %s exceeds %s.", o.Class, o.Latency))
	}
	for _, a := range alerts {
		alert(a.name, a.expr, a.lasting, a.severity, a.says)
	}
	return b.String()
}
