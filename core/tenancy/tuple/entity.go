package tuple

import (
	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Relationships and the rules of a type have a history and can be rolled back.
var (
	_ = op.NewRowEntity(Ops, op.RowEntity[Row]{Name: Entity, Prefixes: []string{urn.PrefixTuple}, Find: Find, State: knownTuple, RowRights: tupleRights, Revert: revertTuple})
	_ = op.NewRowEntity(RuleOps, op.RowEntity[Rules]{Name: EntityRules, Find: findRules, State: knownRules, Rights: rulesRights, Revert: revertRules})
)

// content is the part of a relationship that a rollback restores.
type content struct {
	Ended bool `json:"ended"`
}

func knownTuple(_ state.View, r *Row) op.EntityState {
	k := op.EntityState{ScopeID: r.scope(), Version: r.Version, Ended: r.EndedAt != 0, State: r, Content: content{r.EndedAt != 0}}
	if r.ObjectID != "" && kind(r.ObjectID) == urn.PrefixObject {
		k.ObjectID = r.ObjectID
	}
	return k
}

// tupleRights lets the subject and managers of the object see the history of a relationship.
// Managers of the object can also revert changes.
func tupleRights(_ state.View, r *Row) (see, revert []op.Right) {
	revert = slicesx.Map(writers, func(p op.Permission) op.Right { return op.Right{Permission: p} })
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
func revertTuple(tx *op.Tx, r, was *Row) error {
	there := was != nil && was.EndedAt == 0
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

func findRules(v state.View, id urn.ID) (*Rules, bool) { return FindRules(v, string(id)) }

func knownRules(_ state.View, r *Rules) op.EntityState {
	return op.EntityState{Version: r.Version, Ended: len(r.Relations) == 0, State: r, Content: r.shown().Rules}
}

var rulesRights = op.Holders([]op.Permission{op.ReadAudit, op.Administer, op.WriteTuples, op.ActAsHost}, op.Administer, op.WriteTuples, op.ActAsHost)

// revertRules restores the earlier rules of a type, or removes them if it had none.
func revertRules(tx *op.Tx, r, was *Rules) error {
	var relations []Ruled
	if was != nil {
		relations = was.Relations
	}
	if equal(r.Relations, relations) {
		return op.NothingToRevert("the rules are as they were")
	}
	r.Relations = relations
	r.put(tx)
	return nil
}

var _ = op.Declare(Ops, op.Freezing{
	Entity: Entity,
	Place: func(v state.View, id urn.ID) op.Target {
		r, ok := Find(v, id)
		if !ok {
			return op.Target{}
		}

		t, _ := target(r.ObjectID)
		return t
	},
	Allows: op.IfEnded,
})
