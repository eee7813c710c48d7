package live

import (
	"slices"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

// batchEntries is the number of audit entries in a Batch.
const batchEntries = 500

// maxOpenedBytes is the content after which a Batch opens no further object, since all streams wait for it. The streams
// that a further object may concern then read it in their tenants' turns.
const maxOpenedBytes = 4 << 20

// Batch has the changes of some consecutive audit entries. All streams of a node can share one, so that the entries and
// their objects are read once. It is valid as long as its view, and not safe for concurrent use.
type Batch struct {
	// Next is its last entry. More reports that the view has later ones.
	Next audit.Position
	More bool
	// gap reports that some entries are not available.
	gap bool

	v       *op.View
	changes []*change
	// opened is the size of the content that its objects have opened.
	opened int
}

// change is an audit entry, or one of the changes that it lists.
type change struct {
	*events.Event
	// objects are those whose content, properties or access it can have changed.
	objects []*changedObject
	// subjects are the principals, scopes and types whose access it can have changed.
	subjects tokens
	// unversioned reports that the state before the change does not show the access that callers had until then.
	unversioned bool
}

// ReadBatch returns the changes after a position. The view must be of the newest state, and needs no caller.
func ReadBatch(v *op.View, after audit.Position) *Batch {
	span := audit.After(v.Now, after, batchEntries)
	b := &Batch{v: v, Next: span.Next, More: span.Next.Sequence < audit.Size(v.Now), gap: span.Gap != ""}

	for _, entry := range span.Entries {
		all := events.All(v.Now, entry)
		if len(all) == 0 && !onlyUses(entry) && !slices.Contains(withoutAccess, entry.Entity) {
			all = []*events.Event{events.WithoutType(entry)}
		}

		for _, e := range all {
			c := &change{Event: e}
			b.describe(c)
			c.subjects = c.subjects.sorted()
			b.changes = append(b.changes, c)
		}
	}

	return b
}

// after returns the changes after an entry.
func (b *Batch) after(p audit.Position) []*change {
	first, _ := slices.BinarySearchFunc(b.changes, p.Sequence, func(c *change, sequence uint64) int {
		if c.Sequence <= sequence {
			return -1
		}

		return 1
	})

	return b.changes[first:]
}

// skip advances a position to the end of the batch, unless a later change concerns its stream.
func (b *Batch) skip(p *audit.Position, concerns func(c *change) bool) bool {
	if b.gap || p.Incarnation != b.Next.Incarnation || slices.ContainsFunc(b.after(*p), concerns) {
		return false
	}

	p.Sequence = max(p.Sequence, b.Next.Sequence)

	return true
}

// describe sets the objects and the subjects of a change.
func (b *Batch) describe(c *change) {
	v := b.v.Now
	entry := c.Entry
	if onlyUses(entry) || slices.Contains(withoutAccess, entry.Entity) {
		return
	}

	if entry.Operation == "offer.decline" { // it can also block the giver, without an entry of its own
		c.subjects.add(entry.ActorID)
	}

	switch entry.Entity {
	case op.EntityObject, flow.EntityStage:
		b.addObject(c, c.TargetID)
	case tenancy.EntityProjection:
		b.addObject(c, state.OrZero(tenancy.FindProjection(v, c.TargetID)).ObjectID)
	case tuple.Entity:
		t := state.OrZero(tuple.Find(v, c.TargetID))
		b.addObject(c, t.ObjectID)
		c.subjects.add(t.SubjectID)
	case consent.Entity:
		b.addObject(c, urn.ID(c.Fact(audit.FactObject)))
		c.subjects.add(urn.ID(c.Fact("receiver_id")))
	case tenancy.EntityMembership:
		b.describeMembership(c)
	case relation.EntityRelationship:
		c.subjects.add(state.OrZero(relation.Find(v, c.TargetID)).ChildID)
	case op.EntityPrincipal:
		c.subjects.add(c.TargetID)
	case op.EntityScope:
		c.addScope(c.TargetID)
		c.unversioned = state.OrZero(tenancy.Find(v, c.TargetID)).IsIncoming() // by its lease and its key
		for scope := range tenancy.ReroutedScopes(v, c.TargetID, entry.Action) {
			c.addScope(scope)
		}
	case rules.Entity, rules.EntityBinding:
		b.describeRule(c)
	case contract.Entity, grants.EntityBuild:
		c.addType(state.OrZero(contract.Find(v, c.TargetID)).Type)
	case "environment":
		c.addScope(c.TargetID)
	default:
		c.addScope(entry.ScopeID)
	}
}

func (b *Batch) describeMembership(c *change) {
	c.subjects.add(state.OrZero(tenancy.FindMembership(b.v.Now, c.TargetID)).PrincipalID)

	// An expiry takes effect shortly before its entry.
	b.v.AtRevision(c.Revision-1, func(past state.View) {
		m, ok := tenancy.FindMembership(past, c.TargetID)
		c.unversioned = ok && m.Status == tenancy.StatusActive && !m.Live(c.Time)
	})
}

// describeRule adds the targets of a rule or a binding.
func (b *Batch) describeRule(c *change) {
	bindings := rules.BindingsAbout(b.v.Now, c.TargetID)
	if len(bindings) > batchEntries {
		c.subjects = append(c.subjects, everyone)
		return
	}

	for _, binding := range bindings {
		switch binding.TargetType {
		case rules.TargetObject:
			b.addObject(c, urn.ID(binding.TargetID))
		case rules.TargetObjectType:
			c.addType(binding.TargetID)
		case rules.TargetPrincipal:
			c.subjects.add(urn.ID(binding.TargetID))
		default:
			c.addScope(urn.ID(binding.TargetID))
		}
	}
}

// addObject adds an object, and the one whose representation it is a part of: the parent of a file, or the original of
// a draft.
func (b *Batch) addObject(c *change, id urn.ID) {
	if h, ok := objects.Find(b.v.Now, id); ok && h.ID == id {
		c.objects = append(c.objects, newChangedObject(b, c.Revision, h))
		b.addObject(c, h.ParentID)
		b.addObject(c, h.OriginalID)
	}
}

// addScope adds a scope to the subjects. Without one, the change is about the whole cluster.
func (c *change) addScope(id urn.ID) {
	if id == "" {
		c.subjects = append(c.subjects, everyone)
		return
	}

	c.subjects = append(c.subjects, tokenOf(id), anyScope)
}

func (c *change) addType(name string) { c.subjects = append(c.subjects, typeToken(name), anyType) }

// withoutAccess are the entities on which no list of objects depends. A change of any other one counts as a change of
// access.
var withoutAccess = slices.Concat(withoutCredentials, []string{
	"credential", "identifier", "impersonation", "invitation", "join_token", "limit", "node", "plugin", "session",
})

// withoutCredentials are the ones on which the right to keep a stream open does not depend either.
var withoutCredentials = []string{
	"audit", "auditor", "channel", "connector_identity", "deadline", "deployment", "event", "hold", "inbox_source",
	"invoice", "job", "listing", "listing_installer", "listing_version", "mail", "mail_template", "notification",
	"notification_preferences", "notification_rule", "object_type", "operation", "outbox", "pipeline", "plan", "queue",
	"quota", "registry", "registry_entry", "registry_kind", "retention", "schedule", "secret", "secret_policy",
	"secret_ref", "setting", "share", "statement", "subscription", "target", "trace_batch", "unique_constraint", "upload",
	"usage", "webhook", "webhook_report", "witness", "witnessed_log",
}

// onlyUses reports whether an entry records a denial, a read, or another use of a record that changes no access.
func onlyUses(entry *chain.Entry) bool {
	switch entry.Action {
	case "read", "list", "access_check", "export", "backup", "file_link", "login":
		return true
	}

	return entry.Outcome != chain.OK
}

// KeepsStreams reports whether the entries after a position, up to the newest, cannot have ended the right of any
// caller to keep a feed open.
func KeepsStreams(v state.View, after audit.Position) bool {
	span := audit.After(v, after, batchEntries)
	if span.Gap != "" || span.Next.Sequence < audit.Size(v) {
		return false
	}

	return !slices.ContainsFunc(span.Entries, func(entry *chain.Entry) bool {
		switch entry.Entity {
		case op.EntityObject, flow.EntityStage, tenancy.EntityProjection:
			return false
		}

		return !onlyUses(entry) && !slices.Contains(withoutCredentials, entry.Entity)
	})
}
