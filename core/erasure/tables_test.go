package erasure_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/state"
)

// undeclared lists the tables that need no personal.Declare, by the reason.
var undeclared = map[string]string{
	"only IDs, numbers, times, digests of tokens and words of the program": `
		factor_demand credential_roll object membership projection rule_binding rule_roster rule_tally rate_count quota tuple share
		audit_tile audit_checkpoint audit_link audit_pseudonym audit_base audit_export audit_edge audit_restore audit_reads audit_read_policy deadline
		outbox_queue outbox_totals scope_lease job_count job_lane job_index job_credential job_revocation schedule_progress schedule_skip
		schedule_backlog notification_rule_totals notification_count notification_read_all notification_recent notification_position
		notification_built_in notification_backlog notification_queue notification_waiting secret_reader secret_ref_use secret_revocation
		secret_fingerprint_totals secret_scan_request secret_scan_position secret_finding secret_rotation_totals auditor
		unique_work invitation_mail_count growth inbox_message inbox_failures promotion target_progress deployment_totals scope_setting_count
		connector_flow connector_import connector_receipt connector_traffic connector_policy erased_id erased_row erased_version
		retention_target retention_schedule purge_removal hold_departure file_retention secret_finding_object erasure_kept
		stored_count stored_month stored_object stored_owner stored_owner_search stored_recount subscription subscription_period quota_notice usage_call
		plugin_incidents plugin_changed listing_tally offer_block offer_block_count reference_usage cascade cascade_pending
		branch_author branch_destination branch_draft_count reference_build reference_renaming grant grant_build
		stored_seat stored_seat_search usage_cut object_late connector_clearing connector_purge connector_awaited_file
		connector_reshare`,
	"configuration of the cluster, or definitions without data": `
		grant_policy setting join_token member registry_custom issuer object_type limit tuple_rule role queue secret_policy audit_key audit_witness
		audit_cosignature audit_hold audit_retention witnessed_log witnessed_checkpoint connector_identity key_epochs keyring_copy data_key
		file_backend unique_constraint unique_enforced sealing key_rotation backup_schedule plan plan_version`,
	"removed or encrypted with an object": `object_version tombstone content_key file_name file_content file_part upload unique_value reference`,
	"removed with a declared record": `
		job_payload job_unique secret_value secret_key secret_fingerprint webhook_progress webhook_attempts webhook_delivery event_data_part
		plugin_hooks listing_card`,
	"expires within a day":                         `issuer_trip oauth_approval`,
	"erased by the step records itself":            `audit connector_batch idempotency idempotency_day erasure`,
	"evidence that a partner has signed or shares": `connector connector_agreement connector_statement connector_evidence`,
	"kept, and named in the guide":                 `usage_sum usage_metric usage_adjustment invoice invoice_balance`,
}

func TestEachTableDeclaresItsPersonalData(t *testing.T) {
	t.Parallel()
	listed := map[string]bool{}
	for _, names := range undeclared {
		for name := range strings.FieldsSeq(names) {
			listed[name] = true
		}
	}
	v := state.NewView(nil, core.NewCatalog().Wiring()) // only its declarations are read
	for _, table := range state.Tables() {
		name := table.Space().Name
		switch declared := slices.ContainsFunc(personal.Tables(v), func(p personal.Table) bool { return p.Space().Name == name }); {
		case declared && listed[name]:
			t.Errorf("%s is declared, and also listed as free of personal data", name)
		case !declared && !listed[name]:
			t.Errorf("declare what an erasure removes from %s with personal.Declare, or list the table in this file", name)
		}
	}
}
