package metrics

import (
	"cmp"
	"crypto/x509"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/weir-store/weir/cluster/health"
	"github.com/weir-store/weir/core/deployments"
	"github.com/weir-store/weir/core/identity/impersonation"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/secrets/rotation"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/internal/memory"
)

var metricList = []metric{
	poolMetric("db_pool_in_use", "States of the store that requests have open.", prometheus.GaugeValue, func(r *reading) uint64 { return r.opened - r.closed }),
	poolMetric("db_pool_available", "States of the store that more requests may open.", prometheus.GaugeValue, func(r *reading) uint64 { return r.free }),
	poolMetric("db_pool_checkedout_total", "States of the store that requests opened.", prometheus.CounterValue, func(r *reading) uint64 { return r.opened }),
	poolMetric("db_pool_checkedin_total", "States of the store that requests closed.", prometheus.CounterValue, func(r *reading) uint64 { return r.closed }),

	gauge("keyring_epoch", "The current epoch of the keyring; 0 before the first.", func(r *reading) float64 { return float64(r.epoch) }),
	gauge("keyring_marked_data_keys", "Data keys that wrapped a deleted key, and wait for a rotation.", func(r *reading) float64 { return float64(r.marked) }),
	gauge("erasures_unfinished", "Erasures that are neither confirmed nor cancelled.", func(r *reading) float64 { return float64(r.erasures) }),
	gauge("keyring_needs_copy", "1 if content is sealed, and no member has a wrapper or a recovery recipient.", func(r *reading) float64 { return r.needsCopy }),

	gauge("purge_backlog_seconds", "How long the oldest purged object has waited for the removal of its ciphertext and files.", func(r *reading) float64 { return r.secondsSince(r.oldest.purge) }),
	gauge("retention_backlog_seconds", "How long the oldest unfinished run of a retention rule has been due.", func(r *reading) float64 { return r.secondsSince(r.oldest.run) }),

	gauge("badger_tables", "Tables of the storage engine on disk.", func(r *reading) float64 { return float64(r.size.Tables) }),
	gauge("badger_size_bytes", "Size of the tables on disk, in bytes.", func(r *reading) float64 { return float64(r.size.Bytes) }),
	gauge("badger_stale_bytes", "Bytes in the tables that compaction may drop.", func(r *reading) float64 { return float64(r.size.Stale) }),
	{"cache_hits_total", "Lookups that the cache answered, of rows and of results computed from rows.", "cache", prometheus.CounterValue, func(r *reading, add func(float64, ...string)) {
		add(float64(r.rows.Hits), "rows")
		add(float64(r.answers.Hits), "answers")
	}},
	{"cache_misses_total", "Lookups that the cache could not answer.", "cache", prometheus.CounterValue, func(r *reading, add func(float64, ...string)) {
		add(float64(r.rows.Misses), "rows")
		add(float64(r.answers.Misses), "answers")
	}},

	memoryMetric("call_memory_limit_bytes", "Memory for bodies, parsed content and responses.", prometheus.GaugeValue,
		func(s memory.Stats) float64 { return float64(s.Capacity) }),
	memoryMetric("call_memory_bytes", "Estimated memory that calls hold.", prometheus.GaugeValue,
		func(s memory.Stats) float64 { return float64(s.Used) }),
	memoryMetric("call_memory_waiting", "Calls that wait for memory.", prometheus.GaugeValue,
		func(s memory.Stats) float64 { return float64(s.Waiting) }),
	memoryMetric("call_memory_refused_total", "Calls that got no memory in time.", prometheus.CounterValue,
		func(s memory.Stats) float64 { return float64(s.Refused) }),
	memoryMetric("call_memory_dropped_total", "Slow clients disconnected to free memory.", prometheus.CounterValue,
		func(s memory.Stats) float64 { return float64(s.Dropped) }),

	gauge("search_cache_bytes", "Memory of the values and words that are cached for queries.", func(r *reading) float64 { return float64(r.node.Search.Stats().Bytes) }),
	counter("search_loads_total", "Loads of a shard, a column or words into the cache of queries.", func(r *reading) uint64 { return r.node.Search.Stats().Loads }),
	counter("search_evictions_total", "Shards that the cache of queries dropped to stay within its limit.", func(r *reading) uint64 { return r.node.Search.Stats().Evictions }),

	{"weir_cluster_info", "Always 1; the label has the ID of the node's cluster.", "cluster_id", prometheus.GaugeValue, func(r *reading, add func(float64, ...string)) {
		if r.ClusterID != "" {
			add(1, r.ClusterID)
		}
	}},
	{"raft_role", "1 for the role of the node: leader, follower or learner; absent while it is not a member.", "role", prometheus.GaugeValue, func(r *reading, add func(float64, ...string)) {
		for _, m := range r.Members {
			if m.Node == r.Node {
				add(1, r.RoleOf(m))
			}
		}
	}},
	gauge("raft_term", "The Raft term.", func(r *reading) float64 { return float64(r.Term) }),
	gauge("raft_commit_index", "The newest log index known to be committed.", func(r *reading) float64 { return float64(r.Committed) }),
	gauge("raft_applied_index", "The newest log index that is applied and published.", func(r *reading) float64 { return float64(r.Index) }),
	counter("raft_leader_changes_total", "Leader changes that the node observed.", func(r *reading) uint64 { return r.Traffic.Leaders }),
	counter("raft_forwarded_total", "Commands that the node forwarded to the leader.", func(r *reading) uint64 { return r.Traffic.Forwarded }),
	counter("raft_outcome_unknown_total", "Commands whose outcome the node does not know.", func(r *reading) uint64 { return r.Traffic.Unknown }),
	gauge("fsm_clock_lag_seconds", "How far the clock of the node is behind the time of the newest entry.", func(r *reading) float64 {
		return max(time.Until(time.UnixMicro(int64(r.head.Time))).Seconds(), 0)
	}),
	counter("snapshot_copied_total", "Snapshots that the node copied from others before Raft started.", func(r *reading) uint64 { return r.Copied }),
	counter("snapshot_installed_total", "Snapshots that the node received through Raft.", func(r *reading) uint64 { return r.Installed }),
	counter("snapshot_exported_total", "Snapshots that the node offered to others.", func(r *reading) uint64 { return r.Exported }),

	{"secret_rotations", "Secrets by the state of their rotation; idle counts only those with a queue.", "state", prometheus.GaugeValue, func(r *reading, add func(float64, ...string)) {
		add(float64(r.rotations.Idle), rotation.Idle)
		add(float64(r.rotations.Running), rotation.Running)
		add(float64(r.rotations.Unknown), rotation.Unknown)
	}},
	{"deployments", "Deployments by their status.", "status", prometheus.GaugeValue, func(r *reading, add func(float64, ...string)) {
		for i, status := range deployments.Statuses {
			add(float64(r.deployments.ByStatus[i]), status)
		}
	}},

	gauge("file_chunks_missing", "Chunks of files that the node has yet to fetch; 0 with S3.", func(r *reading) float64 { return float64(r.chunks.Missing) }),
	gauge("file_chunks_damaged", "Chunks of files that the node found damaged and has not repaired; 0 with S3.", func(r *reading) float64 { return float64(r.chunks.Damaged) }),
	counter("file_chunks_fetched_total", "Missing or damaged chunks of files that the node got from others.", func(r *reading) uint64 { return r.fetched }),

	gauge("backup_ended_seconds", "When the last complete backup from this node ended, in seconds since 1970; 0 if there was none.", func(r *reading) float64 {
		return float64(r.node.BackupEnded.Load())
	}),
	gauge("backup_last_success_timestamp_seconds", "When the last scheduled backup of the cluster succeeded, in seconds since 1970; 0 if there was none.", func(r *reading) float64 {
		return float64(r.backups.Last.At.Millis() / 1000)
	}),
	gauge("backup_schedule_failing", "1 if backups are scheduled, and weir backup health is not ok.", func(r *reading) float64 {
		return oneIf(r.backups.Every() > 0 && !r.backups.HealthAt(state.Time(r.node.Cluster.Now().UnixMicro())).OK)
	}),
	counter("backup_failed_total", "Backups from this node that failed.", func(r *reading) uint64 { return r.node.BackupsFailed.Load() }),

	gauge("audit_sequence", "The sequence number of the newest entry of the audit trail.", func(r *reading) float64 { return float64(r.head.Sequence) }),
	gauge("audit_verify_ok", "1 if the newest signed checkpoint matches the audit trail.", func(r *reading) float64 { return oneIf(r.checkpointValid) }),

	{"authz_decisions_total", "Calls that were allowed, and calls that were denied to callers who may see the target.", "effect", prometheus.CounterValue, func(r *reading, add func(float64, ...string)) {
		add(float64(r.node.Calls.outcomes[succeeded].Load()), "allow")
		add(float64(r.node.Calls.outcomes[denied].Load()), "deny")
	}},
	{"auth_attempts_total", "Calls with valid credentials, and calls with invalid ones.", "result", prometheus.CounterValue, func(r *reading, add func(float64, ...string)) {
		add(float64(r.node.Calls.authenticated()), "accepted")
		add(float64(r.node.Calls.outcomes[unauthenticated].Load()), "refused")
	}},
	gauge("impersonations_active", "Active impersonations in the cluster.", func(r *reading) float64 { return float64(r.impersonations.active) }),
	gauge("impersonations_actor_hour_max", "The most impersonations that one principal started within the last hour.", func(r *reading) float64 { return float64(r.impersonations.most) }),
	{"impersonations_total", "Impersonations that were started in the cluster.", "mode", prometheus.CounterValue, func(r *reading, add func(float64, ...string)) {
		add(float64(r.impersonations.reads), impersonation.ModeRead)
		add(float64(r.impersonations.writes), impersonation.ModeWrite)
	}},
	counter("ratelimit_rejected_total", "Calls that a rate limit rejected.", func(r *reading) uint64 { return r.node.Calls.outcomes[rateLimited].Load() }),
	counter("lockouts_total", "Calls that were rejected after too many wrong passwords.", func(r *reading) uint64 { return r.node.Calls.outcomes[lockedOut].Load() }),
	{"quota_rejected_total", "Commands that a quota of an organization rejected, by its metric.", "metric", prometheus.CounterValue, func(r *reading, add func(float64, ...string)) {
		for i, metric := range quotas {
			add(float64(r.node.Calls.exceeded[i].Load()), metric)
		}
	}},
	{"quota_warnings_total", "Commands that exceeded a quota of an organization and were not rejected, by its metric.", "metric", prometheus.CounterValue, func(r *reading, add func(float64, ...string)) {
		for i, metric := range quotas {
			add(float64(r.node.Calls.warned[i].Load()), metric)
		}
	}},
	{"secret_resolves_total", "Calls of secret.resolve: ok, denied, expired, unavailable if this node could not decrypt the value, or failed.", "outcome", prometheus.CounterValue, func(r *reading, add func(float64, ...string)) {
		for i, outcome := range resolveOutcomes {
			add(float64(r.node.Calls.resolves[i].Load()), outcome)
		}
	}},
	{"weir_environment_commands_total", "Successful calls that create, restore, promote from, merge or discard an environment.", "operation", prometheus.CounterValue, func(r *reading, add func(float64, ...string)) {
		for i, name := range environmentCommands {
			add(float64(r.node.Calls.environments[i].Load()), name)
		}
	}},
	{"weir_setting_calls_total", "Successful calls that set or delete a setting, or evaluate feature flags.", "operation", prometheus.CounterValue, func(r *reading, add func(float64, ...string)) {
		for i, name := range settingOperations {
			add(float64(r.node.Calls.settings[i].Load()), name)
		}
	}},
	{"weir_usage_events_total", "Events of usage.record: recorded, duplicate or failed.", "result", prometheus.CounterValue, func(r *reading, add func(float64, ...string)) {
		for i, result := range usageResults {
			add(float64(r.node.Calls.usage[i].Load()), result)
		}
	}},
	{"weir_stage_moves_total", "Calls of pipeline.move: ok or failed.", "outcome", prometheus.CounterValue, func(r *reading, add func(float64, ...string)) {
		add(float64(r.node.Calls.moved.Load()), "ok")
		add(float64(r.node.Calls.unmoved.Load()), "failed")
	}},
	counter("weir_flow_blocked_total", "Calls that the channels of a scope refused.", func(r *reading) uint64 { return r.node.Calls.outcomes[flowBlocked].Load() }),
	counter("idempotency_replays_total", "Commands that returned the stored result of their idempotency key.", func(r *reading) uint64 { return r.node.Calls.replayed.Load() }),
	counter("idempotency_conflicts_total", "Commands whose idempotency key was used for another command.", func(r *reading) uint64 { return r.node.Calls.outcomes[idempotencyConflict].Load() }),

	{"weir_apply_recent_seconds", "Time to apply the commands of the last five minutes: of the tenants with rank 1 to 5 in weir cluster growth, others, anonymous or cluster.", "tenant", prometheus.GaugeValue, addRecentWork},
	gauge("weir_revision", "The newest published revision.", func(r *reading) float64 { return float64(r.Revision) }),
	gauge("weir_nodes_silent", "Other nodes of the cluster that this node does not hear from.", func(r *reading) float64 {
		silent := 0
		for _, m := range r.Members {
			if !m.Alive {
				silent++
			}
		}
		return float64(silent)
	}),
	gauge("weir_log_bytes", "The estimated size of the Raft log in bytes.", func(r *reading) float64 { return float64(r.LogBytes) }),
	gauge("weir_disk_free_bytes", "Free bytes on the disk of the node, without the reserve.", func(r *reading) float64 { return float64(r.Disk.Free) }),
	gauge("weir_disk_reserve_bytes", "Bytes that the node keeps in reserve on its disk.", func(r *reading) float64 { return float64(r.Disk.Reserve) }),
	gauge("weir_clock_offset_seconds", "How far the clock of the node is ahead of the clocks of most nodes.", func(r *reading) float64 { return r.ClockOffset.Seconds() }),
	{"weir_degraded", "1 for each reason why the node is degraded, 0 for the other possible reasons.", "reason", prometheus.GaugeValue, func(r *reading, add func(float64, ...string)) {
		for _, code := range health.Codes() {
			add(oneIf(health.Has(r.Reasons, code)), string(code))
		}
	}},
	gauge("weir_scrub_read_bytes", "Bytes that the running scrub has read.", func(r *reading) float64 { return float64(r.scrub.Read) }),
	gauge("weir_scrub_ended_seconds", "When the last scrub ended, in seconds since 1970; 0 if there was none.", func(r *reading) float64 {
		if r.scrub.Last == nil {
			return 0
		}
		return float64(r.scrub.Last.Ended.Unix())
	}),
	gauge("weir_states_compared_seconds", "When the states of the nodes were last found equal, in seconds since 1970; 0 if they have not been compared.", func(r *reading) float64 {
		return unixSeconds(r.scrub.Compared)
	}),
	certificateMetric("weir_certificate_not_after_seconds", "When the certificate for clients (http) or other nodes (cluster) expires, in seconds since 1970.", func(c *x509.Certificate) time.Time { return c.NotAfter }),
	certificateMetric("weir_certificate_not_before_seconds", "When that certificate becomes valid, in seconds since 1970.", func(c *x509.Certificate) time.Time { return c.NotBefore }),
	{"weir_outbox_waiting", "Messages in the outbox that wait to be sent.", "kind", prometheus.GaugeValue, func(r *reading, add func(float64, ...string)) {
		for _, t := range r.outbox {
			add(float64(t.Waiting), t.Kind)
		}
	}},
	{"weir_mail_messages_total", "E-mails of the whole cluster by outcome: sent, dropped, refused, expired, or failed for each attempt that is retried.", "outcome", prometheus.CounterValue, func(r *reading, add func(float64, ...string)) {
		for _, t := range r.outbox {
			if t.Kind == outbox.Mail {
				add(float64(t.Sent), outbox.Sent)
				add(float64(t.Dropped), outbox.Dropped)
				add(float64(t.Refused), outbox.Refused)
				add(float64(t.Expired), outbox.Expired)
				add(float64(t.Failed), outbox.Failed)
			}
		}
	}},
	{"weir_outbox_dead", "Messages in the outbox that are not retried automatically.", "kind", prometheus.GaugeValue, func(r *reading, add func(float64, ...string)) {
		for _, t := range r.outbox {
			add(float64(t.Dead), t.Kind)
		}
	}},
	{"circuit_breaker_state", "The circuit breaker of an outbound destination: 0 closed, 1 half open, 2 open.", "target", prometheus.GaugeValue, func(r *reading, add func(float64, ...string)) {
		for _, c := range r.node.Circuits.Circuits() {
			add(float64(c.State), c.Target)
		}
	}},
	taskMetric("weir_task_failures_total", "Failures of a background task of the leader.", prometheus.CounterValue, func(t *system.Task) float64 { return float64(t.Failures) }),
	taskMetric("weir_task_last_run_timestamp_seconds", "When a task last checked for work; an idle task does not check.", prometheus.GaugeValue, func(t *system.Task) float64 { return float64(t.LastRun) / 1e6 }),
	taskMetric("weir_task_lag_entries", "Audit entries that a task has not processed yet.", prometheus.GaugeValue, func(t *system.Task) float64 { return float64(*cmp.Or(t.Lag, new(uint64))) }),
	counter("weir_notifications_created_total", "Notifications that this node created as the leader.", func(r *reading) uint64 { return r.node.Notified.Created.Load() }),
	counter("weir_notifications_folded_total", "Events that this node folded into existing notifications as the leader.", func(r *reading) uint64 { return r.node.Notified.Folded.Load() }),
	counter("weir_witness_cosignatures_total", "Cosignatures of checkpoints that this node collected as the leader.", func(r *reading) uint64 { return r.node.Witnesses.Collected.Load() }),
	counter("weir_witness_failures_total", "Requests to witnesses that returned no cosignature.", func(r *reading) uint64 { return r.node.Witnesses.Failed.Load() }),
}

// memoryMetric returns a metric with a value for each pool of the memory for calls.
func memoryMetric(name, help string, kind prometheus.ValueType, value func(memory.Stats) float64) metric {
	return metric{name, help, "pool", kind, func(r *reading, add func(float64, ...string)) {
		tenants, visitors := r.node.Gateway.Memory.Stats()
		add(value(tenants), "tenants")
		add(value(visitors), "visitors")
	}}
}
