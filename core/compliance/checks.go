package compliance

import (
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/connector/marketplace"
	"github.com/weir-store/weir/core/deployments"
	"github.com/weir-store/weir/core/environments"
	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/setting"
	"github.com/weir-store/weir/core/tenancy/share"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// kind is the subject of a check.
type kind int

const (
	// integrity checks compare hashes, indexes and rows that belong together. No input can make them fail.
	integrity kind = iota
	// policy checks judge what users wrote and configured, and the access that results from it.
	policy
)

// check verifies one invariant of the whole store.
type check struct {
	kind      kind
	name, doc string
	// layer is the package of the layer that the check is about.
	layer string
	// run continues the check at the current position and reports whether it reached the end.
	run func(c *checkRun) (done bool)
}

// checkRun is a check in progress.
type checkRun struct {
	v *op.View
	state.ScanPosition
	result *Result
	// recorded caches the audit entries that hasAuditEntry has read.
	recorded map[state.Time]*auditedTargets
	// overdrawn reports that reading those entries has used up the budget once.
	overdrawn bool
	// searches is the number of calls of entriesAt on this page.
	searches int
	// timeline is nil until the first of them.
	timeline *audit.Timeline
	// windows are the rows that interleaved checks share; nil for a page of a run.
	windows map[uint16]*window
}

// checks lists all checks in the order in which they run.
var checks = []*check{
	{integrity, "registry_completeness", "every principal, role, scope and other registered entity has a registry entry, and every entry refers to an existing record", "registry", forRows(checkRegistryEntry, key.Registry, key.Principal, key.Role, key.Scope, key.Secret)},
	{integrity, "trace_integrity", "the hash chain, the Merkle tree and the signed checkpoints of the audit trail are valid", "audit", checkTrail},
	{integrity, "isolation_integrity", "every object has an owner, memberships list the scopes above theirs, and shares have a valid level and are not older than the public access of their scope", "tenancy", forRows(checkIsolation, key.Object, key.Membership, key.Projection)},
	{policy, "rule_consistency", "no two rules of the same type and priority contradict each other for the same target; a contradiction causes a warning, because deny takes precedence. Every binding of a redaction rule is in effect", "rules", forRows(checkRuleConflict, key.RuleBinding)},
	{integrity, "scope_boundaries", "the scope hierarchy has no cycles, archived scopes grant no access, and no organization, environment or scope of a connector is public", "tenancy", forRows(checkScopeBoundary, key.Scope)},
	{policy, "secret_hygiene", "no stored row contains a bearer token; one in objects or jobs, and a private key in any text, causes a warning. Sealed content is not searched", "identity/apikey", checkSecrets},
	{integrity, "tombstone_integrity", "every deleted object has exactly one open tombstone, and others have none", "objects", forRows(checkTombstones, key.Object, key.Tombstone)},
	{integrity, "environment_integrity", "every environment matches its scope, every home exists, an object with a home has no share or relation tuple, and every draft matches its original", "environments", forRows(checkEnvironment, key.Object, environments.Space)},
	{integrity, "pipeline_integrity", "pipelines and channels are valid, and the moves of each object follow each other without gaps up to its stage", "flow", forRows(checkFlow, flow.Spaces()...)},
	{integrity, "deployment_gate_consistency", "every deployment that has started passed its gates, none was approved by its deployer, and each one matches its target and its job", "deployments", forRows(checkDeployment, deployments.Space)},
	{integrity, "secret_ref_validity", "every secret has one active version and no gaps, only destroyed versions lack their value, and no reference exceeds its uses", "secrets", forRows(checkSecret, key.Secret, key.SecretVersion, key.SecretRef)},
	{integrity, "plugin_integrity", "plugins have only the permissions that were granted to them", "integrations", forRows(checkPlugin, integrations.Space)},
	{integrity, "connector_integrity", "both sides have approved the agreement of a connector, its scopes and its principal match its state, and every import has a receipt", "connector", forRows(checkConnector, key.Connector, key.ConnectorImport)},
	{policy, "event_subscription_validity", "every event subscription has a subscriber and a destination", "events", forRows(checkWebhook, key.Webhook)},
	{policy, "notification_rule_consistency", "every notification rule has a recipient", "notifications", forRows(checkNotificationRule, key.NotificationRule)},
	{policy, "schedule_consistency", "every schedule has an action", "scheduling", forRows(checkSchedule, key.Schedule)},
	{integrity, "trace_coverage", "every change recorded in a row has an audit entry, and audit entries refer to existing records", "audit", forRows(checkTrace, key.Principal, key.Credential, key.ObjectVersion, key.Tombstone, key.Scope, key.Membership, key.Projection, key.Audit, key.Tuple)},
	{integrity, "contract_integrity", "every contract has its versions", "registry/contract", forRows(checkContract, key.Contract, key.ContractVersion)},
	{integrity, "template_integrity", "every active object can be rendered as a template: it has its content key and its author, and its newest data are a JSON object; data beyond the limits of the parser cause a warning", "registry/template", forRows(checkTemplate, key.Object)},

	{integrity, "row_integrity", "every row can be decoded, has the right key, is in its indexes, and refers to existing rows", "compliance", checkAllRows},
	{integrity, "version_integrity", "the versions of each object are numbered without gaps and match their commitments", "objects", forRows(checkVersions, key.Object, key.ObjectVersion)},
	{policy, "ownership", "every active scope has an owner, and the cluster has an administrator", "tenancy", checkOwners},
	{integrity, "membership_lockstep", "every active membership corresponds to exactly one tuple, and such tuples are not written directly", "tenancy/tuple", checkMembershipTuples},
	{integrity, "membership_chains", "in an organization, a principal has at most one live membership, and the successive memberships of one stay follow each other in time", "tenancy/org", forRows(checkStay, key.Membership)},
	{policy, "org_integrity", "every organization that is not revoked has an active owner and its slug; revoked ones record when and by whom they were revoked, and grant no access", "tenancy/org", forRows(checkOrganization, key.Scope)},
	{policy, "earlier_consent", "organizations with owns_objects have no members that were added without their consent before feature level 11; each one causes a warning", "tenancy/org", forRows(checkEarlierConsent, key.Membership)},
	{integrity, "derived_grants", "grants that were part of an invitation end with the membership", "tenancy/tuple", forRows(checkDerivedGrant, key.Tuple)},
	{integrity, "invitation_integrity", "pending invitations have no end time, all others have one, and there is at most one pending invitation per organization and identifier", "tenancy", forRows(checkInvitation, key.Invitation)},
	{policy, "identifier_spelling", "no two users have the same e-mail address in different spellings; this causes a warning, and each user logs in with their own spelling", "identity", forRows(checkIdentifier, key.Identifier)},
	{policy, "group_depth", "all groups above a group count for its members; a sixth level, or more than 1,000 groups, causes a warning, because their deny rules do not apply", "identity", forRows(checkGroupDepth, key.Principal)},
	{policy, "rule_words", guardsDoc, "rules", checkGuards},
	{policy, "tuple_rules", "tuple rules for organizations, scopes and objects do not imply roles; such a rule has no effect and causes a warning", "tenancy/tuple", forRows(checkTupleRule, key.TupleRule)},
	{integrity, "job_consistency", "every job is in the indexes of its status, and the counts of queues, groups and concurrency keys match the leases", "scheduling/job", checkJobs},
	{integrity, "unique_integrity", "every active object has the row of its current values under each unique constraint, and no other object has one", "objects", forRows(checkUnique, key.Object)},
	{integrity, "grant_integrity", grantsDoc, "objects", forRows(checkGrants, key.Object)},
	{integrity, "file_integrity", "every file has a parent that can have files, every active one is found by its key, and every version has its bytes", "objects", checkFiles},
	{integrity, "purge_integrity", "purged objects have no key and no content, the newest version of an active object is hot, and the parts of cold versions are kept", "objects", forRows(checkPurge, key.ObjectVersion)},
	{integrity, "setting_integrity", "every setting has a valid key and value, and the counts of each scope match its settings", "tenancy/setting", forRows(checkSetting, setting.Spaces()...)},
	{integrity, "agent_integrity", "every agent has one key and no permissions, and its user is not an agent", "identity/apikey", forRows(checkAgent, key.Principal)},
	{integrity, "erasure_integrity", "every erased principal is archived, and has no name, metadata or identifier", "identity", forRows(checkErasure, key.Principal)},
	{integrity, "usage_integrity", "stored_objects and stored_bytes of all organizations equal a new count of their objects, versions and files", "tenancy/billing", checkStored},
	{integrity, "listing_integrity", "every listing has its versions, and its rating and its place in lists match its reviews and installs", "connector", forRows(checkListing, marketplace.Space)},
	{integrity, "session_integrity", "every session belongs to a principal, is in its list of sessions, and has a reason exactly if it has ended", "identity/session", forTable(key.Session, session.VerifyRow)},
	{integrity, "account_integrity", "every password belongs to a principal, and is stored as a hash", "auth", forTable(key.Account, auth.VerifyRow)},
	{integrity, "share_link_integrity", "every share link has its creator and its object, is found by its token, and is consumed only if it is for a single use", "tenancy/share", forTable(key.Share, share.VerifyRow)},
	{integrity, "rollback_integrity", "every rollback restored an earlier revision, and names its audit entry", "temporal", forRows(checkRollback, key.Reversal)},
	{integrity, "import_integrity", "every version that the audit trail records for object.import exists, with the recorded type, data and author", "objects", checkImports},
	{integrity, "search_integrity", "queries find every object under its owner, its type and its active shares, and nowhere else", "objects", checkSearch},
	{integrity, "level_integrity", "the feature level of the cluster equals the format of its data", "compliance", checkLevel},
	{policy, "decision_agreement", "access decisions and lists of visible objects match an independent computation, for a sample", "access", forRows(checkDecision, key.Principal, key.Object, key.Membership, key.Tuple)},
}

// forRows returns a check function that calls look for all rows of some key spaces.
func forRows(look func(c *checkRun, row any), spaces ...key.Space) func(c *checkRun) bool {
	return func(c *checkRun) bool {
		return c.walk(c.v, spaces, func(_ key.Key, _ []byte, row any) { look(c, row) })
	}
}

// walk continues with the rows of some key spaces, and counts them. The position is a key, so it visits the spaces in that order.
func (c *checkRun) walk(v state.View, spaces []key.Space, look func(k key.Key, raw []byte, row any)) (done bool) {
	for _, space := range slices.SortedFunc(slices.Values(spaces), key.CompareSpaces) {
		done := c.walkSpace(v, space, func(k key.Key, raw []byte, row any) {
			c.result.Checked++
			look(k, raw, row)
		})
		if !done {
			return false
		}
	}
	return true
}

func (c *checkRun) inconsistent(f state.Inconsistency) { c.result.violation(f.String()) }

// undecodable counts and reports a row that a walk cannot decode.
func (c *checkRun) undecodable(f state.Inconsistency) {
	c.result.Checked++
	c.inconsistent(f)
}

// checkAllRows checks all tables of all layers.
func checkAllRows(c *checkRun) bool { return c.tables(state.Tables(), func(any) {}) }

// forTable returns a check function that does for one table what checkAllRows does for all, and also calls the layer's verify with each row.
func forTable(space key.Space, verify func(row any) (id urn.ID, problem string)) func(c *checkRun) bool {
	return func(c *checkRun) bool {
		tables := slices.DeleteFunc(state.Tables(), func(t state.AnyTable) bool { return t.Space().ID != space.ID })
		return c.tables(tables, func(row any) {
			if id, problem := verify(row); problem != "" {
				c.violation(id, "%s", problem)
			}
		})
	}
}

// tableSpace is the key space of the rows of a table, or of one of its indexes.
type tableSpace struct {
	table state.AnyTable
	space key.Space
}

// tables continues the check of some tables and their indexes. It goes by key space and not by table, because the position
// is a key, and an index can have a higher space than the next table.
func (c *checkRun) tables(tables []state.AnyTable, look func(row any)) (done bool) {
	var all []tableSpace
	for _, t := range tables {
		for _, space := range append(t.Indexes(), t.Space()) {
			all = append(all, tableSpace{t, space})
		}
	}
	slices.SortStableFunc(all, func(a, b tableSpace) int { return key.CompareSpaces(a.space, b.space) })
	before := c.Budget
	defer func() { c.result.Checked += uint64(before - c.Budget) }() // also if damage interrupts the check
	for _, x := range all {
		if !c.CheckSpace(c.viewOf(x.table.Space()), x.table, x.space, look, c.inconsistent) {
			return false
		}
	}
	return true
}

// viewOf returns the view for reading a key space. Volatile spaces have no history and are read in
// the current state. So are the rows that sealing replaces, and the headers that refer to them.
func (c *checkRun) viewOf(space key.Space) state.View {
	if space.Volatile || (space.Rewrites || space.ID == key.Object.ID) && objects.SealingOf(c.v).On {
		return c.v.Now
	}
	return c.v
}
