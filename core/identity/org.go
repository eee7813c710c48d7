package identity

import (
	"math"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// maxPerOrg is the number of teams and service accounts of an organization that are not archived.
const maxPerOrg = 1000

// Stay is the own membership of a principal in an organization, across changes of its role.
type Stay struct {
	// ID identifies the first membership. It is empty if the principal is not a member.
	ID                 urn.ID
	Suspended, Offered bool
	// Until is the expiry; 0 if there is none.
	Until state.Time
}

// Organizations provides the state of organizations, which a higher layer stores.
type Organizations interface {
	// IsActive reports whether an organization is neither suspended nor revoked.
	IsActive(v state.View, org urn.ID) bool
	// CheckOpen returns a fault if nothing can be added to an organization.
	CheckOpen(v state.View, org urn.ID) *fault.Fault
	// Stay returns the stay of a principal. Its expiry is left to the caller.
	Stay(v state.View, org, principal urn.ID) Stay
	// Admit makes a principal a guest of the organization that it belongs to.
	Admit(tx *op.Tx, p *Principal) *fault.Fault
}

// Wiring contains the callbacks of this package; see state.Wiring.
type Wiring struct {
	Orgs Organizations
}

// Orgs returns the organizations.
func Orgs(v state.View) Organizations { return state.Wired[Wiring](v).Orgs }

var byOrg = state.IndexOn(key.PrincipalOrg, func(p *Principal) []any { return state.If(p.OrgID != "", p.OrgID, string(p.ID)) })

// liveByOrg is byOrg without archived principals.
var liveByOrg = state.IndexOn(key.PrincipalOrgLive, func(p *Principal) []any {
	return state.If(p.OrgID != "" && p.Lifecycle != Archived, p.OrgID, string(p.ID))
})

// OrgOf returns the organization that a team or service account belongs to; empty for all other principals.
func OrgOf(v state.View, id urn.ID) urn.ID {
	return state.OrZero(Find(v, id)).OrgID
}

// admit makes a new or restored principal a member of its organization, if it has one.
func (p *Principal) admit(tx *op.Tx) *fault.Fault {
	if p.OrgID == "" {
		return nil
	}
	n := liveByOrg.Open(tx, state.Range{Prefix: state.Key(key.PrincipalOrgLive, p.OrgID)}).Count(tx, math.MaxInt)
	if n > maxPerOrg {
		return fault.New(fault.LimitExceeded, "an organization can have at most %d teams and service accounts; archive one", maxPerOrg).With("limit", int64(maxPerOrg))
	}
	return Orgs(tx).Admit(tx, p)
}

// CheckGrantee returns a fault if a principal belongs to an organization, and a grant to it would lie outside. org is the
// organization of the grant; empty if it has none. If the caller cannot see the principal, the result is unknown, which must
// be the command's fault for a principal that does not exist. It includes CheckPluginManager.
func CheckGrantee(v *op.View, id, org urn.ID, unknown *fault.Fault) *fault.Fault {
	switch own := OrgOf(v.Now, id); {
	case own == "" || own == org:
		return CheckPluginManager(v, id, unknown)
	case !CanSee(v, id):
		return unknown
	default:
		return fault.New(fault.PreconditionFailed, "the principal belongs to an organization and can be given access only within it; choose another principal").
			With("org_id", string(own))
	}
}

// Managers describes, for the reference, the callers that Managed allows.
const Managers = "admins of the principal's organization, and hosts"

// Managed returns the decision about an action on a team or service account if the caller manages it for its organization, and
// nil otherwise.
func Managed(v *op.View, action string, id urn.ID) *op.Decision {
	if id == v.Caller.ID || OrgOf(v.Now, id) == "" {
		return nil
	}
	if d := v.Decide(action, op.Own, op.Principal(id)); d.Allowed || d.DeniedBy != "" {
		return &d
	}
	return nil
}

// Manages reports whether Managed allows an action.
func Manages(tx *op.Tx, action string, id urn.ID) bool {
	d := Managed(tx.View(), action, id)
	return d != nil && d.Allowed
}
