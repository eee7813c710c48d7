package oidc

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// SetOfInput is the input of SetOf.
type SetOfInput struct {
	OrgID urn.ID `json:"org_id" op:"path,id=org" doc:"ID of the organization"`
	Settings
	Role tenancy.Role `json:"role,omitempty" op:"suggest=admin|editor|member|viewer|guest" doc:"role of new members: admin, editor, member, viewer or guest; member if absent"`
}

// SetOf configures the identity provider of an organization and replaces the previous
// configuration.
var SetOf = op.NewCommand(Ops, op.Spec[SetOfInput, Provider]{
	Name:    "set_of",
	Schema:  2,
	Since:   feature.OrgIdentityProviders,
	Summary: "Configure the OpenID Connect identity provider of your organization.",
	Doc: "For owners and administrators of the organization. Users who log in with the provider become members of this organization only, as configured by jit. " +
		"The provider cannot grant more than you can: for owners to log in with it, an owner must configure it. " +
		"Omitted fields are reset. With a session, this requires one that started within the last 30 minutes.",
	Route:     "PUT /v1/orgs/{org_id}/oidc/provider",
	Access:    op.May("membership_change", op.Admin, func(in SetOfInput) op.Target { return op.Scope(in.OrgID) }),
	Faults:    []fault.Code{fault.NotFound, fault.ValidationFailed, fault.VersionConflict, fault.StepUpRequired, fault.OrgNotActive, fault.ScopeFrozen, fault.InvalidRole},
	Example:   SetOfInput{OrgID: exampleOf.Name, Settings: exampleSettings(exampleOf), Role: tenancy.Viewer},
	Result:    exampleOf,
	Undo:      op.Reversible("oidc.remove_of"),
	Versioned: true,
	Validate:  func(in *SetOfInput) *fault.Fault { return in.check() },
	Prepare:   func(env op.Env, in *SetOfInput) (string, error) { return "", in.prepare(env) },
}, func(tx *op.Tx, in SetOfInput) (Provider, error) {
	org, ok := tenancy.Find(tx, in.OrgID)
	if !ok {
		return Provider{}, op.NotFound()
	}

	if f := org.CheckOpen(tx); f != nil {
		return Provider{}, f
	}

	if err := session.StepUp(tx); err != nil {
		return Provider{}, err
	}

	before, _ := get(tx, in.OrgID)
	p, f := in.provider(tx, in.OrgID, before)
	if f != nil {
		return Provider{}, f
	}

	if p.Role = in.Role; p.Role == "" {
		p.Role = tenancy.Member
	}

	if !org.CanAssign(tx.View(), tx.Caller.ID, p.Role) {
		return Provider{}, fault.InvalidField("/role", "invalid", "must not be higher than your own role")
	}

	for i, g := range p.Roles {
		if !org.CanAssign(tx.View(), tx.Caller.ID, tenancy.Role(g.Role)) {
			return Provider{}, invalidRole(i, "must not be higher than your own role")
		}
	}

	if before != nil {
		p.keepTrust(before)
	}

	p.save(tx, before)
	return *p, nil
})

func (in *SetOfInput) check() *fault.Fault {
	if in.Role == tenancy.Owner {
		return fault.InvalidField("/role", "invalid", "must be admin, editor, member, viewer or guest; use org.transfer_ownership or membership.change_role for owners")
	}
	for i, g := range in.Roles {
		var role tenancy.Role
		if role.UnmarshalText([]byte(g.Role)) != nil || role == tenancy.Owner {
			return invalidRole(i, "must be admin, editor, member, viewer or guest; use org.transfer_ownership or membership.change_role for owners")
		}
	}
	return in.Settings.check()
}

// keepTrust copies what a cluster administrator has approved for the previous configuration,
// but only if issuer, client and redirect URIs are unchanged and the provider was not removed.
// Otherwise, an organization could use an approval for another provider.
func (p *Provider) keepTrust(before *Provider) {
	p.Domains, p.Private = nil, false
	if !before.Removed && p.Issuer == before.Issuer && p.ClientID == before.ClientID && slices.Equal(p.Redirects, before.Redirects) {
		p.Domains, p.Private = before.Domains, before.Private
	}
}

// OfInput names an organization.
type OfInput struct {
	OrgID urn.ID `json:"org_id" op:"path,id=org" doc:"ID of the organization"`
}

func ofOrg(in OfInput) op.Target { return op.Scope(in.OrgID) }

