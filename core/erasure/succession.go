package erasure

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// An erasure stores at most maxSuccessors successors, and an answer lists at most maxListed scopes that need one.
const (
	maxSuccessors = 200
	maxListed     = 100
)

var (
	notRevoked = fault.Reason("erasure-org-not-revoked", "only a revoked organization can be erased; revoke it first")
	ownsScopes = fault.Reason("erasure-sole-owner", "the subject is the only active owner of scopes or organizations; name new owners of "+
		"organizations in successors, or archive the subject first with transfer_to")
	lacksSuccessors = fault.Reason("erasure-needs-successors", "the subject is the only active owner of organizations, or of scopes that have "+
		"other members or successors in or below them; name a new owner for each in successors")
	foreignSuccessor = fault.Reason("erasure-successor", "each successor must be another active member of the organization or scope")
)

// succession contains the scopes and organizations whose only active owner is the subject, without the ones that are erased or
// that pass to the owners of their organization.
type succession struct {
	named []identity.Successor
	// missing are the ones without a successor.
	missing []urn.ID
}

// succession matches the successors of an erasure with the scopes of its subject.
func (e *Row) succession(v state.View, at state.Time) (s succession) {
	if isOrg(e.SubjectID) || !feature.ScopeErasure.Enabled(v) {
		return s
	}

	private := privateScopesOf(v, at, e.SubjectID)
	state.AsLeftovers(v, func() { // strangers can offer any number of scopes
		var unnamed []urn.ID
		for _, h := range private.solelyOwned() {
			switch next := e.successorOf(v, h, at); {
			case private.isErased(h.ID) && private.ends(h.ID):
			case next != "":
				s.named = append(s.named, identity.Successor{OrgID: h.ID, UsrID: next})
				private.shared[h.ID] = true // the successor will be a member, so the scopes above are not private either
			case h.ModelKey != "": // a cluster administrator can name its owner later
			default:
				unnamed = append(unnamed, h.ID)
			}
		}

		for _, id := range unnamed {
			if org, _ := tenancy.OrgOf(v, id); org == id || org == "" && !private.has(id) {
				s.missing = append(s.missing, id)
			}
		}
	})

	return s
}

// successorOf returns the last successor that was named for a scope; empty if there is none. A user's choice lapses if that
// member has left the scope since, so a scope that has become private is erased.
func (e *Row) successorOf(v state.View, h *tenancy.Header, at state.Time) urn.ID {
	state.Charge(v, len(e.Successors)*state.StepWork)
	for _, s := range slices.Backward(e.Successors) {
		if !tenancy.SameScope(s.OrgID, h.ID) { // digits without a prefix are read as the ID of an organization
			continue
		}
		if e.isOwnRequest() && !e.Restored && h.Kind != tenancy.KindOrg && !hasJoined(v, h.ID, s.UsrID, at) {
			return ""
		}
		return s.UsrID
	}
	return ""
}

// listed returns the first scopes and organizations that need a successor.
func (s *succession) listed() []urn.ID { return s.missing[:min(len(s.missing), maxListed)] }

// missingError returns the error for the scopes and organizations that need a successor.
func (s *succession) missingError() *fault.Fault {
	orgs, scopes := []string{}, []string{}
	for _, id := range s.listed() {
		if isOrg(id) {
			orgs = append(orgs, string(id))
		} else {
			scopes = append(scopes, string(id))
		}
	}
	return fault.New(fault.SoleOwner, "%s", lacksSuccessors).With("org_ids", orgs).With("scope_ids", scopes).With("scopes", int64(len(s.missing)))
}

// check returns the fault that would prevent the archiving. Successors become owners without an offer, so a user can name only
// members. A dry run accepts missing successors.
func (e *Row) check(tx *op.Tx, dryRun bool) (missing []urn.ID, _ error) {
	for _, s := range e.Successors {
		state.Charge(tx, 2*state.RecordWork)
		if s.UsrID == e.SubjectID || e.Step == StepWait && (!isMember(tx, s.OrgID, e.SubjectID) || !isMember(tx, s.OrgID, s.UsrID)) {
			return nil, fault.New(fault.MembershipNotActive, "%s", foreignSuccessor)
		}
	}
	s := e.succession(tx, tx.Time())
	if dryRun {
		missing, s.missing = s.listed(), nil
	}
	return missing, tx.AttemptOrPreview(true, func() error { return e.end(tx, s) })
}

// isMember reports whether a principal has accepted a membership in an organization or a scope.
func isMember(tx *op.Tx, scope, principal urn.ID) bool {
	if !isOrg(scope) {
		return hasJoined(tx, scope, principal, tx.Time())
	}
	stay := identity.Orgs(tx).Stay(tx, scope, principal)
	return stay.ID != "" && !stay.Offered
}

