package auth

import (
	"slices"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/identity/role"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Self is a principal without its ETag, because a profile also changes when other records do.
type Self identity.Principal

// Profile describes the caller.
type Profile struct {
	Self
	Email     *op.Sealed      `json:"email" doc:"your e-mail address; null if you have none"`
	Verified  bool            `json:"verified" doc:"whether the address is verified"`
	Roles     []string        `json:"roles" doc:"your roles: user, which all users have, the roles that were assigned to you, and admin if you administer the cluster"`
	Tenants   []Tenant        `json:"tenants" doc:"organizations that you are a member of, at most 100"`
	MFA       bool            `json:"mfa" doc:"whether login requires a second factor"`
	Effective []op.Permission `json:"effective_permissions,omitempty" doc:"the cluster permissions that you have with this credential, including the permissions of your roles; only in auth.me"`
}

// Tenant is an organization that the caller is a member of.
type Tenant struct {
	ID       urn.ID       `json:"id" doc:"ID of the organization"`
	Name     string       `json:"name" doc:"its name"`
	Role     tenancy.Role `json:"role" doc:"your role in it"`
	Accepted *bool        `json:"accepted,omitempty" doc:"false if your membership is only offered; such organizations come last"`
}

// maxTenants limits the organizations in a profile.
const maxTenants = 100

// MeInput is the input of Me.
type MeInput struct{}

// Me returns the caller's profile.
var Me = op.NewQuery(Ops, op.Spec[MeInput, Profile]{
	Name:    "me",
	Summary: "Show your profile, with your e-mail address and organizations.",
	Route:   "GET /v1/auth/me",
	Access:  op.Anyone("read"),
	Result:  exampleProfile(),
}, func(v *op.View, _ MeInput) (Profile, error) {
	out, err := profile(v, v.Now, v.Caller.ID, v.At)
	out.Effective = v.Caller.Permissions // not in profile: nodes of all releases must compute the same result of UpdateMe
	if org := v.Caller.OrgID; org != "" {
		out.Tenants = slices.DeleteFunc(out.Tenants, func(t Tenant) bool { return t.ID != org })
	}
	return out, err
})

func profile(v, now state.View, id urn.ID, at state.Time) (Profile, error) {
	p, ok := identity.Find(v, id)
	if !ok {
		return Profile{}, op.NotFound()
	}
	out := Profile{Self: Self(*p), Roles: p.Roles(v, at), Tenants: tenants(v, id, at)}
	if address, ok := identifier.First(now, id); ok {
		out.Email, out.Verified = &address.Sealed, identifier.IsVerified(now, address)
	}
	out.MFA = find(v, id).Factors.Required()
	return out, nil
}

func tenants(v state.View, principal urn.ID, at state.Time) []Tenant {
	return slicesx.Map(tenancy.OrgsOf(v, principal, at, maxTenants), func(in tenancy.OrgRole) Tenant {
		return Tenant{in.Org.ID, in.Org.Name, in.Role, consent.Shown(v, in.Accepted)}
	})
}

// UpdateMeInput lists the fields to change. Absent fields keep their values.
type UpdateMeInput struct {
	DisplayName *string `json:"display_name,omitempty" op:"max=255" doc:"new display name"`
	Metadata    op.JSON `json:"metadata,omitempty" op:"max=16KiB" doc:"keys to set; null deletes a key, absent keys are kept"`
	Version     uint64  `json:"version,omitempty" doc:"version that you read; the update fails if a newer one exists. Not checked if absent"`
}

// UpdateMe changes the caller's display name and metadata.
var UpdateMe = op.NewCommand(Ops, op.Spec[UpdateMeInput, Profile]{
	Name:    "update_me",
	Since:   feature.Accounts,
	Summary: "Change your display name or metadata.",
	Route:   "PATCH /v1/auth/me",
	Access:  op.Anyone("update"),
	Faults:  []fault.Code{fault.VersionConflict, fault.PayloadTooLarge},
	Example: UpdateMeInput{Metadata: op.JSON(`{"floor":3}`)},
	Result:  exampleProfile(),
	Undo:    op.Reversible("auth.update_me with the previous values"),
}, func(tx *op.Tx, in UpdateMeInput) (Profile, error) {
	_, err := identity.Amend(tx, identity.UpdateInput{ID: tx.Caller.ID, DisplayName: in.DisplayName, Metadata: in.Metadata, Version: in.Version})
	if err != nil {
		return Profile{}, err
	}
	out, err := profile(tx, tx, tx.Caller.ID, tx.Time())
	if !feature.Roles.Enabled(tx) {
		out.Roles = legacyRoles(out.Permissions)
	}
	return out, err
})

// legacyRoles returns the roles as binaries without role support compute them. All nodes must
// store the same result of a command for retries.
func legacyRoles(held []op.Permission) []string {
	names := []string{role.User}
	for _, r := range []struct {
		name string
		by   op.Permission
	}{{role.Admin, op.Administer}, {"auditor", op.ReadAudit}, {"host", op.ActAsHost}} {
		if slices.Contains(held, r.by) {
			names = append(names, r.name)
		}
	}
	return names
}

func exampleProfile() Profile {
	email := op.Sealed("alice@example.com")
	return Profile{Self: Self(identity.Example), Email: &email, Verified: true, Roles: []string{"user"}, Tenants: []Tenant{}}
}
