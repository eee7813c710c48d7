package events

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/connector/marketplace"
	"github.com/weir-store/weir/core/deployments"
	"github.com/weir-store/weir/core/environments"
	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/record"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/leak"
	"github.com/weir-store/weir/core/secrets/rotation"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/billing"
)

// source is an entity whose audit entries are events of the types <entity>.<word>.
type source struct {
	entity string
	// noun begins the descriptions of the types.
	noun string
	// get is the operation that shows the entity, if there is one.
	get   string
	words string
}

// sources lists the event types of the entities that are not kinds of core/record. A new action goes into verbs or Silent.
var sources = []source{
	{"auditor", "An auditor of an organization", "", "created revoked restored"},
	{"channel", "The list of channels of a scope", "channel.get", "updated restored"},
	{"cluster", "The cluster", "", "updated restored"},
	{"connector", "A connector", "connector.get", "created updated lifecycle_changed approved rejected suspended resumed revoked expired hidden repinned retried restored"},
	{"connector_policy", "The connector policy of an organization", "connector.policy", "updated restored"},
	{"contract", "A contract", "", "created updated archived restored"},
	{"credential", "An API key", "key.get", "created updated revoked archived restored"},
	{deployments.Entity, "A deployment", "deployment.get", "created approved rejected started deployed failed cancelled"},
	{"erasure", "An erasure", "erasure.get", "created cancelled erased confirmed failed"},
	{"hold", "A legal hold", "", "created updated"},
	{"identifier", "An identifier of a user", "", "created updated revoked restored"},
	{"impersonation", "An impersonation", "impersonation.get", "started stopped restored"},
	{"invitation", "An invitation", "invitation.get", "created accepted declined revoked expired restored"},
	{billing.EntityInvoice, "An invoice", "", "finalized"},
	{"job", "A job", "job.get", "created completed dead cancelled"},
	{"join_token", "A join token", "", "created updated revoked restored"},
	{"limit", "A rate limit", "", "updated restored"},
	{marketplace.Entity, "A listing", "listing.get", "created updated published yanked archived"},
	{"mail_template", "An e-mail template", "", "created updated deleted restored"},
	{"membership", "A membership", "membership.get", "created updated revoked transferred restored"},
	{"mfa_policy", "A policy for multi-factor authentication", "", "updated"},
	{"node", "A member of the cluster", "", "created updated revoked"},
	{"notification_preferences", "The set of notification preferences of a principal", "", "updated restored"},
	{"object", "An object", "object.get", "created updated deleted purged transferred promoted restored " + stageChanged},
	{"object_type", "An object type", "object_type.get", "updated restored"},
	{"oidc_provider", "An identity provider", "", "created updated revoked restored"},
	{billing.EntityPlan, "A plan", "", "created updated restored"},
	{integrations.Entity, "A plugin", "plugin.get", "created updated upgraded activated suspended uninstalled restored"},
	{"principal", "A principal", "principal.get", "created updated lifecycle_changed unlocked restored"},
	{"principal_relationship", "A relationship between principals", "relationship.get", "created updated revoked restored"},
	{"projection", "A share of an object into a scope", "", "created revoked restored"},
	{"queue", "A queue of jobs", "queue.get", "updated paused resumed restored"},
	{"quota", "The quota of an organization", "quota.get", "updated warning reached restored"},
	{"read_policy", "A read audit policy", "", "updated restored"},
	{"registry", "The registry", "", "lifecycle_changed restored"},
	{"registry_entry", "A registry entry", "registry.get", "created updated lifecycle_changed unregistered restored"},
	{"registry_kind", "A kind of registry entries", "", "created"},
	{"role", "A role", "role.get", "created updated lifecycle_changed restored"},
	{"rule", "A rule", "rule.get", "created updated lifecycle_changed restored"},
	{"rule_binding", "A binding of a rule", "", "created updated restored"},
	{"scope", "A scope or an organization", "scope.get", "created updated lifecycle_changed archived restored"},
	{"secret", "A secret", "secret.get", "created updated archived rotation_due rotation_failed compromised leak_detected restored"},
	{"secret_policy", "The policy of a classification of secrets", "secret.class_policy", "updated restored"},
	{"secret_ref", "A reference to a secret", "", "created updated revoked restored"},
	{"session", "A session", "", "created updated revoked restored"},
	{"setting", "A setting of a scope", "", "updated deleted restored"},
	{"share", "A share link", "share.get", "created used revoked restored"},
	{billing.EntitySubscription, "The subscription of an organization", "", "updated restored"},
	{"tuple", "A relation tuple", "", "created updated deleted restored"},
	{"tuple_rules", "The set of tuple rules of a type", "tuple_rule.get", "updated restored"},
	{unique.Entity, "A unique constraint", "", "created activated failed updated deleted restored"},
	{"witness", "A witness of the audit trail", "", "created updated revoked restored"},
	{"witnessed_log", "A witnessed log", "", "created updated revoked restored"},
}

