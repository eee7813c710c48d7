package compliance

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// layer describes one layer that the product should have. Whether it exists follows from the
// catalog and the tables.
type layer struct {
	number int
	pkg    string
	doc    string
	// invariants are the numbers of the invariants that the layer must maintain.
	invariants []uint64
}

var layers = []layer{
	{0, "compliance", "compliance", []uint64{1, 2, 3, 4, 5, 6, 7, 8, 9, 10}},
	{1, "registry", "registry", []uint64{1, 4, 5, 8, 9}},
	{1, "registry/contract", "contracts", []uint64{1, 4, 8, 9}},
	{1, "registry/template", "templates", []uint64{1, 4, 8, 9}},
	{2, "identity", "identity", []uint64{1, 2, 4, 5, 7, 8, 9}},
	{2, "identity/apikey", "API keys", []uint64{2, 4, 5, 7, 10}},
	{2, "identity/session", "sessions", []uint64{2, 4, 5, 7, 10}},
	{2, "auth", "passwords", []uint64{2, 4, 7, 10}},
	{3, "objects", "objects", []uint64{1, 3, 4, 5, 8, 9}},
	{4, "tenancy", "tenancy", []uint64{1, 3, 4, 5, 7, 8, 9}},
	{4, "tenancy/tuple", "tuples", []uint64{1, 3, 4, 5, 8, 9}},
	{4, "tenancy/org", "organizations", []uint64{1, 3, 4, 5, 7, 8, 9}},
	{4, "tenancy/setting", "settings", []uint64{3, 4, 5, 8, 9}},
	{4, "tenancy/share", "share links", []uint64{3, 4, 5, 8, 9, 10}},
	{4, "tenancy/billing", "billing", []uint64{3, 4, 5, 8, 9}},
	{5, "rules", "rules", []uint64{1, 4, 5, 6, 8, 9}},
	{5, "access", "access decisions", []uint64{2, 3, 6, 7}},
	{6, "audit", "audit", []uint64{4, 5, 10}},
	{7, "temporal", "temporal", []uint64{4, 5, 8, 9}},
	{8, "environments", "environments", []uint64{3, 4, 5, 7, 8, 9}},
	{9, "flow", "flow", []uint64{3, 4, 5, 8, 9}},
	{10, "deployments", "deployments", []uint64{3, 4, 5, 7, 8, 9}},
	{11, "secrets", "secrets", []uint64{1, 3, 4, 5, 7, 8, 9, 10}},
	{12, "integrations", "integrations", []uint64{3, 4, 5, 7, 8, 9, 10}},
	{13, "connector", "connectors", []uint64{3, 4, 5, 7, 8, 9, 10}},
	{14, "events", "events", []uint64{3, 4, 5, 7, 8, 9, 10}},
	{15, "notifications", "notifications", []uint64{3, 4, 5, 7, 8, 9}},
	{16, "scheduling", "scheduling", []uint64{3, 4, 5, 7, 8, 9, 10}},
	{16, "scheduling/job", "jobs", []uint64{3, 4, 7, 10}},
}

// topic is an extension or an invariant. Its checks are names, separated by spaces.
type topic struct{ name, checks string }

// extensions are the features that span layers, numbered from 1.
var extensions = []topic{
	{"migrations", "level_integrity"},
	{"contracts", "contract_integrity"},
	{"redaction, quotas and flags", "rule_consistency rule_words usage_integrity"},
	{"files", "file_integrity"},
	{"settings", "setting_integrity"},
	{"search and unique fields", "search_integrity unique_integrity"},
	{"templates", "template_integrity"},
	{"tiers and retention", "purge_integrity"},
	{"import and export", "import_integrity"},
}

// invariants are numbered from 1.
var invariants = []topic{
	{"every entity is registered", "registry_completeness"},
	{"every caller has an identity", "session_integrity account_integrity agent_integrity"},
	{"nothing is shared by default", "isolation_integrity environment_integrity grant_integrity decision_agreement"},
	{"every change is audited", "trace_integrity trace_coverage"},
	{"deletions leave a record", "tombstone_integrity purge_integrity erasure_integrity"},
	{"deny rules take precedence", "rule_consistency decision_agreement"},
	{"revocation is immediate", "scope_boundaries membership_lockstep derived_grants decision_agreement"},
	{"every change is versioned", "version_integrity contract_integrity"},
	{"changes can be rolled back", "rollback_integrity version_integrity"},
	{"secrets do not leak", "secret_hygiene secret_ref_validity"},
}

// operations returns the number of operations of the layer.
func (l *layer) operations(c *op.Catalog) int {
	n := 0
	for _, o := range c.Operations() {
		if packageOf(o) == l.pkg {
			n++
		}
	}
	return n
}

// packageOf returns the folder below core in which an operation is declared.
func packageOf(o *op.Operation) string {
	const core = "/core/"
	source := o.Source()
	dir := source[:max(strings.LastIndexByte(source, '/'), 0)]
	return dir[min(strings.LastIndex(dir+"/", core)+len(core), len(dir)):]
}

// tables returns the names of the layer's tables.
func (l *layer) tables() []string {
	names := []string{}
	for _, t := range state.Tables() {
		if s := t.Space(); s.Layer == l.doc && !slices.Contains(names, s.Name) {
			names = append(names, s.Name)
		}
	}
	return names
}

// checks returns the names of the checks about the layer.
func (l *layer) checks() []string {
	names := []string{}
	for _, c := range checks {
		if c.layer == l.pkg {
			names = append(names, c.name)
		}
	}
	return names
}
