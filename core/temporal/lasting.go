package temporal

import (
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/stored"
	"github.com/weir-store/weir/core/urn"
)

// Some effects cannot be undone: the end of an organization, of public access, and of the references to a secret.

// OrgContent reports whether an organization has content in a higher layer, which adds it with op.Declare.
type OrgContent func(v state.View, org *tenancy.Header) bool

var (
	orgHasContent = fault.Reason("rollback-org-has-content", "the organization has objects or secrets, perhaps "+
		"deleted ones, which its end would destroy for good; to end it anyway, use org.revoke")
	orgStaysRevoked = fault.Reason("rollback-org-stays-revoked",
		"the organization is revoked, and no rollback brings it back")
	staysLessPublic = fault.Reason("rollback-public-stays",
		"the public access of the scope stays as it is, since no rollback widens it; use scope.update")
	referencesStay = fault.Reason("rollback-references-stay",
		"the references to the secret remain ended; grant them again with secret.grant")
	returnsAsOffer = fault.Reason("rollback-membership-offered %s", "the membership %s returns as an offer, which "+
		"the member must accept with offer.accept")
)

// checkContent returns a conflict for a step that would revoke an organization with content. It applies in every mode.
func (r *rollback) checkContent(s *step) error {
	h, isScope := s.before.Audited.(*tenancy.Header)
	if !isScope || h.Kind != tenancy.KindOrg || h.Archived || !feature.RollbackEffects.Enabled(r.tx) {
		return nil
	}

	if _, existed := tenancy.Find(r.tx.Past(s.base), s.id); existed {
		return nil
	}

	state.Charge(r.tx, conflictWork)
	amount := stored.Of(r.tx, s.id)
	inLayer := func(has OrgContent) bool { return has(r.tx, h) }
	if amount.Objects+amount.Bytes == 0 && !slices.ContainsFunc(slices.Collect(op.Declared[OrgContent](r.tx)), inLayer) {
		return nil
	}

	s.kept = true

	return s.conflict(orgHasContent)
}

// warnOfLasting adds a warning for each kind of effect that the steps have left in place, or have made final.
func (r *rollback) warnOfLasting() {
	if !feature.RollbackEffects.Enabled(r.tx) {
		return
	}

	for _, s := range r.done {
		if s.entity.Name == audit.EntitySecret && s.before.Ended && !s.after.Ended {
			r.warn(referencesStay)
		}

		if offer := s.restoredOffer(r.tx); offer != "" {
			r.warn(fmt.Sprintf(returnsAsOffer, offer))
		}

		h, isScope := s.after.Audited.(*tenancy.Header)
		if !isScope {
			continue
		}

		if h.Archived && urn.IsValid(h.ID, urn.PrefixOrg) {
			r.warn(orgStaysRevoked)
		}

		if was, existed := tenancy.Find(r.tx.Past(s.base), s.id); existed && h.IsLessPublicThan(was) {
			r.warn(staysLessPublic)
		}
	}
}

// restoredOffer returns the ID of the offer with which a step has restored an accepted membership; empty if it has not.
func (s *step) restoredOffer(tx *op.Tx) urn.ID {
	m, isMembership := s.after.State.(*tenancy.Membership)
	if !isMembership || !s.before.Ended || s.after.Ended {
		return ""
	}

	now := m.Latest(tx)
	if now.IsAccepted(tx, tx.Time()) {
		return ""
	}

	past := tx.Past(s.base)
	if was := m.Latest(past); was == nil || !was.IsAccepted(past, tx.Time()) {
		return ""
	}

	return now.ID
}
