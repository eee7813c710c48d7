package audit

import (
	"encoding/hex"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
)

// trail provides the entries that one caller may see, up to the requested revision. Entries
// never change, so they are always read from the newest state.
type trail struct {
	v *op.View
	// size is the last entry, base the last pruned one.
	size, base uint64
	// owned, administered and readable cache access decisions about objects and scopes.
	owned, administered, readable map[urn.ID]bool
	// inside caches whether targets belong to the organization of the call.
	inside map[urn.ID]bool
	// audited caches whether the caller is an auditor of the organization of a target. It is nil until the first use.
	audited map[op.Target]bool
	// auditor is false if the caller is certainly not an auditor of any organization.
	auditor bool
}

func open(v *op.View) *trail {
	t := &trail{v: v, base: base(v.Now).Size, owned: map[urn.ID]bool{}, administered: map[urn.ID]bool{}, readable: map[urn.ID]bool{}, inside: map[urn.ID]bool{}}
	if v.Past() {
		t.size = SizeAt(v.Now, v.Revision())
	} else {
		t.size = head(v.Now).Sequence
	}
	return t
}

// all reports whether the caller may see every entry, or every one of the organization of the call.
func (t *trail) all() bool { return t.v.Caller.Holds(op.ReadAudit) }

// inOrg reports whether an entry is about the organization of the call, its objects or its scopes.
func (t *trail) inOrg(e *chain.Entry) bool {
	named := t.v.OrgID()
	if named == "" {
		return true
	}
	target := t.orgTarget(e)
	if target.ID == "" {
		return named == op.Personal
	}
	if (e.Outcome == chain.Denied || e.Action == "access_check") && !t.all() {
		// Otherwise callers could find out which of the ids that they tried exist.
		return cached(t.readable, target.ID, func(urn.ID) bool { return t.v.Decide("read", op.Read, target).Allowed })
	}
	return cached(t.inside, target.ID, func(urn.ID) bool { return t.v.InOrg(target) })
}

// orgTarget returns the object or scope whose organization an entry belongs to.
func (t *trail) orgTarget(e *chain.Entry) op.Target {
	switch {
	case e.Entity == op.EntityObject && e.TargetID == "" && factOf(e, op.AllData) != "": // the read of a list
		return op.Scope(factOf(e, factOrg))
	case e.Entity == op.EntityObject:
		return op.Object(e.TargetID)
	case e.ScopeID != "":
		return op.Scope(e.ScopeID)
	case e.Entity == EntityJob || aboutSecret(e) || (factOf(e, factOrg) != "" && feature.OrgRecords.Enabled(t.v.Now)):
		return op.Scope(factOf(e, factOrg))
	case urn.IsValid(sharedObject(e), urn.PrefixObject):
		return op.Object(sharedObject(e))
	}
	return op.Scope("")
}

// isAuditor reports whether the caller may be an auditor of an organization.
func (t *trail) isAuditor() bool {
	if t.audited == nil {
		t.audited, t.auditor = map[op.Target]bool{}, org.EverAudited(t.v.Now, t.v.Caller.ID)
	}
	return t.auditor
}

// audits reports whether the caller is an auditor of the organization of a target.
func (t *trail) audits(target op.Target) bool {
	return t.isAuditor() && cached(t.audited, target, func(op.Target) bool { return org.Audits(t.v, tenancy.OrgOfTarget(t.v.Now, target)) })
}

// visible reports whether the caller may see an entry. Auditors of an organization do not see the entries by
// which they could test guesses about secrets.
func (t *trail) visible(e *chain.Entry) bool {
	return t.concerns(e) || t.isAuditor() && !hiddenFromActor(e) && t.audits(t.orgTarget(e))
}

// updateOfUser is the operation by which another principal sets the address or the password of a user.
const updateOfUser = "user.update"

// concerns reports whether the caller may see an entry without being an auditor of an organization.
// Callers see their own actions, actions on their behalf, updates of their account, actions on objects that they own and on their
// shares, and actions in scopes that they administer. Holders of audit.read see all entries.
func (t *trail) concerns(e *chain.Entry) bool {
	c := &t.v.Caller
	switch {
	case !t.inOrg(e):
		return false
	case aboutSecret(e) && t.seesHistory(e):
		return true
	case hiddenFromActor(e):
		return t.all()
	case t.all(), e.ActorID == c.ID, onBehalfOf(e) == c.ID, e.Entity == EntityJob && factOf(e, FactOwner) == c.ID:
		return true
	case e.Operation == updateOfUser && e.TargetID == c.ID && e.Outcome == chain.OK:
		return true
	case e.Entity == op.EntityObject && cached(t.owned, e.TargetID, t.ownsObject):
		return true
	case e.ScopeID != "" && cached(t.administered, e.ScopeID, t.administers):
		return !t.aboutHiddenDraft(e)
	}

	object := sharedObject(e)
	return object != "" && e.Entity != EntityStage && feature.VisibleShares.Enabled(t.v.Now) &&
		cached(t.owned, object, t.ownsObject)
}