// hasJoined is tenancy.Joined, and in an archived scope also true for the members that it had at its end.
func hasJoined(v state.View, scope, principal urn.ID, at state.Time) bool {
	if h, ok := tenancy.Find(v, scope); !ok || !h.Archived {
		return tenancy.Joined(v, scope, principal, at)
	}
	return identity.IsActive(v, principal) &&
		slices.ContainsFunc(tenancy.Held(v, scope, principal), func(m *tenancy.Membership) bool { return m.Live(at) && m.IsAccepted(v, at) })
}

// end archives the principal with the rights of the cluster, or checks that the organization is revoked.
func (e *Row) end(tx *op.Tx, s succession) error {
	if isOrg(e.SubjectID) {
		if h, _ := tenancy.Find(tx, e.SubjectID); !h.Archived {
			return fault.New(fault.PreconditionFailed, "%s", notRevoked)
		}
		return nil
	}

	if p, _ := identity.Find(tx, e.SubjectID); p.Lifecycle == identity.Archived {
		return nil
	}

	caller := tx.Caller
	defer func() { tx.Caller = caller }()
	tx.Caller = op.Caller{ID: op.System}
	if !feature.ScopeErasure.Enabled(tx) {
		return e.archiveWithSuccessors(tx)
	}

	if len(s.missing) > 0 && !e.Restored {
		return s.missingError()
	}

	tx.MarkFinal(e.SubjectID) // the archiving then leaves the succession to the erasure
	if _, err := op.Execute(identity.Archive.Operation, tx, identity.ArchiveInput{ID: e.SubjectID}); err != nil {
		return err
	}

	for _, next := range s.named {
		err := tx.Attempt(func() error { return addOwner(tx, next) })
		if _, refused := fault.Of(err); err != nil && (!refused || !e.Restored) { // a restored state can lack the successor
			return err
		}
	}

	return nil
}

// archiveWithSuccessors archives the principal below feature.ScopeErasure, where each scope needs another owner.
func (e *Row) archiveWithSuccessors(tx *op.Tx) error {
	_, err := op.Execute(identity.Archive.Operation, tx, identity.ArchiveInput{ID: e.SubjectID, Successors: e.Successors})
	if f, ok := fault.Of(err); ok && f.Code != fault.LimitExceeded && slices.ContainsFunc(f.Members, func(m fault.Member) bool { return m.Name == "scopes" }) {
		sole := fault.New(fault.SoleOwner, "%s", ownsScopes)
		sole.Members = f.Members
		return sole
	}
	return err
}

// addOwner makes a successor an owner, and accepts its membership if that was an offer.
func addOwner(tx *op.Tx, next identity.Successor) error {
	h, _ := tenancy.Find(tx, next.OrgID)
	if err := h.AddOwner(tx, next.UsrID); err != nil {
		return err
	}
	for _, m := range tenancy.Held(tx, h.ID, next.UsrID) {
		if m.Role == tenancy.Owner {
			m.Accept(tx)
		}
	}
	return nil
}

// Ownerless returns the first scopes and organizations that a repeated erasure leaves without an owner, because the restored
// state lacks their new owner or their successor.
func (e *Row) Ownerless(v state.View, at state.Time) []urn.ID {
	if !e.Restored || e.Absent {
		return nil
	}
	present := *e
	present.Successors = slices.DeleteFunc(slices.Clone(e.Successors), func(s identity.Successor) bool { return !identity.IsActive(v, s.UsrID) })
	s := present.succession(v, at)
	return s.listed()
}

// replaceLostOwners gives successors the scopes and organizations that a repeated erasure has left without an owner, because the
// restored backup precedes their new owners. It skips private scopes.
func (e *Row) replaceLostOwners(tx *op.Tx, successors []identity.Successor) error {
	later, private := Row{SubjectID: e.SubjectID, Successors: successors}, privateScopesOf(tx, tx.Time(), e.SubjectID)
	for _, next := range later.succession(tx, tx.Time()).named {
		if private.ends(next.OrgID) {
			continue
		}
		if err := addOwner(tx, next); err != nil {
			return err
		}
	}
	return nil
}

// passToOrgOwners gives some scopes of the archived subject to the owners of their organizations, and reports whether it is done.
func (e *Row) passToOrgOwners(tx *op.Tx) (done bool, _ error) {
	if e.PassedOn || isOrg(e.SubjectID) || !feature.ScopeErasure.Enabled(tx) {
		return true, nil
	}
	held := state.Take(tenancy.GrantsTo(tx, e.SubjectID, urn.ID(e.After)).Each, stepRows)
	for _, m := range held {
		if len(tx.Records()) >= stepRows || !state.HasRoom(tx) {
			return false, nil
		}
		state.Charge(tx, 2*state.RecordWork)
		if err := m.PassToOrgOwners(tx); err != nil {
			return false, err
		}
		e.After = []byte(m.TupleID)
	}
	e.PassedOn = len(held) < stepRows
	return e.PassedOn && len(tx.Records()) == 0, nil // the objects may need the whole command
}
