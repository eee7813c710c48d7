package org

import (
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
)

// CreateInput is the input of Create.
type CreateInput struct {
	Name         *string `json:"name,omitempty" op:"min=1,max=256" doc:"display name; need not be unique"`
	Slug         *string `json:"slug,omitempty" doc:"unique name for URLs: 1 to 63 characters of a-z, 0-9 and hyphens, which cannot be first or last"`
	OwnsObjects  bool    `json:"owns_objects,omitempty" op:"schema=2,since=7,on" doc:"objects that members create belong to the organization, unless a call names another one or none; only members can then access them"`
	GuestsCreate *bool   `json:"guests_create,omitempty" op:"schema=3,since=12" doc:"whether guests without the write level in any of its scopes can create and import objects in it; true if absent"`

	PersonalObjects *bool `json:"personal_objects,omitempty" op:"schema=4,since=13" doc:"whether personal objects, which its guards do not cover, can be shared into its scopes; true if absent"`

	Agents string `json:"agents,omitempty" op:"enum=write|propose|read,schema=5,since=13" doc:"whether agents can write its objects, only propose changes in branches, or only read; write if absent"`
}

// Created is a new organization with its first member.
type Created struct {
	Org             Org        `json:"org" doc:"the organization"`
	OwnerMembership Membership `json:"owner_membership" doc:"membership of the creator"`
}

// Create creates an organization with the caller as its owner.
var Create = op.NewCommand(Ops, op.Spec[CreateInput, Created]{
	Name:     "create",
	Schema:   5,
	Summary:  "Create an organization; you become its owner.",
	Route:    "POST /v1/orgs",
	Status:   201,
	Access:   op.Anyone("scope_create"),
	Faults:   []fault.Code{fault.PermissionDenied, fault.OrgSlugFormat, fault.OrgSlugConflict, fault.LimitExceeded},
	Example:  CreateInput{Name: text("Example"), Slug: text("example")},
	Result:   Created{example, exampleMember},
	Undo:     op.Reversible("org.revoke"),
	Validate: func(in *CreateInput) *fault.Fault { return checkSlug(in.Slug) },
}, func(tx *op.Tx, in CreateInput) (Created, error) {
	if err := tx.View().RequireClusterWide("scope_create"); err != nil {
		return Created{}, err
	}
	if _, f := urn.Normalize(urn.PrefixUser, string(tx.Caller.ID)); f != nil || tx.Caller.Kind != identity.KindUser {
		return Created{}, fault.New(fault.PermissionDenied, "only a user can create an organization and become its owner; hosts must set X-Act-As%s", tenancy.CustomIDHint(tx, tx.Caller.ID))
	}
	if f := checkRoom(tx); f != nil {
		return Created{}, f
	}
	h := &tenancy.Header{Name: optional.Or(in.Name, ""), Slug: optional.Or(in.Slug, ""), OwnsObjects: in.OwnsObjects}
	h.RestrictsGuests = !optional.Or(in.GuestsCreate, true)
	h.RefusesPersonal = !optional.Or(in.PersonalObjects, true)
	h.SetAgents(in.Agents)
	m, f := h.CreateOrg(tx)
	if f != nil {
		return Created{}, f
	}
	return Created{show(tx, h), Shown(tx, m, tx.Time())}, nil
})

// checkRoom returns a fault if a self-registered caller cannot create another organization.
func checkRoom(tx *op.Tx) *fault.Fault {
	if !growth.Restricted(tx, tx.Time(), tx.Caller.ID) {
		return nil
	}
	limit, created := system.LimitsOf(tx).Orgs, int64(0)
	for _, id := range tenancy.OrgIDs(tx, tx.Caller.ID, true) {
		h, ok := tenancy.Find(tx, id)
		if ok && h.OwnerID == tx.Caller.ID && !h.Archived && tenancy.Held(tx, id, tx.Caller.ID)[0].Live(tx.Time()) {
			created++
		}
	}
	if created < limit {
		return nil
	}
	return fault.New(fault.LimitExceeded, "a self-registered user can create at most %d organizations; revoke one, or ask a cluster administrator to raise max_orgs_per_user", limit).
		With("limit", limit)
}

// maxSlug is the maximum length of a slug, the same as for a DNS label.
const maxSlug = 63

// checkSlug returns an error if the slug is set and malformed.
func checkSlug(slug *string) *fault.Fault {
	if slug == nil || wellFormed(*slug) {
		return nil
	}
	detail := "must have 1 to 63 characters of a-z, 0-9 and hyphens, which cannot be first or last"
	return fault.New(fault.OrgSlugFormat, "slug %s", detail).At(fault.Item{Pointer: "/slug", Code: string(fault.OrgSlugFormat), Detail: detail})
}

func wellFormed(slug string) bool {
	if slug == "" || len(slug) > maxSlug || slug[0] == '-' || slug[len(slug)-1] == '-' {
		return false
	}
	return !strings.ContainsFunc(slug, func(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') && r != '-' })
}