// aboutHiddenDraft reports whether an entry is about a draft whose original the caller cannot read.
func (t *trail) aboutHiddenDraft(e *chain.Entry) bool {
	if !e.ScopeID.IsBranch() {
		return false
	}
	original := objects.OriginalOf(t.v.Now, e.TargetID)
	if original == "" {
		return false
	}
	inBranch := *t.v // the rules that are bound to the branch apply
	inBranch.Trace.EnvironmentID = e.ScopeID.WithPrefix(urn.PrefixEnvironment)
	return !inBranch.Decide("read", op.Read, op.Object(original)).Allowed
}

// onBehalfOf returns the user who was impersonated for an action, if any.
func onBehalfOf(e *chain.Entry) urn.ID { return factOf(e, op.FactOnBehalfOf) }

// factOf returns an ID in the metadata of an entry, if any.
func factOf(e *chain.Entry, name string) urn.ID {
	return urn.ID(strings.Trim(string(canon.Peek(e.Metadata, name)), `"`)) // an id contains no escaped characters
}

// ownsObject reports whether the caller owns an object. That includes the files of a deleted one.
func (t *trail) ownsObject(id urn.ID) bool {
	if !urn.IsValid(id, urn.PrefixObject) {
		return false
	}
	d := t.v.Decide("read", op.Own, op.Object(id))
	if d.Allowed || d.DeniedBy != "" {
		return d.Allowed
	}
	parent := objects.Granting(t.v.Now, id)
	return parent != id && t.ownsObject(parent)
}

func (t *trail) administers(id urn.ID) bool {
	return t.v.Decide("read", op.Admin, op.Scope(id)).Allowed
}

func cached[K comparable](known map[K]bool, id K, find func(K) bool) bool {
	answer, ok := known[id]
	if !ok {
		answer = find(id)
		known[id] = answer
	}
	return answer
}

// read returns an entry if the caller may see it, and records the access before the
// response.
func (t *trail) read(sequence uint64, operation string) (*row, *chain.Entry, error) {
	if sequence <= t.base || sequence > t.size {
		return nil, nil, op.NotFound()
	}
	r := load(t.v.Now, sequence)
	e := parse(r)
	if !t.visible(e) && !t.hasVisibleRead(e) {
		return nil, nil, op.DeniedAsNotFound("read", op.Target{Entity: EntityAudit, ID: urn.ID(strconv.FormatUint(sequence, 10))}, op.Decision{}) // the id in the record shows which entry was requested
	}
	t.recordRead(operation, fault.Member{Name: "sequence", Value: sequence})
	return r, e, nil
}

// hasVisibleRead reports whether the body of an entry has a read that the caller may see.
func (t *trail) hasVisibleRead(e *chain.Entry) bool {
	seen, _ := t.visibleReads(e.Sequence)
	return len(seen.Reads) > 0
}

// recordRead records an access to the trail. The response waits for it.
func (t *trail) recordRead(operation string, facts ...fault.Member) {
	t.v.AuditRead(op.Record{
		Action: "read", Operation: operation, Entity: EntityAudit, TargetType: EntityAudit, TargetID: EntityAudit, Metadata: facts,
	})
}

// newEntry returns the representation of an entry. It contains the opening, which allows
// guesses about a state to be tested, only if the caller may read the target now.
func (t *trail) newEntry(r *row, e *chain.Entry) Entry {
	out := shown(r, e)
	if len(r.Opening) > 0 && t.mayOpen(e) {
		out.Opening = hex.EncodeToString(r.Opening)
	}
	return out
}

func (t *trail) mayOpen(e *chain.Entry) bool {
	switch {
	case t.all():
		return true
	case e.Entity == op.EntityObject && urn.IsValid(e.TargetID, urn.PrefixObject):
		return cached(t.readable, e.TargetID, func(id urn.ID) bool { return t.v.Decide("read", op.Read, op.Object(id)).Allowed })
	case t.isAuditor() && !t.concerns(e) && !t.hasVisibleRead(e):
		return false
	case e.ScopeID != "":
		return cached(t.readable, e.ScopeID, func(id urn.ID) bool { return t.v.Decide("read", op.Read, op.Scope(id)).Allowed })
	}
	return true
}

func shown(r *row, e *chain.Entry) Entry {
	return Entry{Entry: *e, Hash: chain.Hex(chain.Hash(r.Entry)), Compacted: r.Compacted > 0}
}
