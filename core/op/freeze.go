package op

import (
	"cmp"
	"reflect"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// This file is the stage of the pipeline that keeps a frozen organization unchanged. It judges a command by its audit
// records, which each change must have, so a new command is refused without code of its own. It also looks at the
// record that the input names, which covers changes without history and lets a probe predict the outcome.
//
// The handler runs first, because many handlers check access themselves and their denial must take precedence. A place
// is the scope or the object through which a record belongs to an organization.

// freezeState is the state of the stage for the running operation.
type freezeState struct {
	// applies is false for an exempt call, and below feature.FreezeStage.
	applies bool
	// named is set if the input names a record of a frozen organization, so the call cannot succeed.
	named bool
}

var orgFrozen = fault.Reason("org-frozen", "the organization is frozen, so this cannot be changed until it is "+
	"active again; ask one of its owners to unfreeze it")

// FrozenError returns the fault of the stage.
func FrozenError() *fault.Fault {
	return fault.New(fault.ScopeFrozen, "%s", orgFrozen).With("status", "frozen")
}

// laterFaults are about the change that a call asks for. The state of the organization takes precedence over them.
var laterFaults = []fault.Code{
	fault.VersionConflict, fault.AlreadyExists, fault.OrgSlugConflict, fault.DuplicateMembership, fault.DuplicateTuple,
	fault.RoleHierarchy, fault.SoleOwner, fault.PrincipalInactive, fault.InvalidIDType, fault.OrgMismatch,
	fault.LimitExceeded, fault.QuotaExceeded, fault.FlowBlocked, fault.PreconditionFailed,
}

// LeavesFreezeToStage reports whether v belongs to a command that the stage checks after its handler. Otherwise, code
// that refuses changes must look at the freeze itself: at earlier levels, and before the log.
func LeavesFreezeToStage(v state.View) bool {
	return state.InCommand(v) && feature.FreezeStage.Enabled(v)
}

// executeUnlessFrozen runs a command, and refuses it if it changes a frozen organization.
func executeUnlessFrozen(o *Operation, tx *Tx, in any) (any, error) {
	outer := tx.freeze
	defer func() { tx.freeze = outer }()

	tx.freeze = freezeState{applies: !tx.isExempt(o, in)}
	if !tx.freeze.applies {
		return execute(o, tx, in)
	}

	place := tx.placeOfInput(o, in)
	tx.freeze.named = tx.isFrozen(place)
	records := len(tx.records)
	written := tx.KeysWritten()

	out, err := execute(o, tx, in)
	if tx.freeze.named && tx.replacesOutcome(place, err, tx.KeysWritten() > written) {
		return nil, FrozenError()
	}

	if err != nil {
		return nil, err
	}

	return out, tx.checkRecords(records).ErrorOrNil()
}

// runUnlessFrozen applies the stage, and the one for agents, to a part of a handler that can be undone by itself.
func (tx *Tx) runUnlessFrozen(part func() error) error {
	records := len(tx.records)
	if err := part(); err != nil {
		return err
	}

	if f := tx.checkRecords(records); f != nil {
		return f
	}

	return tx.checkAgentRecords(records)
}

func (tx *Tx) isExempt(o *Operation, in any) bool {
	return !feature.FreezeStage.Enabled(tx) || tx.Caller.ID == System || o.Frozen.covers(tx, in)
}

// replacesOutcome reports whether scope-frozen replaces the outcome of a handler whose input names a frozen place.
// Unless the handler has accepted a change, only a caller that can see the place learns of the freeze.
func (tx *Tx) replacesOutcome(place Target, err error, wrote bool) bool {
	if err == nil && wrote {
		return true
	}

	if f, isFault := fault.Of(err); err != nil && (!isFault || !slices.Contains(laterFaults, f.Code)) {
		return false
	}

	return tx.Decide("read", Read, place).Visible
}

// CheckFreeze returns the fault with which the stage would refuse a change in a place. It is for a command that leaves
// out the records of frozen organizations, so that these do not block its work for others.
func (tx *Tx) CheckFreeze(place Target) *fault.Fault {
	if tx.freeze.applies && tx.isFrozen(place) {
		return FrozenError()
	}

	return nil
}

// CheckRevert returns a fault if Entity.Revert has just made a change that the organization of the entity does not
// allow, because it is frozen or limits agents. before is the state that it has replaced.
func (tx *Tx) CheckRevert(e *Entity, id urn.ID, before *EntityState) *fault.Fault {
	if f := tx.checkAgentChange(e, id); f != nil {
		return f
	}

	if !tx.isEntityFrozen(e, id) || tx.allowsChange(e, id, before) {
		return nil
	}

	f := FrozenError()
	f.Code = cmp.Or(tx.Catalog.freezingOf(e.Name).Code, f.Code)
	return f
}

// IsRevertible predicts for a probe whether CheckRevert would pass the rollback of an entity to a revision. For the
// revision 0, it reports whether the entity could be ended.
func (tx *Tx) IsRevertible(e *Entity, id urn.ID, revision uint64) bool {
	if !tx.isEntityFrozen(e, id) {
		return true
	}

	after := EntityState{Ended: true}
	if revision != 0 {
		if was, existed := e.Load(tx.Past(revision), id); existed {
			after = was
		}
	}

	before, _ := e.Load(tx, id)
	allows := tx.Catalog.freezingOf(e.Name).Allows
	return allows != nil && allows(tx, &before, &after)
}

func (tx *Tx) isEntityFrozen(e *Entity, id urn.ID) bool {
	return feature.FreezeStage.Enabled(tx) && tx.Caller.ID != System && tx.isFrozen(tx.placeOf(e, id))
}

// checkRecords returns a fault if an audit record, from the given one on, is about a change of a frozen organization.
func (tx *Tx) checkRecords(first int) *fault.Fault {
	if !tx.freeze.applies {
		return nil
	}

	var open Target // the records of a command are mostly about one place
	for i := first; i < len(tx.records); i++ {
		r := &tx.records[i]
		if r.Denied || r.Action == "read" || r.Action == ActionAccessCheck {
			continue
		}

		if slices.ContainsFunc(r.OrgIDs, func(org urn.ID) bool { return tx.isFrozen(Scope(org)) }) {
			return FrozenError()
		}

		place := tx.placeOfRecord(r)
		if place == open || !tx.isFrozen(place) {
			open = place
			continue
		}

		if e, ok := tx.Catalog.Entity(r.Entity); !ok || !tx.allowsChange(e, r.TargetID, nil) {
			return FrozenError()
		}
	}

	return nil
}

func (tx *Tx) allowsChange(e *Entity, id urn.ID, before *EntityState) bool {
	allows := tx.Catalog.freezingOf(e.Name).Allows
	if allows == nil {
		return false
	}

	after, _ := e.Load(tx, id)
	return allows(tx, before, &after)
}

func (tx *Tx) isFrozen(place Target) bool {
	if place.ID != "" && place.Entity != EntityScope && place.Entity != EntityObject {
		place = tx.placeOfTarget(place)
	}

	return place.ID != "" && state.Wired[Wiring](tx).InFrozenOrg(tx, place)
}

// placeOfTarget returns the place of another kind of record, such as the service account that a tuple is about.
func (tx *Tx) placeOfTarget(t Target) Target {
	e, ok := tx.Catalog.Entity(t.Entity)
	if !ok {
		return Target{}
	}

	id, f := e.ParseID(string(t.ID))
	if f != nil {
		return Target{}
	}

	return tx.placeOf(e, id)
}

// placeOfInput returns the place of the record that an input names; the zero Target if it names none.
func (tx *Tx) placeOfInput(o *Operation, in any) Target {
	if o.changes != nil {
		return o.changes(tx.View(), in)
	}

	if o.probing.field == nil {
		return Target{}
	}

	return tx.placeOfID(urn.ID(reflect.ValueOf(in).FieldByIndex(o.probing.field.index).String()))
}

func (tx *Tx) placeOfID(id urn.ID) Target {
	switch {
	case id == "":
		return Target{}
	case urn.IsValid(id, urn.PrefixObject):
		return Object(id)
	case urn.IsValid(id, urn.PrefixOrg, urn.PrefixScope):
		return Scope(id)
	}

	e, ok := tx.Catalog.EntityByPrefix(id)
	if !ok {
		return Target{}
	}

	return tx.placeOf(e, id)
}

// placeOfRecord returns the place of the entity in an audit record. It reads no row for an object.
func (tx *Tx) placeOfRecord(r *Record) Target {
	for _, m := range r.Metadata {
		if org, isText := m.Value.(string); isText && m.Name == "org_id" && org != "" {
			return Scope(urn.ID(org))
		}
	}

	if r.ScopeID != "" || r.Entity == EntityObject {
		return Scope(r.ScopeID)
	}

	e, ok := tx.Catalog.Entity(r.Entity)
	if !ok {
		return Target{}
	}

	return tx.placeOf(e, r.TargetID)
}

func (tx *Tx) placeOf(e *Entity, id urn.ID) Target {
	if e.Name == EntityObject {
		return Object(id)
	}

	if place := tx.Catalog.freezingOf(e.Name).Place; place != nil {
		return place(tx, id)
	}

	k, _ := e.Load(tx, id)
	if scope := cmp.Or(k.OrgID, k.ScopeID); scope != "" {
		return Scope(scope)
	}

	return Object(k.ObjectID)
}
