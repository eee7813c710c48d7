package events

import (
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/objects/references"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// A grant has no record with events of its own, as a share has. The write that starts or ends it stands for them, so
// that event belongs to the readers and the scopes of both sides.

// SharedType returns the type of the object that Shared names; empty for an event about another entity.
func (e *Event) SharedType(v state.View) string {
	if e.Entry.Entity != op.EntityObject {
		return ""
	}

	if e.TargetType != objects.FileType {
		return e.TargetType
	}

	return state.OrZero(objects.Find(v, e.Shared())).Type
}

// dependsOnData reports whether an event is about an object of a type with a grant or an inherit, or about its file.
func dependsOnData(v *op.View, e *Event) bool {
	return e.Entry.Entity == op.EntityObject && grants.Applies(v.Now, e.SharedType(v.Now), "")
}

// sides returns the revisions whose access counts for such an event. The one before it is left out if an earlier
// change in the same batch can have ended the access.
func sides(v *op.View, e *Event) []uint64 {
	isUpdate := e.Entry.Action == "update"
	if e.Entry.Action == "create" || (isUpdate && (e.Shared() != e.TargetID || followsInBatch(v, e))) {
		return []uint64{e.Revision}
	}

	return []uint64{e.Revision, e.Revision - 1}
}

// followsInBatch reports whether the object of an event got another version earlier in the same revision.
func followsInBatch(v *op.View, e *Event) (follows bool) {
	before, err := strconv.ParseUint(e.Fact(factEarlierVersion), 10, 64)
	if err != nil {
		return false
	}

	v.AtRevision(e.Revision-1, func(past state.View) {
		follows = state.OrZero(objects.Find(past, e.TargetID)).Version != before
	})

	return follows
}

// onEitherSide reports whether a condition holds in one of the states that sides returns.
func onEitherSide(v *op.View, e *Event, holds func(past state.View) bool) bool {
	return slices.ContainsFunc(sides(v, e), func(revision uint64) (ok bool) {
		v.AtRevision(revision, func(past state.View) { ok = holds(past) })

		return ok
	})
}

// readByData is access.ReadBefore for an event that depends on data.
func readByData(v *op.View, e *Event) bool {
	revisions := sides(v, e)

	// Streams mostly ask about the newest version, for which the caller has just been refused.
	h := state.OrZero(objects.Find(v.Now, e.Shared()))
	isNewest := h.ID == e.TargetID && e.Fact(factVersion) == strconv.FormatUint(h.Version, 10)
	if isNewest && h.Lifecycle == objects.Active {
		revisions = revisions[1:]
	}

	couldRead := func(revision uint64) bool { return access.ReadBefore(v, e.TargetID, revision, e.Time) }
	if slices.ContainsFunc(revisions, couldRead) {
		return true
	}

	// The root of a cascade can have ended the inherited access.
	root, ok := cascadeRoot(v, e)

	return ok && targetAt(v, e, root.Revision-1) == targetAt(v, e, e.Revision-1) &&
		access.InheritedBefore(v, e.TargetID, root.Revision-1, e.Time)
}

// cascadeRoot returns the audit entry of the deletion whose cascade has deleted an inheriting object in an event.
func cascadeRoot(v *op.View, e *Event) (*chain.Entry, bool) {
	if e.Entry.Action != "delete" || !references.IsCascaded(e.Entry) || !isInheriting(v, e) {
		return nil, false
	}

	return new(audit.Finder).Find(v.Now, e.Entry.ParentTraceID)
}

// grantedTo reports whether a grant gave the object of an event to a scope at that time.
func grantedTo(v *op.View, e *Event, scope urn.ID) bool {
	return grants.HasNamed(v.Now, e.SharedType(v.Now), scope) &&
		onEitherSide(v, e, func(past state.View) bool { return grants.Gives(past, e.Shared(), scope) })
}

// seesGrant is seesProjection for a grant to a scope. A view without a caller sees all.
func seesGrant(v *op.View, e *Event, scope urn.ID) bool {
	if v.Caller.ID == "" || v.Caller.Holds(op.ReadAudit) {
		return true
	}

	return succeeds(v, tenancy.IsProjected, tenancy.ShareInput{ID: scope, ObjectID: e.Shared()})
}

// changesReading reports whether the caller could read a record on only one side of an event.
func changesReading(v *op.View, e *Event, target op.Target) bool {
	before, after := around(v, e, func(past state.View) bool {
		return v.DecideAt(past, e.Time, "read", op.Read, target).Allowed
	})

	return before != after
}

// suspendsGrant reports whether an event has ended the caller's access to an object without a change of its data, as
// the acceptance by a new owner does. The caller does not see such an event.
func suspendsGrant(v *op.View, e *Event) bool {
	isWrite := slices.Contains([]string{"create", "update", "delete"}, e.Entry.Action)

	return !isWrite && dependsOnData(v, e) && changesReading(v, e, e.target())
}

// answerOf returns an event without a type for the answer to the offer of a grant, which has only an access notice.
func answerOf(entry *chain.Entry) []*Event {
	if entry.Entity != consent.Entity || fact(entry, factReceiver) == "" {
		return nil
	}

	e, ok := newEvent(entry, "")
	if !ok {
		return nil
	}

	return []*Event{e}
}

// changesDeclarations reports whether an event about a contract has added, changed or removed a grant or an inherit.
func changesDeclarations(v *op.View, e *Event) bool {
	version := func(revision uint64) (last uint64) {
		v.AtRevision(revision, func(past state.View) {
			for p := range grants.Policies(past, "") {
				if p.ContractID == e.TargetID {
					last = p.Version
				}
			}
		})

		return last
	}

	return version(e.Revision-1) != version(e.Revision)
}
