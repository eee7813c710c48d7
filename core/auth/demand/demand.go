// Package demand implements policies that require multi-factor authentication.
package demand

import (
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/identity/mfa"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Demand is a policy that requires a second factor: from all users, from the members of an
// organization, or from one user.
type Demand struct {
	OrgID       urn.ID `cbor:"1,keyasint,omitempty" json:"org_id,omitempty" doc:"the policy applies to members of this organization"`
	PrincipalID urn.ID `cbor:"2,keyasint,omitempty" json:"principal_id,omitempty" doc:"the policy applies to this user; without org_id and principal_id, it applies to all users"`
	Required    bool   `cbor:"3,keyasint" json:"required" doc:"whether login requires a second factor"`
	// GraceUntil is 0 if the policy applies immediately.
	GraceUntil state.Time `cbor:"4,keyasint,omitempty" json:"grace_until,omitzero" doc:"until this time, users can log in without a second factor and are asked to add one"`
	ChangedAt  state.Time `cbor:"5,keyasint" json:"changed_at" doc:"when it was last changed"`
	ChangedBy  urn.ID     `cbor:"6,keyasint" json:"changed_by" doc:"who changed it last"`
}

var demands = state.NewTable(state.Spec[Demand]{
	Space: key.FactorDemand,
	Key:   func(d *Demand) key.Key { return demandKey(d.OrgID, d.PrincipalID) },
	References: func(d *Demand, to func(key.Key)) {
		if d.OrgID != "" {
			to(state.Key(key.Scope, d.OrgID))
		}
		if d.PrincipalID != "" {
			to(state.Key(key.Principal, string(d.PrincipalID)))
		}
	},
})

func demandKey(org, principal urn.ID) key.Key {
	return state.Key(key.FactorDemand, string(org), string(principal))
}

// RequiredFrom returns the time from which a user cannot log in without a second factor, and
// false if no policy applies. The strictest policy takes precedence. Offered memberships do not count.
func RequiredFrom(v state.View, user urn.ID, now state.Time) (from state.Time, asked bool) {
	if _, ok := identifier.First(v, user); !ok && !feature.FactorsWithoutAddress.Enabled(v) {
		return 0, false
	}

	consider := func(org, principal urn.ID) {
		d, ok := demands.Get(v, demandKey(org, principal))
		if ok && d.Required && (!asked || d.GraceUntil < from) {
			from, asked = d.GraceUntil, true
		}
	}

	consider("", "")
	consider("", user)
	// Administrators can add a member to any number of teams, and the user must log in to leave them.
	state.AsLeftovers(v, func() {
		member := tenancy.SubjectOf(v, user)
		member.EachJoinedOrg(v, now, func(org *tenancy.Header, _ tenancy.Role) bool {
			if org.Shares() {
				consider(org.ID, "")
			}
			return !asked || from > now
		})
	})

	return from, asked
}

// InForce reports whether an organization requires a second factor at a time.
func InForce(v state.View, org urn.ID, now state.Time) bool {
	d, ok := demands.Get(v, demandKey(org, ""))
	return ok && d.Required && d.GraceUntil <= now
}

// RequireInput is the input of Require.
type RequireInput struct {
	OrgID       urn.ID     `json:"org_id,omitempty" op:"id=org" doc:"apply the policy to members of this organization"`
	PrincipalID urn.ID     `json:"principal_id,omitempty" op:"id=principal" doc:"apply the policy to this user; without org_id and principal_id, it applies to all users"`
	Required    *bool      `json:"required" op:"required" doc:"whether login requires a second factor; with false, other policies can still require one"`
	GraceUntil  state.Time `json:"grace_until,omitzero" doc:"until this time, users can still log in without a second factor; the policy applies immediately if absent"`
}

var policyUndo = op.Final(fault.Reason("require what was required before", "set the previous requirement again"))

// Require sets the policy for all users, for an organization or for one user.
var Require = op.NewCommand(mfa.Ops, op.Spec[RequireInput, Demand]{
	Name:    "require",
	Since:   feature.RequiredFactors,
	Summary: "Set whether all users, the members of an organization, or one user must use multi-factor authentication.",
	Doc:     "Applies from the next login; existing sessions continue. Users without a second factor then receive a session that only permits adding one.",
	Route:   "PUT /v1/admin/mfa/policy",
	Access:  op.Holding("update", op.Administer),
	Faults:  []fault.Code{fault.NotFound, fault.ValidationFailed},
	Example: RequireInput{Required: new(true), GraceUntil: 1769904000000000},
	Result:  exampleDemand,
	Undo:    policyUndo,
	Validate: func(in *RequireInput) *fault.Fault {
		if in.OrgID == "" || in.PrincipalID == "" {
			return nil
		}
		return fault.InvalidInput("/principal_id", "one-of", "set org_id or principal_id, not both")
	},
	Frozen: op.ByOperator,
}, func(tx *op.Tx, in RequireInput) (Demand, error) {
	if in.OrgID != "" {
		if org, ok := tenancy.Find(tx, in.OrgID); !ok || !org.Shares() {
			return Demand{}, op.NotFound()
		}
	}
	if in.PrincipalID != "" {
		if _, ok := identity.Find(tx, in.PrincipalID); !ok {
			return Demand{}, op.NotFound()
		}
	}
	return in.put(tx), nil
})

// RequireOfInput is the input of RequireOf.
type RequireOfInput struct {
	OrgID      urn.ID     `json:"org_id" op:"path,id=org" doc:"ID of the organization"`
	Required   *bool      `json:"required" op:"required" doc:"whether members must log in with a second factor"`
	GraceUntil state.Time `json:"grace_until,omitzero" doc:"until this time, members can still log in without a second factor; the policy applies immediately if absent"`
}

// RequireOf sets the policy for the members of an organization.
var RequireOf = op.NewCommand(mfa.Ops, op.Spec[RequireOfInput, Demand]{
	Name:    "require_of",
	Since:   feature.RequiredFactors,
	Summary: "Set whether the members of your organization must use multi-factor authentication.",
	Doc: "For administrators of the organization. Applies from each member's next login. It does not change the login of a user " +
		"whose membership is only offered; without a second factor, such a user has no access to the organization.",
	Route:   "PUT /v1/orgs/{org_id}/mfa/policy",
	Access:  op.May("scope_modify", op.Admin, func(in RequireOfInput) op.Target { return op.Scope(in.OrgID) }),
	Faults:  []fault.Code{fault.NotFound, fault.ScopeFrozen, fault.StepUpRequired},
	Example: RequireOfInput{OrgID: exampleDemand.OrgID, Required: new(true)},
	Result:  exampleDemand,
	Undo:    policyUndo,
}, func(tx *op.Tx, in RequireOfInput) (Demand, error) {
	org, ok := tenancy.Find(tx, in.OrgID)
	if !ok || !org.Shares() {
		return Demand{}, op.NotFound()
	}
	if feature.FactorPolicyStepUp.Enabled(tx) {
		if err := session.StepUp(tx); err != nil {
			return Demand{}, err
		}
	}
	all := RequireInput{OrgID: in.OrgID, Required: in.Required, GraceUntil: in.GraceUntil}
	return all.put(tx), nil
})

// put stores a policy and adds an audit record.
func (in *RequireInput) put(tx *op.Tx) Demand {
	d := Demand{OrgID: in.OrgID, PrincipalID: in.PrincipalID, Required: *in.Required, GraceUntil: in.GraceUntil, ChangedAt: tx.Time(), ChangedBy: tx.Caller.ID}
	demands.Put(tx.Tx, &d)
	r := op.Record{
		Action: "update", Entity: "mfa_policy", TargetID: "cluster", ScopeID: d.OrgID,
		Metadata: []fault.Member{{Name: "required", Value: d.Required}, {Name: "grace_until", Value: int64(d.GraceUntil / state.Second)}},
	}
	if id := d.OrgID + d.PrincipalID; id != "" { // at most one of them is set
		r.TargetID = id
	}
	tx.Record(r)
	return d
}

// ListInput is the input of List.
type ListInput struct{ op.Paging }

// List returns all policies that require multi-factor authentication.
var List = op.NewQuery(mfa.Ops, op.Spec[ListInput, op.Page[Demand]]{
	Name:    "policy",
	Summary: "Show which users must use multi-factor authentication.",
	Route:   "GET /v1/admin/mfa/policy",
	Access:  op.Holding("read", op.Administer),
	Faults:  []fault.Code{fault.InvalidCursor},
	Result:  op.NewPage([]Demand{exampleDemand}, ""),
}, func(v *op.View, in ListInput) (op.Page[Demand], error) {
	r := state.Range{Prefix: state.Key(key.FactorDemand)}
	if in.Cursor != "" {
		org, principal, _ := strings.Cut(in.Cursor, "/")
		r.After = demandKey(urn.ID(org), urn.ID(principal))
	}
	show := func(d *Demand) (Demand, bool) { return *d, true }
	return op.PageBy(demands.Scan(v, r), in.Paging, show, func(d *Demand) op.Cursor { return op.Cursor(d.OrgID + "/" + d.PrincipalID) }), nil
})

var exampleDemand = Demand{OrgID: "org_01890a5d0c1e7000a000000000000050", Required: true, GraceUntil: 1769904000000000, ChangedAt: sample.Time, ChangedBy: "root"}