// lifecycleChanged is the word of the events that have data.lifecycle.
const lifecycleChanged = "lifecycle_changed"

// actionLeaseLost hides the imports in the incoming scope of a connector.
const actionLeaseLost = "connector_lease_lost"

// verbs lists the actions of audit entries that give each word.
var verbs = map[string][]string{
	"accepted":        {"invitation_accept"},
	"activated":       {unique.ActionActivate},
	"approved":        {"approve", deployments.ActionCheck},
	"archived":        {"archive", "scope_dissolve", secrets.ActionRevoke},
	"cancelled":       {"job_cancel", "erasure_cancel", deployments.ActionCancel},
	"completed":       {"job_complete"},
	"compromised":     {secrets.ActionCompromise},
	"confirmed":       {"erasure_keys"},
	"created":         {"create", "register", "projection", "scope_create", environments.ActionCreate, "invitation_create", "share_create", "tuple_create", "connector_invite", "connector_accept", secrets.ActionCreate, secrets.ActionGrant, deployments.ActionDeploy, deployments.ActionRollback},
	"dead":            {"job_die"},
	"declined":        {"invitation_decline"},
	"deleted":         {"delete", "tuple_delete"},
	"delivery_dead":   {"delivery_die"},
	"deployed":        {deployments.ActionComplete},
	"disabled":        {"disable"},
	"discarded":       {environments.ActionDiscard},
	"erased":          {"erasure_records"},
	"expired":         {"invitation_expire", "expire"},
	"failed":          {unique.ActionFail, "erasure_fail", deployments.ActionFail},
	"finalized":       {billing.ActionFinalize},
	"finished":        {"finish"},
	"hidden":          {"hide"},
	"leak_detected":   {leak.Action},
	lifecycleChanged:  {"lifecycle_change", "connector_notice", actionLeaseLost, "connector_lease_regained"},
	"paused":          {"pause"},
	"postponed":       {"postpone"},
	"promoted":        {objects.ActionPromote},
	"published":       {marketplace.ActionPublish},
	"purged":          {objects.ActionPurge},
	"reached":         {billing.ActionReach},
	"rejected":        {"reject", deployments.ActionCheck},
	"repinned":        {"repin"},
	"restored":        {"rollback", "restore"},
	"resumed":         {"resume"},
	"retried":         {"retry"},
	"revoked":         {"revoke", "invitation_revoke", "share_revoke", secrets.ActionRevoke},
	"rotation_due":    {rotation.ActionDue},
	"rotation_failed": {rotation.ActionFail},
	"skipped":         {"skip"},
	stageChanged:      {flow.ActionMove, "rollback"},
	"started":         {"admin.impersonation.started", deployments.ActionStart},
	"stopped":         {"admin.impersonation.stopped"},
	"suspended":       {"suspend"},
	"test":            {"test"},
	"transferred":     {"ownership_transfer"},
	"uninstalled":     {integrations.ActionUninstall},
	"unlocked":        {"unlock"},
	"unregistered":    {"unregister"},
	"updated": {
		"update", "scope_modify", tenancy.ActionRoutingAllowed, tenancy.ActionRoutingEnded,
		environments.ActionSuspend, environments.ActionResume, environments.ActionComplete,
		environments.ActionSnapshot, "rotate_secret", "connector_pair", secrets.ActionRotate, secrets.ActionTransfer,
		secrets.ActionDestroy, secrets.ActionPolicy, rotation.ActionStart,
	},
	"upgraded": {integrations.ActionUpgrade},
	"used":     {"share_use"},
	"warning":  {billing.ActionWarn},
	"yanked":   {marketplace.ActionYank},
}

// changes lists the actions that create, update or end a record.
var changes = []string{"membership_change", "rule_change", "audit_hold"}

