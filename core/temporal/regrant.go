package temporal

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/quota"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

// The grants of a principal in an organization end with its stay, without a write or an audit entry. So no step
// restores them. The rollback finds them in the states around the command, and makes them again as the caller.

const (
	// maxGrants limits the rows of each kind that are read for one principal.
	maxGrants = 1000
	// A call makes no further grant after this number of keys, or this work.
	maxGrantKeys = 4000
	maxGrantWork = state.Budget * 3 / 4
)

// The warnings do not depend on the grants, since the caller may not see them.
var (
	grantsMayStay = fault.Reason("rollback-grants-may-stay", "the memberships, teams, tuples and auditor roles "+
		"that ended with a stay in an organization return only as far as you can grant them now; others may remain ended")
	grantsStay = fault.Reason("rollback-grants-stay", "the memberships, teams, tuples and auditor roles that "+
		"ended with a stay in an organization remain ended; the mode fields restores those that you can grant")
)

// endedGrant is a grant that a command has ended, with the command that makes it again.
type endedGrant struct {
	*directCall
	target
}

// restoreGrants makes the grants again that have ended with the changes which the call has undone.
func (r *rollback) restoreGrants() {
	if !feature.RollbackEffects.Enabled(r.tx) {
		return
	}

	for _, s := range r.done {
		principal := s.returningPrincipal(r.tx)
		if principal == "" {
			continue
		}

		if r.in.Mode != Fields || len(s.entries) == 0 {
			r.warn(grantsStay)
			continue
		}

		r.warn(grantsMayStay)
		if !r.hasRoomForGrant() {
			continue
		}

		var ended []endedGrant
		state.AsLeftovers(r.tx, func() { ended = r.endedGrants(s, principal) }) // others choose their number
		for _, g := range ended {
			if r.hasRoomForGrant() {
				r.regrant(s, g)
			}
		}
	}
}

// hasRoomForGrant reports whether another grant leaves the call within the limits of a command.
func (r *rollback) hasRoomForGrant() bool {
	return r.tx.KeysWritten()+len(r.tx.Records())*recordKeys < maxGrantKeys && r.tx.Work() < maxGrantWork
}

// returningPrincipal returns the principal whose stay in an organization may have ended with the change that a step
// has undone; empty if there is none.
func (s *step) returningPrincipal(v state.View) urn.ID {
	if !s.before.Ended || s.after.Ended {
		return ""
	}

	switch row := s.after.State.(type) {
	case *identity.Principal:
		return row.ID
	case *tenancy.Membership:
		if urn.IsValid(row.ScopeID, urn.PrefixOrg) {
			return row.PrincipalID
		}
	case *relation.Relationship:
		if row.Label == relation.MemberOf && row.OrgID == "" && relation.IsGroup(v, row.ParentID) {
			return row.ChildID
		}
	}

	return ""
}

// grantSearch finds the grants of a principal that one command has ended, and that have not changed since.
type grantSearch struct {
	tx            *op.Tx
	steps         map[target]*step
	principal     urn.ID
	before, after state.View
	// wasArchived is set if the command has archived the principal. Its ended grants look suspended until it is back.
	wasArchived bool
	found       []endedGrant
}

// endedGrants returns the grants that ended with the newest entry of a step, in an order in which they can be made.
func (r *rollback) endedGrants(of *step, principal urn.ID) []endedGrant {
	revision := of.entries[0].Revision
	s := grantSearch{
		tx: r.tx, steps: r.byID, principal: principal, before: r.tx.Past(revision - 1), after: r.tx.Past(revision),
		wasArchived: of.entity.Name == op.EntityPrincipal,
	}

	all := state.Take(state.ChargeLeftovers(r.tx, tenancy.GrantsTo(s.before, principal, "").Each), maxGrants)
	for _, m := range all {
		if !urn.IsValid(m.ScopeID, urn.PrefixOrg) {
			continue
		}

		if s.wasArchived {
			s.addMembership(m)
		}

		s.addAuditor(m.ScopeID)
	}

	for _, label := range [...]string{relation.MemberOf, relation.Administers} {
		rows := state.ChargeLeftovers(r.tx, relation.OfChild(s.before, principal, label).Each)
		for _, row := range state.Take(rows, maxGrants) {
			s.addRelationship(row)
		}
	}

	for _, m := range all {
		if !urn.IsValid(m.ScopeID, urn.PrefixOrg) {
			s.addMembership(m)
		}
	}

	for _, row := range state.Take(state.ChargeLeftovers(r.tx, tuple.OfSubject(s.before, principal)), maxGrants) {
		s.addTuple(row)
	}

	return s.found
}

