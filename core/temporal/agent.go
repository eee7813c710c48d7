package temporal

import (
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

var onlyOwn = fault.Reason("agent-own-changes", "an agent can roll back only its own changes, and not with target or the mode overwrite")

// checkAgent returns an error if an agent asks for a rollback that could undo the changes of others. The restore of an
// environment has its own permission scope.
func (r *rollback) checkAgent() error {
	a, in := r.tx.Caller.Agent, &r.in
	if a == nil || in.restores != 0 || in.Target == "" && in.Mode != Overwrite && (in.ActorID == "" || in.ActorID == a.ID) {
		return nil
	}
	return denial(op.Target{}, onlyOwn)
}

// isOwnAgent reports whether a principal is an agent of the caller.
func isOwnAgent(tx *op.Tx, id urn.ID) bool {
	p, ok := identity.Find(tx, id)
	return ok && p.UserID == tx.Caller.ID
}

// checkBlocked checks the rights for the blocked entries of a step again, and makes the checks that need its state.
func (r *rollback) checkBlocked(s *step) error {
	for _, e := range s.entries {
		if t, ok := r.blocked[e]; ok && s.original == nil {
			if err := r.checkRights(t, e); err != nil {
				return err
			}
		}
	}

	if err := r.checkReverse(s); err != nil {
		return err
	}

	return r.checkContent(s)
}

// isForeign reports whether the caller is an agent that may not roll back an entry, because another principal has made it.
func (r *rollback) isForeign(e *chain.Entry) bool {
	a := r.tx.Caller.Agent
	return a != nil && r.in.restores == 0 && e.ActorID != a.ID
}

// decideAsAuthor decides about a change by an agent of the caller, or by the calling agent: its rollback needs only the level that
// it needed. That holds only in the mode strict, in which a rollback undoes nothing else. e may be nil.
func (r *rollback) decideAsAuthor(t target, e *chain.Entry) op.Decision {
	if e == nil || r.in.Mode == Overwrite || urn.ID(fact(e, op.FactOnBehalfOf)) != r.tx.Caller.ID || fact(e, op.FactImpersonation) != "" {
		return op.Decision{}
	}

	state.Charge(r.tx, conflictWork)
	before, existed := t.outline(r.tx.Past(e.Revision - 1))
	after, _ := t.outline(r.tx.Past(e.Revision))
	action, right := "rollback", op.Right{Target: op.Scope(e.ScopeID), Level: op.Own}
	switch m, isMembership := after.State.(*tenancy.Membership); {
	case e.Entity == op.EntityObject && existed && sameHolder(&before, &after):
		right = op.Right{Target: t.opTarget(), Level: op.Write}
		switch { // the owners of an organization have these actions, but not rollback
		case after.Ended:
			action, right.Level = "restore", op.Admin
		case before.Ended:
			action, right.Level = "delete", op.Admin
		}
	case e.Entity == op.EntityObject && !existed && fact(e, objects.FactParent) != "":
		action, right = "delete", op.Right{Target: t.opTarget(), Level: op.Write}
	case isMembership && (m.Role.OnScope() < op.Admin || m.Role != tenancy.Owner && urn.IsValid(m.ScopeID, urn.PrefixOrg)):
		right.Level = op.Admin
	case e.Operation == "environment.snapshot":
		right.Level = op.Write
	default:
		return op.Decision{}
	}

	d := t.decide(r.view, action, []op.Right{right})
	if d.Allowed && e.Entity == op.EntityObject && right.Level == op.Write && feature.EditorUndo.Enabled(r.tx) {
		r.edits.ofAgents[t] = true
	}

	return d
}
