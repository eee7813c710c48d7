package tenancy

import (
	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Scopes, memberships and projections have a history and can be rolled back. Owners of a scope
// can roll back changes in it, even if it is archived; editors can see its history. Principals
// who can only see the scope can see the scope's own history.
var (
	_ = op.NewRowEntity(Ops, op.RowEntity[Header]{Name: op.EntityScope, Prefixes: []string{urn.PrefixScope, urn.PrefixOrg}, Find: Find, State: knownScope, Rights: scopeRights, Revert: revertScope})
	_ = op.NewEntity(Ops, op.Entity{Name: EntityMembership, Prefixes: []string{urn.PrefixMembership}, Load: knownMembership, RollbackID: firstMembership, Rights: membershipRights, Revert: revertMembership})
	_ = op.NewRowEntity(Ops, op.RowEntity[Projection]{Name: EntityProjection, Prefixes: []string{urn.PrefixProjection}, Find: FindProjection, State: knownProjection, RowRights: projectionRights, Revert: revertProjection})
)

// scopeContent is the part of a scope that a rollback restores.
type scopeContent struct {
	Name        string `json:"name"`
	Description string `json:"description"`
	Metadata    string `json:"metadata"`
	Status      string `json:"status"`
	Slug        string `json:"slug,omitempty"`
	// Frozen is separate because another status can hide it.
	Frozen          bool `json:"frozen,omitempty"`
	OwnsObjects     bool `json:"owns_objects,omitempty"`
	RestrictsGuests bool `json:"restricts_guests,omitempty"`
	RefusesPersonal bool `json:"refuses_personal,omitempty"`
	// Public is only ever narrowed by a rollback.
	Public   Public `json:"public,omitzero"`
	ModelKey string `json:"model_key,omitempty"`
	Agents   string `json:"agents,omitempty"`
}

func (h *Header) content() scopeContent {
	s := h.shown()
	return scopeContent{
		Name: s.Name, Description: s.Description, Metadata: string(s.Metadata), Status: s.Status, Slug: h.Slug, Frozen: h.Frozen,
		OwnsObjects: h.OwnsObjects, RestrictsGuests: h.RestrictsGuests, Public: h.public(),
		RefusesPersonal: h.RefusesPersonal, ModelKey: h.ModelKey, Agents: h.Agents,
	}
}

func knownScope(_ state.View, h *Header) op.EntityState {
	return op.EntityState{ScopeID: h.ID, Version: h.Version, Ended: h.Archived, State: h.shown(), Audited: h, Content: h.content()}
}

func scopeRights(v state.View, id urn.ID) (see, revert []op.Right) {
	see = []op.Right{{Target: op.Scope(id), Level: op.Read}}
	return see, withManagers(v, id, op.Right{Target: op.Scope(id), Level: op.Own})
}

func revertScope(tx *op.Tx, h, was *Header) error {
	if h.Kind == KindEnvironment {
		return errFollowsEnvironment
	}
	if f := h.checkOrdinary(); f != nil && (was == nil || h.Archived != was.Archived || h.Suspended != was.Suspended) {
		return f
	}
	if was == nil {
		if h.Archived {
			return op.NothingToRevert("the scope is archived")
		}
		if f := checkUnused(tx, h); f != nil {
			return f
		}
		h.close(tx)
		return nil
	}

	is, content := h.content(), was.content()
	if is == content {
		return op.NothingToRevert("the scope is as it was")
	}
	was = new(*was)
	content.Public = content.Public.within(is.Public)
	was.Readers, was.Sharers = content.Public.Read, content.Public.Share
	if is == content {
		return rollbackConflict(staysPrivate)
	}
	if is.Status != content.Status && h.ParentID != "" {
		if parent, ok := Find(tx, h.ParentID); ok && parent.Archived {
			return rollbackConflict("the scope above is archived; roll that back first")
		}
	}
	if h.Kind == KindOrg {
		if err := h.checkRevert(tx, was); err != nil {
			return err
		}
	}
	if err := h.checkRevertRules(tx, was); err != nil {
		return err
	}

	if err := h.checkModelKey(tx, "rollback", was.ModelKey, false); err != nil {
		return err
	}

	h.ModelKey = was.ModelKey
	h.Name, h.Slug, h.Description, h.Metadata = was.Name, was.Slug, was.Description, was.Metadata
	h.Archived, h.Frozen, h.Suspended = was.Archived, was.Frozen, was.Suspended
	h.OwnsObjects, h.RestrictsGuests = was.OwnsObjects, was.RestrictsGuests
	h.RefusesPersonal = was.RefusesPersonal
	h.Agents = was.Agents
	h.Readers, h.Sharers = was.Readers, was.Sharers
	if f := h.checkSlugFree(tx); f != nil {
		return f
	}
	h.put(tx)
	return nil
}

// sameSettings reports whether two states of a scope have the same content, apart from the status and the freeze.
func sameSettings(a, b *Header) bool {
	x, y := a.content(), b.content()
	x.Status, x.Frozen = y.Status, y.Frozen
	return x == y
}

// checkRevertRules applies the rules for the operations that would give a scope its earlier settings, or end its freeze or suspension.
func (h *Header) checkRevertRules(tx *op.Tx, was *Header) error {
	if !sameSettings(h, was) {
		if err := tx.View().CheckEffect("scope_modify", op.Admin, op.Scope(h.ID)); err != nil {
			return err
		}
	}
	if h.Frozen && !was.Frozen || h.Suspended && !was.Suspended {
		return tx.View().CheckEffect("lifecycle_change", op.Own, op.Scope(h.ID))
	}
	return nil
}

// checkRevert returns an error if the caller cannot restore an earlier state of an organization.
// It requires the same permissions as the operations that would make the changes.
func (h *Header) checkRevert(tx *op.Tx, was *Header) error {
	if h.Archived {
		return rollbackConflict("the organization is revoked, which is final; create another")
	}

	hasAdminCommands := tx.Caller.Holds(op.WriteOrgs) && feature.FieldUndo.Enabled(tx)
	if h.Suspended != was.Suspended && !hasAdminCommands {
		if err := tx.RequirePermission("lifecycle_change", op.Scope(h.ID), op.ActAsHost, op.Administer); err != nil {
			return err
		}
	}

	if !sameSettings(h, was) && h.blocksChanges(tx) && was.Frozen {
		return frozenError(StatusFrozen)
	}
	return nil
}

// checkUnused returns an error if a scope has other members or child scopes, so that its creation
// cannot be rolled back.
func checkUnused(tx *op.Tx, h *Header) *fault.Fault {
	var f *fault.Fault
	for m := range state.ChargeLeftovers(tx, GrantsOn(tx, h.ID, "").Each) {
		if m.PrincipalID != h.OwnerID && m.Live(tx.Time()) {
			f = rollbackConflict("the scope has members other than its creator; roll back their memberships too, or archive the scope")
		}
		if f != nil {
			break
		}
	}
	for child := range state.ChargeLeftovers(tx, Below(tx, h.ID, "").Each) {
		if !child.Archived {
			f = rollbackConflict("there are scopes below; roll back their creation too, or archive the scope")
		}
		if f != nil {
			break
		}
	}
	return f
}

// Terms are the part of a membership that a rollback restores.
type Terms struct {
	Role      Role       `json:"role"`
	Status    string     `json:"status"`
	ExpiresAt state.Time `json:"expires_at,omitzero"`
	Extends   bool       `json:"extends,omitempty"`
}

func (m *Membership) content() Terms {
	return Terms{Role: m.Role, Status: m.Status, ExpiresAt: m.ExpiresAt, Extends: m.Extends}
}

// AssignedTerms returns the terms without a role that only the claims of an identity provider give.
func (m *Membership) AssignedTerms() Terms {
	terms := m.content()
	terms.Role = m.assignedRole()

	return terms
}

// TermsOf returns the terms in the state of a membership. One that did not exist counts as revoked.
func TermsOf(k *op.EntityState) Terms {
	if terms, ok := k.Content.(Terms); ok {
		return terms
	}

	return Terms{Status: StatusRevoked}
}

func knownMembership(v state.View, id urn.ID) (op.EntityState, bool) {
	m, ok := FindMembership(v, id)
	if !ok {
		return op.EntityState{}, false
	}
	scope, _ := Find(v, m.ScopeID)
	if scope.Kind == KindOrg {
		return knownInOrg(v, scope, m), true
	}
	return op.EntityState{
		Type: EntityMembership, ScopeID: m.ScopeID, Version: m.Version,
		Ended: m.Status == StatusRevoked || scope.Archived, State: m, Content: m.content(),
	}, true
}

func membershipRights(v state.View, id urn.ID) (see, revert []op.Right) {
	m, ok := FindMembership(v, id)
	if !ok {
		return nil, nil
	}
	see = []op.Right{
		{Target: op.Scope(m.ScopeID), Level: op.Write},
		{Target: op.Principal(m.PrincipalID), Level: op.Own},
		{Permission: op.Administer},
	}
	owners := op.Right{Target: op.Scope(m.ScopeID), Level: op.Own}
	if m.isFounding(v) { // the undo of the scope's creation includes it, but leaves it unchanged
		return see, withManagers(v, m.ScopeID, owners)
	}

	return see, []op.Right{owners}
}

// isFounding reports whether the membership was made with its scope, and has not changed since.
func (m *Membership) isFounding(v state.View) bool {
	h, ok := Find(v, m.ScopeID)
	return ok && m.Version == 1 && m.Role == Owner && m.PrincipalID == h.OwnerID && m.CreatedAt == h.CreatedAt
}

// restoredGiver returns the value of OfferedBy for a membership m that returns to the state was.
type restoredGiver func(m, was *Membership) urn.ID

func revertMembership(tx *op.Tx, id urn.ID, past state.View) error {
	return restoreMembership(tx, id, past, func(m, _ *Membership) urn.ID { return m.reoffer(tx) })
}

// UndoMembership is op.Entity.Revert for a membership in the mode fields. A membership that was accepted returns as an
// offer only if the caller would make an offer by adding the member.
func UndoMembership(tx *op.Tx, id urn.ID, past state.View) error {
	return restoreMembership(tx, id, past, func(m, was *Membership) urn.ID {
		if was.OfferedBy == "" && consent.OfferedBy(tx, m.PrincipalID, m.orgAbove()) == "" {
			return ""
		}

		return m.reoffer(tx)
	})
}

func restoreMembership(tx *op.Tx, id urn.ID, past state.View, giver restoredGiver) error {
	m, ok := FindMembership(tx, id)
	if !ok {
		return op.NotFound()
	}

	scope, _ := Find(tx, m.ScopeID)
	if _, had := Find(past, m.ScopeID); !had {
		return op.NothingToRevert("the membership was made with the scope, and ends with it")
	}
	if madeWithPrincipal(tx, m, past) {
		return op.NothingToRevert(endsWithPrincipal)
	}
	if scope.Kind == KindOrg {
		return revertInOrg(tx, scope, m.PrincipalID, past, giver)
	}

	was, had := FindMembership(past, id)
	if !had {
		was = &Membership{Role: m.Role, ExpiresAt: m.ExpiresAt, Extends: m.Extends}
		was.setEnded(tx, EndRolledBack, tx.Caller.ID)
	}

	isLive, wasLive := m.Live(tx.Time()), was.Live(tx.Time())
	switch {
	case m.content() == was.content() || m.Status == StatusRevoked && was.Status == StatusRevoked:
		return op.NothingToRevert("the membership is as it was")
	case scope.Archived:
		return rollbackConflict("the scope is archived; roll that back first")
	case was.Status == StatusActive && !wasLive:
		return op.NothingToRevert("the membership would have expired by now")
	}

	if f := checkLastOwner(tx, scope, m, tx.Time()); f != nil && !wasLive {
		return fault.New(fault.PreconditionFailed, "%s", f.Detail)
	}
	if wasLive {
		if err := tx.View().CheckEffect(actionMembership, op.Admin, op.Scope(scope.ID)); err != nil {
			return err
		}
	}

	if wasLive && !isLive {
		m.OfferedBy = giver(m, was)
		m.setGranted(tx)
	}
	m.Status, m.ExpiresAt, m.EndReason, m.Extends = was.Status, was.ExpiresAt, was.EndReason, was.Extends
	m.RemovedBy, m.RemovedByActor = was.RemovedBy, was.RemovedByActor
	m.put(tx)
	return nil
}

// projectionContent is the part of a projection that a rollback restores.
type projectionContent struct {
	Level  op.Level `json:"level"`
	Status string   `json:"status"`
}

func (p *Projection) content() projectionContent {
	return projectionContent{Level: p.Level, Status: p.Status}
}

func knownProjection(v state.View, p *Projection) op.EntityState {
	scope, _ := Find(v, p.ScopeID)
	s := p.shown(v, scope)
	return op.EntityState{ScopeID: p.ScopeID, ObjectID: p.ObjectID, Version: p.Version, Ended: !s.Live(), State: p, Content: p.content()}
}

func projectionRights(v state.View, p *Projection) (see, revert []op.Right) {
	owner := op.Right{Target: op.Object(p.ObjectID), Level: op.Own}
	if p.ConnectorID != "" {
		owner = op.Right{Target: op.Scope(state.OrZero(IncomingOf(v, p.ConnectorID)).ID), Level: op.Admin}
	}

	return []op.Right{{Target: op.Scope(p.ScopeID), Level: op.Write}, owner},
		[]op.Right{{Target: op.Scope(p.ScopeID), Level: op.Own}, owner}
}

var shareUnchanged = fault.Reason("the projection is as it was", "the share is unchanged")

func revertProjection(tx *op.Tx, p, was *Projection) error {
	if was == nil {
		was = &Projection{Level: p.Level}
		was.setRevoked(tx)
	}

	scope, _ := Find(tx, p.ScopeID)
	object, ok := objects.Find(tx, p.ObjectID)
	terms, err := p.termsAfterRevert(tx, scope, was)
	if err != nil {
		return err
	}

	was = new(*was)
	was.setTerms(terms)
	switch {
	case p.content() == was.content() || !p.Live() && !was.Live():
		return op.NothingToRevert(shareUnchanged)
	case scope.Archived:
		return rollbackConflict("the scope is archived; roll that back first")
	case !ok || object.Lifecycle != objects.Active:
		return rollbackConflict("the object is deleted; roll that back first")
	case was.Live() && (!p.Live() || was.Level > p.Level):
		// Restoring a share or a higher level requires the right to share the object: an owner
		// of the scope must not restore a share that the object's owner has ended.
		if err := tx.RequireLevel("projection", op.Own, op.Object(p.ObjectID)); err != nil {
			return err
		}
		if err := tx.RequireLevel("projection", op.Write, op.Scope(p.ScopeID)); err != nil {
			return err
		}
		// In a plain scope, an owner can do this while it is frozen. In a frozen organization,
		// nothing can be shared.
		f := scope.CheckOpen(tx)
		if f != nil && (scope.Kind == KindOrg || tx.RequireLevel("projection", op.Own, op.Scope(p.ScopeID)) != nil) {
			return f
		}
		if f := checkSameOrg(tx, p.ScopeID, object); f != nil {
			return f
		}
		if err := checkRouted(tx, scope, object, was.Level); err != nil {
			return err
		}
		if f := checkPersonal(tx, p.ScopeID, object); f != nil {
			return f
		}
		if err := tx.View().RequireUnredacted("projection", p.ObjectID); err != nil {
			return err
		}
		if err := state.Wired[Wiring](tx).CheckShare(tx, p.ScopeID, object); err != nil {
			return err
		}
		verdict, err := proposeShare(tx, p.ScopeID, object, true)
		if err != nil {
			return err
		}
		verdict.RecordLater(tx, p.ID)
	}

	if was.Live() && !p.Live() {
		p.setShared(tx)
	}

	p.setTerms(terms)
	p.Status = was.Status
	p.RevokedAt, p.RevokedBy, p.RevokedByActor = was.RevokedAt, was.RevokedBy, was.RevokedByActor
	if !p.Live() && feature.LastingHolds.Enabled(tx) { // an earlier time would take the object out of a hold on the scope
		p.setRevoked(tx)
	}

	p.put(tx)
	return nil
}

// termsAfterRevert returns the terms of a share that returns to an earlier state. The owner of the object gets those that
// scope.project would give it now.
func (p *Projection) termsAfterRevert(tx *op.Tx, scope *Header, was *Projection) (shareTerms, error) {
	terms := p.terms()
	terms.level = was.Level
	switch {
	case !was.Live() || p.content() == was.content():
		return terms, nil
	case p.Live() && (scope.Readers == "" || !tx.Decide("projection", op.Own, op.Object(p.ObjectID)).Allowed):
		return terms, nil
	}
	return scope.termsOfShare(tx, was.Level)
}

// rollbackConflict returns an error for a rollback that the current state does not permit.
func rollbackConflict(why string) *fault.Fault { return fault.New(fault.RollbackConflict, "%s", why) }
