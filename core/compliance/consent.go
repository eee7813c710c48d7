package compliance

import (
	"fmt"
	"strings"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
)

// checkEarlierConsent warns of a membership that counts as accepted only because it is older than offers, if its organization
// gets the new objects of the member.
func checkEarlierConsent(c *checkRun, row any) {
	m := row.(*tenancy.Membership)
	settings, _ := system.Load(c.v)
	if m.Root == "" || m.GrantedBy == "" || m.GrantedBy == m.PrincipalID {
		return
	}

	if (feature.Offers.Enabled(c.v) && m.Since >= settings.OffersSince) || consent.TrustsAll(c.v) {
		return
	}

	org, ok := tenancy.Find(c.v, m.ScopeID)
	if !ok || !org.OwnsObjects || m.EffectiveIn(c.v, org, c.v.At).Status == tenancy.StatusRevoked {
		return
	}
	if first, ok := tenancy.FindMembership(c.v, m.Root); ok && !c.hadConsent(first) {
		c.result.warning(fmt.Sprintf("%s: %s added %s to %s without an invitation, and the organization gets the member's new objects; it would now be an offer",
			m.ID, m.GrantedBy, m.PrincipalID, org.ID))
	}
}

// hadConsent reports whether the audit trail shows that the member, a host or a cluster administrator began a stay.
func (c *checkRun) hadConsent(m *tenancy.Membership) (yes bool) {
	first, last := c.entriesAt(m.CreatedAt)
	if first > last || first <= audit.Pruned(c.v.Now) {
		return false
	}
	c.Budget = max(c.Budget-int(last-first+1), 0)
	audit.Each(c.v.Now, first, last, func(_ uint64, entry []byte) {
		e, err := chain.Parse(entry) // checkTrace reports entries that cannot be decoded
		if err != nil || e.TargetID != m.ID || e.BeforeDigest != "" {
			return
		}
		yes = e.ImpersonatorID != "" || e.ActorID == m.PrincipalID || strings.HasPrefix(e.Operation, "invitation.") || strings.HasPrefix(e.Operation, "oidc.")
		c.v.AtRevision(e.Revision, func(past state.View) {
			giver, ok := identity.Find(past, e.ActorID)
			yes = yes || ok && giver.Holds(past, m.CreatedAt, op.ActAsHost, op.Administer)
		})
	})
	return yes
}

// reportOwnerless reports a scope without an owner. That is only a warning if an owner never accepted it, since such an
// owner can leave.
func (c *checkRun) reportOwnerless(h *tenancy.Header, problem string) {
	offered := false
	c.members(h.ID, func(m *tenancy.Membership) { offered = offered || m.Role == tenancy.Owner && m.OfferedBy != "" })
	if offered {
		c.result.warning(string(h.ID) + ": its last owner left without accepting it")
	} else {
		c.violation(h.ID, "%s", problem)
	}
}
