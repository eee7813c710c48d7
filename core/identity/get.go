package identity

import (
	"cmp"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// GetInput selects a principal.
type GetInput struct {
	ID urn.ID `json:"id" op:"path,id=principal" doc:"the principal"`
}

// Get returns a principal to itself, to related principals, to members of a common scope,
// and to cluster administrators.
var Get = op.NewQuery(Ops, op.Spec[GetInput, Principal]{
	Name:    "get",
	Summary: "Show a principal.",
	Route:   "GET /v1/principals/{id}",
	Access:  op.May("read", op.Read, func(in GetInput) op.Target { return op.Principal(in.ID) }),
	Example: GetInput{ID: "alice"},
	Result:  Example,
}, func(v *op.View, in GetInput) (Principal, error) {
	p, ok := Find(v, in.ID)
	if !ok {
		return Principal{}, op.NotFound()
	}
	return p.ShownTo(&v.Caller), nil
})

// AdminGet returns any principal, for callers that manage users.
var AdminGet = op.AdminQuery(Ops, Get, "GET /v1/admin/users/{id}", op.ReadUsers, op.Administer)

// ShownTo returns the principal without the fields that only the principal itself and
// administrators may see.
func (p *Principal) ShownTo(c *op.Caller) Principal {
	shown := *p
	if c.ID != p.ID && !c.HoldsAny(op.ReadUsers, op.Administer) {
		shown.Permissions, shown.Assigned = nil, nil
	}
	return shown
}

// MeInput names no principal: the credential identifies the caller.
type MeInput struct {
	// Admit is a header, so that nodes of earlier releases ignore it.
	Admit string `json:"admit,omitempty" op:"header=Weir-Admit,blank,enum=objects,schema=2" doc:"objects also admits a key whose permission scopes include an operation on objects, but not this one; it gets the principal without metadata, permissions and roles"`
}

// AdmitObjects is the value of the header Weir-Admit.
const AdmitObjects = "objects"

// Me returns the caller.
var Me = op.NewQuery(Ops, op.Spec[MeInput, Principal]{
	Name:    "me",
	Summary: "Show the principal that you are authenticated as.",
	Schema:  2,
	Doc:     "For an agent this is its own principal, whose user_id names its user.",
	Route:   "GET /v1/me",
	Access:  op.ImpliedBy(op.Anyone("read"), func(v *op.View, in MeInput) bool { return in.Admit == AdmitObjects && v.PermitsSome("object") }),
	Result:  Example,
}, func(v *op.View, _ MeInput) (Principal, error) {
	p, ok := Find(v, cmp.Or(v.Caller.AgentOf(v.Caller.ID), v.Caller.ID))
	if !ok {
		return Principal{}, op.NotFound()
	}
	shown := *p
	if !v.Caller.PermitsQuery("principal", "me") {
		shown.Metadata, shown.Permissions, shown.Assigned = nil, nil, nil
	}
	return shown, nil
})