// Silent reports whether an audit entry deliberately has no event.
func Silent(entry *chain.Entry) bool {
	switch entry.Entity {
	case "audit", "trace_batch", "mail", "outbox", "deadline", "retention", "webhook_report": // bookkeeping of the cluster
		return true
	case audit.EntityStatement, "connector_identity": // messages to partners; All returns the changes that they list
		return true
	case billing.EntityUsage: // applications send these at a high rate, and know them
		return true
	case marketplace.EntityVersion, marketplace.EntityInstaller: // the listing has the event of a version, and installers stay unknown
		return true
	case "upload": // it is known only to its creator until its file has an event
		return true
	case "notification": // rules would otherwise match their own results
		return true
	case audit.EntityJob: // All returns the changes that the body lists
		return entry.AfterDigest != "" || entry.Outcome != chain.OK
	case deployments.Entity: // the rollback that has undone a deployment has the event
		return entry.Outcome != chain.OK || entry.Action == "read" || entry.Action == deployments.ActionRollback && entry.BeforeDigest != ""
	case "operation": // an attempt that has no target
		return true
	}
	switch entry.Action {
	case "read", "list", "access_check", "export", "backup", "file_link", leak.ActionDismiss: // nothing changed
		return true
	case "erasure_wait", "erasure_archive", "erasure_objects", "erasure_batch": // the status is still running
		return true
	case "login", "refresh", "notify", "replay", "cancel_replay", "redeliver", integrations.ActionRun, integrations.ActionRetry, secrets.ActionResolve, secrets.ActionRead: // a record was only used
		return true
	}
	return entry.Outcome != chain.OK
}

// sourceOf returns the source of an entity, or the zero source.
func sourceOf(entity string) source {
	if i := slices.IndexFunc(sources, func(s source) bool { return s.entity == entity }); i >= 0 {
		return sources[i]
	}
	if k, ok := record.KindOf(entity); ok {
		return sourceOfKind(k)
	}
	return source{}
}

func sourceOfKind(k *record.Info) source {
	article := "A "
	if strings.IndexAny(k.Noun, "aeio") == 0 {
		article = "An "
	}
	return source{k.Entity, article + k.Noun, k.Set.Noun + ".get", k.Events}
}

// typeOf returns the event type of an entry, or "" if it has none.
func typeOf(entry *chain.Entry) string {
	switch {
	case Silent(entry):
		return ""
	case entry.Entity == flow.EntityStage:
		return op.EntityObject + "." + stageChanged
	case entry.Entity == Entity && entry.Action == actionEmit:
		return custom + "." + fact(entry, factName)
	case entry.Entity == Entity && entry.Action == ActionReceive:
		return inbound + "." + fact(entry, factName)
	}
	action := plainAction(entry)
	for word := range strings.FieldsSeq(sourceOf(entry.Entity).words) {
		if slices.Contains(verbs[word], action) {
			return entry.Entity + "." + word
		}
	}
	return ""
}

// plainAction returns the action of an entry, or its effect on the target if the action alone is ambiguous.
func plainAction(entry *chain.Entry) string {
	switch {
	case changesLogin(entry):
		return "update"
	case entry.Action == deployments.ActionCheck && fact(entry, deployments.FactRejected) == "true":
		return "reject"
	case !slices.Contains(changes, entry.Action):
		return entry.Action
	case entry.BeforeDigest == "" || entry.Entity == relation.EntityRelationship: // only additions to a group have this action
		return "create"
	}
	if reason := fact(entry, "end_reason"); reason != "" && reason != tenancy.EndRoleChange {
		return "revoke"
	}
	return "update"
}

// changesLogin reports whether an entry is about the password, factors, sessions or linked accounts of a principal.
// Such entries name the principal, but do not change its row.
func changesLogin(entry *chain.Entry) bool {
	return entry.Entity == op.EntityPrincipal && entry.AfterDigest == "" && entry.Action != "unlock"
}

// actionsOf returns all actions whose entries can have the type <entity>.<word>; nil if any can.
func actionsOf(entity, word string) []string {
	switch {
	case entity == custom:
		return []string{actionEmit}
	case entity == inbound:
		return []string{ActionReceive}
	case word == wildcard || entity == op.EntityPrincipal:
		return nil
	}
	return slices.Concat(verbs[word], changes)
}
