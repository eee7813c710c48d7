package tuple

import (
	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Relationships and the rules of a type have a history and can be rolled back.
var (
	_ = op.NewEntity(Ops, op.Entity{Name: Entity, Prefixes: []string{urn.PrefixTuple}, Load: knownTuple, Rights: tupleRights, Revert: revertTuple})
	_ = op.NewEntity(RuleOps, op.Entity{Name: EntityRules, Load: knownRules, Rights: rulesRights, Revert: revertRules})
)

// content is the part of a relationship that a rollback restores.
type content struct {
	Ended bool `json:"ended"`
}

func knownTuple(v state.View, id urn.ID) (op.EntityState, bool) {
	r, ok := Find(v, id)
	if !ok {
		return op.EntityState{}, false
	}
	k := op.EntityState{Type: Entity, ScopeID: r.scope(), Version: r.Version, Ended: r.EndedAt != 0, State: r, Content: content{r.EndedAt != 0}}
	if r.ObjectID != "" && kind(r.ObjectID) == urn.PrefixObject {
		k.ObjectID = r.ObjectID
	}
	return k, true
}

// tupleRights lets the subject and managers of the object see the history of a relationship.
// Managers of the object can also revert changes.
func tupleRights(v state.View, id urn.ID) (see, revert []op.Right) {
	r, ok := Find(v, id)
	if !ok {
		return nil, nil
	}
	for _, p := range writers {
		revert = append(revert, op.Right{Permission: p})
	}
	if t, ok := target(r.ObjectID); ok {
		revert = append(revert, op.Right{Target: t, Level: op.Admin})
	}
	see = append(see, revert...)
	see = append(see, op.Right{Permission: op.ReadAudit}, op.Right{Permission: op.Administer})
	if isPrincipal(r.SubjectID) {
		see = append(see, op.Right{Target: op.Principal(r.SubjectID), Level: op.Own})
	}
	return see, revert
}

var duplicateTuple = fault.Reason("there is another tuple by now that says the same; delete that first", "an equal tuple was created since; delete it first")

// revertTuple ends a relationship that did not exist at the target time, or restores one that
// has ended since, unless another one has replaced it. Both require the right to write it.
func revertTuple(tx *op.Tx, id urn.ID, past state.View) error {
	r, ok := Find(tx, id)
	if !ok {
		return op.NotFound()
	}
	was, had := Find(past, id)
	there := had && was.EndedAt == 0
	switch {
	case there == (r.EndedAt == 0):
		return op.NothingToRevert("the tuple is as it was")
	case !there:
		if err := callerOf(tx.View()).checkWrite("tuple_delete", r.ObjectID); err != nil {
			return err
		}
		r.EndedAt, r.EndedBy = tx.Time(), tx.Caller.ID
	default:
		if _, taken := stored(tx, r.Key()); taken {
			return fault.New(fault.RollbackConflict, "%s", duplicateTuple)
		}
		if err := Grantable(tx, r.Key()); err != nil {
			return err
		}
		if org, ok := r.org(tx); ok && r.departed(tx, org, tx.Time()) {
			return op.NothingToRevert("the tuple would have ended with the membership of its subject")
		}
		if r.OfferedBy != "" || r.EndedBy == r.SubjectID {
			r.OfferedBy = consent.Reoffered(tx, r.SubjectID, orgOf(tx, r.ObjectID))
		}
		r.EndedAt, r.EndedBy = 0, ""
	}
	r.put(tx)
	return nil
}

func knownRules(v state.View, id urn.ID) (op.EntityState, bool) {
	r, ok := FindRules(v, string(id))
	if !ok {
		return op.EntityState{}, false
	}
	return op.EntityState{Type: EntityRules, Version: r.Version, Ended: len(r.Relations) == 0, State: r, Content: r.shown().Rules}, true
}

func rulesRights(state.View, urn.ID) (see, revert []op.Right) {
	for _, p := range []op.Permission{op.Administer, op.WriteTuples, op.ActAsHost} {
		revert = append(revert, op.Right{Permission: p})
	}
	return append([]op.Right{{Permission: op.ReadAudit}}, revert...), revert
}

// revertRules restores the earlier rules of a type, or removes them if it had none.
func revertRules(tx *op.Tx, id urn.ID, past state.View) error {
	r, ok := FindRules(tx, string(id))
	if !ok {
		return op.NotFound()
	}
	var relations []Ruled
	if was, had := FindRules(past, string(id)); had {
		relations = was.Relations
	}
	if equal(r.Relations, relations) {
		return op.NothingToRevert("the rules are as they were")
	}
	r.Relations = relations
	r.put(tx)
	return nil
}