// add adds a grant if the command has ended it. holds reports whether it has not ended in a state. It is asked for the
// present time, so a grant that has expired stays ended.
func (s *grantSearch) add(entity string, id urn.ID, c *directCall, holds func(v state.View) bool) {
	state.Charge(s.tx, conflictWork)
	if !holds(s.before) || (holds(s.after) && !s.wasArchived) {
		return
	}

	e, _ := s.tx.Catalog.Entity(entity)
	t := target{e, id}
	then, _ := e.Load(s.after, id)
	now, _ := e.Load(s.tx, id)
	own := s.steps[t.rollbackTarget(s.tx)]

	// The grant's own step can restore its row, which still belongs to the stay that has ended.
	isRestored := own != nil && own.before.Version == then.Version && own.after.Version == now.Version
	if (now.Version != then.Version && !isRestored) || holds(s.tx) {
		return
	}

	if own != nil && !holds(s.tx.Past(own.base)) {
		return // the call also undoes the change that made it
	}

	s.found = append(s.found, endedGrant{c, t})
}

func (s *grantSearch) addMembership(m *tenancy.Membership) {
	if m.OfferedBy != "" && !m.IsAccepted(s.before, s.tx.Time()) {
		return
	}

	// The command would make the member active. Its other grants in an organization then fail, since they need a member.
	if m.Effective(s.before, s.tx.Time()).Status == tenancy.StatusSuspended {
		return
	}

	c := addMember(m, m.AssignedTerms())
	s.add(tenancy.EntityMembership, m.ID, c, func(v state.View) bool {
		row, ok := tenancy.FindMembership(v, m.ID)
		return ok && row.Effective(v, s.tx.Time()).Status != tenancy.StatusRevoked
	})
}

func (s *grantSearch) addAuditor(of urn.ID) {
	c := newCall("org.add_auditor", callInput{"id": of, "usr_id": s.principal})
	s.add(org.EntityAuditor, org.AuditorID(of, s.principal), c, func(v state.View) bool {
		return org.HasAuditor(v, of, s.principal, s.tx.Time())
	})
}

func (s *grantSearch) addRelationship(row *relation.Relationship) {
	c := newCall("relationship.add", callInput{
		"parent_id": row.ParentID, "child_id": row.ChildID, "relationship": row.Label,
	})
	s.add(relation.EntityRelationship, row.ID, c, func(v state.View) bool {
		is, ok := relation.Find(v, row.ID)
		return ok && !is.HasEnded(v, s.tx.Time())
	})
}

func (s *grantSearch) addTuple(row *tuple.Row) {
	s.add(tuple.Entity, row.ID, createTuple(row), func(v state.View) bool {
		is, ok := tuple.Find(v, row.ID)
		return ok && is.EndedAt == 0 && !is.Lapsed(v, s.tx.Time())
	})
}

// regrant makes a grant again if the caller can. It is undone together with the step that has made it possible.
func (r *rollback) regrant(s *step, g endedGrant) {
	first := len(r.tx.Records())
	err := r.tx.Attempt(func() error {
		if err := r.tx.CheckRules("rollback", g.opTarget()); err != nil {
			return err
		}

		records, err := g.run(r.tx)
		for _, record := range records {
			record.Metadata = slices.Concat(record.Metadata, r.selectionFacts(), s.groupFacts())
			r.tx.Record(record)
		}

		if err != nil {
			return err
		}

		return quota.EnforceFrom(r.tx, first).ErrorOrNil()
	})
	if err != nil {
		return
	}

	if records := r.tx.Records()[first:]; r.in.DryRun && len(records) > 0 {
		made := target{g.entity, records[len(records)-1].TargetID}
		after := made.grantIn(r.tx)
		before := after
		before.right = noRight
		r.rights = append(r.rights, made.rightChanges(before, after)...)
	}
}
