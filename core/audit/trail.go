package audit

import (
	"encoding/hex"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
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
	org := t.v.OrgID()
	if org == "" {
		return true
	}
	target := op.Scope(e.ScopeID)
	switch {
	case e.Entity == op.EntityObject:
		target = op.Object(e.TargetID)
	case e.ScopeID == "" && (e.Entity == EntityJob || aboutSecret(e)):
		target = op.Scope(factOf(e, factOrg))
	case e.ScopeID == "" && urn.IsValid(sharedObject(e), urn.PrefixObject):
		target = op.Object(sharedObject(e))
	}
	if target.ID == "" {
		return org == op.Personal
	}
	if (e.Outcome == chain.Denied || e.Action == "access_check") && !t.all() {
		// Otherwise callers could find out which of the ids that they tried exist.
		return cached(t.readable, target.ID, func(urn.ID) bool { return t.v.Decide("read", op.Read, target).Allowed })
	}
	return cached(t.inside, target.ID, func(urn.ID) bool { return t.v.InOrg(target) })
}

// visible reports whether the caller may see an entry. Callers see their own actions,
// actions on their behalf, actions on objects that they own and on their shares, and actions
// in scopes that they administer. Auditors see all entries.
func (t *trail) visible(e *chain.Entry) bool {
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
	case e.Entity == op.EntityObject && cached(t.owned, e.TargetID, t.ownsObject):
		return true
	case e.ScopeID != "" && cached(t.administered, e.ScopeID, t.administers):
		return true
	}
	object := sharedObject(e)
	return object != "" && system.LevelOf(t.v.Now) >= sinceSharing && cached(t.owned, object, t.ownsObject)
}

// onBehalfOf returns the user who was impersonated for an action, if any.
func onBehalfOf(e *chain.Entry) urn.ID { return factOf(e, op.FactOnBehalfOf) }

// factOf returns an ID in the metadata of an entry, if any.
func factOf(e *chain.Entry, name string) urn.ID {
	return urn.ID(strings.Trim(string(canon.Peek(e.Metadata, name)), `"`)) // an id contains no escaped characters
}

func (t *trail) ownsObject(id urn.ID) bool {
	return urn.IsValid(id, urn.PrefixObject) && t.v.Decide("read", op.Own, op.Object(id)).Allowed
}

func (t *trail) administers(id urn.ID) bool {
	return t.v.Decide("read", op.Admin, op.Scope(id)).Allowed
}

func cached(known map[urn.ID]bool, id urn.ID, find func(urn.ID) bool) bool {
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
	case e.ScopeID != "":
		return cached(t.readable, e.ScopeID, func(id urn.ID) bool { return t.v.Decide("read", op.Read, op.Scope(id)).Allowed })
	}
	return true
}

func shown(r *row, e *chain.Entry) Entry {
	return Entry{Entry: *e, Hash: chain.Hex(chain.Hash(r.Entry)), Compacted: r.Compacted > 0}
}