// GetOf returns the configuration of an organization's identity provider without its secret.
var GetOf = op.NewQuery(Ops, op.Spec[OfInput, Provider]{
	Name:    "get_of",
	Summary: "Show the identity provider of your organization, without its secret.",
	Route:   "GET /v1/orgs/{org_id}/oidc/provider",
	Access:  op.May("read", op.Admin, ofOrg).OrHolding(op.Administer),
	Faults:  []fault.Code{fault.NotFound},
	Example: OfInput{exampleOf.Name},
	Result:  exampleOf,
}, func(v *op.View, in OfInput) (Provider, error) {
	p, ok := get(v, in.OrgID)
	if !ok || p.Removed {
		return Provider{}, fault.New(fault.NotFound, "the organization has no identity provider")
	}
	return *p, nil
})

// RemoveOf disables the identity provider of an organization.
var RemoveOf = op.NewCommand(Ops, op.Spec[OfInput, op.Nothing]{
	Name:    "remove_of",
	Since:   feature.OrgIdentityProviders,
	Summary: "Remove the identity provider of your organization; users can no longer log in with it.",
	Doc:     "Existing sessions continue, and users remain members.",
	Route:   "DELETE /v1/orgs/{org_id}/oidc/provider",
	Access:  op.May("membership_change", op.Admin, ofOrg).OrHolding(op.Administer),
	Faults:  []fault.Code{fault.NotFound},
	Example: OfInput{exampleOf.Name},
	Undo:    op.Reversible("oidc.set_of"),
	Relief:  true,
	Frozen:  op.EndsAccess,
}, func(tx *op.Tx, in OfInput) (op.Nothing, error) { return op.Nothing{}, remove(tx, in.OrgID) })

// TrustInput is the input of Trust.
type TrustInput struct {
	OrgID   urn.ID   `json:"org_id" op:"path,id=org" doc:"ID of the organization"`
	Domains []string `json:"authoritative_for,omitempty" op:"max=100" doc:"e-mail domains that the provider is authoritative for. It can log in as any user with an address in them. Make sure that the organization owns the domains"`
	Private bool     `json:"private,omitempty" doc:"allow nodes to call the provider at private network addresses; otherwise, it needs a public one"`
	Reason  string   `json:"reason,omitempty" op:"max=1024" doc:"reason, for the audit trail"`
}

// Trust approves what an organization's identity provider can do beyond the organization.
var Trust = op.NewCommand(Ops, op.Spec[TrustInput, Provider]{
	Name:    "trust",
	Since:   feature.OrgIdentityProviders,
	Summary: "Approve e-mail domains and private network access for the identity provider of an organization.",
	Doc:     "The approval ends if the organization changes the issuer, client_id or redirect_uris. Omitted fields are reset.",
	Route:   "PUT /v1/admin/tenants/{org_id}/oidc/trust",
	Access:  op.Holding("update", op.Administer),
	Faults:  []fault.Code{fault.NotFound, fault.ValidationFailed, fault.StepUpRequired},
	Example: TrustInput{OrgID: exampleOf.Name, Domains: []string{"example.com"}, Reason: "they showed that it is theirs"},
	Result:  exampleOf,
	Undo:    op.Final(fault.Reason("say it anew without them", "set the trusted values again, without the ones that were added")),
	Validate: func(in *TrustInput) *fault.Fault {
		if !each(in.Domains, isDomain) {
			return fault.InvalidField("/authoritative_for", "invalid", mustBeDomains)
		}
		return nil
	},
	Frozen: op.ByOperator,
}, func(tx *op.Tx, in TrustInput) (Provider, error) {
	before, ok := get(tx, in.OrgID)
	if !ok || before.Removed {
		return Provider{}, fault.New(fault.NotFound, "the organization has no identity provider; configure one first")
	}
	if len(in.Domains) > 0 || in.Private {
		if err := tx.RequireGrantable("update", op.Target{Entity: Entity, ID: in.OrgID}, op.Administer); err != nil {
			return Provider{}, err
		}
	}
	tx.SetReason(in.Reason)
	p := *before
	p.Domains, p.Private = nil, in.Private
	for _, d := range in.Domains {
		p.Domains = append(p.Domains, strings.ToLower(d))
	}
	p.Version++
	p.write(tx, before)
	return p, nil
})

var exampleOf = Provider{
	Name: "org_01890a5d0c1e7000a000000000000007", Title: example.Title, Issuer: example.Issuer, ClientID: example.ClientID,
	Redirects: []string{"https://weir.example.com/v1/auth/oidc/org_01890a5d0c1e7000a000000000000007/callback"},
	Scopes:    example.Scopes, JIT: jitCreate, ChangedAt: example.ChangedAt, ChangedBy: sample.User, Version: 1, Role: tenancy.Viewer,
}
